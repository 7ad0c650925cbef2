#!/usr/bin/env bats
# Signals end a program while its jq program runs.
# shellcheck disable=SC2154 # common.bash sets ended, pid and url

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

HANGS_AT_3='until(. != 3; .)'

# Process $1 has used 0.3 s of CPU time since it connected, which only the endless program can do.
spinning() {
	local stat

	has client.err 'connected to' || return 1
	read -ra stat <"/proc/$1/stat"
	: "${ticks_at_connect:=${stat[13]}}"
	[[ $((stat[13] - ticks_at_connect)) -ge 30 ]]
}

capture() {
	start feed "$SC_TESTS/cli/peer.py" text 1 text 2 text 3 text 4
	wait_for lines feed.out 1
	start client sc-capture -v "ws://127.0.0.1:$(head -n 1 feed.out)/" --map "$1"
	wait_for spinning "$pid"
}

@test "sc-capture prints the earlier messages and reports the others" {
	capture "$HANGS_AT_3"
	stop client INT
	[[ $ended -eq 130 && $(<client.out) == $'1\n2' ]]
	has client.err 'more messages were not processed'
}

@test "sc-sub leaves its cursor before the interrupted row" {
	sc-log create t
	seq 5 | sc-log append -q t
	serve server t
	start client sc-sub -v "$url/t" --offset 1 --cursor c --filter "$HANGS_AT_3"
	wait_for spinning "$pid"
	stop client TERM
	[[ $ended -eq 143 && $(<client.out) == $'[1,1]\n[2,2]' ]]
	has client.err "on row '3': it was interrupted"
	run -0 sc-sub "$url/t" --cursor c --count 1
	[[ $output == '[3,3]' ]]
}

@test "a second signal does not wait for the cancellation" {
	capture "$HANGS_AT_3"
	stop client STOP
	kill -INT "$pid"
	kill -TERM "$pid"
	stop client CONT
	await client
	[[ $ended -eq 130 ]]
	has client.err 'buffered messages were not printed'
}

@test "a signal ends a program that is stuck inside one builtin" {
	capture '"a" * 1000000 | explode - ("b" * 1000000 | explode)'
	stop client TERM
	[[ $ended -eq 143 ]]
	has client.err 'interrupted'
}

@test "a program runs where the kernel refuses a timer" {
	start feed "$SC_TESTS/cli/peer.py" text 1
	wait_for lines feed.out 1
	run -0 prlimit --sigpending=0 sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --count 1 --map '. + 1'
	[[ $output == 2 ]]
}
