#!/usr/bin/env bats
# sc-capture's feed options, one at a time, against a scripted server.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; jq programs and commands contain $

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

SSE=$'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream; charset=utf-8\r\n\r\n'
NO_CONTENT=$'HTTP/1.1 204 No Content\r\n\r\n'

hex() { od -An -v -tx1 | tr -d ' \n'; }
redirect() { printf -v moved 'HTTP/1.1 307 Moved\r\nLocation: %s\r\n\r\n' "$1"; }

@test "an option without its companion is a usage error" {
	local words
	for words in '--heartbeat-every 1' '--heartbeat x --heartbeat-every 0' '--dictionary d' \
		'--resume-from log' --idle-rows '--reply-stored .' '--sse --send x' '--heartbeat-from .' \
		--resume-ordered '--resume-reset-on 4007' '--resume-reset-after 3' '--on-gap exit' --evolve '--schema s' \
		'--skip-bad f' '--store s3://b/p'; do
		# shellcheck disable=SC2086 # several arguments
		run -64 sc-capture ws+unix:none $words
		[[ $output == *requires* ]]
	done
	run -64 sc-capture ws+unix:none --exit-on-close 4010-
	run -64 sc-capture 'ws+unix:none:/{cursor}' --resume .n
	[[ $output == *--resume-start* ]]
	run -78 sc-capture ws+unix:none --reply '.['
	[[ $output == *--reply* ]]
}

@test "the heartbeat carries the cursor, at the interval that the feed sets" {
	feed text '{"every":10,"s":7}' want 2 text '{}'
	run -0 capture -n 2 --heartbeat '{"d":{cursor.s}}' --heartbeat-every 1h --heartbeat-from .every --resume 'select(.s)'
	has feed.out 'got {"d":7}'
}

@test "--reply sends each result, --text passes strings, and -v reports the jq path" {
	feed text ping want 2 text 1
	run -0 --separate-stderr capture -v -n 2 --text --map . --reply 'select(. == "ping") | "pong", null, {c: $cursor}' --resume-start a
	[[ $output == $'"ping"\n1' && $stderr == *'--map uses'*'--reply uses'* ]]
	saw got pong '{"c":"a"}'
}

@test "a failing --reply is reported without its values" {
	feed text 1
	TOKEN=hunter2 run -0 capture -n 1 --reply '$ENV.TOKEN + .'
	[[ $output == *'--reply failed'*'cannot be added'* && $output != *hunter2* ]]
}

@test "heartbeats and replies continue while the output is blocked" {
	jq -nc 'range(30) | {pad: ("x" * 100000)}' >rows
	feed file rows text '{"ping":1}'
	mkfifo pipe
	start capture sh -c 'exec sc-capture "$@" >pipe' sh "$url" --reply 'select(.ping) | "pong"' \
		--resume .ping --heartbeat 'beat {cursor}' --heartbeat-every 20ms
	exec {reader}<pipe
	wait_for has feed.out 'got pong'
	wait_for has feed.out 'got beat 1'
	[[ $(head -n 31 <&"$reader" | wc -l) == 31 ]]
}

@test "--decode skips corrupt and oversized messages" {
	feed hex 0102 hex "$(head -c 99999 /dev/zero | gzip | hex)" hex "$(printf '[1]' | gzip | hex)" text 2
	run -1 --separate-stderr capture -n 4 --decode gzip --max-message 1000
	[[ $output == $'[1]\n2' && $stderr == *'more than 1000 bytes'*'2 of 4 were skipped'* ]]
}

@test "--send-file joins indented JSON and is read for each connection" {
	printf '\xef\xbb\xbf{\r\n  "a": ["}",\r\n\r\n {cursor}]\r\n}\r\n  \r\n[plain\r\nlast' >file
	feed want 3 run 'echo new >file' cut next want 1 run 'rm file' cut next want 1 text 1
	run -0 capture -n 1 --send-file file --send-delay 5ms --resume-start 5
	saw got '{"a": ["}",5]}' '[plain' last new new
	[[ $output == *'sending its previous content'* ]]
	printf 'a\n{\n"a":1,\n}\n' >file
	run -78 capture --send-file file
	[[ $output == *"'file': line 2"* ]]
}

@test "--send-delay holds back the next message, and {cursor} is text without --resume" {
	feed want 1 text 1 want 2 text 2
	run -0 capture -n 2 --send 'edges{cursor}' --send late --send-delay 1h --reply 'select(. == 1)'
	saw got 'edges{cursor}' 1
}

@test "token and header files may have a BOM, CRLF and blank lines" {
	printf '\xef\xbb\xbfabc\r\n' >token
	printf '\xef\xbb\xbfA: 1\r\n  \r\nB: 2\r\n' >headers
	feed http "$NO_CONTENT"
	run -0 capture --sse --token-file token --header-file headers
	saw 'request \(A\|B\|Authorization\):' 1 2 'Bearer abc'
	echo broken >>headers
	run -78 capture --header-file headers
	[[ $output == *"'headers': line 4"* ]]
}

@test "commands run for each connection and get the cursor as data" {
	feed want 1 text '"$(touch x)"' cut next want 1 text 2
	run -0 capture -vv -n 2 --resume . --url-cmd 'echo "$SC_URL/hunter2?c={cursor}"' --send-cmd 'echo "${SC_CURSOR-unset}"'
	saw asked /hunter2 '/hunter2?c=%24%28touch%20x%29'
	saw got unset '$(touch x)'
	[[ ! -e x && $output != *hunter2* ]]
}

@test "commands get the log's path, and none without --log" {
	feed want 1 text 1 next want 1 text 2
	SC_LOG=inherited run -0 capture -n 1 --send-cmd 'echo "${SC_LOG-unset}"'
	run -0 capture -n 1 --log 'a log' --url-cmd 'echo "$SC_URL/${#SC_LOG}"' --send-cmd 'echo "$SC_LOG"'
	saw got unset 'a log'
	saw asked / /5
}

@test "a command's daemon outlives a timeout and the capture, and holds nothing of the log" {
	cat >daemon <<-'END'
		echo $$ >pid
		ls -l /proc/$$/fd >descriptors
		timeout 60 sh -c 'until [ -e go ]; do sleep 0.02; done'
		echo '"snapshot"' | sc-log append "$SC_LOG" >appended
	END
	feed want 1 text 1
	run -0 capture -n 1 --log trades --cmd-timeout 1s \
		--send-cmd '[ -e pid ] || { setsid sh daemon >&- 2>&- 3>&- & sleep 600; }; echo hello'
	[[ $output == *'within 1000 ms'* ]]
	kill -0 "$(<pid)"
	run ! grep -E '/trades|socket:' descriptors
	touch go
	wait_for lines appended 1
	same <(printf '%s\n' 1 '"snapshot"') <(sc-log read trades --payload)
}

@test "a failed or hung command is reported and retried" {
	feed text 1
	run -0 capture -n 1 --url-cmd 'mkdir once 2>/dev/null && exit 3; echo "$SC_URL"'
	[[ $output == *"'--url-cmd'"*'status 3'* ]]
	run -69 capture --retry 1 --cmd-timeout 50ms --send-cmd 'sleep 600 | cat # hunter2'
	[[ $output == *'within 50 ms'*'within 50 ms'* && $output != *hunter2* ]]
	run -69 capture --retry 0 --url-cmd 'echo hunter2'
	[[ $output == *--url-cmd* && $output != *hunter2* ]]
	run -69 capture --retry 0 --send-cmd true
	run -69 capture --for 50ms --url-cmd 'sleep 600'
}

@test "a replay is dropped once; new rows with the same or a lower cursor are kept" {
	feed text '[5,1]' text '[6,1]' cut next text '[]' text '[5,1]' text '[6,2]' text '[6,1]' text '[6,1]' cut \
		next text '[1,1]' text '[5,1]' text '[5,2]'
	run -0 --separate-stderr capture "$url/?a=1&c={cursor}" -n 7 --resume '.[0]'
	[[ ${lines[*]} == '[5,1] [6,1] [] [6,2] [6,1] [1,1] [5,2]' ]]
	saw asked '/?a=1' '/?a=1&c=6' '/?a=1&c=6'
}

@test "--resume-from continues a log, whatever its stamps and column order" {
	feed text '{"n":9007199254740993,"v":1}' text '{"n":9007199254740993,"v":2}'
	set -- "$url/{cursor}" -n 1 --stamp at --resume .n --resume-start 3 --resume-from log
	run -0 capture "$@"
	[[ $output == *'does not exist yet'* ]]
	sc-log create log
	run -0 capture "$@"
	printf '%s\n' '{"v":1,"x":null,"n":9007199254740993,"at":1}' '{"note":1}' | sc-log append log
	run -0 capture "$@"
	[[ $output == '{"at"'*'"v":2}' ]]
	saw asked /3 /3 /9007199254740993
}

@test "--resume-from includes rows that a killed appender wrote but did not acknowledge" {
	feed text '{"n":3}'
	sc-log append --create log <<<'{"n":1}'
	run -137 strace -qq -o /dev/null -e inject=fdatasync:signal=KILL sc-log append log <<<'{"n":2}'
	run -0 capture "$url/{cursor}" -n 1 --resume .n --resume-from log
	saw asked /2
	run -0 sc-log append log <<<"$output"
	[[ $output == '[3,{"n":3}]' ]]
}

@test "a resumed feed that repeats an oversized message ends the capture" {
	feed text 1 text 123456789
	run -76 capture --resume . --max-message 5
}

@test "--reconnect-on and --exit-on print the matching message first" {
	feed text 1 next text 2
	run -76 --separate-stderr capture --reconnect-on '. == 1' --exit-on 'select(. == 2) | "bad login"'
	[[ $output == $'1\n2' && $stderr == *--reconnect-on*'bad login'* ]]
	run -0 capture --exit-on . --exit-status 0
	[[ $output == 2 ]]
	run -77 capture --exit-on . --exit-status 77
}

@test "--reconnect-on shows a string result as the reason" {
	feed text '{"error":"too slow"}' next text 2
	run -0 capture -n 2 --reconnect-on 'objects | .error'
	[[ $output == *'matched --reconnect-on: "too slow"'* ]]
}

@test "403 and 404 are retried once a connection has worked; 401 names the option that retries it" {
	feed text 1 cut next http $'HTTP/1.1 403 No\r\n\r\n' next http $'HTTP/1.1 404 No\r\n\r\n' next text 2 cut \
		next http $'HTTP/1.1 401 No\r\n\r\n' next text 3 cut next http $'HTTP/1.1 401 No\r\n\r\n' next text 4
	run -77 --separate-stderr capture
	[[ $output == $'1\n2' && $stderr == *'add --retry-refused' ]]
	run -0 --separate-stderr capture -n 2 --retry-refused
	[[ $output == $'3\n4' ]]
}

@test "--send-encoding sends a NUL, line breaks and binary frames" {
	feed want 2 text 1
	run -0 capture -n 1 --send-encoding escaped --resume-start 'a\0' --send 'CONNECT\nid:{cursor}\n\n\0' \
		--heartbeat '\x41\\' --heartbeat-every 10ms
	printf 'asked /\ngot CONNECT\nid:a\\0\n\n\0\ngot A\\\n' >want
	tail -n +2 feed.out | cmp -n "$(wc -c <want)" - want
	feed want 1 text 1
	run -0 capture -n 1 --send-encoding base64 --send AP8=
	saw binary 00ff
	run -78 capture --send-encoding escaped --heartbeat 'secret\q'
	[[ $output == *'invalid escape'* && $output != *secret* ]]
	run -78 capture --send-encoding base64 --send '*'
	[[ $output == *'not base64'* ]]
}

@test "--exit-on-close stops only on the listed codes" {
	feed close 4000 again next close 4011 final next close 1000 bye
	run -76 capture --exit-on-close 4004,4010-4014
	[[ ${lines[-1]} == *4011*--exit-on-close* ]]
	run -0 capture --exit-on-close 1000
}

@test "--idle-rows ignores messages that print nothing" {
	local steps=() n
	for ((n = 1; n < 2000; n++)); do steps+=(text 0 want "$n"); done
	feed "${steps[@]}" next text 1
	run -76 capture --heartbeat x --heartbeat-every 20ms --idle 300ms --idle-rows --map empty --exit-on '. == 1'
}

@test "an event stream is detected and resumes after the last complete event" {
	feed http "$SSE" next http "$SSE"$': hello\nretry: 1\nid: a\ndata: [1,\ndata: 2]\n\nid: b\ndata: torn' \
		next http "${SSE%$'\r\n'}"$'Transfer-Encoding: chunked\r\n\r\n3\r\ndat\r\n6\r\na: 3\n\n\r\n0\r\n\r\n' next http "$NO_CONTENT"
	run -0 --separate-stderr capture
	[[ $output == $'[1,2]\n3' ]]
	saw 'request Last-Event-ID:' a a
}

@test "--envelope exposes the id, and the cursor is the first Last-Event-ID" {
	feed http "$SSE"$'id: [2]\nevent: edit\ndata: hi\n\n'
	run -0 capture -n 1 --envelope --resume .id --resume-start '"[1]"'
	[[ $output == '{"id":"[2]","event":"edit","data":"hi"}' ]]
	saw 'request Last-Event-ID:' '[1]'
	run -78 capture --sse --resume-start '"a\nb"'
	run -76 capture --sse --max-message 5 --retry 0
	run -64 capture --send x
}

@test "redirects keep credentials within the origin" {
	server other http "$SSE"$'data: 1\n\n'
	redirect /next
	local first=$moved
	redirect "$url/last"
	feed http "$first" next http "$moved"
	echo hunter2 >token
	run -0 capture --sse -n 1 --token-file token --header 'X-Key: hunter2'
	[[ $output == 1 && $(grep -c hunter2 feed.out) == 4 && $(<other.out) != *hunter2* ]]
	run -69 capture --send login
	[[ $(grep -c GET other.out) == 1 ]]
}

@test "a redirect loop ends" {
	redirect /again
	feed http "$moved"
	run -69 capture
	[[ $output == *'more than 5 redirects'* ]]
}

@test "--map warns once if its first results are all null or boolean" {
	seq -f '{"data":%g}' 30 >messages
	feed text '{"event":"hello"}' file messages
	start capture sc-capture "$url" --map .dta
	wait_for has capture.err 'only nulls'
	run -0 capture -n 2 --map '{price: .dta}' --log t
	[[ $output == *'only nulls'* ]]
	run -0 capture -n 1 --map '.event == "hello"'
	[[ $output == true ]]
	run -0 capture -n 30 --map '.data == 3' --log t
	[[ ${#lines[@]} == 1 && $output == *'write select(CONDITION)' ]]
	for program in .data '{dta, data}' 'select(.data == 3)'; do
		run -0 capture -n 30 --map "$program" --log t
		[[ -z $output ]]
	done
}

@test "an options file in place of the URL, and a single gap, get messages that fit" {
	feed text 1 text 3
	printf '%s\n' '# a feed' "--url $url -n 2 --sequence ." >feed.options
	run -65 sc-capture feed.options
	[[ $output == *'put --options-file before it' ]]
	run -1 sc-capture --options-file feed.options --log t
	[[ $output == *': it had 1 gap; for the times, run: sc-log info t' ]]
	sc-log info t | grep 'gap at'
}
