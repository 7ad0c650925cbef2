#!/usr/bin/env bats
# sc-catchup --time-from reads a time in any usual unit, and never selects a period by another time.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	printf '{"ms":1719792000%s00}\n' 0 1 2 3 | sc-log append -q --create t
}

teardown() { sc_teardown; }

@test "every unit and a date give the same time" {
	for program in .ms '.ms / 1000' '.ms * 1000' '"\(.ms)000000"' '"2024-07-01T02:00:00.3+02:00"'; do
		run -0 sc-catchup t --time-from "$program" --times --from 4
		[[ $output == '[4,1719792000300000,'* ]]
	done
}

@test "--speed paces milliseconds as milliseconds" {
	began=${EPOCHREALTIME/./}
	run -0 --separate-stderr sc-catchup t --time-from .ms --speed 1x
	((${EPOCHREALTIME/./} - began >= 300000))
	[[ ${#lines[@]} -eq 4 && -z $stderr ]]
}

@test "a period is refused, and --where selects it" {
	for option in --since --until; do
		run -64 sc-catchup t --time-from .ms $option 2024-07-01T00:00:00.1Z
		[[ $output == *"--where '.ms >= "* ]]
	done
	run -0 sc-catchup t --time-from .ms --where '.ms >= 1719792000100 and .ms < 1719792000300' --payload
	[[ $output == $'{"ms":1719792000100}\n{"ms":1719792000200}' ]]
}

@test "a result that is no complete time is refused, and an origin makes a count one" {
	for program in '"09:30"' '"5m"' 0 '.ms % 1000 + 1'; do
		run -65 sc-catchup t --time-from "$program"
		[[ $output == *"on row '1'"*'+ 1e15'* ]]
	done
	run -0 sc-catchup t --time-from '.ms % 1000 + 1 + 1e15' --times --from 4
	[[ $output == '[4,1000000000000301,'* ]]
}
