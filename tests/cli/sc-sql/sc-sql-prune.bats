#!/usr/bin/env bats
# sc-sql downloads from S3 only what a statement reads, and its results equal those of the segments.

load ../../lib/common
load ../../interop/s3mock

archive=s3://bucket/t

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
	s3_mock
}

teardown() { sc_teardown; }

schema() { # MORE_PROPERTIES
	echo '{"type":"object","required":["n"],"properties":{"n":{"type":"integer"},
		"at":{"x-sc-type":"timestamp(ms)"},"x":{"type":["number","null"]},"s":{"type":["string","null"]},
		"price":{"x-sc-type":"decimal(9,2)"},"doc":{"x-sc-type":"json"}'"$1}}"
}

# add FIRST [FILTER]: a file of 100 rows, whose offsets equal n.
add() {
	jq -nc "range($1; $1 + 100) | [., ({n: ., at: (. * 1000), x: (. + 0.5), s: \"s\(. + 1000)\", price: ., doc: [.]} | ${2:-.})]" |
		sed 's/"-0"/-0.0/' | append_whole -q --mirror t
	sc-seal t --force --table -A s3://bucket
}

fill() {
	schema | sc-log -q create t --schema -
	add 1
	add 101
	add 201 'if .n == 250 then .at = null | .x = null | .s = null else . end'
}

# fetches FILES QUERY [OPTION...]: with an empty cache, the result is right and costs FILES files.
fetches() {
	rm -rf cache
	: >s3.log
	sc-sql "$archive" "${@:3}" "$2" >got
	echo "$2: $(grep -c '\.parquet' s3.log) files"
	[[ $(grep -c '\.parquet' s3.log) -eq $1 ]]
	sc-sql t --segments-only "${@:3}" "$2" | diff - got
}

where() { fetches "$1" "FROM log WHERE $2 ORDER BY 1"; }

@test "a filter fetches only the files whose bounds it overlaps" {
	fill
	where 1 'n = 150'
	where 2 'n IN (5, 50) OR n >= 300'
	where 2 'n BETWEEN 100 AND 101'
	where 1 "\"at\" BETWEEN '1970-01-01 00:02:00' AND '1970-01-01 00:03:00'"
	where 1 '"at" IS NULL'
	where 1 "sc_time >= '$(sc-sql t --from 201 --format csv 'SELECT min(sc_time) FROM log' | tail -n 1)'"
	where 1 'x = 150.5'
	where 2 "s = 's1150'" # a string has no bounds in a file where it has nulls
	where 1 'price = 150'
}

@test "count(*) and LIMIT fetch at most one file" {
	fill
	add 1001
	fetches 0 'SELECT count(*) FROM log'
	run -1 grep '0101-.*zst' s3.log
	fetches 0 'SELECT count(*) FROM log' --from 50 --to 55
	fetches 0 'FROM log LIMIT 1'
	fetches 1 'FROM log LIMIT 50'
}

# bats test_tags=release
@test "each statement is planned alone, also through joins, macros, views and transactions" {
	fill
	fetches 2 'SELECT a.n, b.n FROM log a, log b WHERE a.n = 1 AND b.n = 300'
	fetches 1 'SELECT count(*) FROM log; CREATE VIEW v AS FROM log; CREATE MACRO m(k) AS TABLE FROM v WHERE n = k; FROM m(7)'
	fetches 2 'BEGIN; FROM log WHERE n = 50; ROLLBACK; BEGIN TRANSACTION READ ONLY; FROM log WHERE n = 150'
	fetches 1 'CREATE TABLE k AS FROM log WHERE n = 7; CREATE OR REPLACE VIEW log AS FROM k; FROM log; SHOW TABLES'
	fetches 3 'PREPARE p AS FROM log WHERE n = 50; FROM log WHERE n = 250; EXECUTE p'
	fetches 3 'BEGIN; PIVOT (FROM log WHERE n < 3) ON s USING sum(n) GROUP BY x ORDER BY 1'
	fetches 0 'SELECT sum(x) FROM log WHERE n > 150' --cache-size 0
	mkdir real && ln -s real link
	fetches 3 'SELECT sum(x) FROM log' --cache-dir link/new
}

# bats test_tags=release
@test "bounds are right for long strings, signed zeros and migrated columns" {
	schema ',"k":{"type":"integer"},"o":{"type":"object","properties":{"a":{"type":"integer"}}}' |
		sc-log -q create t --schema -
	add 1 '.x = (if .n % 2 == 0 then "-0" else 0 end) | .s = "é" * 40 + .s | .k = -.n | .o.a = 1'
	add 101 '.s = (if .n == 150 then "bébé long" elif .n < 150 then "a" else "c" end) | .k = .n'
	schema ',"k":{"type":"number"},"o":{"type":"object","properties":{"a":{"type":"integer"},"b":{"type":["integer","null"]}}}' |
		sc-log -q migrate t --schema -
	add 201 '.k = 0.5'
	schema ',"k":{"type":"number"},"o":{"type":"object","properties":{"a":{"type":"integer"},"b":{"type":["integer","null"]},"c":{"type":["integer","null"]}}},"late":{"type":["integer","null"]}' |
		sc-log -q migrate t --schema -
	add 301 '.k = 1 | .late = .n'
	where 4 'signbit(x)'
	where 1 "s = repeat('é', 40) || 's1050'"
	where 4 "length(s) = 9 AND s LIKE '%é%'"
	where 1 'k = -7'
	where 3 'late IS NULL'
	where 4 'late = 350'
}

# bats test_tags=release
@test "a short range of a large file is read from its segments" {
	local total query

	schema | sc-log -q create t --schema -
	for first in 0 200000; do
		awk -v first="$first" 'BEGIN { for (n = first; n < first + 200000; n++)
			printf "{\"n\":%d,\"at\":%d,\"x\":%.15f}\n", n, n, rand() }' | sc-log append -q t
		sc-seal t --force --table --target 64M -A s3://bucket
	done
	total=$(cat t/data/*.parquet | wc -c)
	for query in 'n BETWEEN 300000 AND 300100' "\"at\" BETWEEN '1970-01-01 00:01:00' AND '1970-01-01 00:01:00.1'"; do
		where 0 "$query"
		[[ $(awk '{ down += $4 } END { print down }' s3.log) -lt $((total / 2)) ]]
	done
	where 0 'n = 0 OR n = 100000 OR n = 199999' # in different groups of the file's pieces
	where 0 'n = 200000 OR n = 399999'
	fetches 1 'SELECT count(x) FROM log WHERE n > 300000'
}

@test "segments replace a file that disappears before it is needed" {
	fill
	sc-sql "$archive" 'FROM range(100000); SELECT sum(n) n FROM log' 2>err | {
		read -r _
		rm s3/bucket/t/data/*101-*.parquet
		tail -n 1 >got
	}
	[[ $(<got) == '{"n":45150}' ]]
	grep -q 'reading segments instead' err
}

# bats test_tags=release
@test "nulls are found beside a single value, and numbers with nulls prune" {
	schema ',"f":{"type":["number","null"],"format":"float"},"k":{"type":["integer","null"]}' | sc-log -q create t --schema -
	add 1 'if .n == 7 then {n} else .k = 5 | .at = 1000 | .x = 0 | .price = -1.25 | .f = 0.1 end'
	add 101 'if .n == 107 then {n} else .k = -.n | .f = .n | .x = .n + 0.1 end'
	where 2 'k IS NULL'
	where 2 '"at" IS NULL AND x IS NULL AND price IS NULL AND f IS NULL'
	where 1 'price = -1.25 AND n > 0'
	where 1 'f = 0.1'
	where 1 'x = 200.1'
}

@test "count(*) reports a loss, and a file replaces its lost or offline segments" {
	fill
	s3_rules '{"cold":"0101-.*zst"}'
	where 1 'n BETWEEN 150 AND 160'
	s3_rules '{}'
	rm s3/bucket/t/*/*0101-*.zst
	where 1 'n BETWEEN 150 AND 160' 2>err
	grep -q "reading the table's file instead" err
	fetches 0 'SELECT count(*) FROM log'
	rm -rf cache s3/bucket/t/data/*0101-*.parquet
	run -65 sc-sql "$archive" 'SELECT count(*) FROM log'
}

@test "the oldest segments may be offline, and expired rows are still refused" {
	fill
	sc-log trim t --before 201
	s3_rules '{"cold":"0[01]01-.*zst"}'
	for place in t "$archive"; do
		[[ $(sc-sql "$place" 'SELECT count(*) c, sum(n) s FROM log') == '{"c":300,"s":45150}' ]]
		[[ $(sc-sql "$place" --to 50 'SELECT sum(n) s FROM log') == '{"s":1275}' ]]
	done
	s3_rules '{}'
	sc-seal t -A s3://bucket --keep-archive 1B --no-table
	run -79 sc-sql "$archive" --from 1 'SELECT count(*) FROM log'
	run -79 sc-sql t --from 1 --to 50 'SELECT count(*) FROM log'
}

# bats test_tags=release
@test "files that share a placeholder are told apart, also after one is downloaded" {
	fill
	for first in 301 401 501 601; do
		add "$first"
	done
	where 2 "s = 's1450'"
	where 1 'x IS NULL'
	fetches 2 'FROM log WHERE n = 50; FROM log WHERE n = 150'
	fetches 7 'FROM log WHERE n = 250; SELECT sum(n) FROM log'
}

# bats test_tags=release
@test "inferred columns skip files too, and their rows are not read to find the types" {
	for first in 1 101 201; do
		jq -nc "range($first; $first + 100) | {n: ., \"k$first\": {a: .}}" | sc-log append -q --create t
		sc-seal t --force --table --infer -A s3://bucket
	done
	fetches 1 'SELECT sum(k101.a), sum(k1.a) FROM log WHERE n BETWEEN 101 AND 200' --infer
	fetches 0 'SELECT max(n) FROM log WHERE n > 300' --infer
	run -1 grep ndjson s3.log
}
