#!/usr/bin/env bats
# A Parquet file with the only intact copy of rows stays until their loss is accepted, and then they are named.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() {
	damage_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

fill() { # OPTION...
	for first in 1 101 201; do
		seq "$first" $((first + 99)) | sc-log append -q --create t
		sc-seal t --force --table "$@"
	done
}

counts() { equal "$(sc-sql t "${@:2}" 'SELECT count(*) n FROM log')" "{\"n\":$1}"; } # ROWS [OPTION...]

table_has() { equal "$(sc-log info --json t | jq ".table.$1.rows")" "$2"; } # local|archive ROWS

@test "a rebuild keeps the Parquet copy of a missing segment until the loss is accepted" {
	fill
	rm "$(segment t 101)"
	run -65 sc-seal t --rebuild-table
	[[ $output == *'only intact copy of rows 101 to 200'*'sc-seal t --accept-loss --rebuild-table'* ]]
	[[ $output == *'the table still has them'* && $output != *'no other copy'* ]]
	run -65 sc-seal t --no-table-times
	counts 100 --from 101 --to 200
	run -0 sc-seal t --accept-loss --rebuild-table
	[[ $output == *'no other copy could be read of rows 101 to 200'* ]]
	table_has local 200
}

@test "a rebuild finds damage in the archive before it deletes the table there" {
	fill --archive A --keep-rows 1
	flip "$(segment A/t 101)"
	run -65 sc-seal t --archive A --rebuild-table --scrub none
	[[ $output == *'only intact copy of rows 101 to 200'* ]]
	counts 100 --from 101 --to 200
	flip "$(segment A/t 101)"
	sc-seal t --archive A
	table_has archive 300
}

@test "--drop-table names the rows that only the table had" {
	fill
	flip "$(segment t 1)"
	run -0 sc-seal t --drop-table --scrub none
	[[ $output == *'no other copy could be read of rows 1 to 100'* ]]
}

# bats test_tags=release
@test "an update keeps the Parquet copy of the first and last segment, also after a reboot" {
	fill
	rm "$(segment t 1)" "$(segment t 201)" t/index.mdb
	run -65 sc-seal t
	table_has local 300
	counts 100 --from 201 --to 300
	cp -r t/data saved
	sc-seal t --accept-loss
	table_has local 100
	equal "$(sc-sql t --from 101 --to 200 --allow-dir saved "SELECT count(*) n FROM 'saved/*.parquet'")" '{"n":300}'
}

@test "trimmed rows do not reach the archive's table" {
	fill --archive A
	seq 301 400 | sc-log append -q t
	sc-seal t --force --archive none
	sc-log trim t --before 311 --drop-unarchived
	sc-seal t --archive none # the next cut of this Parquet file waits for an hour
	sc-log trim t --before 351 --drop-unarchived
	sc-seal t --archive A
	table_has archive 350
}

@test "the rows are named before their file is deleted" {
	fill
	flip "$(segment t 1)"
	files=$(ls t/data)
	# sc-seal is killed as it prints its first message.
	SC_FAIL=write:1:0:$PWD/messages:$PWD/fired LD_PRELOAD=$SC_BUILD/fault/fail.so \
		ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 \
		sc-seal t --drop-table --scrub none 2>messages || equal $? 137
	[[ -e fired ]]
	equal "$(ls t/data)" "$files"
}

@test "a scrub does not bring back a table that an interrupted --drop-table has begun to delete" {
	fill --archive A
	SC_FAIL=unlink:1:0:$PWD/t/data:$PWD/fired LD_PRELOAD=$SC_BUILD/fault/fail.so \
		ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 \
		run ! sc-seal t --drop-table
	[[ -e fired ]]
	sc-seal t --scrub 0
	[[ ! -e t/table.json ]]
	sc-seal t --drop-table
	[[ ! -e t/data && ! -e A/t/data ]]
}
