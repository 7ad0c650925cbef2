#!/usr/bin/env bats
# Queries whose results depend on DuckDB's version, the time zone, ties or the sign of zero.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
}

teardown() { sc_teardown; }

# typed LOG: creates it from standard input, with an inferred schema.
typed() {
	cat >"$1.in"
	sc-log schema <"$1.in" >"$1.json"
	sc-log append -q --create --schema "$1.json" "$1" <"$1.in"
}

@test "queries written for DuckDB 1 keep their results" {
	echo '{"n":0}' | typed t
	run -0 sc-sql t "SELECT list_transform([1], x -> x + 1) l, 1 // n d, 1 % n m, 'abc' ~ 'b' r FROM log;
		CREATE TABLE x AS SELECT NULL z; SELECT column_type t FROM (DESCRIBE SELECT NULL z)"
	[[ $output == $'{"l":[2],"d":null,"m":null,"r":false}\n{"t":"INTEGER"}' ]]
}

@test "the manual's casts compare dates in a file and multiply decimals" {
	printf '%s\n' day,price,size 2020-01-02,91.71,2.66 >f.csv
	run -0 sc-sql f.csv 'SELECT price::DECIMAL(38,8) * size AS value
		FROM (SELECT day, COLUMNS(* EXCLUDE day)::DECIMAL(18,8) FROM log) WHERE day::DATE < current_date - 90'
	[[ $output == '{"value":243.9486000000000000}' ]]
}

@test "->> needs no parentheses in a condition" {
	printf '{"side":"%s","sym":"A"}\n' buy sell | sc-log append -q --create t
	run -0 sc-sql t "SELECT count(*) n FROM log WHERE msg->>'side' = 'buy' AND msg->>'sym' = 'A';
		SELECT count(*) n FROM log WHERE msg->>'sym' = 'B' OR NOT msg->>'side' = 'buy'"
	[[ $output == $'{"n":1}\n{"n":1}' ]]
}

@test "the append time compares with now() in every zone" {
	local zone

	printf '{"n":%d}\n' 1 2 3 | typed t
	for zone in UTC Asia/Tokyo America/New_York; do
		run -0 env TZ=$zone sc-sql t "BEGIN;
			SELECT count(*) n FROM log WHERE make_timestamp(streamcast_ts) BETWEEN now() - INTERVAL 1 HOUR AND now();
			SELECT count(*) n FROM log WHERE abs(date_diff('hour', make_timestamp(streamcast_ts), now())) < 2;
			SELECT count(*) n FROM log WHERE now()::DATE > '2020-01-01' AND now() - make_timestamp(streamcast_ts) BETWEEN INTERVAL 0 HOUR AND INTERVAL 1 HOUR;
			PIVOT (SELECT 'n' k FROM log WHERE make_timestamp(streamcast_ts) = sc_time) ON k USING count(*);
			SELECT count(*) n FROM log WHERE make_timestamptz(streamcast_ts) BETWEEN now() - INTERVAL 1 HOUR AND now();
			SELECT count(*) n FROM (SELECT streamcast_ts us FROM log) WHERE make_timestamp(us) BETWEEN now() - INTERVAL 1 HOUR AND now()"
		[[ $output == $'{"n":3}\n{"n":3}\n{"n":3}\n{"n":3}\n{"n":3}\n{"n":3}' ]]
	done
}

@test "the append time may meet now() indirectly" {
	echo '{"n":1}' | typed t
	TZ=Asia/Tokyo sc-sql t >got <<-'SQL'
		BEGIN; CREATE VIEW v AS SELECT make_timestamp(streamcast_ts) t FROM log;
		SELECT count(*) n FROM v WHERE now() - date_trunc('second', t) BETWEEN INTERVAL 0 HOUR AND INTERVAL 1 HOUR;
		PIVOT (SELECT 'n' k FROM v WHERE t BETWEEN now() - INTERVAL 1 HOUR AND now()) ON k USING count(*);
		SELECT n FROM (SELECT n, make_timestamp(streamcast_ts) w FROM log WHERE w > now() - INTERVAL 1 HOUR);
		SELECT n FROM (SELECT n, make_timestamp(streamcast_ts) t FROM log) WHERE t > now() - INTERVAL 1 HOUR;
		SELECT n FROM log WHERE make_timestamp(streamcast_ts) BETWEEN '2020-01-01' AND now();
		SELECT n FROM log WHERE date_trunc('second', make_timestamp(streamcast_ts)) > now() - INTERVAL 1 HOUR;
	SQL
	diff got <(printf '{"n":%d}\n' 1 1 1 1 1 1)
}

@test "an indirect use of the append time beside a local conversion is refused, except in UTC" {
	local query="CREATE VIEW v AS SELECT make_timestamp(streamcast_ts) t FROM log;
		SELECT count(*) n FROM v WHERE t > now() - INTERVAL 1 HOUR AND now()::DATE > '2020-01-01'"

	echo '{"n":1}' | typed t
	run -65 env TZ=Asia/Tokyo sc-sql t "$query"
	[[ $output == *'write sc_time for the append time'* ]]
	[[ $(TZ=UTC sc-sql t "$query") == '{"n":1}' ]]
	[[ $(TZ=Asia/Tokyo sc-sql t "${query/make_timestamp(streamcast_ts)/sc_time}") == '{"n":1}' ]]
}

@test "every other use of a time keeps the local zone" {
	echo '{"n":0}' | typed t
	TZ=Asia/Tokyo sc-sql t >got <<-'SQL'
		SELECT to_timestamp(n) shown FROM log WHERE make_timestamp(streamcast_ts) <= now();
		SELECT make_timestamp(n) utc, date_trunc('day', make_timestamp(n) AT TIME ZONE 'UTC') AS day FROM log;
		SELECT make_timestamp(n) utc, to_timestamp(n) = TIMESTAMP '1970-01-01 09:00' same FROM log;
		SELECT hour(to_timestamp(n)) h FROM log WHERE make_timestamp(n) < now() AND to_timestamp(n) >= '1970-01-01 09:00' AND make_timestamp(streamcast_ts) <= now();
		SELECT year(make_timestamp(streamcast_ts)) // 1000 y, to_timestamp(n)::DATE d FROM log WHERE make_timestamp(streamcast_ts) > '2020-01-01';
		SELECT make_timestamp(1970, 1, 1, 9, 0, 0) = to_timestamp(0) same;
	SQL
	diff - got <<-'JSON'
		{"shown":"1970-01-01 09:00:00+09"}
		{"utc":"1970-01-01 00:00:00","day":"1970-01-01 00:00:00+09"}
		{"utc":"1970-01-01 00:00:00","same":true}
		{"h":9}
		{"y":2,"d":"1970-01-01"}
		{"same":true}
	JSON
}

@test "the ASOF examples match the last of several quotes with one time" {
	local page query

	printf '{"event_ts":1000,"bid":%d}\n' 1 2 3 | typed q
	echo '{"event_ts":1001,"price":9}' | typed t
	for page in "$(sed 's/ \\e$//' "$SC_TESTS/../man/sc-sql.1")" "$(sc-sql --help)"; do
		query=${page#*FROM t ASOF}
		[[ $(sc-sql t=t q=q "FROM t ASOF${query%%[\'\"]*}" | jq .bid) == 3 ]]
	done
}

@test "zero keeps its sign in an export, and equals negative zero in a table" {
	printf '{"x":-0.0,"y":0.0}\n{"x":0.0,"y":-1.0}\n%.0s' {1..50} | typed t
	echo '{"x":1.0,"y":1.0}' | sc-log append -q t
	sc-seal t --force --table
	sc-sql t --format parquet 'FROM log' >t.parquet
	run -0 sc-sql t --allow-dir . "SELECT countif(signbit(x)) n FROM log; SELECT countif(signbit(x)) n FROM 't.parquet';
		SELECT count(*) n FROM log WHERE y = -(0.0::DOUBLE)"
	[[ $output == $'{"n":50}\n{"n":50}\n{"n":50}' ]]
}

@test "a chain of -> that ends in ->> is one operand, and quoted arrows stay" {
	echo '{"a":[{"b":"x"}],"k":"v"}' | sc-log append -q --create t
	sc-sql t >got <<-'SQL'
		SELECT count(*) n FROM log WHERE msg->'a'->0->>'b' = 'x'; -- it's
		SELECT count(*) n FROM log /* " */ WHERE msg->>'k' = 'v' AND 'x' = msg -> '$.a[0]' ->> 'b';
		SELECT count(*) FILTER (WHERE msg->lower('A')->0->>'b' = 'x') n FROM log;
		SELECT list_transform([msg], m -> m->'a'->0->>'b' || 'y') l FROM log;
		SELECT 0 i, msg->'a'->i->'b'->>'$' b FROM log WHERE msg->lower('A')->1 - 1->>'b' = 'x';
		SELECT list_reduce([msg, msg], (p, q) -> q->'a'->0->>'b') r FROM log;
		SELECT 'a->0->>b' "->1->>", $$->'a'->>$$ d, e'\'->0->>' e;
	SQL
	diff - got <<-'JSON'
		{"n":1}
		{"n":1}
		{"n":1}
		{"l":["xy"]}
		{"i":0,"b":"x"}
		{"r":"x"}
		{"->1->>":"a->0->>b","d":"->'a'->>","e":"'->0->>"}
	JSON
}

@test "an index in a chain of -> may have a sign" {
	echo '{"a":[[1,2],[3,4]]}' | sc-log append -q --create t
	run -0 sc-sql t "SELECT msg->'a'->-1->>0, msg->'a'->+1->>-1 = '4' AS plus, msg->'a'->-2+1->>0 AS sum FROM log"
	[[ $output == '{"(((msg -> '\'a\'') -> -1) ->> 0)":"3","plus":true,"sum":"3"}' ]]
}
