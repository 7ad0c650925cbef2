#!/usr/bin/env bats
# With --source, a line [offset,time,msg] keeps its time.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	set -o pipefail
	sc-log append --create --mirror -q feed <<-'END'
		[1,1704099600000000,{"data":[{"p":101},{"p":102}]}]
		[2,1704099660000000,{"data":[{"p":99}]}]
		[3,1704186000000000,{"data":[{"p":103}]}]
	END
	sc-log create ticks
}
teardown() { sc_teardown; }

flatten() { sc-log read feed --times --filter .data | sc-log append -q --sparse --unnest "$@" ticks; }
row_times() { sc-log read --times "$1" | cut -d, -f2 | xargs; }

@test "each element gets its line's time, also with a commit interval, and a second run stores nothing" {
	for _ in 1 2; do
		flatten --source feed --commit-interval 50ms
	done
	[[ $(row_times ticks) == '1704099600000000 1704099600000000 1704099660000000 1704186000000000' ]]
	[[ $(sc-catchup ticks --since '2024-01-01 UTC' --until '2024-01-02 UTC' -p --filter .p | xargs) == '101 102 99' ]]
}

@test "a job that had no times can begin to pass them" {
	echo 1 | sc-log append -q --create live
	sc-log read live | sc-log append -q --source live ticks
	echo 2 | sc-log append -q live
	run -0 bash -o pipefail -c 'sc-log read live --times | sc-log append -q --source live ticks'
	[[ -z $output && $(sc-log tail -n 1 --times ticks) == "$(sc-log tail -n 1 --times live)" ]]
}

@test "a second source with older rows is refused, and both remedies work" {
	flatten --source feed
	run -65 flatten --source other
	[[ $output == *'a log of its own'*"omit the reader's --times"* && $(sc-log read ticks | wc -l) -eq 4 ]]
	sc-log read feed --times | sc-log append -q --create --source other own
	[[ $(sc-catchup ticks own | wc -l) -eq 7 ]]
	sc-log read feed | sc-log append -q --source other ticks
	[[ $(sc-log read ticks | wc -l) -eq 7 ]]
}

@test "a run that another has overtaken by days still succeeds" {
	hold slow
	start slow sc-log append --source feed ticks
	say slow "$(sc-log read feed --times --to 1)"
	wait_for lines slow.out 1
	sc-log read feed --times | sc-log append -q --source feed ticks
	say slow "$(sc-log read feed --times --from 2)" '[4,1704186000000001,4]'
	close_input slow
	await slow
	[[ $ended -eq 0 && $(row_times ticks) == "$(row_times feed) 1704186000000001" ]]
}

@test "an input in which only some lines have a time is refused" {
	run -65 sc-log append -q --source a ticks <<<$'[1,1704099600000000,1]\n[2,2]'
	[[ $output == *'line 2: only some lines have a time'* ]]
	run -65 sc-log append -q --source b ticks <<<$'[1,1]\n[2,1704099600000000,2]'
	[[ $output == *'line 2: only some lines have a time'* && $(sc-log read -p ticks | xargs) == '1 1' ]]
}

@test "--if-next still applies" {
	run -79 flatten --source feed --if-next 2
	flatten --source feed --if-next 1 --batch-rows 1
	[[ $(row_times ticks) == 1704099600000000*1704186000000000 ]]
}

@test "--unnest without --source refuses times, and both remedies work" {
	run -65 bash -c 'sc-log read feed --times --filter .data | sc-log append --unnest ticks'
	[[ $output == *"add --source NAME, or omit the reader's --times" ]]
	flatten --source feed
	sc-log read feed --filter .data | sc-log append -q --unnest ticks
	[[ $(sc-log read ticks | wc -l) -eq 8 ]]
}
