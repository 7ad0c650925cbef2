#!/usr/bin/env bats
# sc-seal --table: settings, backfill, retention, restore, and isolation from sealing.
# shellcheck disable=SC2154

load ../../lib/common
load ../../interop/s3mock
setup() {
	sc_setup
	echo '{"type":"object","properties":{"n":{"type":"integer"}},"required":["n"]}' >schema
	sc-log create t --schema schema
	mkdir a
}
teardown() { sc_teardown; }

fill() { seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append --quiet "${3:-t}"; }
# table JQ [LOG]: the log's description of its tables satisfies JQ.
table() { sc-log info --json "${2:-t}" | jq -e ".table | debug | $1"; }
no_duckdb() { SC_DUCKDB=$PWD/missing.so "$@"; }
archived() { [[ $(sc-catchup "${2:-a/t}" | wc -l) -eq $1 ]]; }
child_of() { pgrep -P "$1"; }

# segments FIRST LAST OPTION...: seals segments FIRST to LAST, of 200 rows each, one per run.
segments() {
	local i
	for i in $(seq "$1" "$2"); do
		fill $((i * 200 - 199)) $((i * 200))
		sc-seal t --force --target 4K "${@:3}"
	done
}

@test "the settings are remembered, and an idle round needs no DuckDB" {
	fill 1 10
	chmod 600 t/log.json
	run -0 sc-seal t --force --table --sort-by n -A a
	[[ -z $output && -z $(find t/data t/metadata -perm /077) ]]
	fill 11 20
	no_duckdb sc-seal t -A a
	sc-seal t --force -A a --json | jq -e '.table.steps == [
		{table: "local", action: "add", first: 11, last: 20},
		{table: "archive", action: "add", first: 11, last: 20}]'
	table '.sort_by == "n" and .local.rows == 20 and .archive.rows == 20'
	diff -r t/data a/t/data
	run -0 sc-log info t
	[[ $output == *"table        file://$(pwd -P)/t (20 rows, 2 files"* ]]
	run -0 no_duckdb sc-log verify t
	[[ $output == *"values were not checked"* ]]
	no_duckdb sc-seal t --drop-table
	no_duckdb sc-seal t -A a
	[[ -z $(find t a -name '*.parquet' -o -name table.json -o -name '*.metadata.json') ]]
}

@test "a request that cannot work seals the log and is not remembered" {
	fill 1 10
	run -78 no_duckdb sc-seal t --force --table -A a
	[[ $output == *"make duckdb"* ]]
	archived 10
	run -64 sc-seal t --table --sort-by m
	run -64 sc-seal t --sort-by n
	[[ $output == *"add --table" ]]
	run -64 sc-seal t --table --drop-table
	table '. == null'
}

@test "a dry run reports the rows and writes nothing" {
	fill 1 10
	run -0 sc-seal t --force --table -A a --dry-run
	[[ $output == *"would add rows 1 to 10 to the local table"*"1 to 10 to the archive table" ]]
	[[ ! -e t/table.json && ! -e t/metadata && ! -e a/t ]]
}

@test "rows that only the archive has are backfilled, and a restored log continues" {
	segments 1 3 -A a --keep-rows 1
	sc-seal t --table --no-table-times -A a
	table '.local.rows == 200 and .archive.rows == 600'
	sc-log restore new/t -A a
	fill 1 5 new/t
	sc-seal new/t --force -A a
	table '.times == false and .local.rows == 605 and .archive.rows == 605' new/t
	sc-log verify new/t
	cp a/t/metadata/version-hint.text before
	run -77 sc-seal t --drop-table
	same before a/t/metadata/version-hint.text
}

@test "a new schema is shipped before its rows" {
	fill 1 1
	start watch sc-seal t --watch --interval 1h -A a --ship 50ms
	wait_for archived 1
	jq '.properties.added = {type: ["string", "null"]}' schema >next
	sc-log migrate t --schema next
	fill 2 2
	wait_for archived 2
	has a/t/log.json added
}

@test "a retired log is sealed completely" {
	fill 1 10
	sc-log retire t
	sc-seal t
	sc-log info --json t | jq -e '.retired and .sealed_rows == 10'
}

@test "a stuck or crashed child stops neither sealing nor shipping" {
	local parent
	mkfifo stuck.so
	fill 1 10
	sc-log create u
	fill 1 3 u
	start first env SC_DUCKDB="$PWD/stuck.so" sc-seal t u --force --table -A a
	parent=$pid
	wait_for archived 3 a/u
	fill 11 20
	sc-seal t -A a --ship
	archived 20
	rm stuck.so
	kill -KILL "$(child_of "$parent")"
	await first
	[[ $ended -eq 70 ]]
	has first.err "ended with signal 9"
}

@test "--watch ships during an update, and its child does not outlive it" {
	local child
	mkfifo stuck.so
	start watch env SC_DUCKDB="$PWD/stuck.so" sc-seal t --watch --table -A a --ship 50ms
	wait_for child_of "$pid"
	child=$(child_of "$pid")
	fill 1 10
	wait_for archived 10
	stop watch KILL
	wait_for sc_gone "$child"
}

@test "--watch rebuilds once and reports each update" {
	segments 1 1 --table
	start watch sc-seal t --watch --interval 20ms --age 1ms --rebuild-table --json
	wait_for has watch.out '"action":"add"'
	fill 201 210
	wait_for has watch.out '"action":"add","first":201,"last":210'
	stop watch
	[[ $ended -eq 0 && $(grep -c '"delete"' watch.out) -eq 1 && ! -s watch.err ]]
}

@test "the archive merges files that the log no longer has, and cuts a file at most hourly" {
	segments 1 8 --table -A a --keep-rows 600
	table '.local.files == 3 and .archive.files == 1 and .archive.rows == 1600'
	sc-seal t -A a --keep-archive 1B
	sc-log trim t --before 1450
	sc-seal t
	table '.local.rows == 151 and .archive.rows == 200'
	sc-log trim t --before 1500
	no_duckdb sc-seal t
	table '.local.rows == 151'
	sc-log verify t
}

@test "size limits count the Parquet files, and apply although the table fails" {
	local bytes
	segments 1 4 --table
	bytes=$(sc-log info --json t | jq .segment_bytes)
	sc-seal t --keep-local "${bytes}B"
	sc-log info --json t | jq -e ".segments > 0 and .segment_bytes + .table.local.bytes <= $bytes"
	fill 801 1000
	run -78 no_duckdb sc-seal t --force --target 4K --keep-rows 1
	sc-log info --json t | jq -e '.first == 801'
	no_duckdb sc-seal t --no-table
}

@test "verify finds a wrong file; a damaged, deleted or moved table is repaired" {
	local files
	segments 1 2 --table -A a
	files=(t/data/*)
	printf XXXXXXXX | dd of="${files[0]}" bs=1 seek=60 conv=notrunc status=none
	run -65 sc-log verify t
	[[ $output == *'is damaged; run sc-seal --scrub 0 '* ]]
	sc-seal t --rebuild-table
	sc-log verify t
	sc-seal t -A a
	diff -r t/data a/t/data
	rm -r t/data a/t/data
	sc-seal t -A a --check-archive
	cmp t/data/* a/t/data/*
	mkdir new
	mv t new
	no_duckdb sc-seal new/t
	table '.local.location | endswith("/new/t")' new/t
	run -0 --separate-stderr sc-log verify new/t
	[[ -z $stderr ]]
}

@test "backfill skips a hole in the archive, and fills it when the object is back" {
	local files
	segments 1 4 -A a --keep-rows 1
	files=(a/t/sealed/*)
	mv "${files[1]}" lost
	run -65 sc-seal t --table -A a --check-archive
	table '.archive.rows == 600'
	mv lost "${files[1]}"
	sc-seal t -A a --check-archive
	table '.archive.rows == 800'
}

@test "a take-over inherits the table, and after a partial restore only its own copy has the lost rows" {
	local files
	segments 1 1
	mkdir copy
	cp -r t copy
	sc-seal t --table --sort-by n -A a
	sc-seal copy/t -A a --take-over
	fill 1 5 copy/t
	sc-seal copy/t -A a --force
	table '.sort_by == "n" and .archive.rows == 205' copy/t
	files=(a/t/sealed/*)
	rm "${files[-1]}"
	sc-log restore new/t -A a --partial
	fill 1 7 new/t
	run -65 sc-seal new/t -A a --force
	[[ $output == *'offsets 1048777 to 1048781 are missing'*--accept-loss* ]]
	sc-seal new/t -A a --force --accept-loss
	table '.local.rows == 207 and .archive.rows == 212' new/t
}

# bats test_tags=release
@test "--watch publishes to S3, and an idle run requests nothing of the table" {
	s3_mock
	start watch sc-seal t --watch --interval 200ms --age 1ms --table --ship 50ms -A s3://bucket
	fill 1 10
	wait_for table '.archive.rows == 10'
	fill 11 20
	wait_for table '.archive.rows == 20 and .local.rows == 20'
	stop watch
	[[ $ended -eq 0 && ! -s watch.err ]]
	: >s3.log
	no_duckdb sc-seal t -A s3://bucket
	has s3.log epoch.json
	run -1 grep -E 'table|data' s3.log
}

@test "table files have the log's group" {
	fill 1 10
	chgrp -R 4200 t 2>/dev/null || skip "changing the group needs root"
	chmod -R g+rX t
	sc-seal t --force --table
	[[ -z $(find t ! -gid 4200) ]]
}
