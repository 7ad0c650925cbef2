#!/usr/bin/env bats
# A recovery of refused.jsonl that is interrupted and repeated stores each row once.

load ../../lib/common

setup() {
	sc_setup
	echo '{"n":1}' | sc-log schema >schema
	sc-log create t --schema schema
	seq -f '{"time":"2026-01-01T00:00:00Z","reason":"x","message":{"n":%g}}' 6 | sed p >original
	cp original t/refused.jsonl
}
teardown() { sc_teardown; }

recover() { sc-capture --log t "$@" t/refused.jsonl; }
has_each_row() { sc-log read t --payload | jq -r .n | sort | same - <(seq 6 | sed p); }

# The state after a kill, when the run had set RECORDS aside again.
interrupt_after() {
	sed -i "$(($1 + 1)),\$d" t/refused.jsonl
	cp original t/refused.recovering.jsonl
}

@test "messages that were set aside again before a kill" {
	run -137 env "SC_FAIL=sync:1:0:$PWD/t/refused.jsonl:$PWD/fired" "LD_PRELOAD=$SC_BUILD/fault/fail.so" \
		"ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0" sc-capture --log t --map error t/refused.jsonl
	[[ -s t/refused.jsonl && -s t/refused.recovering.jsonl ]]
	recover
	has_each_row
}

@test "some rows were refused again, and the next run fails too" {
	run -1 recover --map '.n |= tostring'
	interrupt_after 5
	run -65 recover --map error
	[[ $output == *'line 1,'*'correct --map'* ]]
	recover --evolve
	has_each_row
}

@test "some rows were stored, and the next run fails on their messages" {
	run -1 recover --map 'select(.n % 2 == 1) // error'
	interrupt_after 5
	run -65 recover --map error
	[[ $output == *'line 10,'* ]]
	recover
	has_each_row
}
