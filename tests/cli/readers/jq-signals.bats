#!/usr/bin/env bats
# Signals end a program while its jq program runs.
# shellcheck disable=SC2154,SC2016 # common.bash sets ended, pid and url; jq and sh expand the others

load ../../lib/common
load ../../lib/replication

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
	start feed "$SC_TESTS/lib/peer.py" text 1 text 2 text 3 text 4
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
	start feed "$SC_TESTS/lib/peer.py" text 1
	wait_for lines feed.out 1
	run -0 prlimit --sigpending=0 sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --count 1 --map '. + 1'
	[[ $output == 2 ]]
}

# About 0.1 s for each message.
SLOW='. as $n | now as $start | until(now > $start + 0.1; .) | $n'

# record COUNT OPTION...: the messages arrive together.
record() {
	rm -rf t
	unset ticks_at_connect
	start client sc-capture -v --log t --source-cmd "seq $1; sleep 600" "${@:2}"
	wait_for spinning "$pid"
}

@test "with --log, a stop waits for slow programs" {
	start client sc-capture -q --log t --source-cmd 'seq 5; kill $PPID; sleep 600' --map "$SLOW" --resume "$SLOW" --sequence "$SLOW"
	await client
	[[ $ended -eq 143 && ! -s client.err ]]
	prints <(seq 5) sc-log read t --payload
	sc-log check --levels t
}

# bats test_tags=release
@test "with --log, a stop reads the backlog in the socket" {
	seq 15 >messages
	start feed "$SC_TESTS/lib/peer.py" run 'until [ -s pid ]; do sleep 0.02; done; kill $(cat pid)' \
		file messages run 'sleep 0.3' text 16
	wait_for lines feed.out 1
	start client sc-capture -v "ws://127.0.0.1:$(head -n 1 feed.out)/" --log t --map "$SLOW"
	wait_for has client.err 'connected to'
	echo "$pid" >pid
	await client
	[[ $ended -eq 143 ]]
	prints <(seq 16) sc-log read t --payload
	sc-log check --levels t
}

@test "with --log, an endless program is interrupted, and the loss is reported" {
	for option in --map --resume; do
		record 20 "$option" 'def f: f; f'
		stop client
		[[ $ended -eq 143 ]]
		has client.err '20 more messages were not processed'
		run -2 sc-log check --levels t
	done
}

# check_interruption NEXT_LOG OPTION...: the rows 1 and 2 are committed only at the stop.
check_interruption() {
	local sent_us began

	record 20 --map "$HANGS_AT_3" "${@:2}"
	sent_us=$(date +%s%6N)
	stop client
	sc-capture --source-cmd 'echo 21' --count 1 --log "$@"
	began=$(jq -rs 'map(select(.next_offset == 3))[0].began' "$1/outages.jsonl")
	(($(date -d "$began" +%s%6N) < sent_us))
}

# bats test_tags=release
@test "with --log, interrupted messages lie in the next outage, also on another node" {
	replication_setup
	check_interruption t
	check_interruption b/t --store "$store"
}

@test "with --log, an endless rule is interrupted once, and costs no row" {
	for option in --sequence --exit-on; do
		record 500 --map 'tostring | explode | implode | tonumber' "$option" 'def f: f; f'
		stop client
		[[ $ended -eq 143 ]]
		has client.err 'interrupted by a signal'
		prints <(seq 500) sc-log read t --payload
	done
}

@test "with --log, a second signal ends a backlog of short runs" {
	record 100000 --map '[range(20000)] | length'
	kill "$pid"
	unset ticks_at_connect
	wait_for spinning "$pid"
	stop client
	[[ $ended -eq 143 ]]
	has client.err 'buffered messages were not printed'
}
