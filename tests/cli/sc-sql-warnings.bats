#!/usr/bin/env bats
# A query that a field's type misleads gets a warning with a spelling that works. A right query gets none.
# shellcheck disable=SC2154 # bats sets stderr

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

add() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }
ask() { run -0 --separate-stderr sc-sql --infer "$@"; }
advised() { mapfile -t casts < <(grep -oP 'TRY_CAST.*? AS \w+(\[\])*\)' <<<"$stderr"); }
on_terminal() { TERM=xterm script -qec "$1" /dev/null </dev/null; }

@test "other rows, the selection and the table change no answer without a warning" {
	python3 -B "$SC_TESTS/queries/unrelated.py"
}

@test "the advice for an index into a mixed field holds for every selection" {
	add '{"data":{"bids":[["100.5","7"],["100.4","3"]]}}' '{"data":"pong"}'
	ask t 'SELECT max(data.bids[1][1]::DOUBLE) p FROM log'
	[[ $output == '{"p":3.0}' && $stderr == *'count from 0'*"'data'"* ]]
	advised
	ask t 'SELECT len(data.bids), data.bids[sc_offset] FROM log'
	[[ $stderr == *"TRY_CAST(to_json(data.bids)->'$' AS JSON[])"*'TRY_CAST(to_json(data.bids) AS JSON[])'* ]]
	for to in 1 2; do
		ask t --to "$to" "SELECT max(${casts[0]}) p, max(len(TRY_CAST(to_json(data.bids)->'\$' AS JSON[]))) n,
			max(TRY_CAST(to_json(data.bids) AS JSON[])[sc_offset]->>1) size FROM log"
		[[ $output == '{"p":100.5,"n":2,"size":"7"}' && ! $stderr ]]
	done
}

@test "times and quoted numbers get a cast, from logs, tables and files" {
	add '{"ts":"2015-01-01T15:05:00Z","qty":"9.5"}' '{"ts":"2015-01-01T15:45:00Z","qty":"46.0"}' '{"qty":""}'
	mkdir archive
	sc-seal -q t --force --table --infer --archive archive
	sc-log append -q --create --evolve typed <rows
	for operand in t archive/t typed -; do
		ask "$operand" "SELECT count(*) FILTER (ts >= '2015-01-01 15:30') n, max(qty) q FROM log" <rows
		[[ $output == '{"n":2,"q":"9.5"}' && $stderr == *"'ts' has times"*"'qty' has numbers"* ]]
	done
	advised
	ask t "SELECT count(*) FILTER (${casts[0]} >= '2015-01-01 15:30') n, max(${casts[1]}) q FROM log"
	[[ $output == '{"n":1,"q":46.0}' && ! $stderr ]]
	run -65 sc-sql --infer t 'SELECT hour(ts) FROM log'
	[[ ${lines[0]} == *'cannot run the query'*"${casts[0]}" ]]
	ask - "FROM log WHERE ts >= '2015-01-01 15:30' AND n > 0" <<<$'ts,n\n2015-01-01T15:05:00Z,1'
	[[ $stderr == *"${casts[0]}" ]]
}

@test "a field is followed to where it is ordered" {
	local n=0 script=''

	# Each statement has its own field, and so its own warning.
	while read -r query; do
		n=$((n + 1))
		script+="${query//@/f$n};"
	done <<'END'
FROM log ORDER BY sc_offset, @ DESC
SELECT 0, @ FROM log ORDER BY 2
SELECT @ FROM log ORDER BY ALL
SELECT o.@ AS x FROM log ORDER BY x
SELECT x: o['@'] FROM log WHERE '5' < x
SELECT arg_max(sc_offset, a.@) FROM log a
SELECT rank() OVER (PARTITION BY 1 ORDER BY @) FROM log
FROM log WHERE (@) NOT BETWEEN '1' AND '5'
SELECT max(coalesce(@, '0'))::DOUBLE FROM log
SELECT max(l[1].@) FROM log
SELECT @[1] FROM log
SELECT max(CASE WHEN sc_offset > 0 THEN @ END) FROM log
SELECT CASE 1 WHEN 2 THEN '0' ELSE CASE WHEN true THEN o.@ END END AS x FROM log ORDER BY x
SELECT max(if(sc_offset > 0, @, NULL)) FROM log
SELECT max(coalesce(NULL, @)) FROM log
FROM log WHERE '5' BETWEEN trim('1') AND @
SELECT '5' < (SELECT @ FROM log)
SELECT first(@), sc_offset FROM log GROUP BY ALL ORDER BY ALL
SELECT max(@) FROM (SELECT unnest(o) FROM log)
SELECT max(@) FROM (SELECT unnest(l, recursive := true) FROM log)
SELECT max(unnest.@) FROM log, unnest(l)
SELECT max(@) FROM (SELECT o.* FROM (FROM log))
SELECT max(u.@) FROM (SELECT unnest(l) u FROM log)
SELECT max(u.@) FROM log, unnest(l) x(u)
WITH c(x) AS (SELECT @ FROM log) SELECT min(x) FROM range(1) JOIN c ON true
CREATE VIEW v AS SELECT first(@) x FROM log; SELECT 1 UNION SELECT 2 FROM v WHERE x > '5'
END
	jq -nc "[range(1; $n + 1) | {\"f\(.)\": \"9.5\"}] | add | . + {o: ., l: [.]} | [1, .]" >rows
	ask rows "$script"
	diff <(seq "$n") <(grep -oP "f\K\d+(?=' has numbers)" <<<"$stderr")
}

@test "right queries get no warning" {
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

@test "times and long integers sort as text only while they have one layout" {
	add '{"ts":"2015-01-01T15:05:00Z","id":"9999999999999999999"}'
	sc-seal -q t --force --table --infer
	add '{"ts":"2015-01-01T15:05:00.5Z","id":"10000000000000000001"}'
	ask t 'SELECT max(ts), max(id) FROM log'
	advised
	ask t "SELECT max(${casts[0]}) ts, max(${casts[1]}) id FROM log"
	[[ $output == '{"ts":"2015-01-01 15:05:00.5+00","id":10000000000000000001}' ]]
}

@test "times of two operands compare without a warning only in the same layout" {
	local join='SELECT count(*) n FROM log ASOF JOIN q ON'

	sc-log append -q --create --evolve t <<<'{"ts":"2015-01-01T15:05:00Z"}'
	ask t q=- "$join log.ts >= q.ts" <<<'{"ts":"2015-01-01T15:30:00Z"}'
	[[ $output == '{"n":0}' && ! $stderr ]]
	ask t q=- "$join log.ts >= q.ts" <<<'{"ts":"2015-01-01 15:30:00"}'
	[[ $output == '{"n":1}' && ${#stderr_lines[@]} == 2 ]]
	advised
	ask t q=- "$join ${casts[0]} >= ${casts[1]}" <<<'{"ts":"2015-01-01 15:30:00"}'
	[[ $output == '{"n":0}' && ! $stderr ]]
	for bound in "<= '2015-01-01T15:05'" ">= '2015-01-01T9'"; do
		ask t "FROM log WHERE ts $bound"
		[[ ! $output && $stderr == *"'ts' has times"* ]]
	done
}

@test "a sorted list of quoted levels gets a cast" {
	add '{"asks":[["10","1"],["9.5","2"]]}'
	ask t 'SELECT list_sort(asks) FROM log'
	advised
	ask t "SELECT list_sort(${casts[0]})[1] best FROM log"
	[[ $output == '{"best":[9.5,2.0]}' && ! $stderr ]]
}

@test "a key whose name depends on the selection gets a warning, and advice that does not" {
	add '{"d":{"T":1000}}' '{"d":{"t":55,"T":2000}}'
	ask t --to 1 'SELECT d."t" FROM log'
	[[ $stderr == *"no selected row has 't'"*"'d.T'"*'without --infer' ]]
	[[ $(sc-sql t --to 1 "SELECT msg->>'\$.d.t' t FROM log") == '{"t":null}' ]]
	run -65 sc-sql --infer t "SELECT d->>'t' FROM log"
	[[ $output == *'COLUMN."t"' ]]
	ask t --from 2 "SELECT d->>'t_5' FROM log"
	[[ $stderr == *'use d."t"' ]]
	for from in 1 2; do
		ask t --from "$from" 'SELECT max(d."t") id FROM log'
		[[ $output == '{"id":55}' && ! $stderr ]]
	done
}

@test "warnings and errors name the field that the query uses" {
	add '{"from":1,"price":99,"t":1,"T":2,"q":"1.5"}' '{"from":"a","price":101}' '{"price":""}'
	ask t 'SELECT max(price) FROM log'
	[[ ${#stderr_lines[@]} == 1 && $stderr == *"'price'"* ]]
	run -65 sc-sql -q --infer t 'SELECT max(T), max(price) FROM log WHERE q > 1'
	[[ ${lines[0]} == *'TRY_CAST(q AS DOUBLE)' ]]
}

@test "a TZ that DuckDB ignores gets a warning" {
	add '{}'
	for zone in America/NewYork asia/tokyo Etc/GTM+5 XYZ-9:17 :/no/such/zone; do
		TZ=$zone ask t 'SELECT hour(to_timestamp(0))'
		[[ $stderr == *"ignoring TZ: '${zone#:}'"*TZ=Asia/Tokyo* ]]
	done
	TZ=Asia/Tokyo ask t "SELECT hour(to_timestamp(0)) h FROM pg_timezone_names() WHERE name = 'Asia/Tokyo'"
	[[ $output == '{"h":9}' && ! $stderr ]]
	TZ=JST-9 ask t 'SELECT count(*) FROM log'
	[[ ! $stderr ]]
}

@test "time_bucket keeps the hours apart that a clock change repeats" {
	add '{}'
	TZ=America/New_York ask t "SELECT list(n) bars FROM (SELECT count(*) n FROM range(24) r(i)
		GROUP BY time_bucket(INTERVAL 1 HOUR, to_timestamp(1762056000 + i * 600)))"
	[[ $output == '{"bars":[6,6,6,6]}' ]]
}

@test "1.200 is text in a TSV file that has decimal commas" {
	ask - 'FROM log' <<<$'p\tq\n1,5\t1.200'
	[[ $output == '{"p":"1,5","q":"1.200"}' && $stderr == *"'p'"*"'q'"* ]]
	ask - 'FROM log' <<<$'p\tq\n1,500\t1.200'
	[[ $output == '{"p":"1,500","q":1.2}' ]]
}

@test "a key in the wrong case inside json gets the right spelling" {
	add '{"data":{"price":5,"bids":[{"qty":2}],"t":1,"id":1}}' '{"data":"pong"}' '{"data":{"ID":3}}'
	ask t 'SELECT max(data.Price::INT) p FROM log'
	[[ $output == '{"p":null}' && $stderr == *"'Price' is null inside json"*'write price' ]]
	run -0 --separate-stderr sc-sql t "SELECT msg->>'\$.data.bids[0].QTY', msg->'Data'->>'price' FROM log"
	[[ $stderr == *'write qty'*'write data' ]]
	ask t 'SELECT max(DATA.price::INT) p, max(data.ID::INT) i, max(data.T::INT) t, max(data.absent::INT) a FROM log'
	[[ $output == '{"p":5,"i":3,"t":null,"a":null}' && ! $stderr ]]
}

@test "a test for an empty string and a printed list of json get no warning" {
	add '{"price":"9.5","alt":9000}' '{"price":"10.5","alt":"ground"}' '{"price":"","alt":1}'
	ask t "SELECT list(alt ORDER BY sc_offset) l FROM log WHERE price > '' AND '' < price"
	[[ $output == '{"l":[9000,"ground"]}' && ! $stderr ]]
	ask t "SELECT list_sort(list(alt)) FROM log WHERE price > '1'"
	[[ $stderr == *"'alt' has mixed"*"'price' has numbers"* ]]
}

@test "a cast to DECIMAL without a scale warns" {
	add '{"q":"0.0004"}' '{"q":"0.00002"}'
	for cast in q::DECIMAL 'TRY_CAST(q AS numeric)' "DECIMAL '0.0004'" '({q: q}::STRUCT(q DECIMAL)).q'; do
		ask t "SELECT count(*) n FROM log WHERE $cast > 0"
		[[ $output == '{"n":0}' && $stderr == *'DECIMAL(18,8)'* ]]
	done
	ask t 'SELECT count(*) AS dec FROM log WHERE q::DECIMAL(18,8) > 0'
	[[ $output == '{"dec":2}' && -z $stderr ]]
}

@test "every format warns of generated names of members" {
	add '{"data":{"t":7,"T":1704099590998}}'
	for format in json csv table rows parquet arrow; do
		sc-sql t --infer --format "$format" 'SELECT data FROM log' >out 2>err
		grep "renamed columns.*for the key 'T'" err
	done
	for value in '[data]' 'array_value(data)' 'MAP {1: data}'; do
		ask t "SELECT $value v, data.\"T\" AS T FROM log"
		[[ $stderr == *"renamed columns"*"for the key 'T'"* ]]
	done
	ask t 'SELECT data.t, data."T" AS name FROM log'
	[[ $output == '{"t":7,"name":1704099590998}' && -z $stderr ]]
}

@test "a terminal is told of --since if a condition on the time limits no scan" {
	local count='SELECT count(*) FROM log WHERE sc_time' day="'2024-01-05'"

	seq 10000 | sed 's/.*/{"n":&}/' | sc-log append -q --create t
	run -0 on_terminal "sc-sql t \"$count::DATE = $day\""
	[[ $output == *'use --since'* ]]
	run -0 on_terminal "sc-sql t \"$count < $day\" && sc-sql t --since 1d \"$count::DATE = $day\""
	[[ $output != *'use --since'* ]]
	ask t "$count::DATE = $day"
	[[ -z $stderr ]]
}

@test "a terminal is told of --last if a query sorts all rows for the newest" {
	local newest='ORDER BY sc_offset DESC LIMIT 5'

	seq 10000 | sc-log append -q --create t
	run -0 on_terminal "sc-sql t 'FROM log ORDER BY sc_time DESC LIMIT 5'"
	[[ $output == *'use --last N'* ]]
	run -0 on_terminal "sc-sql t --last 10000 'FROM log $newest' && sc-sql -q t 'FROM log $newest' &&
		sc-sql t 'FROM log WHERE msg::INT < 9 $newest; FROM log ORDER BY sc_time LIMIT 5'"
	[[ $output != *'--last'* ]]
	[[ $(sc-sql t "FROM log $newest" 2>&1) == "$(sc-sql t --last 5 "FROM log $newest")" ]]
}
