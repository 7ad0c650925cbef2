#!/usr/bin/env bats
# sc-sql without a table: operands, statements, output formats, errors and signals.
# shellcheck disable=SC2154 # stderr and ended come from bats and common.bash
# bats file_tags=quick, asan:long

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
	sc-log create t
	printf '{"n":%s}\n' 1 2 3 | sc-log append -q t
}

teardown() { sc_teardown; }

on_terminal() {
	TERM=xterm script -qec "$1" /dev/null </dev/null
}

@test "statements run in order over named logs and the selected rows" {
	run -0 sc-sql a=t b=t --last 2 "-- start
		CREATE TABLE x AS FROM a; SELECT count(*) n FROM x;
		SELECT a.msg->'n' n, b.litelink_offset n FROM a JOIN b USING (msg) ORDER BY 2; -- end"
	[[ $output == $'{"n":2}\n{"n":2,"n_1":2}\n{"n":3,"n_1":3}' ]]
}

@test "values keep their digits and bytes, also when nested" {
	sc-sql t >got <<-'SQL'
		SELECT 9223372036854775807 i, 170141183460469231731687303715884105727 h, 0.1::FLOAT f,
			-0.5::DECIMAL(2,2) d, 'nan'::DOUBLE x, 'a' || chr(0) s, '\xff'::BLOB b, NULL z;
		SELECT {'it''s': [[0.1::FLOAT, NULL, '-inf'], [], NULL]} s, MAP {1: (true, 'a')} m,
			[1234567890123456789.01] d, union_value(k := 2) u, e'[1,\n2]'::JSON j;
		SET TimeZone = 'Asia/Tokyo'; SELECT to_timestamp(0) t;
	SQL
	diff - got <<-'JSON'
		{"i":9223372036854775807,"h":170141183460469231731687303715884105727,"f":0.1,"d":-0.50,"x":"NaN","s":"a\u0000","b":"/w==","z":null}
		{"s":{"it's":[[0.1,null,"-Infinity"],[],null]},"m":{"1":[true,"a"]},"d":[1234567890123456789.01],"u":2,"j":[1, 2]}
		{"t":"1970-01-01 09:00:00+09"}
	JSON
}

# bats test_tags=long, asan:release
@test "every DuckDB type prints as strict JSON, the same alone and in a list" {
	sc-sql t 'FROM test_all_types(); SELECT [COLUMNS(*)] FROM test_all_types()' | python3 -c '
import json, sys
rows = [json.loads(line, parse_constant=sys.exit, parse_float=str) for line in sys.stdin]
assert len(rows) == 6
for plain, nested in zip(rows, rows[3:]):
    assert [[value] for value in plain.values()] == list(nested.values())'
}

@test "CSV keeps formulas as text unless told otherwise" {
	run -0 sc-sql t --format csv "SELECT '=1+1' a, -1 b"
	[[ $output == $'a,b\n"\'=1+1",-1' ]]
	run -0 sc-sql t --format csv --keep-formulas "SELECT '=1+1' a"
	[[ $output == $'a\n=1+1' ]]
}

@test "a terminal gets an escaped table, and no Parquet" {
	run -0 on_terminal "sc-sql -q t 'SELECT 10 n, chr(27) s'"
	[[ ${output//$'\r'/} == $' n  s\n--  ------\n10  \\u001b' ]]
	run -64 on_terminal "sc-sql t --format parquet 'FROM log'"
	run -64 on_terminal "sc-sql t"
}

@test "Parquet output is exact, and reading a file needs --allow-dir" {
	sc-sql t --format parquet 'SELECT sum(9223372036854775807) s FROM log' | cat >out.parquet
	run -77 sc-sql t "FROM 'out.parquet'"
	[[ $output == *--allow-dir* ]]
	run -0 sc-sql t --allow-dir . "FROM 'out.parquet'"
	[[ $output == '{"s":27670116110564327421}' ]]
}

@test "a bad query gets DuckDB's whole message and ends the run" {
	run -65 --separate-stderr sc-sql t 'SELECT mgs FROM log; SELECT 1'
	[[ -z $output && $stderr == *'Binder Error'*'"msg"'*'LINE 1: SELECT mgs'* ]]
}

# bats test_tags=asan:release
@test "several logs without names are refused with a command that queries them all" {
	mkdir logs
	for name in a 'b c' d; do
		sc-log append -q --create "logs/$name" <<<'{"n":1}'
	done
	run -64 sc-sql logs/* 'SELECT count(*) FROM log'
	[[ $output == *"'logs/a' and 'logs/b c' would both be the table 'log'"* ]]
	[[ $(bash -c "${output##*in the query: }") == '{"count_star()":3}' ]]
	# shellcheck disable=SC2046 # too many operands for one line of advice
	run -64 sc-sql $(yes logs/a | head -n 40) 'FROM log'
	[[ $output == *NAME=LOG*'UNION ALL BY NAME' ]]
}

# bats test_tags=asan:release
@test "mistakes on the command line name the fix" {
	run -64 sc-sql 'FROM log' t
	[[ $output == *'logs first'* ]]
	run -64 sc-sql t from log
	[[ $output == *'one query in quotes'* ]]
	touch q.sql
	run -64 sc-sql t q.sql
	[[ $output == *--file* ]]
	run -78 env SC_DUCKDB="$PWD/absent.so" sc-sql t 'FROM log'
	[[ $output == *'make duckdb'* ]]
}

# bats test_tags=long, asan:release
@test "a query file may be UTF-16 with CRLF, but not empty" {
	printf -- '-- rows\r\nSELECT count(*) "é"\r\nFROM log;\r\n' | iconv -f UTF-8 -t UTF-16 >q.sql
	[[ $(sc-sql t --file q.sql) == '{"é":3}' ]]
	[[ $(sc-sql t - <q.sql) == '{"é":3}' ]]
	run -64 sc-sql t </dev/null
}

# bats test_tags=long, asan:release
@test "DESCRIBE, SUMMARIZE, PIVOT, PRAGMA and EXPLAIN print their results" {
	run -0 sc-sql t --format table 'DESCRIBE log; SUMMARIZE log; PIVOT log ON msg; PRAGMA version; EXPLAIN FROM log'
	[[ $output == *streamcast_ts*approx_unique*'{"n":3}'*library_version*$'╮\n│'* ]]
}

# bats test_tags=long, asan:release
@test "streaming ends at a closed pipe, a full disk or a late error" {
	local format endless='FROM range(1000000000000)'

	for format in json table parquet; do
		run -0 bash -o pipefail -c "sc-sql t --format $format '$endless' | head -c 1 >first"
		[[ -z $output && -s first ]]
		run -74 bash -c "sc-sql t --format $format '$endless' >/dev/full"
		run -65 bash -c "sc-sql t --format $format 'SELECT range::USMALLINT $endless' >out"
		[[ $output == *'Conversion Error'* ]]
	done
}

# bats test_tags=long, asan:release
@test "long work shows progress, and Ctrl-C cancels it and cleans up" {
	hold query
	start query env --default-signal=INT TERM=xterm script -qefc \
		"exec sc-sql t 'SELECT max(hash(range)) FROM range(1000000000000)'" /dev/null
	wait_for grep -q 'running.*elapsed' query.out
	say query $'\003'
	await query
	[[ $ended -eq 130 && -z $(find . -name '.sc-spill*') ]]
}

# bats test_tags=long, asan:release
@test "a sort larger than the memory limit spills" {
	printf 'FROM range(500000) UNION ALL %.0s' {1..5} >q.sql
	echo 'FROM range(500000) ORDER BY 1' >>q.sql
	TMPDIR=$PWD/absent run -70 sc-sql t --memory 32M --file q.sql
	[[ $output == *'set TMPDIR to a writable directory'* ]]
	run -0 bash -o pipefail -c "sc-sql t --memory 32M --file q.sql | wc -l"
	[[ $output -eq 3000000 ]]
}
