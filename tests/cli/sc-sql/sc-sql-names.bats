#!/usr/bin/env bats
# In sc-sql, a key's exact name gives its value or an error, and sc_offset and sc_time shadow nothing.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; $ belongs to SQL

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
	typed b '[1,1000000001000000,{"t":1,"T":30,"data":{"t":4,"T":5},"l":[{"t":6,"T":7}]}]' \
		'[2,1000000002000000,{"t":2,"T":20,"data":null,"l":[]}]' '[4,1000000003000000,{"t":3,"T":10,"data":null,"l":[]}]'
}

teardown() { sc_teardown; }

typed() { # LOG LINE...
	printf '%s\n' "${@:2}" >"$1.jsonl"
	jq -c '.[2]' "$1.jsonl" | sc-log schema | sc-log create "$1" --schema -
	sc-log append -q --mirror --sparse "$1" <"$1.jsonl"
}

# answers OPERAND...: reads lines of "QUERY => VALUES", where VALUES has a JSON array for each row.
answers() {
	cat >cases
	sed 's/ => .*/; SELECT 1 AS end_of_result;/' cases >script
	sc-sql -q "$@" --file script >results
	# Adding 0 makes every version of jq print 3.0 as 3.
	jq -j 'if .end_of_result then "\n" else " " + ([.[] | (numbers + 0) // .] | tojson) end' results >values
	diff cases <(sed 's/ => .*/ =>/' cases | paste -d '' - values)
}

refused() { # WORDS ARGUMENT...
	run -65 --separate-stderr sc-sql "${@:2}"
	[[ -z $output && $stderr == *"$1"* ]]
}

@test "a key that differs only in case gives its own value" {
	answers b <<'END'
SELECT t, "T", T, log.T, T_4 FROM log WHERE "T" = 30 => [1,30,30,30,30]
SELECT data.t, data."T", data['T'], struct_extract(data, 'T'), l[1].T FROM log WHERE t = 1 => [4,5,5,5,7]
SELECT list_transform(l, x -> x.T + T), (SELECT u.T FROM unnest(l) AS x(u)) FROM log WHERE t = 1 => [[37],7]
SELECT "T" AS "T" FROM log WHERE "T" > 15 ORDER BY "T" => [20] [30]
SELECT t FROM log ORDER BY "T" LIMIT 1 => [3]
SELECT "T" FROM (SELECT t, "T" FROM log) GROUP BY "T" HAVING "T" < 15 => [10]
SELECT * EXCLUDE ("T") FROM (SELECT t, T_4 FROM log WHERE t = 1) => [1]
SELECT x FROM (SELECT * RENAME ("T" AS x) FROM log WHERE t = 1) => [30]
SELECT count(*) FROM log JOIN (SELECT * REPLACE (t + 9 AS t) FROM log) USING ("T") => [3]
PIVOT (FROM log WHERE t = 1) ON t USING max("T") GROUP BY sc_offset => [1,30]
BEGIN; CREATE TABLE x AS SELECT t, "T", ';' /* ; */ FROM log; COMMIT; SELECT max("T") FROM x => [30]
END
}

@test "other uses of that word keep their meaning" {
	typed c '[1,1000000001000000,{"T":9}]'
	answers b c=c <<'END'
SELECT -t AS "T" FROM log ORDER BY "T" LIMIT 1 => [-3]
SELECT T.t, 'T', {'T': 1}, strftime(DATE '2020-01-01', '%T') FROM log T WHERE t = 1 => [1,"T",{"T":1},"00:00:00"]
SELECT list_transform([1], T -> T + 1) FROM log WHERE t = 1 => [[2]]
SELECT "T" FROM (SELECT -T_4 AS "T" FROM log WHERE t = 1) => [-30]
SELECT c."T", log."T", (SELECT max("T") FROM c) FROM c, log WHERE log.t = 1 => [9,30,9]
SELECT count(*) FROM c JOIN (SELECT T_4 - 1 AS "T" FROM log) USING ("T") => [1]
SELECT count(*) FROM c JOIN log USING ("T") => [0]
END
	refused Ambiguous b c=c 'SELECT "T" FROM log, c'
}

@test "keys may resemble built-in and generated names, and come later" {
	typed c '[1,1000000001000000,{"t":1,"T":2,"T_4":3,"Litelink_Offset":4,"STREAMCAST_TS":5,"a":{"x":6},"a.x":8,"m":{"t":0,"T":1,"T_4":2}}]'
	echo '{"t":1,"T":2,"T_4":3,"A":9}' | sc-log append -q --evolve c
	answers c <<'END'
SELECT T, T_4, "T_4", Litelink_Offset, STREAMCAST_TS, sc_offset, streamcast_ts FROM log WHERE sc_offset = 1 => [2,3,3,4,5,1,1000000001000000]
SELECT max(a.x), max("a.x"), max(A), max(m.T_4), max(m.T) FROM log => [6,8,9,2,1]
END
	echo '{"a":1}' | sc-log append -q --create raw
	echo '{"MSG":2,"m":{"x":{"b":3,"B":4}}}' >row
	sc-log schema row | jq '.properties.m = {type: "object", additionalProperties: .properties.m.properties.x}' |
		sc-log migrate raw --schema -
	sc-log append -q raw <row
	answers raw <<<"SELECT max(msg->>'a'), max(MSG), max(m['x'].B) FROM log => [\"1\",2,4]"
}

@test "the type of a key that resembles a built-in column does not affect that column" {
	local log

	printf '%s\n' '{"a":1,"Litelink_Offset":"9","Streamcast_TS":"9"}' '{"a":2,"Litelink_Offset":[1],"Streamcast_TS":[1]}' >rows
	sc-log append -q --create raw <rows
	sc-log append -q --create --evolve evolved <rows
	for log in raw evolved; do
		answers "$log" <<'END'
SELECT a FROM log ORDER BY litelink_offset DESC => [2] [1]
SELECT a FROM log ORDER BY LITELINK_OFFSET DESC => [2] [1]
SELECT a FROM log ORDER BY streamcast_ts, sc_offset => [1] [2]
END
		refused 'compare as JSON text' "$log" 'SELECT a FROM log ORDER BY Litelink_Offset'
	done
}

@test "the warning appears when a result has another name than the key" {
	run -0 --separate-stderr sc-sql b 'SELECT t, "T" AS v, data.T AS w FROM log'
	[[ -z $stderr ]]
	run -0 --separate-stderr sc-sql b 'FROM log WHERE sc_time < to_timestamp(1000000002)'
	[[ $output == '{"litelink_offset":1,"streamcast_ts":1000000001000000,"t":1,"T_4":30,"data":{"t":4,"T_7":5},"l":[{"t":6,"T_11":7}]}' ]]
	[[ $stderr == *"'T_4' for the key 'T'; DESCRIBE"* ]]
	sc-sql b 'DESCRIBE log' | grep -q T_7
}

@test "short names work in every clause, and label their columns" {
	[[ $(sc-sql b 'SELECT sc_offset, log.SC_TIME FROM log WHERE t = 3') == '{"sc_offset":4,"sc_time":"2001-09-09 01:46:43+00"}' ]]
	answers b <<'END'
SELECT max(sc_time) AS sc_time, 1 + min(sc_offset) FROM log => ["2001-09-09 01:46:43+00",2]
SELECT epoch(sc_time) % 10, count(*) FROM log GROUP BY sc_time HAVING sc_time > to_timestamp(1000000001) ORDER BY sc_time DESC => [3,1] [2,1]
SELECT a.sc_offset FROM log a ASOF JOIN log b ON a.sc_time > b.sc_time WHERE b.sc_offset = 2 => [4]
SELECT count(*) FROM log a JOIN (FROM log) b USING (sc_time) => [3]
WITH a AS (SELECT sc_offset FROM log WHERE t = 2) SELECT t FROM log WHERE sc_offset IN (SELECT sc_offset FROM a) => [2]
WITH a AS (SELECT sc_offset FROM log) FROM a WHERE sc_offset IN (SELECT sc_offset FROM log WHERE t = 2) => [2]
SELECT sc_offset FROM log UNION SELECT sc_offset FROM log ORDER BY sc_offset DESC LIMIT 1 => [4]
SELECT count(*) FROM log WHERE sc_time BETWEEN '-infinity' AND 'infinity' AND NOT (sc_time > NULL) IS NOT NULL => [3]
END
	refused '"sc_time" not found' b 'SELECT sc_time FROM (SELECT t FROM log)'
	[[ $stderr != *'use sc_time'* ]]
}

@test "short names bind as columns do, after a user's own column" {
	typed c '[1,1000000001000000,{"sc_time":"mine","SC_OFFSET":9}]'
	answers b c=c <<'END'
SELECT sc_time, sc_offset, log.sc_offset, epoch(log.sc_time) % 10 FROM c, log WHERE t = 2 => ["mine",9,2,2]
SELECT -t AS sc_offset FROM log WHERE sc_offset > 1 ORDER BY sc_offset => [-3] [-2]
SELECT (SELECT count(*) FROM log WHERE t < sc_offset), (SELECT count(*) FROM log WHERE t < c.sc_offset) FROM c => [1,3]
SELECT date_trunc('hour', sc_time) AS sc_time, arg_min(T, sc_time), arg_max(T, sc_time) FROM log GROUP BY 1 => ["2001-09-09 01:00:00+00",30,10]
SELECT t > 1, max(sc_offset) AS sc_offset FROM log WHERE sc_offset < 4 GROUP BY 1 HAVING sc_offset + min(sc_offset) = 4 => [true,2]
SELECT t FROM log x WHERE x.sc_time = (SELECT max(y.sc_time) FROM log y) => [3]
SELECT t, n FROM log ASOF JOIN (SELECT sc_time, T AS n FROM log WHERE t < 3) USING (sc_time) WHERE t = 3 => [3,20]
SELECT t FROM log WHERE sc_time BETWEEN (SELECT min(sc_time) FROM log WHERE t > 1 AND t < 3) AND '2001-09-09 01:46:42Z' => [2]
WITH RECURSIVE r AS (FROM log WHERE t = 1 UNION SELECT log.* FROM r, log WHERE log.sc_offset = r.sc_offset + 1) SELECT count(*) FROM r => [2]
CREATE TABLE x AS FROM log; DELETE FROM x WHERE sc_offset = 2; UPDATE x SET t = sc_offset; SELECT sum(t) FROM x => [5]
WITH a (n) AS (SELECT 9 AS sc_offset) SELECT t AS sc_offset FROM a, log WHERE sc_offset = 4 => [3]
SELECT log.sc_offset AS n, max(T) AS sc_offset FROM log GROUP BY ALL HAVING sc_offset = 20 => [2,20]
SELECT sc_offset // 9 AS sc_offset, count(*) FROM log GROUP BY ALL => [0,3]
SELECT sc_offset // 9 AS sc_offset, count(*) FROM log GROUP BY log.sc_offset => [0,1] [0,1] [0,1]
END
}

@test "a filter on sc_time reaches the Parquet scan" {
	sc-seal -q --force --table b
	for filter in "log.sc_time > '2001-09-09 01:46:42Z'" "'2001-09-09 01:46:42Z' <= log.sc_time" \
		'sc_time BETWEEN to_timestamp(1000000001) + INTERVAL 1 SECOND AND now()'; do
		sc-sql b --format table "EXPLAIN SELECT t FROM log WHERE t > 1 AND $filter" >plan
		grep -A3 Filters: plan | grep -E 'streamcast_ts (>=?|BETWEEN) 1000000002000000'
	done
}

# bats test_tags=release
@test "files and pipes have the same names" {
	answers b.jsonl <<<'SELECT t, T, data.T, l[1]."T", sc_offset, epoch(sc_time) % 10 FROM log WHERE t = 1 => [1,30,5,7,1,1]'
	printf 'e,E\n1,2\n' >e.csv
	answers e.csv <<<'SELECT e, "E" FROM log => [1,2]'
}

@test "a key is refused where DuckDB would not notice the wrong one" {
	while read -r query; do
		refused "'T' is ambiguous here; for the key, write its generated name" -q b "$query"
	done <<'END'
SELECT data->>'T' FROM log
SELECT json_extract(l, '$[0].T') FROM log
WITH j AS (SELECT to_json(data) AS j FROM log) SELECT j->>'T' FROM j
CREATE MACRO f(j) AS (j::JSON)."T"
CREATE MACRO f(d, k) AS d[k]; SELECT f(data, 'T') FROM log
SELECT (data::JSON)->>'T' FROM log
FROM query('SELECT T FROM log')
END
	refused '"T" must appear in the GROUP BY' b 'SELECT t FROM log GROUP BY t HAVING "T" > 1'
	answers b <<'END'
SELECT struct_update(data, "T" := 9), (data).T FROM log WHERE t = 1 => [{"t":4,"T":9},5]
SELECT x.T, t FROM (SELECT t, T AS T FROM log) x WHERE t = 1 => [30,1]
SELECT t, max(T) AS T FROM log GROUP BY t ORDER BY t LIMIT 1 => [1,30]
SELECT T AS T, t AS t FROM log ORDER BY T LIMIT 1 => [10,3]
CREATE MACRO f(d) AS d.T_7; SELECT f(data), data->>'T_7', struct_update(data, T_7 := 9).T FROM log WHERE t = 1 => [5,"5",9]
SELECT l->>'$[0].T_11' FROM log WHERE t = 1 => ["7"]
CREATE MACRO g(T) AS T IN ('S', 'T'); SELECT g('T'), j->>'T' FROM (SELECT '{"T":1}' AS j) => [true,"1"]
SELECT t, max(T) AS latest FROM log GROUP BY t, T HAVING T > 15 ORDER BY t => [1,30] [2,20]
SELECT t, max(T) AS T FROM log GROUP BY t ORDER BY T LIMIT 1 => [3,10]
END
	answers b <<'END'
CREATE MACRO f(d) AS d.T_7; SELECT f(data), data->>'T_7', to_json(l)->>'$[0].T_11' FROM log WHERE t = 1 => [5,"5","7"]
END
	answers b <<<"CREATE MACRO f(d) AS d.T + d['T']; SELECT f(data) FROM log WHERE t = 1 => [10]"
}

@test "a key has one meaning in joins, subqueries and matches by name" {
	typed q '[1,1000000001000000,{"T":9,"b":99,"B":5}]' '[2,1000000002000000,{"T":19,"b":98,"B":6}]'
	answers t=b q=q <<'END'
SELECT t.t, q.b FROM t ASOF JOIN q ON t.T >= q.T ORDER BY 1 => [1,98] [2,98] [3,99]
SELECT t, B FROM t ASOF JOIN q USING (T) WHERE t = 3 => [3,5]
SELECT b."B" FROM q a JOIN q b USING (T) ORDER BY 1 => [5] [6]
SELECT t FROM t x WHERE x.T = (SELECT max(y."T") FROM t y) => [1]
SELECT max(T), count(t) FROM (FROM q UNION ALL BY NAME FROM t) => [30,3]
CREATE TABLE c (t INT, T INT); INSERT INTO c BY NAME SELECT T FROM t; SELECT max(T), max(t) FROM c => [30,null]
CREATE TABLE x AS FROM t; ALTER TABLE x DROP COLUMN "T"; SELECT max(t) FROM x => [3]
SELECT avg(b) AS b, avg(B) AS B FROM q GROUP BY T ORDER BY b LIMIT 1 => [98,6]
SELECT COLUMNS(['t', 'T']) FROM t WHERE T BETWEEN 0 AND 10 OR T BETWEEN 1 AND 2 => [3,10]
SELECT data.T, (j::JSON).data.T, m.T, m['T'] FROM t, (SELECT '{"data":{"t":1,"T":2}}' j, MAP {'t': 3, 'T': 4} m) WHERE t = 1 => [5,2,4,4]
SELECT t.T_4 FROM t ASOF JOIN q ON t.T_4 >= q.T WHERE t = 1 => [30]
END
	refused "'T_4' is another name for 'T'" t=b q=q 'SELECT T_4 FROM (SELECT q.T, t.T_4 FROM q, t)'
	refused "'T_4' is another name for 'T'" t=b q=q 'FROM t WHERE EXISTS (FROM q WHERE q.T < T_4)'
	answers t=b q=q <<'END'
SELECT max(late) FROM (SELECT q.T, t.T_4 AS late FROM q, t) => [30]
SELECT count(*) FROM t WHERE EXISTS (FROM q WHERE q.T + 1 < t.T_4) => [2]
END
}

# bats test_tags=release
@test "an export has the keys of its log" {
	for format in parquet csv json; do
		sc-sql -q b --format $format 'SELECT * EXCLUDE (data, l) FROM log WHERE T > 10' >day
		answers day <<<'SELECT max(t), max("T"), max(T_4) FROM log => [2,30,30]'
	done
	printf 'Address,address_2\nMain St,Apt 4\n' >other.csv
	refused 'exactly as DESCRIBE shows it' other.csv 'SELECT address FROM log'
	answers other.csv <<<'SELECT Address, address_2 FROM log => ["Main St","Apt 4"]'
}

@test "a name from a string or a file is renamed like any other" {
	printf 'T\n20\n' >ref.csv
	sc-sql b --format parquet 'SELECT t, T FROM log' >two.parquet
	answers b --allow-dir . <<'END'
SELECT t FROM log WHERE T IN (SELECT T FROM 'ref.csv') => [2]
SELECT t, r.T FROM log JOIN read_csv('ref.csv') r ON r.T = log.T => [2,20]
SELECT t FROM log WHERE T IN (SELECT T FROM (SELECT unnest({'T': 20})) UNION SELECT T FROM (SELECT 20 AS 'T')) => [2]
SET VARIABLE T = 5; SELECT getvariable('T') => [5]
END
	answers two.parquet <<<'SELECT max(t), max(T) FROM log => [3,30]'
	refused "'T' is ambiguous" b "SELECT T, from_json('{}', '{\"T\":\"INT\"}') FROM log"
	refused "has 't' only in another case" b r=ref.csv 'SELECT t FROM log WHERE T IN (SELECT t FROM r)'
	refused 'in exactly its own case' b 'SELECT T.t FROM log t'
}

@test "no internal name reaches a result, a file or a message" {
	local query='SELECT T AS T, data FROM log WHERE t = 1' want='{"T":30,"data":{"t":4,"T_7":5}}'

	sc-sql b --format parquet "$query" >out.parquet
	sc-sql b --allow-dir . "COPY ($query) TO 'copy.parquet'; COPY ($query) TO 'copy.json'"
	[[ $(sc-sql b "$query") == "$want" && $(<copy.json) == "$want" ]]
	[[ $(sc-sql out.parquet 'FROM log') == "$want" && $(sc-sql copy.parquet 'FROM log') == "$want" ]]
	sc-sql b --format arrow "$query" >out.arrow
	grep -q T_7 out.arrow
	run -1 grep -i sc_key out.arrow
	[[ $(sc-sql b "DESCRIBE $query" | jq -r .column_type) == *'STRUCT(t BIGINT, T_7 BIGINT)' ]]
	refused 'Could not find key "T" in struct' b 'SELECT {a: T}.T FROM log'
	refused 'COLUMNS reads the names of columns' b "SELECT COLUMNS('^T') FROM log WHERE T > 20"
	refused 'to_json reads the names of columns' b 'SELECT T, length(to_json(data)) FROM log'
	refused 'VARCHAR reads the names of columns' b --format parquet 'SELECT T, l::VARCHAR FROM log'
	answers b <<<'SELECT upper(T::VARCHAR), to_json(data) AS j FROM log WHERE t = 1 => ["30",{"t":4,"T_7":5}]'
	sc-sql b --allow-dir . "COPY (SELECT T, t, data FROM log) TO 'parts' (FORMAT parquet, PARTITION_BY (T))"
	[[ -d parts/T_4=30 ]]
	refused 'to_json reads the names of columns' b 'SELECT (to_json(data)).T FROM log'
	refused 'UNPIVOT reads the names of columns' b 'UNPIVOT (SELECT t, T FROM log) ON t, T'
	answers b <<<"SELECT COLUMNS('^T') FROM log WHERE T_4 > 20 => [30]"
}

@test "a key that is also a keyword or a function is renamed only as a name" {
	typed c '[1,1000000001000000,{"desc":1,"DESC":2,"day":3,"DAY":4,"max":5,"MAX":6}]'
	answers c <<<'SELECT "DESC", DAY, MAX(MAX), hour(INTERVAL 1 day) FROM log GROUP BY ALL ORDER BY 1 DESC => [2,4,6,0]'
	refused "'DAY' is both a key and a keyword" c 'SELECT INTERVAL 1 DAY FROM log'
}

@test "a key msg beside rows without a schema needs its generated name" {
	echo '{"a":1}' | sc-log append -q --create raw
	sc-log schema <<<'{"msg":2}' | sc-log migrate raw --schema -
	sc-log append -q raw <<<'{"msg":2}'
	refused "such as 'msg_4' (see DESCRIBE); for the text of rows without a schema, write MSG" -q raw 'SELECT msg FROM log'
	answers raw <<'END'
SELECT max(MSG), max(msg->>'a') FROM log => ["{\"a\":1}","1"]
END
	answers raw --from 2 <<<'SELECT max(msg_4) FROM log => [2]'
}

@test "quotes, comments and real keys that look generated do not mislead the rewriting" {
	typed c '[1,1000000001000000,{"t":1,"T":2,"m":{"T":3,"T_4":4},"q\"":5,"Q\"":6,"s":{"é'\''t":7,"é'\''T":8}}]'
	answers c <<'END'
SELECT T, m.T, m['T'], "q""", "Q""", s."é'T", s['é''T'], s[$$é'T$$] FROM log => [2,3,3,5,6,8,8,8]
SELECT /* /* T; */ ' */ $a$;T->0->>$$$a$, e'\';T', T AS "x;" FROM log => [";T->0->>$$","';T",2]
END
}

@test "labels and line numbers are those of the query as written" {
	[[ $(sc-sql b 'SELECT t, "T", max(T), min(sc_offset), year(max(sc_time)) FROM log WHERE t = 1 GROUP BY ALL') == \
		'{"t":1,"T":30,"max(T)":30,"min(sc_offset)":1,"\"year\"(max(sc_time))":2001}' ]]
	[[ $(sc-sql b 'SELECT lag(t) OVER (ORDER BY T) c, T.* FROM log T') == *'"t":3,"T_4":10,'* ]]
	[[ $(sc-sql b "SELECT j->'a'->>'b' FROM (SELECT '{}' AS j)") == "{\"((j -> 'a') ->> 'b')\":null}" ]]
	refused $'LINE 11: nope\n         ^' b $'CREATE TABLE x (n INT);\n\n\n\n\n\n\n\n-- a comment\nSELECT\nnope'
}

@test "a selected offset gives sc_offset only where no alias or column has that name" {
	answers b <<'END'
SELECT t * 9 AS sc_offset FROM (SELECT t, litelink_offset FROM log) WHERE sc_offset > 20 => [27]
CREATE TABLE x AS SELECT t, litelink_offset FROM log; SELECT t * 9 AS sc_offset FROM x WHERE sc_offset > 20 => [27]
SELECT max(sc_offset) FROM x => [4]
CREATE TABLE y AS FROM log; SELECT t * 9 AS sc_offset FROM y WHERE sc_offset > 1 ORDER BY t => [18] [27]
SELECT count(*) FROM x NATURAL JOIN (SELECT t, 0 AS sc_offset FROM log) => [3]
END
}

@test "a join by name neither ignores nor shows a hidden column in silence" {
	local own='CREATE TABLE x AS SELECT t, 2 AS sc_offset FROM log'

	refused 'with USING' b "$own; SELECT count(*) FROM log NATURAL JOIN x"
	refused 'join with ON' b "$own; FROM log ANTI JOIN x USING (sc_offset)"
	refused 'join with ON' b "$own; SELECT log.* FROM log JOIN x USING (sc_offset)"
	answers b <<END
$own; SELECT count(*) FROM log JOIN x USING (t, sc_offset) => [1]
SELECT t FROM log ANTI JOIN x USING (sc_offset) ORDER BY t => [1] [3]
SELECT count(*) FROM (FROM log ANTI JOIN x ON log.sc_offset = x.sc_offset) => [2]
END
}

@test "a comparison of date_trunc keeps the rows of the hour that a clock change repeats" {
	TZ=America/New_York answers b <<'END'
CREATE TABLE x AS SELECT to_timestamp(1762056000 + 1200 * range) AS z FROM range(12); SELECT count(*) FROM x => [12]
SELECT count(*) FROM x WHERE date_trunc('hour', z) BETWEEN TIMESTAMPTZ '2025-11-02 05:00Z' AND TIMESTAMPTZ '2025-11-02 06:00Z' => [6]
SELECT count(*) FROM x WHERE date_trunc('hour', z) <= TIMESTAMPTZ '2025-11-02 05:00Z' => [3]
END
}

@test "equal labels get consecutive suffixes, which leave later labels free" {
	[[ $(sc-sql b 'SELECT t, t, t, 5 AS t_2, t FROM log WHERE t = 1') == '{"t":1,"t_1":1,"t_3":1,"t_2":5,"t_4":1}' ]]
}

@test "a struct with a renamed member is not converted to text or from JSON" {
	refused 'is ambiguous' b "SELECT json_array(data)->0->>'T' FROM log"
	refused json_object b "SELECT length(json_object('d', {'T': T})) FROM log"
	refused json_object b --format parquet "SELECT json_object('d', {'T': T}) AS j FROM log"
	refused concat b "SELECT length(concat({'T': T}, '')) FROM log"
	refused 'is ambiguous' b "SELECT TRY_CAST('{\"T\":5}'::JSON AS STRUCT(T INT)) FROM log"
	refused 'is ambiguous' b "PIVOT (SELECT 'T' AS k, T AS v FROM log) ON k IN (T) USING max(v)"
	refused 'is ambiguous' b "FROM (SELECT 'T' AS k, T AS v FROM log) PIVOT (max(v) FOR k IN (T))"
	answers b <<'END'
SELECT json_object('d', {'T': T}), concat(t, T) FROM log WHERE t = 1 => [{"d":{"T":30}},"130"]
SELECT json_object('T', T)->>'T' FROM log WHERE t = 1 => ["30"]
PIVOT (SELECT 'T' AS k, T AS v FROM log WHERE 30 IN (T)) ON k IN ('T') USING max(v) => [30]
END
}

@test "parameters and columns beyond a list of new names keep a short name" {
	answers b <<'END'
WITH v(y) AS (SELECT t, 7 AS sc_offset, litelink_offset FROM log) SELECT max(sc_offset) FROM v => [7]
SELECT (SELECT sc_offset FROM (SELECT 1, 7 AS sc_offset) v(y)) FROM log WHERE t = 1 => [7]
SELECT (SELECT sc_offset FROM (SELECT 1, 7 AS sc_offset) v(y, z)) FROM log WHERE t = 3 => [4]
CREATE MACRO f(sc_offset) AS (SELECT max(t) FROM log WHERE litelink_offset <= sc_offset); SELECT f(1) => [1]
END
	refused parameter b 'SELECT list_reduce([7, 8], lambda a, sc_offset: a + sc_offset) FROM log'
	refused parameter b 'SELECT list_reduce([7, 8], (a, sc_offset) -> a + sc_offset) FROM log'
	for keys in '(sc_time)' 'ROLLUP (sc_time)' 'GROUPING SETS ((sc_time), ())'; do
		answers b <<<"SELECT min(n) FROM (SELECT count(*) n, date_trunc('day', sc_time) AS sc_time FROM log GROUP BY $keys) => [3]"
	done
}

@test "microseconds are never read as local time" {
	export TZ=America/New_York
	answers b <<'END'
SELECT count(*) FROM (SELECT streamcast_ts + 0 AS u FROM log) WHERE make_timestamp(u) <= to_timestamp(1000000001) => [1]
SELECT max(make_timestamp(streamcast_ts)) = to_timestamp(1000000003) FROM log WHERE now() > make_timestamp(t) => [true]
SELECT arg_max(t, make_timestamp(streamcast_ts)), time_bucket(INTERVAL 1 DAY, make_timestamp(streamcast_ts)) AS d FROM log WHERE sc_time::DATE > '2000-01-01' GROUP BY d => [3,"2001-09-09 00:00:00"]
SELECT max(date_diff('hour', date_trunc('second', make_timestamp(streamcast_ts)), z)) FROM log, (SELECT to_timestamp(1000003600) AS z) => [1]
SELECT max(make_timestamp(streamcast_ts)) AS a, epoch(to_timestamp(1000000005) - a) FROM log => ["2001-09-09 01:46:43",2]
CREATE MACRO f(x) AS make_timestamp(x); SELECT t FROM log WHERE f(streamcast_ts) < to_timestamp(1000000002) => [1]
SELECT make_timestamp(streamcast_ts) w, hour(w), hour(sc_time) FROM log WHERE w = to_timestamp(1000000001) => ["2001-09-09 01:46:41",1,21]
CREATE VIEW v AS SELECT t, make_timestamp(streamcast_ts) w FROM log; SELECT t FROM v WHERE w BETWEEN '2001-09-09 01:46:43' AND now() => [3]
SELECT t FROM v WHERE w NOT BETWEEN '2001-09-09 03:46:42+02' AND now() => [1]
SELECT t FROM v WHERE to_timestamp(1000000003) > w + INTERVAL 1 SECOND AND w::DATE = '2001-09-09' => [1]
SELECT epoch(least(w, now())) FROM v WHERE t = 1 => [1000000001]
SELECT count(*) FROM v JOIN log ON sc_time = v.w => [3]
END
	[[ $(sc-sql b 'SELECT max(w) < now() FROM (SELECT make_timestamp(t) w FROM log)') == '{"(max(w) < now())":true}' ]]
	refused 'local time' b "SELECT make_timestamp(t) w, TIMESTAMP '2001-01-01' own FROM log WHERE w < now() AND own < now()"
}

@test "refusals of a column do not depend on an outer cast or on case" {
	printf '{"price":%s}\n' 99 101 '""' >mixed.json
	run -65 --separate-stderr sc-sql mixed.json 'SELECT CAST(max(price) AS DOUBLE) FROM log'
	[[ $stderr == *'compare as JSON text'* ]]
	sc-log create old
	echo '{"price":9}' | sc-log append -q old
	echo '{"price":5}' | sc-log schema | sc-log migrate -q old --schema -
	echo '{"price":5}' | sc-log append -q old
	run -65 --separate-stderr sc-sql old 'SELECT max(PRICE) FROM log'
	[[ $stderr == *'add --infer'* ]]
}

@test "a name does not pass a column in another case for an enclosing query's" {
	local from many

	printf 'T,k\n2,1\n' >upper.csv
	printf 't,k\n20,1\n' >lower.csv
	for from in 'range(1), r' '(FROM r)' c; do
		refused "write 'T'" b r=upper.csv "WITH c AS (FROM r) FROM log WHERE EXISTS (FROM $from WHERE t = 2)"
	done
	refused "write 'T'" b r=upper.csv 'FROM log WHERE t IN (SELECT 0 UNION FROM r SELECT (SELECT t) USING SAMPLE 5)'
	refused 'its own case' b r=upper.csv 'SELECT (SELECT max(t) AS t FROM r) FROM log'
	refused "write 't'" b r=lower.csv 'SELECT (SELECT k FROM r ORDER BY T LIMIT 1) FROM log'
	answers b r=upper.csv <<'END'
SELECT count(*) FROM log WHERE EXISTS (FROM (FROM r) WHERE T = 2) => [3]
SELECT count(*) FROM log WHERE EXISTS (FROM (FROM r) WHERE log.t = 2) => [1]
SELECT count(*) FROM log WHERE EXISTS (FROM range(3) WHERE range = t) => [2]
SELECT (SELECT max(t) FROM r, (FROM log)) FROM r => [3]
SELECT (SELECT k AS t FROM r WHERE t = 1) FROM log => [1] [1] [1]
SELECT (SELECT max(T) AS t FROM r HAVING t = 2 ORDER BY t) => [2]
END
	typed flat '[1,1000000001000000,{"t":2,"T":20}]'
	answers flat <<<'SELECT T FROM log WHERE EXISTS (FROM (SELECT T FROM log) WHERE t = 2) => [20]'
	printf -v many 'SELECT T FROM c UNION ALL %.0s' {1..301} # more than a statement has trials
	answers b <<<"WITH c AS (FROM log) SELECT 20 IN ($many SELECT 0) AS x => [true]"
}

@test "an alias is a key of GROUP BY, and is used where the column would be an error" {
	answers b <<'END'
SELECT date_trunc('hour', sc_time) sc_time, count(*) FROM log GROUP BY sc_time => ["2001-09-09 01:00:00+00",3]
SELECT sc_offset // 3 AS sc_offset, count(*) FROM log GROUP BY sc_offset HAVING sc_offset = 0 => [0,2]
SELECT sc_offset // 3 AS sc_offset, max(sc_offset) FROM log WHERE sc_offset > 1 GROUP BY 1 ORDER BY -sc_offset => [1,4] [0,2]
SELECT sc_offset // 3 AS sc_offset, lag(sc_offset) OVER (ORDER BY sc_offset) FROM log GROUP BY 1 ORDER BY 1 => [0,null] [1,0]
SELECT epoch(sc_time) AS sc_time FROM log WHERE sc_time > 1000000002 => [1000000003]
END
}

@test "a column that wins over an alias gets a warning, with a spelling for each" {
	local query='SELECT t AS sc_offset FROM log WHERE 4 =' column alias

	run -0 --separate-stderr sc-sql b "$query sc_offset"
	[[ $output == '{"sc_offset":3}' && $stderr =~ as\ in\ ([a-z_.]*).*write\ ([a-z_.]*) ]]
	column=${BASH_REMATCH[1]} alias=${BASH_REMATCH[2]}
	run -0 sc-sql b "$query $column; $query 2 * $alias;
		SELECT max(sc_offset) AS sc_offset FROM log ORDER BY sc_offset;
		SELECT sc_offset AS sc_offset FROM log WHERE sc_offset = 1"
	[[ $output == "$(printf '{"sc_offset":%d}\n' 3 2 4 1)" ]]
	run -0 sc-sql b 'SELECT (SELECT max(sc_offset) FROM log) FROM (SELECT 9 AS sc_offset)'
	[[ $output == *'ambiguous name'* ]]
}

@test "msg is the key in a file where some lines lack it" {
	printf '%s\n' '{"msg":"hi"}' '{"n":2}' >app.jsonl
	run -0 sc-sql app.jsonl 'SELECT msg FROM log'
	[[ $output == $'{"msg":"hi"}\n{"msg":null}' ]]
	printf '%s\n' '{"msg":{"n":1}}' '{"n":2}' >app.jsonl
	run -0 --separate-stderr sc-sql app.jsonl "SELECT max(msg->>'n') m FROM log"
	[[ $output == '{"m":"1"}' && $stderr == *'not the whole row'* ]]
}

@test "an alias that one query needs does not change another query in silence" {
	run -0 --separate-stderr sc-sql b 'WITH a AS (SELECT sc_offset * 10 AS sc_offset FROM log WHERE sc_offset > 1),
		e AS (SELECT epoch(sc_time) AS sc_time FROM log WHERE sc_time > 1000000002) SELECT count(*) n FROM a, e'
	[[ $output == '{"n":3}' && $stderr == *'means your alias'* ]]
}

@test "a short name means the log's column beside a subquery that has selected its source" {
	local copy='(SELECT litelink_offset, streamcast_ts FROM log WHERE t = 2) c'

	answers b <<END
SELECT sc_offset, epoch(sc_time) FROM log, $copy WHERE sc_time > '2001-09-09 01:46:42+00' => [4,1000000003]
SELECT t AS sc_offset FROM $copy, log AS "a log" WHERE sc_offset = 4 => [3]
SELECT T.t FROM log T JOIN $copy ON sc_offset > c.litelink_offset => [3]
SELECT max((SELECT sc_offset)), max(z.n) FROM log, $copy, LATERAL (SELECT sc_offset * 2 AS n) z => [4,8]
SELECT count(*) FROM $copy JOIN range(3) r ON sc_offset = r.range, log => [3]
SELECT count(*) FROM log, $copy JOIN range(3) r ON sc_offset = r.range => [3]
SELECT t AS sc_offset FROM (log CROSS JOIN $copy) j WHERE sc_offset = 4 => [3]
SELECT r.range FROM $copy SEMI JOIN log ON t = 3 JOIN range(5) r ON sc_offset = r.range => [2]
SELECT sc_offset FROM (FROM log WHERE t = 1) a FULL JOIN $copy USING (litelink_offset) ORDER BY 1 => [1] [2]
SELECT sc_offset FROM (FROM log WHERE t = 1) a FULL JOIN $copy USING (sc_offset) ORDER BY 1 => [1] [2]
SELECT sc_offset FROM (FROM log WHERE t = 1) a NATURAL FULL JOIN $copy ORDER BY 1 => [1] [2]
END
	run -0 sc-sql b "SELECT sc_offset, epoch_ms(sc_time) FROM log, $copy WHERE t = 1"
	[[ $output == '{"sc_offset":1,"epoch_ms(log.sc_time)":1000000001000}' ]]
	refused Ambiguous b "SELECT sc_offset FROM log, log other, $copy"
	run -0 sc-sql b "EXPLAIN (FORMAT JSON) SELECT t FROM log, $copy WHERE sc_time > '2001-09-09 01:46:42+00'"
	[[ $output == *'streamcast_ts > 1000000002000000'* ]]
}

# bats test_tags=release
@test "an alias that replaces an ambiguous column gets a warning" {
	local from

	for from in 'log a, (SELECT * EXCLUDE (t) FROM log WHERE t = 1)' '(FROM log), (SELECT litelink_offset FROM log WHERE t = 1)'; do
		run -0 --separate-stderr sc-sql b "SELECT t AS sc_offset FROM $from WHERE sc_offset = 3"
		[[ $output == '{"sc_offset":3}' && $stderr == *'means your alias'* ]]
	done
}

@test "a short name that another column may hide gets a warning, whose advice works" {
	local copy='(SELECT 2 AS litelink_offset)' query

	for query in 'SELECT -t AS litelink_offset FROM log ORDER BY sc_offset' \
		"SELECT c.litelink_offset FROM log, $copy c ORDER BY sc_offset" \
		'SELECT sc_offset FROM (SELECT 7 AS litelink_offset, * FROM log)' \
		'SELECT sc_time FROM (SELECT 7 AS streamcast_ts, * FROM log)' \
		"SELECT sc_offset FROM (FROM $copy, log)" \
		"SELECT sc_offset FROM log, $copy c JOIN $copy d USING (litelink_offset)" \
		"SELECT sc_offset FROM log, $copy c NATURAL JOIN $copy d"; do
		run -0 --separate-stderr sc-sql b "$query"
		[[ $stderr == *'may mean another column'*'write log.sc_'* ]]
	done
	run -0 --separate-stderr sc-sql b "SELECT -t AS litelink_offset FROM log ORDER BY log.sc_offset LIMIT 1;
		SELECT max(log.sc_offset) FROM log, $copy c JOIN $copy d USING (litelink_offset);
		SELECT max(sc_offset) FROM (SELECT 7 AS litelink_offset, log.sc_offset FROM log);
		SELECT max(sc_offset) FROM (SELECT litelink_offset, * FROM log);
		SELECT max(sc_offset) FROM $copy c, log;
		SELECT litelink_offset FROM $copy c JOIN log USING (litelink_offset) ORDER BY sc_offset;
		SELECT sc_offset AS litelink_offset FROM log ORDER BY sc_offset LIMIT 1"
	[[ $(jq -sc 'map(.[])' <<<"$output") == '[-1,4,4,4,4,2,1]' && ! $stderr ]]
}
