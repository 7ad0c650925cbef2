#!/usr/bin/env bats
# sc-sql returns the log's rows whatever the state of its table, and bounds its download cache.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
	echo '{"type":"object","properties":{"n":{"type":"integer"}},"required":["n"]}' >schema
	sc-log create t --schema schema
}

teardown() { sc_teardown; }

append() { # FIRST LAST
	seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append -q t
}

# Rows 1 to 300 in three Parquet files, and ten unsealed rows.
fill() { # SEAL_OPTION...
	local first

	for first in 1 101 201; do
		append "$first" $((first + 99))
		sc-seal t --force --table "$@"
	done
	append 301 310
	files=(t/data/*.parquet)
	[[ ${#files[@]} -eq 3 ]]
}

returns() { # FIRST LAST PARQUET_FILES ARGUMENT...
	sc-sql -v --format csv "${@:4}" 'SELECT n FROM log ORDER BY litelink_offset' >got 2>err
	cat err
	diff <(echo n && seq "$1" "$2") got
	grep 'Parquet files' err | tail -n 1 | grep -q ": $3 Parquet"
}

overwrite() { # FILE POSITION
	printf '\377%.0s' {1..8} | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

@test "the view joins table files and unsealed rows, above the floor" {
	fill
	returns 1 310 3 t
	returns 150 201 2 t --from 150 --to 201
	sc-log trim t --before 120
	mv t "it's [a]=*"
	returns 120 310 2 "it's [a]=*"
}

@test "a column that no file has yet is null there" {
	fill
	echo '{"type":"object","properties":{"n":{"type":"integer"},"s":{"type":["string","null"]}},"required":["n"]}' |
		sc-log migrate t --schema -
	echo '{"n":311,"s":"x"}' | sc-log append -q t
	[[ $(sc-sql t --to 1 'SELECT n, s FROM log') == '{"n":1,"s":null}' ]]
	sc-seal t --force
	diff <(sc-sql t 'FROM log ORDER BY 1') <(sc-sql t --segments-only 'FROM log')
}

# bats test_tags=release
@test "append times do not depend on the table having them" {
	fill --no-table-times
	[[ $(sc-sql t 'SELECT count(streamcast_ts) n FROM log') == '{"n":310}' ]]
}

@test "segments replace corrupt and missing parts of the table, with a warning" {
	fill
	overwrite "${files[1]}" 4
	returns 1 310 2 t
	grep -q "${files[1]}.*reading segments instead" err
	overwrite "${files[0]}" $(($(stat -c %s "${files[0]}") - 8))
	returns 1 310 1 t
	rm "${files[2]}"
	returns 1 310 0 t
	mv t/metadata/version-hint.text .
	returns 1 310 0 t
	grep -q 'hint is missing; reading segments instead' err
	mv version-hint.text t/metadata
	truncate -s 5 t/metadata/*.json
	returns 1 310 0 t
	grep -q 'reading segments instead' err
}

@test "deleting files and appending rows does not change a running query" {
	fill
	sc-sql t 'FROM range(100000); SELECT max(n), min(n) FROM log' 2>err | {
		read -r _
		rm "${files[@]}"
		append 311 320
		tail -n 1 >got
	}
	[[ $(<got) == '{"max(n)":310,"min(n)":1}' && ! -s err ]]
}

# bats test_tags=release
@test "deleting a Parquet operand or the cache does not change a running query" {
	s3_mock
	fill --archive s3://bucket/prod
	sc-sql t --format parquet 'FROM log' >day.parquet
	sc-sql day.parquet remote=s3://bucket/prod/t 'SELECT sum(n) FROM remote; FROM range(100000); SELECT sum(n) FROM log; SELECT sum(n) FROM remote' 2>err | {
		read -r _
		read -r _
		rm -r day.parquet cache
		tail -n 2 >got
	}
	cat err
	[[ $(<got) == '{"sum(n)":48205}'$'\n''{"sum(n)":45150}' && ! -s err ]]
}

@test "rows that the log has dropped come from the archive's table" {
	mkdir archive
	fill --archive archive
	sc-log trim t --before 150
	returns 1 310 4 t
	returns 150 310 2 t --archive none
	returns 1 300 3 archive/t
	run -79 sc-sql t --archive none --from 1 'FROM log'
	[[ ! -e cache ]]
}

@test "files from S3 are cached, evicted and replaced when corrupt" {
	local archive=s3://bucket/logs/t one cached

	s3_mock
	fill --archive s3://bucket/logs
	one=$(($(stat -c %s "${files[0]}") * 3 / 2))
	sc-sql "$archive" 'DESCRIBE log'
	returns 300 300 0 "$archive" --last 1
	[[ ! -e cache ]]
	returns 1 300 1 "$archive" --cache-size "$one"
	returns 201 300 1 "$archive" --cache-size "$one" --from 201
	cached=(cache/sc/sql/*)
	[[ ${#cached[@]} -eq 1 ]]
	overwrite "${cached[0]}" 4
	returns 1 300 3 "$archive"
	grep -q 'checksum.*removed its copy from the cache' err
	: >s3.log
	returns 1 300 3 "$archive"
	run -1 grep parquet s3.log
	returns 1 300 0 "$archive" --cache-dir schema/not-a-directory
	grep -q 'reading segments instead' err
}

@test "a table that is newer than its log's backup is neither read nor kept" {
	append 1 10
	sc-seal t --force --table
	cp -a t backup
	append 911 920
	sc-seal t --force
	rm -r t/{sealed,journal,index.*}
	cp -a backup/{sealed,journal} t/
	append 11 25
	returns 1 25 1 t
	sc-seal t --force
	returns 1 25 2 t
	sc-log verify t
}

# Changes the file in a way that Parquet readers accept.
alter() {
	LC_ALL=C sed 's/DuckDB version/DuckDB Version/' "$1" >altered
	cat altered >"$1"
}

@test "a changed file that still decodes is reported, not uploaded, and replaced" {
	fill
	alter "${files[1]}"
	run -65 sc-log verify t
	[[ $output == *"${files[1]#t/} is damaged"* ]]
	sc-log verify t --to 100
	mkdir a
	sc-seal t -A a --ship none
	run -1 grep -r 'DuckDB Version' a
	alter "a/${files[0]}"
	sc-seal t -A a --ship none --check-archive
	rm "a/${files[0]}"
	sc-log verify t
	returns 1 300 3 a/t
}

@test "a changed file is not read, even if an earlier query has verified it" {
	shuf -i 1-1000000000 -n 30000 | sed 's/.*/{"n":&}/' | sc-log append -q t
	sc-seal t --force --table
	query='SELECT sum(n) FROM log'
	sc-sql t "$query" >expected
	cp cache/sc/sql/sc-verified verified
	sc-sql t "$query"
	cmp cache/sc/sql/sc-verified verified
	cp -p t/data/* intact
	alter t/data/*
	touch -r intact t/data/*
	sc-sql t "$query" 2>err | diff - expected
	grep -q 'checksum.*reading segments instead' err
	cat intact >t/data/*
	HOME=/dev/null XDG_CACHE_HOME='' sc-sql -v t "$query" 2>err | diff - expected
	grep -q ': 1 Parquet' err
}

@test "a merge does not copy changed values" {
	fill
	sc-sql t --allow-dir . "COPY (SELECT * REPLACE (0::BIGINT AS n) FROM log WHERE n <= 100) TO 'other'"' (FORMAT parquet, COMPRESSION zstd)'
	# Padding before the footer gives it the recorded size.
	python3 - "${files[0]}" <<-'END'
		import pathlib, sys
		path, data = pathlib.Path(sys.argv[1]), pathlib.Path("other").read_bytes()
		footer = -8 - int.from_bytes(data[-8:-4], "little")
		path.write_bytes(data[:footer] + bytes(path.stat().st_size - len(data)) + data[footer:])
	END
	for first in 311 411 511 611 711; do
		append "$first" $((first + 99))
		sc-seal t --force 2>>warnings
	done
	grep -q "${files[0]#t/} is damaged; repaired it" warnings
	returns 1 810 1 t
}

# bats test_tags=release
@test "a download with the wrong checksum is not used" {
	mkdir a
	fill -A a
	alter "a/${files[1]}"
	start web python3 -u -m http.server --bind 127.0.0.1 --directory a 0
	wait_for lines web.out 1
	returns 1 300 2 "http://127.0.0.1:$(sed -E 's/.* port ([0-9]+).*/\1/' web.out)/t"
	grep -q 'checksum.*reading segments instead' err
}

@test "large rows are read by one thread unless the user chooses" {
	head -c 1500000 /dev/urandom | base64 -w 100000 | sed 's/.*/"&"/' | sc-log append -q --create large
	sc-seal large --force --table
	[[ $(sc-sql large "SELECT current_setting('threads') n") == '{"n":1}' ]]
	[[ $(sc-sql large --threads 3 "SELECT current_setting('threads') n") == '{"n":3}' ]]
}

@test "a missing column in a log without a schema points to msg" {
	echo '{"size":1}' | sc-log append -q --create plain
	run -65 sc-sql plain 'SELECT price FROM log'
	[[ $output == *'has no schema'*'msg->>'* ]]
}

@test "a recursive query reads a table on one thread" {
	append 1 3
	sc-seal t --force --table
	run -0 timeout -s KILL 60 sc-sql t --threads 1 'WITH RECURSIVE c(m) AS (SELECT 1::BIGINT
		UNION ALL SELECT n FROM c JOIN log ON n - 1 = m) SELECT count(*) k FROM c'
	[[ $output == '{"k":3}' ]]
}

@test "a statement verifies the files in its range, and no others" {
	local sum='SELECT sum(n) s FROM log WHERE sc_offset'

	fill
	alter "${files[0]}"
	sc-sql t "DESCRIBE log; SET TimeZone = 'UTC'; $sum BETWEEN 150 AND 151" >got 2>err
	[[ $(tail -n 1 got) == '{"s":301}' && ! -s err ]]
	sc-sql t "EXPLAIN $sum BETWEEN 150 AND 151" | grep -i parquet
	for query in "$sum <= 100" "$sum = 150; CREATE TABLE x AS $sum <= 100; FROM x"; do
		sc-sql t "$query" >got 2>err
		[[ $(tail -n 1 got) == '{"s":5050}' ]]
		grep -q 'checksum.*reading segments instead' err
	done
}
