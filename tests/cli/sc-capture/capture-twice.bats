#!/usr/bin/env bats
# A log admits one capture of each feed.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

holds() { [[ $(sc-log read t --payload | xargs) == "$*" ]]; }

@test "a second capture of a feed is refused before it connects, until the first has stopped" {
	feed text 1 next text 2
	start first sc-capture "$url" --log t
	wait_for holds 1
	run -75 sc-capture "$url" --log t -n 1
	[[ ${#lines[@]} -eq 1 && $output == *'already running; stop that one first'*'separate logs' ]]
	saw asked /
	sc-log check t
	stop first KILL
	sc-capture "$url" --log t -n 1
	holds 1 2
}

@test "one that differs only in a header needs its own log, but another map or URL does not" {
	feed text 1
	start first sc-capture "$url" --log t
	wait_for holds 1
	run -75 sc-capture "$url" --log t --for 10ms --header 'X-Account: 2'
	sc-capture "$url" --log u -n 1 --header 'X-Account: 2'
	sc-capture "$url" --log t -n 1 --map '. + 1'
	start other sc-capture "$url/other" --log t
	wait_for holds 1 2 1
	run -75 sc-capture "$url/other" --log t --for 10ms
	sc-log check t
}

@test "of four captures of a command that start together on a new log, one records" {
	for n in 1 2 3 4; do
		start "c$n" sc-capture -q --source-cmd 'echo 1; exec sleep 600' --log t
	done
	three_are_refused() { (($(cat c?.err | grep -c 'already running') == 3)); }
	wait_for three_are_refused
	wait_for holds 1
	sc-log check t
}
