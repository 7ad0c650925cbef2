#!/usr/bin/env bats
# sc-log tail, compared with tail(1).

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
	seq 30 | sc-log append t >all
}

teardown() { sc_teardown; }

@test "the default and each form of -n select what tail(1) does" {
	sc-log tail t | diff - <(tail all)
	sc-log tail -20 t | diff - <(tail -20 all)
	for n in 0 1 30 99 -3 +0 +1 +28 +31 +99; do
		sc-log tail -n "$n" t >got
		tail -n "$n" all | diff - got
	done
	run -0 sc-log tail t --last 3 --payload --filter '. < 29'
	[[ $output == 28 ]]
	run -64 sc-log tail t -n many
	[[ $output == *"invalid number of rows 'many'"* ]]
}

@test "an empty log prints nothing" {
	sc-log create empty
	run -0 sc-log tail empty
	[[ -z $output ]]
}

@test "-f prints new rows, and -n 0 only those" {
	start two sc-log tail -fn2 t
	start none sc-log tail -f -n 0 -v --where true t
	wait_for has two.out 30
	wait_for has none.err where
	seq 31 35 | sc-log append t >>all
	wait_for has two.out 35
	wait_for has none.out 35
	tail -n 7 all | diff - two.out
	tail -n 5 all | diff - none.out
}

@test "read --follow omits rows before a future --since" {
	start reader sc-log read t -f --since 2100-01-01 --to 31 -v --where true
	wait_for has reader.err where
	echo 31 | sc-log append -q t
	await reader
	[[ ! -s reader.out ]]
}
