#!/usr/bin/env bats
# sc-serve NAME=-: lines are sent unchanged, and input that is read and not sent is reported.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
}

teardown() { sc_teardown; }

# with_subscriber OPTION...: a server of the stream "in" and one connected sc-sub.
with_subscriber() {
	hold server
	serve server "$@" in=-
	start sub sc-sub "$url/in" --payload --retry 0
	wait_for metric 'sc_stream_subscribers{stream="in"} 1'
}

# Copy standard input to the server; fails instead of blocking if the server has stopped reading.
feed() {
	timeout "$SC_WAIT_S" cat >server.in
}

# ends_with STATUS: close the input and wait for both programs.
ends_with() {
	close_input server
	await sub
	await server
	cat server.err
	[[ $ended -eq $1 ]]
}

# A subscriber that reads nothing, and more messages than socket buffers hold.
with_stalled_subscriber() {
	hold server
	serve server --ring 128M --ping none "$@" in=-
	handshake 101 /in
	yes "\"$(printf '%0100000d' 0)\"" | head -n 400 | feed
	wait_for metric 'sc_stream_messages_in_total{stream="in"} 400'
}

@test "JSON lines are sent as sc-log append stores them" {
	with_subscriber
	printf '%s\n' '[1.5,2]' '[17470,[1,2,3]]' '[null,2]' "{\"\$text\":\"pong\"}" '  ' $'{"a":\r1}\r' >input
	printf '"%05000000d"\n' 0 >>input
	feed <input
	ends_with 0
	sc-log create t --max-message 16M
	sc-log append -q t <input
	sc-log read t --payload | cmp - sub.out
	run -1 has server.err warning
	run -1 has server.err pairs
}

@test "--pairs removes offsets and stops at a line that is not a pair" {
	with_subscriber --pairs
	printf '%s\n' '[7,{"a":1}]' '[null,2]' '{"a":3}' '[9,4]' >input
	feed <input
	ends_with 65
	[[ $(<sub.out) == $'{"a":1}\n2' ]]
	has server.err '2 lines of standard input read but not sent, starting at line 3'
	has server.err 'line 3 is not [offset,msg]'
	run -64 sc-serve -l :0 --pairs --bare in=- </dev/null
}

@test "lines over the limit are skipped and counted, even with --quiet" {
	with_subscriber --bare --max-message 100 --quiet --json
	printf '1\n"%0200d"\n2\n"%01000000d"\n3\n' 0 0 | feed
	ends_with 1
	[[ $(<sub.out) == $'1\n2\n3' ]]
	[[ $(jq .unsent_lines server.err) -eq 2 ]]
}

@test "a last number without a newline is sent with a warning, and event streams get their close event" {
	with_subscriber
	start events curl -sN "http://127.0.0.1:$port/in"
	wait_for has events.out greeting
	printf '12345\n123' | feed
	ends_with 0
	has server.err 'line 2: the input ends in a number'
	await events
	[[ $(<events.out) == *'data: [null,123]'*'"code":1000'* ]]
}

@test "messages without a subscriber are counted" {
	run -0 sc-serve -l :0 --bare in=- <<<$'1\n[2,3]'
	[[ $output != *--pairs* && $output == *'2 of 2 messages arrived while no subscriber was connected'* ]]
}

@test "a signal gives status 0 when everything was sent" {
	with_subscriber
	say server 1
	wait_for lines sub.out 1
	stop server
	[[ $ended -eq 0 ]]
}

@test "an incomplete line at a signal is reported" {
	with_subscriber
	printf '1\n{"a":' >input
	feed <input
	wait_for lines sub.out 1
	stop server
	[[ $ended -eq 1 ]]
	has server.err '1 line of standard input read but not sent, starting at line 2'
}

@test "messages still due to a subscriber are reported after two signals" {
	with_stalled_subscriber --grace 1h
	kill -INT "$pid"
	stop server
	[[ $ended -eq 1 ]]
	has server.err '1 subscriber closed before the end'
}

@test "a subscriber that misses the end of the input is closed as too slow" {
	with_stalled_subscriber --grace 1h
	close_input server
	wait_for has server.err 'messages not sent to 127.0.0.1'
	start frames bash -c "exec cat <&$socket"
	exec {socket}>&-
	wait_for has frames.out '{"error":"too_slow"'
	stop frames
	await server
	[[ $ended -eq 1 ]]
}
