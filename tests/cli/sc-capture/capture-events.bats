#!/usr/bin/env bats
# By default, a capture of server-sent events keeps their names, and its log keeps the last id.
# shellcheck disable=SC2154,SC2016 # bats sets the variables; rows contain $

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

sse=$'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n'
status() { printf 'HTTP/1.1 %s No\r\nContent-Length: 0\r\n\r\n ' "$1"; }
holds() { [[ $(sc-log read t --payload | paste -sd ' ') == "$*" ]]; }
kinds() { sc-log info --json t | jq -r '[.outages[].kind] | join(" ")'; }
sent_ids() { saw 'request Last-Event-ID:' "$@"; }

@test "a named event gets \$event, before any program sees it" {
	feed http "$sse"$'event: added\ndata: {"k":0.10}\n\nevent: removed\ndata: {\ndata: "k":0.10}\n\nevent: message\ndata: {"k":1}\n\ndata: 2\n\n'
	run -0 capture -n 4
	[[ ${lines[*]:2} == '{"k":1} 2' && ${lines[0]} == '{"$event":"added","k":0.10}' ]]
	[[ ${lines[1]} == '{"$event":"removed","k":0.10}' ]]
	run -0 capture -n 2 --map '."$event"' --log t
	[[ -z $output ]]
	holds '"added"' '"removed"'
	run -0 capture -n 1 --envelope --map .data
	[[ $output == '{"k":0.10}' ]]
}

@test "other data is nested, and each part of --split gets the name" {
	feed http "$sse$(printf 'event: a\ndata: %s\n\n' '{ }' '[1]' 'hi' '{"$event":1}' '1;{"k":2}')"$'\n\n'
	capture -n 6 --split ';' >out
	same <(printf '{"$event":"a"%s}\n' '' ',"message":'{'[1]','"hi"','{"$event":1}',1} ',"k":2') out
}

@test "a fixed schema gets no name, and an evolving one gets a column" {
	feed http "$sse"$'event: added\ndata: {"k":7}\n\n'
	echo '{"k":1}' | sc-log schema >k.json
	sc-log create t --schema k.json
	capture -n 1 --log t
	holds '{"k":7}'
	capture -n 1 --log e --evolve
	[[ $(sc-log read e --payload | jq -r '."$event"') == added ]]
}

@test "the next run sends the id of the last stored event, which confirms the replay" {
	feed http "$sse"$'id: 1\ndata: 1\n\nid: 2\ndata: 2\n\nid: 3\ndata: 3\n\n' next http "$sse" \
		next http "$sse"$'id: 3\ndata: 3\n\n'
	capture -n 2 --log t
	capture -n 1 --log t
	sent_ids 2
	holds 1 2 3
	sc-log info --json t | jq -e '.outages[] | select(.kind == "start" and .next_offset == 3) | .confirmed'
}

@test "the id belongs to one request, and an emptied or unstorable one is not sent" {
	feed http "$sse"$'id: a\ndata: 1\n\nid\ndata: 2\n\nid: b\ndata: 3\n\nid: \xff\ndata: 4\n\n'
	capture --sse -n 1 --log t
	capture --sse -n 1 --log t "$url/other"
	capture --sse -n 2 --log t
	capture --sse -n 4 --log t
	capture --sse -n 1 --log t
	sent_ids a
}

@test "an event counts as stored only with its last part" {
	feed http "$sse"$'id: a\ndata: 1;2;;\n\nid: b\ndata: 3;4\n\n'
	capture --sse --split ';' -n 3 --log t
	capture --sse --split ';' -n 1 --log t
	sent_ids a
}

@test "a feed that refuses the stored id is recorded without it, after an outage" {
	feed http "$sse"$'id: old\ndata: 1\n\n' next http "$(status 410)" next http "$(status 410)" \
		next http "$sse" next http "$(status 410)" next http "$(status 410)" next http "$sse"$'data: 2\n\n'
	capture --sse -n 1 --log t
	run -1 capture --sse -n 1 --log t --retry 0
	[[ $output == *'refused the id'* && $(kinds) == *reset* ]]
	capture --sse -n 1 --log t
	sent_ids old old old old
	holds 1 2 2
}

@test "so is one that refuses it with an event" {
	local refusal=(next http "$sse"$'event: error\ndata: expired\n\n') new=(next http "$sse"$'id: new\ndata: 2\n\n')

	feed http "$sse"$'id: old\ndata: 1\n\n' "${refusal[@]}" "${refusal[@]}" "${new[@]}" \
		"${refusal[@]}" "${refusal[@]}" "${new[@]}"
	capture --sse -n 1 --log t
	run -1 capture --sse -n 5 --log t
	[[ $(kinds) == *reset* ]]
	capture --sse -n 1 --log t
	sent_ids old old old old new
}

@test "a failure that has another cause keeps the id" {
	feed http "$sse"$'id: 1\ndata: 1\n\n' next http "$(status 503)" next http "$(status 500)" \
		next http "$(status 500)" next http "$(status 500)" next http "$sse"$'id: 2\ndata: 2\n\n'
	capture --sse -n 1 --log t
	capture --sse -n 1 --log t
	sent_ids 1 1 1 1
	[[ $(kinds) != *reset* ]]
}

@test "a single error keeps the id, although the next attempt succeeds" {
	feed http "$sse"$'id: 1\ndata: 1\n\n' next http "$(status 500)" next http "$sse"$'id: 2\ndata: 2\n\n'
	capture --sse -n 1 --log t
	capture --sse -n 1 --log t
	sent_ids 1 1
	[[ $(kinds) != *reset* ]]
}

names=$sse$'event: added\ndata: {"k":7}\n\nevent: removed\ndata: {"k":8}\n\n'

@test "a schema that has the column gets the name" {
	feed http "$names"
	capture -n 2 | sc-log schema >own.json
	capture -n 2 --log t --schema own.json
	holds '{"$event":"added","k":7}' '{"$event":"removed","k":8}'
}

@test "without the column, a map that reads the name gets it, and is told to delete it" {
	local map='select(.["$event"] != "removed")'

	feed http "$names"
	echo '{"k":1}' | sc-log schema >k.json
	capture -n 2 --log t --schema k.json --map "$map | {k}"
	run -1 capture -n 2 --log t --map "$map"
	[[ $output == *'end --map with | del(."$event")'* ]]
	capture -n 2 --log t --map "$map"' | del(."$event")'
	capture -n 1 --log t --map '. as $event | $event'
	holds '{"k":7}' '{"k":7}' '{"k":7}'
}

@test "without the column, a rule gets the name and the row does not, and --resume is refused" {
	feed http "$names"
	echo '{"k":1}' | sc-log schema >k.json
	capture --log t --schema k.json --exit-on '."$event" == "removed"' --exit-status 0
	holds '{"k":7}' '{"k":8}'
	run -78 capture --log t --resume '."$event"'
	[[ $output == *'--resume reads $event'*'add --evolve'* ]]
	run -78 capture --log t --standby --sequence '{key: ."$event", last: .k}'
	capture --log t --resume '."$event"' --evolve -n 1
}

@test "a POST whose response ends with [DONE] is not repeated, with or without a map" {
	feed http "$sse"$'data: {"delta":"a"}\n\ndata: [DONE]\n\n'
	run -0 capture --data '{}'
	[[ $output == $'{"delta":"a"}\n{"$text":"[DONE]"}' ]]
	run -0 capture --data '{}' --map .delta --log t
	[[ -z $output ]]
	holds '"a"'
	saw body '{}' '{}'
}

@test "a GET, and a POST that continues after [DONE], are repeated" {
	feed http "$sse"$'data: [DONE]\n\n'
	[[ $(capture -n 2 | wc -l) == 2 ]]
	feed http "$sse"$'data: [DONE]\n\ndata: 1\n\n'
	[[ $(capture --data '{}' -n 4 | wc -l) == 4 ]]
}

@test "Transfer-Encoding: identity is ignored, unless there is another coding" {
	with_coding() { feed http "${sse%$'\r\n'}Transfer-Encoding: $1"$'\r\n\r\ndata: 1\n\n'; }

	with_coding Identity
	run -0 capture -n 1 --retry 0
	[[ $output == 1 ]]
	for coding in 'identity, chunked' $'identity\r\nTransfer-Encoding: gzip'; do
		with_coding "$coding"
		run -76 capture -n 1 --retry 0
		[[ $output == *framing* ]]
	done
}
