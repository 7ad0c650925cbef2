#!/usr/bin/env bats
# sc-log append --mirror with [offset,time,msg] lines.

load ../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

@test "mirrored times survive reindexing, sealing and restoring" {
	seq 3000 | awk '{ printf "[%d,160000%04d000000,%d]\n", $1, $1 / 2, $1 }' >rows
	sc-log append --quiet --create --journal-size 64K --batch-rows 700 --mirror t <rows
	mkdir archive new
	for step in 'true' 'sc-log reindex' "sc-seal --force --archive file://$PWD/archive"; do
		$step t
		sc-log verify t
		sc-log read t --times | cmp - rows
		[[ $(sc-log read t --since 2020-09-13T12:43:20Z --count 1) == '[2000,2000]' ]]
	done
	sc-log restore new/t --archive "file://$PWD/archive"
	sc-log read new/t --times | cmp - rows
}

@test "a decreasing time is raised with a warning, and a pair gets the current time" {
	run -0 sc-log append --quiet --create --mirror t <<<$'[1, 1600000000000002 , {}]\n[2,1600000000000001,{}]\n[3,7]'
	[[ $output == *'offset 2 is older'* ]]
	sc-log read t --times | jq -es '.[0][1] == .[1][1] and .[2][1] > 1.7e15 and .[2][2] == 7'
}

@test "a time in another unit is refused" {
	for time in -1 1600000000 1600000000000 1600000000000000000; do
		run -65 sc-log append --create --mirror t <<<"[1,$time,{}]"
		[[ $output == *'line 1'*microseconds* ]]
	done
	run -65 sc-log append --pairs t <<<'[1,1600000000000000,{}]'
}
