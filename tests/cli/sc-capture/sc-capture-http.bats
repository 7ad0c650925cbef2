#!/usr/bin/env bats
# sc-capture reads JSON Lines over HTTP, and opens feeds with POST. peer.py sends scripted responses.
# A line that is cut short is never a row.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; rows contain $
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

ok=$'HTTP/1.1 200 OK\r\nContent-Type: '
end=$'\r\n\r\n'
jsonl=${ok}application/x-ndjson$end
json=${ok}application/json$end
sse=${ok}text/event-stream$end
moved=$'Moved\r\nLocation:'
list='text/event-stream, application/x-ndjson, */*;q=0.1'

@test "JSON Lines are detected, with a BOM, CRLF, keep-alives, other bytes and no last newline" {
	feed http "${ok}Application/JSONL; charset=utf-8$end"$'\xef\xbb\xbf{"p":0.10}\r\n\r\n \nhi\r\n\xff\n[2]'
	run -0 --separate-stderr capture -n 4
	[[ ${lines[*]} == '{"p":0.10} {"$text":"hi"} {"$base64":"/w=="} [2]' && -z $stderr ]]
	saw 'request GET' '/ HTTP/1.1'
	run -0 capture -n 1 --envelope
	[[ $output == '{"id":null,"event":"message","data":{"p":0.10}}' ]]
	run -64 capture --send hello
	[[ $output == *one-way* ]]
}

@test "a cut line is no row, even in a response that ends properly, and the feed resumes before it" {
	local chunked=$ok$'application/x-ndjson\r\nTransfer-Encoding: chunked'$end

	feed http "$jsonl"$'10\n2' next http "$chunked"$'4\r\n10\n2\r\n5\r\n0\n{"a\r\n0\r\n\r\n' next http "$jsonl"$'20\n30\n'
	run -0 --separate-stderr capture "$url/?from={cursor}" --sse --resume . -n 3
	[[ ${lines[*]} == '10 20 30' && $stderr == *'ended inside a line'* ]]
	saw 'request GET' '/ HTTP/1.1' '/?from=10 HTTP/1.1' '/?from=20 HTTP/1.1'
	run -0 capture --resume . -n 1
	[[ $output == *'--resume cannot send its cursor'* ]]
}

# bats test_tags=asan:release
@test "a whole last line is stored, and is the next cursor; 204 ends the capture" {
	feed http "$jsonl"'{"n":1}' next http "HTTP/1.1 204 No Content$end"
	capture --data '{"after":{cursor}}' --resume .n --log t
	saw body '{"after":null}' '{"after":1}'
	prints <(echo '[1,{"n":1}]') sc-log read t
}

@test "a line over --max-message is reported, and the advice works" {
	feed http "$jsonl"$'[1]\n'"[2,\"$(printf '%02000d' 0)\"]"$'\n'
	run -76 --separate-stderr capture "$url/?from={cursor}" --resume '.[0]' --max-message 1024
	[[ $output == '[1]' && $stderr == *'longer than 1024 bytes; allow longer ones with --max-message'* ]]
	capture --max-message 4096 -n 2
}

@test "the response to an upgrade is recorded, and a reconnect is a plain request" {
	feed http "$jsonl"$'1\n' next http "$jsonl"$'2\n'
	prints <(seq 2) capture -n 2
	saw 'request \(Upgrade\|Accept\):' websocket '*/*'
}

# bats test_tags=asan:release
@test "events that answer an upgrade are requested again if there is a cursor for Last-Event-ID" {
	feed http "$sse"$'data: 9\n\n' next http "$sse"$'data: 2\n\n'
	prints <(echo 2) capture --resume . --resume-start 1 -n 1
	saw 'request \(Upgrade\|Last-Event-ID\):' websocket 1
}

@test "a refused upgrade or Accept header is replaced, silently, and the request that worked is kept" {
	feed http "HTTP/1.1 403 No$end" next http "$json"$'0\n1\n' next http "$json"$'2\n' \
		next http "HTTP/1.1 406 No$end" next http "$jsonl"$'3\n' \
		next http "$json{}" next http "$json{}" next http "$sse"$'data: 4\n\n'
	prints <(seq 0 2) capture -n 3
	run -0 capture --sse -n 1
	[[ $output == 3 ]]
	run -0 capture -n 1
	[[ $output == 4 ]]
	saw 'request \(Upgrade\|Accept\):' websocket "$list" "$list" text/event-stream "$list" websocket "$list" text/event-stream
}

# bats test_tags=asan:release
@test "if every request fails, the first refusal counts; a WebSocket or the user's Accept gets no other" {
	feed http "HTTP/1.1 403 No$end"$'{\n  "why": "expired"\n}\n' next http "HTTP/1.1 500 Oops$end" next http "HTTP/1.1 404 No$end"
	run -77 capture
	[[ $output == *'{"why": "expired"}'*'check the token'*'got 500' ]]
	run -66 capture "${url/http/ws}"
	run -66 capture --send login
	run -66 capture --sse --header 'Accept: a/b'
	saw 'request \(Upgrade\|Accept\):' websocket "$list" websocket websocket a/b
}

@test "JSON Lines of any type are recognized by their first line, and a later error page is no row" {
	local text=${ok}text/plain$end

	feed http "$text"$'\n0\n1\n' next http "$text"$'Back soon\n' next http "$text" next http "$json"$'2\n' \
		next http "$ok"$'application/x-json-stream\r\nContent-Length: 3'"$end"$'{}\n' next http "$text"$'3\n4\n'
	prints <(seq 0 2) capture -n 3
	prints <(echo '{}') capture -n 1
	run -76 capture "${url/http/ws}"
	[[ $output == *'add --sse' ]]
	prints <(echo 3) capture "${url/http/ws}" --sse -n 1
}

# bats test_tags=asan:release
@test "a response that is cut off before its first line does not decide the kind of feed" {
	feed http "$ok"$'application/json\r\nContent-Length: 99'"$end"'{"err' next http "$jsonl"$'1\n'
	prints <(echo 1) capture -n 1
	saw 'request Upgrade:' websocket websocket
}

# bats test_tags=asan:release
@test "a document is no feed unless its type is requested, and its POST is not repeated" {
	feed http "$json"$'{\n "a": 1\n}\n' next http "$json" next http "${json}secret" next http "$json{}" \
		next http "$ok"$'application/json\r\nContent-Length: 4'"$end"$'[1]\n'
	for reason in "nor JSON Lines ('{')" 'is empty' secret 'single JSON document' 'single JSON document'; do
		run -76 capture --data x --log t --exit-on-close 1000
		[[ $output == *"$reason"*"add --header 'Accept: application/json'" ]]
		run -1 grep -r secret t
	done
	prints /dev/null sc-log read t
	saw body x x x x x
	run -76 capture --data x --header 'Accept: application/json, text/event-stream'
	prints <(echo '[1]') capture --header 'Accept: application/json' -n 1
}

# bats test_tags=asan:release
@test "one line of an undeclared type is a document, however its response ends" {
	local chunked=$ok$'application/json\r\nTransfer-Encoding: chunked'$end n=0

	for response in "$json"$'[1]\n' "$chunked"$'4\r\n[1]\n\r\n1\r\n\n\r\n0\r\n\r\n' \
		"$ok"$'text/plain\r\nContent-Length: 4'"$end"$'[1]\n'; do
		server "page$((++n))" http "$response"
		for option in --count=1 --data=x --exit-on-close=1000; do
			run -76 --separate-stderr capture "$option"
			[[ -z $output && $stderr == *"single JSON document ('[1]')"* ]]
		done
		[[ $(grep -c '^body x' "page$n.out") == 1 ]]
	done
}

# bats test_tags=asan:release
@test "a first line is recorded if its response stays open, also by a capture that ends at once" {
	start watch python3 -uc 'import socket, sys
server = socket.create_server(("127.0.0.1", 0))
print(server.getsockname()[1])
while True:
    with server.accept()[0] as client:
        client.recv(4096)
        client.sendall(sys.argv[1].encode())
        client.recv(1)' "$json"$'[1]\n'
	wait_for lines watch.out 1
	url=http://127.0.0.1:$(<watch.out)
	prints <(echo '[1]') timeout "$SC_WAIT_S" sc-capture "$url" -n 1 --header 'Accept: application/json;stream=watch'
	capture --until-idle 100ms --log t
	prints <(echo '[1,[1]]') sc-log read t
}

# bats test_tags=asan:release
@test "201 opens a stream only if its type says so, and --exit-on-close 1000 posts once" {
	feed http "${sse/200/201}"$'data: 1\n\n' next http "${json/200/201}"$'{"id":1}\n'
	prints <(echo 1) capture --data a --exit-on-close 1000 --retry 0
	run -76 capture --data b
	saw body a b
}

@test "{cursor} is replaced in headers, which are omitted until it has a value" {
	feed http "$sse"$'data: "s=1;i=2"\n\n' next http "$sse"$'data: 2\n\n'
	echo 'After: {cursor}' >headers
	capture --resume . --header 'Range: entries={cursor}' --header-file headers -n 2
	run -78 capture --header-file headers --resume-start '"a\r\nAfter: b"'
	[[ $output == *'control characters'* ]]
	run -0 capture --header-file headers --header 'Range: {cursor}' -n 1
	[[ $output == *'add --resume'* ]]
	saw 'request \(Range\|After\|Last-Event-ID\):' 'entries=s=1;i=2' 's=1;i=2' '{cursor}' '{cursor}'
}

# bats test_tags=asan:release
@test "JSON is never read in place of server-sent events" {
	server events http "$sse"$'data: 1\n\n' next http "$json"$'"maintenance"\n' next http "$sse"$'data: 2\n\n'
	prints <(seq 2) capture --sse --header 'Accept: application/json' -n 2
}

@test "a compressed response is refused" {
	feed http "$ok"$'application/x-ndjson\r\nContent-Encoding: gzip'"$end"$'\x1f\x8b\n' next http "$jsonl"$'1\n'
	run -76 --separate-stderr capture --sse --header 'Accept-Encoding: gzip'
	[[ -z $output && $stderr == *'is compressed; remove any Accept-Encoding header'* ]]
	capture --sse -n 1
	server events http "$ok"$'text/event-stream\r\nContent-Encoding: gzip'"$end"$'\x1f\x8b\n'
	run -76 capture
	[[ $output == *'is compressed'* ]]
}

@test "--data gets a Content-Type, and a cursor that is escaped for it" {
	feed http "$sse"$'data: 1\n\n'
	for data in '{"q":"é={cursor}"}' 'x={cursor.none}&q={cursor}' 'from n={cursor}'; do
		capture --data "$data" --resume-start 'a&"b' -n 1
	done
	capture --data '{cursor}' --header 'Content-Type: application/graphql' -n 1
	saw body '{"q":"é=a&\"b"}' 'q=a%26%22b' 'from n=a&"b' '{cursor}'
	saw 'request Content-Type:' application/json application/x-www-form-urlencoded \
		'text/plain; charset=utf-8' application/graphql
	run ! grep -E 'GET|Upgrade|Last-Event-ID' feed.out
}

# bats test_tags=asan:release
@test "only 303 turns a POST into a GET, and a reconnect posts again" {
	feed http "HTTP/1.1 301 $moved /a$end" next http "HTTP/1.1 307 $moved /b$end" \
		next http "HTTP/1.1 303 $moved /c$end" next http "$sse"$'id: 7\ndata: 1\n\n'
	capture --data q=1 -n 2
	saw 'request POST' {/,/a,/b,/}' HTTP/1.1'
	saw 'request GET' '/c HTTP/1.1'
	saw body q=1 q=1 q=1 q=1
	saw 'request Last-Event-ID:' 7
}

# bats test_tags=asan:release
@test "--data is not logged, and reaches another origin only if the user names it" {
	server other http "$jsonl"$'1\n'
	local other=$url

	feed http "HTTP/1.1 307 $moved $other/$end"
	echo '--data key=hunter2' >options
	run -69 capture --options-file options -vv --events 1
	[[ $output == *"it redirects to $other/: use that"* && $output != *hunter2* ]]
	run ! has other.out request
	capture "$other/" --options-file options -n 1
	has other.out 'body key=hunter2'
}

# bats test_tags=asan:release
@test "mistakes with --data name their remedy" {
	feed http "HTTP/1.1 415 Unsupported$end" next http "HTTP/1.1 405 Not Allowed$end"
	run -69 capture --data x
	[[ $output == *"--header 'Content-Type: TYPE'"* ]]
	run -69 capture --data x
	[[ $output == *'remove --data'* ]]
	run -69 capture
	[[ $output == *'add --data'* ]]
	run -64 capture --data @query.json
	[[ $output == *'use --data "$(cat FILE)"'* ]]
	run -64 capture "${url/http/ws}" --data x
	[[ $output == *'use --send'* ]]
	run -64 capture --data x --send y
}

@test "a document of several lines is one row, once the advice is followed" {
	feed http "$json"$'{ "now": 1, "aircraft": [\r\n  {"hex":"a"},\n\n  {"hex":"b"}\n] }\n'
	run -76 capture
	[[ $output == *'"Poll a URL"'*"--header 'Accept: application/json'" ]]
	run -0 capture --header 'Accept: application/json' --exit-on-close 1000 --retry 0
	[[ $output == '{ "now": 1, "aircraft": [{"hex":"a"},{"hex":"b"}] }' ]]
	run -0 capture --header 'Accept: application/json' --count 1 --poll 5s
	[[ $output == *'--poll has no effect without --store'* ]]
}

# bats test_tags=asan:release
@test "lines that only begin like a document are all recorded" {
	feed http "$jsonl"$'{"cut\n[1]\n[2]'
	run -0 capture --exit-on-close 1000
	[[ ${lines[*]} == *'cut"} [1] [2]' ]]
}

capture_unfinished() { # BODY
	printf %s "${ok}application/x-ndjson"$'\r\nContent-Length: 999'"$end$1" >response
	start server socat -d -d -U TCP-LISTEN:0,bind=127.0.0.1 OPEN:response,ignoreeof
	wait_for grep 'listening on' server.err
	start capture sc-capture "http://127.0.0.1:$(sed -n 's/.*listening on .*://p' server.err)/" --header 'Accept: application/x-ndjson'
}

# bats test_tags=asan:release
@test "lines that cannot be a document do not wait for the end of the response" {
	capture_unfinished $'[1,\n{"a":1}\r\n{"a":2}\n'
	wait_for lines capture.out 3
	[[ $(paste -sd ' ' capture.out) == '{"$text":"[1,"} {"a":1} {"a":2}' ]]
}

# bats test_tags=asan:release
@test "plain text that begins with a bracket does not wait" {
	capture_unfinished $'[INFO] hi\n'
	wait_for lines capture.out 1
	[[ $(<capture.out) == '{"$text":"[INFO] hi"}' ]]
}

@test "JSON Lines with the type of an event stream are recorded, and other lines are reported" {
	feed http "$sse"$'{"a":1}\n \n  {"a":2}\n' next http "$sse"$'plain text\n'
	prints <(printf '{"a":%d}\n' 1 2) capture --exit-on-close 1000
	run -0 capture --exit-on-close 1000
	[[ $output == *"not server-sent events"*"--source-cmd 'curl -sN URL'" ]]
	run -0 sc-capture --source-cmd "curl -sN $url" --exit-on-close 1000
	[[ $output == *'"plain text"}' ]]
}

# bats test_tags=asan:release
@test "a Retry-After that is a Unix time ends the ban then, and one in the past delays nothing" {
	local banned=$'HTTP/1.1 429 Too Many Requests\r\nRetry-After: ' until_s=$((EPOCHSECONDS + 2))

	feed http "$banned$((until_s - 3600))$end" next http "$banned$until_s$end" next http "$sse"$'data: 1\n\n'
	run -0 --separate-stderr capture --sse -n 1
	[[ $output == 1 && ${EPOCHREALTIME%.*} -ge $until_s ]] # EPOCHSECONDS can lag by a tick
}

@test "after a refused upgrade, the server's own JSON error is quoted, and a login page is not" {
	local error=$json$'{"reason":"Expired"}\n' page=${ok}text/html$end$'<p>Log in\n' refusal

	for refusal in 403:77 404:66; do
		set -- http "HTTP/1.1 ${refusal%:*} No"$'\r\nContent-Length: 0'"$end"
		server "error${refusal%:*}" "$@" next http "$error" next http "$error" next http "$error"
		run "-${refusal#*:}" capture
		[[ $output == *"${refusal%:*}"*"JSON document ('{\"reason\":\"Expired\"}')"*"add --header 'Accept: application/json'"* ]]
		[[ $output != *token* ]]
		prints <(echo '{"reason":"Expired"}') capture --header 'Accept: application/json' -n 1
	done
	server login http $'HTTP/1.1 403 No\r\nContent-Length: 0'"$end" next http "$page"
	run -77 capture
	[[ $output == *token* && $output != *'Log in'* ]]
}
