#!/usr/bin/env bats
# Sealing, compaction and retention do not change a running query, except where it holds no file.

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
	sc-log create t --journal-size 4K
}

teardown() { sc_teardown; }

fill() { # FILES: about 500 rows in each
	local i

	for ((i = 0; i < $1; i++)); do
		seq 500 | append_whole -q t
	done
}

# beside OPERAND COMMAND...: runs COMMAND after the view is defined, and before its rows are read.
beside() {
	sc-sql "$1" 'FROM range(100000); SELECT count(*) n, sum(a.msg::INT) s FROM log a JOIN log b USING (litelink_offset)' 2>err | {
		read -r _
		"${@:2}" >&2
		tail -n 1 >got
	}
	return "${PIPESTATUS[0]}"
}

expire() { # SEAL_OPTION...
	seq 500 | append_whole -q t
	sc-seal t --force --target 4K "$@"
}

@test "deleted segments and journals stay readable for a running query" {
	fill 3
	sc-seal t --force --target 4K
	fill 3
	beside t expire --keep-rows 1
	[[ $(<got) == '{"n":3000,"s":751500}' && ! -s err ]]
	run -79 sc-sql t --from 3000 'FROM log'
}

@test "so do the rows after a table, through a seal and a trim" {
	fill 2
	sc-seal t --force --table
	fill 2
	beside t eval 'sc-seal t --force --compact && sc-log trim t --before 1990'
	[[ $(<got) == '{"n":2000,"s":501000}' && ! -s err ]]
}

@test "rows that expire in an archive end the query, and its advice works" {
	mkdir a
	fill 3
	sc-seal t --force --target 4K -A a
	run -79 beside a/t expire -A a --keep-archive 1K
	grep -q 'retention removed it during the query; run the query again' err
	sc-sql a/t 'SELECT count(*) FROM log'
}

@test "a log with more files than descriptors can be queried" {
	fill 70
	ulimit -n 64
	[[ $(sc-sql t 'SELECT count(*) n FROM log') == '{"n":35000}' ]]
}

@test "without archive.json, a query warns that earlier rows may be in an archive" {
	mkdir A
	for _ in 1 2; do
		fill 1
		sc-seal t --force --archive A --keep-rows 1
	done
	rm t/archive.json
	run -0 sc-sql t 'SELECT count(*) n FROM log'
	[[ $output == *'rows before offset 501 may be in an archive'* ]]
	run -0 sc-sql t --archive A 'SELECT count(*) n FROM log'
	[[ $output == '{"n":1000}' ]]
}
