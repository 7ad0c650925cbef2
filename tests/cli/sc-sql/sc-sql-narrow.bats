#!/usr/bin/env bats
# sc-sql reads only the fields and rows that a statement can use, and gives the results of the full view.

load ../../lib/common
load ../../interop/s3mock

bars='SELECT data.T // 1000 AS T, max(data.p::DOUBLE) AS p FROM log GROUP BY ALL ORDER BY ALL'

# A table of over 4 MiB, most of it in the json member b. Row N is appended N seconds into 2024.
setup_file() {
	python3 - >"$BATS_FILE_TMPDIR/rows" <<-'END'
		import json, random
		random.seed(1)
		for n in range(1, 20001):
		    data = {"t": n, "T": 2 * n, "p": f"{n}.5", "b": [random.randbytes(500).hex()] if n % 9 else 1}
		    print(json.dumps([n, (1704067200 + n) * 10**6, {"data": data}], separators=(",", ":")))
	END
}

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

fill() { # SEAL_OPTION...
	sc-log append -q --create --mirror t <"$BATS_FILE_TMPDIR/rows"
	sc-seal -q t --force --level 1 "$@" # a higher level gains nothing on random bytes
}

# reads_at_most BYTES QUERY [OPTION...]: the result also equals that of the full view, which a transaction keeps.
reads_at_most() {
	local bytes

	sc-sql t "${@:3}" "BEGIN; $2" >want
	bytes=$(
		shell=$BASHPID
		sc-sql t "${@:3}" "$2" >got
		awk '/^rchar/ { print $2 }' "/proc/$shell/io"
	)
	echo "$2: $bytes bytes, of at most $1"
	[[ -s want && $bytes -le $1 ]]
	diff want got
}

downloaded() { awk -v pattern="$1" '$0 ~ pattern { sum += $4 } END { print sum + 0 }' s3.log; }

spoil() { printf spoiled | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; } # FILE POSITION

at() { date -u -d "@$((1704067200 + $1))" +%FT%TZ; } # the time of that row

# remove_second_segment DIRECTORY...: prints its first offset.
remove_second_segment() {
	local directory segments first

	for directory; do
		segments=("$directory"/sealed/*.zst)
		rm "${segments[1]}"
	done
	IFS=- read -r first _ <<<"${segments[1]##*/}"
	echo $((10#$first))
}

# bats test_tags=release
@test "random scripts give the results of the full views" {
	s3_mock
	"$SC_TESTS/queries/narrow" 1 --scripts "${SC_QUERY_SCRIPTS:-4}" --bucket s3://bucket
}

@test "a query reads only its members of a struct, and a filter on one skips row groups" {
	fill --table --infer
	echo '{"data":{"t":777,"new":1}}' | sc-log append -q t
	size=$(cat t/data/*.parquet | wc -c)
	reads_at_most $((size / 5)) "$bars" --infer
	reads_at_most $((size / 5)) 'SELECT sc_offset, data.new FROM log WHERE data.t = 777 ORDER BY 1' --infer
	reads_at_most $((size * 2 / 3)) 'FROM log WHERE data.t = 777 ORDER BY 1' --infer
}

@test "a condition on the append time or the offset skips segments and frames" {
	fill
	size=$(cat t/sealed/* | wc -c)
	for condition in "sc_time BETWEEN '2024-01-01 03:00' AND '2024-01-01 03:01'" 'sc_offset = 5 OR 9 > sc_offset' \
		'sc_time > now() - INTERVAL 1 HOUR' 'sc_time >= current_date'; do
		reads_at_most $((size / 3)) "SELECT count(*), sum(length(msg)) FROM log WHERE $condition"
	done
}

@test "exports, stored queries, PIVOT and views read as little as their SELECT" {
	local sum='SELECT sum(data.t) s FROM' minute="sc_time BETWEEN '2024-01-01 03:00' AND '2024-01-01 03:01'"

	fill --table --infer
	printf 'id\n7\n' >ids.csv
	size=$(cat t/data/*.parquet | wc -c)
	reads_at_most $((size / 2)) "COPY ($bars) TO 'bars.csv' (DELIMITER '|'); FROM 'bars.csv';
		CREATE OR REPLACE TEMP TABLE c AS $sum log; INSERT INTO c $sum log JOIN 'ids.csv' ON data.t = id; FROM c;
		WITH x AS (SELECT * FROM log) $sum x; CREATE VIEW v AS FROM log; CREATE VIEW w AS FROM v; $sum w;
		PIVOT (SELECT data.t % 2 AS odd FROM log) ON odd" --infer --allow-dir .
	size=$(cat t/sealed/* | wc -c)
	reads_at_most $((size * 2 / 3)) "CREATE VIEW v AS FROM log;
		COPY (SELECT 1 AS k, data.t FROM v WHERE $minute) TO 'parts' (PARTITION_BY k, OVERWRITE);
		PIVOT (SELECT data.t % 2 AS odd FROM log WHERE $minute) ON odd" --infer --allow-dir . --segments-only
}

@test "a narrowed statement leaves the full views, also in the catalog" {
	printf '%s\n' '{"data":{"a":1,"b":2}}' '{"data":{"a":3,"b":4}}' | sc-log append -q --create x
	script="CREATE VIEW v AS FROM log; CREATE TABLE c AS SELECT data.a FROM v WHERE sc_offset = 1;
		SELECT table_name, data_type FROM duckdb_columns ORDER BY ALL; FROM log"
	sc-sql x --infer "BEGIN; $script" >want
	sc-sql x --infer "$script" | diff want -
}

@test "a COPY that fails writes no row twice" {
	fill
	query="SELECT if(data.t < 19000, data.t, error('late')), data.b FROM log WHERE sc_offset > 5"
	{ sc-sql t --infer --threads 1 "COPY ($query) TO '/proc/self/fd/1'" || echo $? >status; } | cut -d, -f1 >got
	[[ $(<status) -eq 65 && $(grep -cx 6 got) -eq 1 ]]

	query='FROM range(300000) UNION ALL SELECT len(list(i)) FROM range(30000000) r(i)'
	{ sc-sql t --threads 1 --memory 64MiB "COPY ($query) TO '/proc/self/fd/1'" 2>err || true; } | cat >got
	[[ $(<err) == *'Out of Memory'* && $(grep -cx 6 got) -eq 1 ]]

	# This one is tried again, which relies on DuckDB's removing the files of a failed attempt.
	query="SELECT data.t // 5000 AS k, if(data.t < 19000, data.t, error('late')), unnest(range(50)) FROM log"
	mkdir parts
	for option in 'PARTITION_BY k' 'FILE_SIZE_BYTES 100000'; do
		run -65 sc-sql t --infer --threads 1 --allow-dir . "COPY ($query) TO 'parts' ($option, APPEND)"
		[[ $output == *late* && -z $(find parts -type f) ]]
	done
}

@test "a COPY of a large join to a pipe spills, since it gets no second attempt" {
	fill
	query='SELECT a.msg x, b.msg y FROM log a JOIN log b USING (litelink_offset)'
	sc-sql t --threads 1 --memory 32MiB "COPY ($query) TO '/proc/self/fd/1'" | cut -c-30 >got
	[[ $(head -1 got) == x,y && $(wc -l <got) -eq 20001 ]]
}

@test "COPY warns of a generated name in its file" {
	echo '{"e":1,"E":2}' | sc-log append -q --create x
	for source in log '(SELECT * FROM log)'; do
		sc-sql x --infer --allow-dir . "COPY $source TO 'out.csv'" 2>&1 | grep -F 'select "E" AS name'
	done
	[[ -z $(sc-sql x --infer --allow-dir . "COPY (SELECT e, \"E\" AS name FROM log) TO 'out.csv'" 2>&1) ]]
	[[ $(<out.csv) == $'e,name\n1,2' ]]
}

@test "an equality finds its rows after many others, and with escapes" {
	fill
	printf '%s\n' '{"data":{"p":"1999\u0039.5"}}' '{"data":{"p":"it'\''s é"}}' | sc-log append -q t
	count() { echo "SELECT count(*) n FROM log WHERE $1;"; }
	{
		count "data.p = '19999.5'"
		count "data.p = 'it''s é'"
		count 'data.t = 19999'
		count 'data.t = 19_999'
		count 'data.t = 019999'
	} | sc-sql t --infer >got
	[[ $(jq -sc 'map(.n)' got) == '[2,1,1,1,1]' ]]
}

@test "only the named fields are downloaded, once, and damage to them is noticed" {
	s3_mock
	fill --table --infer -A s3://bucket
	file=$(echo s3/bucket/t/data/*.parquet)
	size=$(wc -c <"$file")
	sc-sql t --infer "$bars" >want
	query() {
		: >s3.log
		sc-sql s3://bucket/t --infer "$bars" >got 2>err
		diff want got
	}

	query
	cat s3.log
	[[ ! -s err && $(downloaded .) -le $((size / 5)) ]]
	query
	[[ $(downloaded parquet) -eq 0 ]]
	spoil cache/sc/sql/*.fields.sc-cache 100
	query
	[[ $(downloaded parquet) -gt 0 && $(downloaded .) -le $((size / 5)) ]]

	for position in 100 $((size - 100)); do
		rm -r cache
		cp t/data/*.parquet "$file"
		spoil "$file" "$position"
		query
		grep -q 'checksum is not the recorded one.*reading segments instead' err
	done
}

@test "the warning about a generated name shows how to get a fixed one" {
	printf '%s\n' '{"result":null,"id":1}' '{"t":1,"T":5}' '{"t":2,"T":6}' | sc-log append -q --create x
	for first in 1 3; do
		sc-sql x --infer --from "$first" 'FROM log' 2>err
		grep -q 'the number can change.* "T" AS name' err
		[[ $(sc-sql x --infer --from "$first" 'SELECT "T" AS name FROM log WHERE t = 2' 2>&1) == '{"name":6}' ]]
	done
}

@test "a filter on a struct with renamed members casts it at most once" {
	printf '%s\n' '{"data":{"e":"x","E":1,"b":[1]}}' '{"data":{"e":"y","b":2}}' '{"data":{}}' '{"E":3}' |
		sc-log append -q --create x
	sc-seal -q x --force --table --infer
	query="WITH w AS (FROM log) SELECT data.E AS n, data IS NULL AS absent FROM w WHERE data.e IS DISTINCT FROM 'y'"
	sc-sql x --infer "$query ORDER BY ALL" >got
	[[ $(jq -sc 'map([.n, .absent])' got) == '[[1,false],[null,false],[null,true]]' ]]
	sc-sql x --infer "EXPLAIN $query" >plan
	[[ $(<plan) == *READ_PARQUET* && $(<plan) != *'CAST(data'*'CAST(data'* ]]
}

@test "a short range of an unverified file is read from its segments, if they are intact" {
	local sum='SELECT sum(data.t) s FROM log' range='sc_offset BETWEEN 9001 AND 9028' # as an hour is of a month

	fill --table --infer
	size=$(cat t/data/*.parquet | wc -c)
	reads_at_most $((size / 2)) "$sum WHERE $range" --infer --cache-size 0
	reads_at_most $((size / 2)) "CREATE TABLE c AS $sum; FROM c" --infer --cache-size 0 --from 9001 --to 9028
	[[ $(sc-sql t --infer "EXPLAIN $sum WHERE $range") != *READ_PARQUET* ]]
	[[ $(sc-sql t --infer "$sum WHERE $range; $sum" | jq -sc 'map(.s)') == '[252406,200010000]' ]]
	[[ $(sc-sql t --infer "EXPLAIN $sum WHERE $range") == *READ_PARQUET* ]]

	for segment in t/sealed/*; do
		dd if=/dev/zero of="$segment" bs=1K seek=1 count=$(($(wc -c <"$segment") / 1024 - 16)) conv=notrunc status=none
	done
	run -65 sc-log read t --from 9001 --to 9028
	[[ $(sc-sql t --infer --cache-size 0 "$sum WHERE $range") == '{"s":252406}' ]]
}

@test "json members of a table keep their type and bytes in every kind of statement" {
	printf '%s\n' '{"j":1.50,"data":{"b":"2.5","l":[1,"x"]}}' '{"j":[],"data":{"b":[1e2],"l":[]}}' | sc-log append -q --create x
	sc-seal -q x --force --table --infer
	query='SELECT j, data.l, typeof(data.l) AS type, TRY_CAST(data.b AS DOUBLE) AS b FROM log ORDER BY sc_offset'
	sc-sql x --infer --segments-only "$query" >want
	[[ $(head -n 1 want) == '{"j":1.50,"l":[1,"x"],"type":"JSON[]","b":2.5}' ]]
	for script in "$query" "WITH log AS (FROM log) $query" "CREATE TABLE c AS $query; FROM c"; do
		sc-sql x --infer "$script" | diff want -
	done
}

# bats test_tags=release
@test "the warning about a generated name shows that a member needs its struct" {
	echo '{"data":{"t":2,"T":6}}' | sc-log append -q --create x
	sc-sql x --infer 'FROM log' 2>&1 | grep -F 'select STRUCT."T" AS name'
	[[ $(sc-sql x --infer 'SELECT data."T" AS name FROM log' 2>&1) == '{"name":6}' ]]
}

@test "retention does not end a query that reads segments in place of an unverified file" {
	fill --table --infer
	sc-sql t --infer --threads 1 'SELECT i FROM range(500000) r(i) UNION ALL SELECT data.t FROM log WHERE sc_offset <= 100' | {
		read -r
		sc-log trim -q t --before 20001
		wc -l >count
	}
	[[ $(<count) -eq 500099 ]]
}

@test "statements without the log's rows verify no file" {
	fill --table --infer
	size=$(cat t/data/*.parquet | wc -c)
	for script in 'SHOW log' 'SELECT count(*) FROM log_outages' 'SELECT 1; SELECT data.t FROM log WHERE sc_offset = 9'; do
		reads_at_most $((size / 10)) "$script" --infer --cache-size 0
	done
}

# bats test_tags=release
@test "--since and --until select their own rows of a file whose segment is missing" {
	s3_mock
	fill --table --infer -A s3://bucket
	first=$(($(remove_second_segment s3/bucket/t) + 100))
	for place in s3/bucket/t s3://bucket/t; do
		for range in "$first $((first + 60))" "10 $first" "$first 19990"; do
			read -r from end <<<"$range"
			rm -rf cache
			sc-sql "$place" --infer --since "$(at "$from")" --until "$(at "$end")" \
				'SELECT count(*) n FROM log; SELECT min(data.t) n FROM log' >got
			[[ $(jq -sc 'map(.n)' got) == "[$((end - from)),$from]" ]]
		done
	done
}

@test "a filter on a json column or member reaches the Parquet scan" {
	printf '%s\n' '{"j":1,"data":{"b":1}}' '{"j":[],"data":{"b":[]}}' '{"data":{}}' | sc-log append -q --create x
	sc-seal -q x --force --table --infer
	for query in 'FROM log WHERE j IS NULL' 'SELECT sc_offset FROM log WHERE data.b IS NULL'; do
		[[ $(sc-sql x --infer "EXPLAIN $query") == *READ_PARQUET*Filters:* ]]
	done
}

# bats test_tags=release
@test "expiry in an archive does not end a query on a short range of an unverified file" {
	for place in t A/t; do
		rm -rf t A cache
		mkdir A
		fill --table --infer -A "$PWD/A"
		sc-log trim -q t --before 20001
		sc-sql "$place" --infer --threads 1 'SELECT i FROM range(500000) r(i) UNION ALL SELECT data.t FROM log WHERE sc_offset <= 100' | {
			read -r
			sc-seal -q t -A "$PWD/A" --keep-archive 1MiB
			wc -l >count
		}
		[[ $(<count) -eq 500099 ]]
		run -79 sc-catchup "$place" --from 1 --to 1
	done
}

@test "a time in a segment that both the log and its archive lack does not skip that segment's rows" {
	mkdir A
	fill --table --infer -A "$PWD/A"
	first=$(($(remove_second_segment t A/t) + 100))
	run -65 sc-catchup t --since "$(at "$first")"
	run -65 sc-catchup t --since "$(at "$first")" --until "$(at $((first + 60)))"
	count='SELECT count(*) n FROM log'
	[[ $(sc-sql t --infer "$count WHERE sc_time >= '$(at "$first")' AND sc_time < '$(at $((first + 60)))'") == '{"n":60}' ]]
	[[ $(sc-sql t --infer --since "$(at "$first")" "$count") == "{\"n\":$((20001 - first))}" ]]
}

@test "--last fails if a missing segment hides where its rows begin" {
	mkdir A
	fill --table --infer -A "$PWD/A"
	rows=$((20001 - $(remove_second_segment t A/t)))
	count='SELECT count(*) n FROM log'
	run -65 sc-sql A/t --infer --last $((rows - 100)) "$count"
	[[ $(sc-sql t --infer --last $((rows - 100)) "$count") == "{\"n\":$((rows - 100))}" ]] # the log's index knows
	for place in t A/t; do
		for last in 5 "$rows" 20000; do
			[[ $(sc-sql "$place" --infer --last "$last" "$count") == "{\"n\":$last}" ]]
		done
	done
}
