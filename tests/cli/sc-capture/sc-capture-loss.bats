#!/usr/bin/env bats
# sc-capture prints what it received or reports the loss, however it ends.
# shellcheck disable=SC2154 # common.bash sets ended

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# feed SCRIPT ARGUMENT...: sets url.
feed() {
	start feed "$@"
	wait_for lines feed.out 1
	url=ws://127.0.0.1:$(head -n 1 feed.out)/
}

# Capture into a pipe that nothing reads yet; sets reader to its descriptor.
capture_blocked() {
	mkfifo pipe
	start capture sh -c 'exec sc-capture "$@" >pipe' sh "$url" "$@"
	exec {reader}<pipe
}

reported_lost() {
	jq -s 'map(.unwritten + .unprocessed) | add' capture.err
}

@test "--for prints the read-ahead and the messages that precede the feed's close frame" {
	feed "$SC_TESTS/cli/sc-capture/burstfeed.py" 1500 '{"n":1501}'
	capture_blocked --for 3
	wait_for has feed.out closed
	jq .n <&"$reader" >got
	await capture
	[[ $ended -eq 0 && ! -s capture.err ]]
	same <(seq 1501) got
}

@test "--for prints the messages that wait in the socket" {
	feed "$SC_TESTS/cli/sc-capture/burstfeed.py" 1500
	capture_blocked --for 3 --read-ahead 0
	wait_for has feed.out closed
	jq .n <&"$reader" >got
	same <(seq 1500) got
}

@test "after a signal, every message is a whole line or is reported as lost" {
	feed "$SC_TESTS/cli/sc-capture/burstfeed.py" 1500
	capture_blocked -q --json
	wait_for has feed.out read
	stop capture TERM
	[[ $ended -eq 143 ]]
	jq .n <&"$reader" >got
	same <(seq $((1500 - $(reported_lost)))) got
}

@test "the backlog of a reader that leaves is reported" {
	feed "$SC_TESTS/cli/sc-capture/burstfeed.py" 1500
	capture_blocked -q --json
	wait_for has feed.out read
	exec {reader}<&-
	await capture
	[[ $ended -eq 0 && $(reported_lost) -gt 900 ]]
}

@test "a write error counts the lost lines" {
	feed "$SC_TESTS/lib/peer.py" text 1
	run -74 sh -c 'sc-capture "$@" >/dev/full 2>capture.err' sh "$url" --json
	[[ $(reported_lost) -eq 1 ]]
}

@test "with -q, a skipped message is reported at once and counted after a signal" {
	feed "$SC_TESTS/lib/peer.py" text pong text pong text 1
	start capture sc-capture -q "$url" --map .
	wait_for lines capture.out 1
	[[ $(grep -c 'a message was skipped' capture.err) -eq 1 ]]
	stop capture TERM
	has capture.err '2 of 3 were skipped'
}

@test "skipped messages give status 1 when the reader leaves" {
	feed "$SC_TESTS/lib/peer.py" text pong text 1
	run -1 bash -o pipefail -c 'sc-capture "$@" | head -n 1' bash "$url" --map .
	[[ $output == *'1 of 2 were skipped'* ]]
}

@test "an oversized message gives status 1 after a reconnect" {
	feed "$SC_TESTS/lib/peer.py" text 123456 cut next text 1
	run -1 sc-capture -q "$url" --max-message 5 --count 1 --retry-wait 20ms
	[[ $output == *'1 of 2 were skipped'*--max-message* ]]
}

@test "--for without any connection gives status 69" {
	run -69 sc-capture -q "ws+unix:$PWD/none:/" --for 100ms
	[[ $output == *'cannot connect'* ]]
}

@test "--until-idle expires after a message that fills the output buffer" {
	printf '"%02000000d"\n' 0 >big
	feed "$SC_TESTS/lib/peer.py" file big
	start capture sc-capture "$url" --until-idle 500ms
	await capture
	[[ $ended -eq 0 ]]
}

@test "--stamp never duplicates a key" {
	feed "$SC_TESTS/lib/peer.py" text '{"t":5}' text '{"\u0074":6}' text '{"a":{"t":7}}' text 8
	sc-capture "$url" --count 3 --stamp t >out 2>err
	jq -es 'all(.t > 1e15) and map(.message.t) == [5,6,null] and .[2].a.t == 7' out
	[[ $(grep -c "already has the key 't'" err) -eq 1 ]]
	sc-capture "$url" --count 4 --stamp message | jq -es '.[3] | .message > 1e15 and .value == 8'
	sc-capture "$url" --count 1 --stamp r --raw r --map empty |
		jq -e '.r > 1e15 and (.message.r | fromjson) == {t:5}'
}
