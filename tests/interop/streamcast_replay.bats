#!/usr/bin/env bats
# sc-sub --latest and --speed against real streamcast servers, of which only the newer protocols send times.
# setup: python
# shellcheck disable=SC2154 # common.bash sets url, ended and the interpreters

load ../lib/common
load interop

setup() {
	sc_setup
	hold server
}

teardown() { sc_teardown; }

sub() { timeout 90 sc-sub "$url/trades" "$@"; }

add() { # COUNT
	local before

	before=$(wc -l <server.out)
	say server "rows $1"
	wait_for lines server.out $((before + 1))
}

@test "the newest server's rows are reduced by key, and paced by its times" {
	peer server "${python_new[@]}" "$SC_TESTS/interop/streamcast_server.py" --root root
	add 5
	add 5
	sub --from 1 --until-end --times >all
	prints <(tac all | awk -F'"side":' '!seen[$2]++' | tac) sub --latest .side --until-end --times
	speed=$(jq -s '(.[-1][1] - .[0][1]) / 500000' all)
	begin=${EPOCHREALTIME/./}
	prints all sub --from 1 --until-end --times --speed "$speed"
	[[ $((${EPOCHREALTIME/./} - begin)) -ge 499000 ]]
	run -79 sc-sub "$url/live" --latest .side
}

@test "a server of protocol 2 supports --latest, but not --speed" {
	peer server "${python_mid[@]}" "$SC_TESTS/interop/streamcast_server.py" --root root
	add 5
	prints <(sub --from 5 --until-end) sub --latest null --until-end
	run -64 sub --from 1 --speed 1x
	[[ $output == *'the server does not support --speed'* ]]
}
