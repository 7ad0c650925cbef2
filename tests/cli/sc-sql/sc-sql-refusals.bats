#!/usr/bin/env bats
# A query that a field's type would mislead is refused, with a spelling that works. A right query is not.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

add() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }
ask() { run -0 --separate-stderr sc-sql --infer "$@"; }

# Sets $cast to the first cast that the refusal advises.
refused() {
	run -65 --separate-stderr sc-sql --infer "$@"
	[[ ! $output ]]
	cast=$(grep -oP 'TRY_CAST.*? AS \w+(\[\])*\)' <<<"$stderr" | head -n 1)
}

@test "other rows and the selection change no answer in silence" {
	python3 -B "$SC_TESTS/queries/unrelated.py" log
}

# bats test_tags=release
@test "nor do they in a pipe or a table" {
	python3 -B "$SC_TESTS/queries/unrelated.py" pipe table
}

@test "right queries are not refused, and get no warning" {
	add '{"q":"9.5","ts":"2015-01-01T15:05:00Z","us":"1420124700000000","s":"a","from":1,"m":{"l":[1]},"o":{"q":1}}' \
		'{"q":"46","ts":"2015-01-02T15:45:00Z","us":"1420213500000000","s":"7","from":"a","m":"x"}'
	echo '{"q":5}' >other
	ask t other=other <<'END'
SELECT q, count(DISTINCT q) FROM log WHERE q = '46' OR q LIKE '9%' GROUP BY q ORDER BY 2;
SELECT max(q::DOUBLE), min(CAST(q AS DOUBLE)), arg_max(q, sc_offset), max(o.q), max(s), max(len(q)) FROM log;
SELECT q::DOUBLE AS q FROM log ORDER BY q;
SELECT max(q) FROM (SELECT * REPLACE (q::DOUBLE AS q) FROM log);
WITH log AS (SELECT q::DOUBLE q FROM log) SELECT max(q) FROM log;
SELECT (SELECT max(q) FROM other), x.q > 1, list_filter([1], lambda q: q > 1) FROM log, other x;
SELECT min(TS), max(us), max(ts[1:10]) FROM log WHERE ts >= '2015-01-02' AND ts <= '2015-01-03T00:00:00Z';
FROM log a ASOF JOIN log b ON a.ts >= b.ts;
SELECT s, first(q ORDER BY ts), arg_max(q, ts) FROM log GROUP BY ALL ORDER BY ALL;
FROM log WHERE ts >= '2015-01' AND ts < '2015-01-02T15:30' AND ts >= (SELECT min(ts) FROM log);
FROM log QUALIFY ts < lag(ts) OVER (ORDER BY sc_offset);
FROM log, (SELECT min(ts) lo, max(ts) hi FROM log) WHERE ts BETWEEN lo AND hi AND q = '46';
SELECT max(CASE WHEN s = 'a' THEN "from" END::INT), max(CASE q WHEN '46' THEN len(q) END), max(q::VARCHAR) FROM log;
SELECT m, m.l, m->>'$.l[0]', m->'l'->>0, json_type(m), (m.l::INT[])[1] FROM log WHERE m IS NOT NULL;
END
	echo "$stderr"
	[[ ! $stderr ]]
}

@test "the advice for an index into a mixed field holds for every selection" {
	add '{"data":{"bids":[["100.5","7"],["100.4","3"]]}}' '{"data":"pong"}'
	refused t 'SELECT len(data.bids) FROM log'
	[[ $cast == "TRY_CAST(to_json(data.bids)->'$' AS JSON[])" ]]
	refused t 'SELECT data.bids[sc_offset] FROM log'
	[[ $cast == 'TRY_CAST(to_json(data.bids) AS JSON[])' ]]
	refused t 'SELECT max(data.bids[1][1]::DOUBLE) p FROM log'
	[[ $stderr == *'count from 0'*"'data'"* ]]
	for to in 1 2; do
		ask t --to "$to" "SELECT max($cast) p, max(len(TRY_CAST(to_json(data.bids)->'\$' AS JSON[]))) n,
			max(TRY_CAST(to_json(data.bids) AS JSON[])[sc_offset]->>1) size FROM log"
		[[ $output == '{"p":100.5,"n":2,"size":"7"}' && ! $stderr ]]
	done
}

@test "a mixed field is not compared as JSON text, but can be printed, counted, cast and indexed from 0" {
	add '{"b":"7.61","n":0.4}' '{"b":[["9","1"]],"n":"0"}'
	sc-log append -q --create --evolve evolved <rows
	for operand in t evolved; do
		for use in 'max(b)' "b LIKE 'a%'" "b = '7.61'" 'b[1][1]'; do
			refused "$operand" "SELECT $use FROM log"
			[[ $stderr == *"'b' has mixed types"*"to_json(b)->>'\$"* ]]
		done
		ask "$operand" "SELECT count(*) c FROM log WHERE (to_json(b)->>'\$') = '7.61' AND n > 0"
		[[ $output == '{"c":1}' && ! $stderr ]]
		ask "$operand" 'SELECT b, b[0][0] p, count(b) OVER () c, TRY_CAST(b AS DOUBLE) d FROM log ORDER BY sc_offset DESC LIMIT 1'
		[[ $output == '{"b":[["9","1"]],"p":"9","c":2,"d":null}' && ! $stderr ]]
	done
	ask t --allow-dir . "COPY (SELECT b, [b] l, struct_pack(b := b) s, b::VARCHAR v FROM log) TO 'b.parquet'"
	[[ $(sc-sql b.parquet 'SELECT count(*) n FROM log') == '{"n":2}' ]]
}

@test "times in strings are cast if all were examined, in logs, tables and files" {
	add '{"ts":"2015-01-01T15:05:00Z"}' '{"ts":"2015-01-01T15:45:00Z"}'
	mkdir archive
	sc-seal -q t --force --table --infer --archive archive
	sc-log append -q --create --evolve typed <rows
	sc-sql rows --format csv 'FROM log' >rows.csv
	for operand in t archive/t rows rows.csv; do
		ask "$operand" "SELECT count(*) n FROM log WHERE ts >= '2015-01-01 15:30'"
		[[ $output == '{"n":1}' && ! $stderr ]]
	done
	refused typed "SELECT count(*) n FROM log WHERE ts >= '2015-01-01 15:30'"
	[[ $stderr == *"'ts' has times"* ]]
	ask typed "SELECT count(*) n FROM log WHERE $cast >= '2015-01-01 15:30'"
	[[ $output == '{"n":1}' && ! $stderr ]]
	TZ=Asia/Tokyo refused t 'SELECT hour(ts) FROM log'
	[[ $cast == 'TRY_CAST(ts AS TIMESTAMPTZ)' ]]
}

@test "times sort as text only while they have one layout" {
	add '{"ts":"2015-01-01T15:05:00Z"}'
	sc-seal -q t --force --table --infer
	add '{"ts":"2015-01-01T15:05:00.5Z"}'
	refused t 'SELECT max(ts) FROM log'
	ask t "SELECT max($cast) ts FROM log"
	[[ $output == '{"ts":"2015-01-01 15:05:00.5+00"}' ]]
}

@test "times of two operands compare as text only in the same layout" {
	local join='SELECT count(*) n FROM log ASOF JOIN q ON'

	sc-log append -q --create --evolve t <<<'{"ts":"2015-01-01T15:05:00Z"}'
	ask t q=- "$join log.ts >= q.ts" <<<'{"ts":"2015-01-01T15:30:00Z"}'
	[[ $output == '{"n":0}' && ! $stderr ]]
	refused t q=- "$join log.ts >= q.ts" <<<'{"ts":"2015-01-01 15:30:00"}'
	ask t q=- "$join $cast >= ${cast/log/q}" <<<'{"ts":"2015-01-01 15:30:00"}'
	[[ $output == '{"n":0}' && ! $stderr ]]
	for bound in "<= '2015-01-01T15:05'" ">= '2015-01-01T9'"; do
		refused t "FROM log WHERE ts $bound"
		[[ $stderr == *"'ts' has times"* ]]
	done
}

@test "a column that WITH declares is no key in another case" {
	add '{"T":1000}'
	[[ $(sc-sql t 'WITH x(t, "u") AS (SELECT 1, 2) SELECT T FROM log') == '{"T":1000}' ]]
	refused t 'WITH x(u) AS (SELECT abs(t) FROM log) FROM x'
	[[ $stderr == *"no selected row has 't'"* ]]
}

@test "a key whose name depends on the selection is refused, with advice that does not" {
	add '{"d":{"T":1000}}' '{"d":{"t":55,"T":2000}}'
	refused t --to 1 'SELECT count(d.t) FROM log'
	[[ $stderr == *"no selected row has 't'"*"'d.T'"*'without --infer' ]]
	[[ $(sc-sql t --to 1 "SELECT msg->>'\$.d.t' t FROM log") == '{"t":null}' ]]
	refused t "SELECT d->>'t' FROM log"
	[[ $stderr == *'COLUMN."t"' ]]
	refused t --from 2 "SELECT d->>'t_5' FROM log"
	[[ $stderr == *'use d."t"' ]]
	for from in 1 2; do
		ask t --from "$from" 'SELECT max(d."t") id FROM log'
		[[ $output == '{"id":55}' && ! $stderr ]]
	done
}

@test "T is the later key in an export that has t and T_4" {
	add '{"t":"1","T":"9.5"}' '{"t":"2","T":"10.5"}'
	for format in json parquet; do
		sc-sql -q t --infer --format "$format" 'FROM log' >exported
		run -0 --separate-stderr sc-sql exported 'SELECT max(T) high FROM log'
		[[ $output == '{"high":10.5}' && ! $stderr ]]
	done
}

@test "a column is refused while some selected rows have no schema" {
	add '{"n":1}'
	sc-log append -q --evolve t <<<'{"n":2}'
	run -65 sc-sql t 'SELECT sum(n) FROM log'
	[[ $output == *'add --infer'*'--from 2 '* ]]
	[[ $(sc-sql t --infer 'SELECT sum(n) n FROM log') == '{"n":3}' ]]
	[[ $(sc-sql t --from 2 'SELECT sum(n) n FROM log') == '{"n":2}' ]]
	[[ $(sc-sql t 'SELECT count(*) AS n FROM log') == '{"n":2}' ]]
}

@test "index 0 of a list, and an index into a quoted number, are refused" {
	add '{"data":[{"px":5}],"book":[[1]],"sizes":{"0":1},"p":"9.5"}'
	refused t 'SELECT count(data[0].px) FROM log'
	[[ $stderr == *"'data' counts from 1; use data[1] "* ]]
	refused t 'SELECT max(book[1][0]) FROM log'
	[[ $stderr == *'use book[1][1] '* ]]
	refused t 'SELECT p[1] FROM log'
	ask t "SELECT count(data[1].px) n, max(book[1][1]) b, count(data[0:1]) s, max(sizes['0']) m, max($cast) p FROM log"
	[[ $output == '{"n":1,"b":1,"s":1,"m":1,"p":9.5}' && ! $stderr ]]
}

@test "a test for an empty string and a printed list of json are right" {
	add '{"price":"9.5","alt":9000}' '{"price":"10.5","alt":"ground"}' '{"price":"","alt":1}'
	ask t "SELECT list(alt ORDER BY sc_offset) l FROM log WHERE price > '' AND '' < price"
	[[ $output == '{"l":[9000,"ground"]}' && ! $stderr ]]
	refused t 'SELECT list_sort(list(alt)) FROM log'
	[[ $stderr == *"'alt' has mixed"* ]]
}

@test "a cast to DECIMAL without a scale is refused" {
	add '{"q":"0.0004"}' '{"q":"0.00002"}'
	for value in q::DECIMAL 'TRY_CAST(q AS numeric)' "DECIMAL '0.0004'" '({q: q}::STRUCT(q DECIMAL)).q'; do
		refused t "SELECT count(*) n FROM log WHERE $value > 0"
		[[ $stderr == *'DECIMAL(18,8)'* ]]
	done
	ask t 'SELECT count(*) AS dec FROM log WHERE q::DECIMAL(18,8) > 0'
	[[ $output == '{"dec":2}' && -z $stderr ]]
}
