#!/usr/bin/env bats
# ISO dates and times in strings get their type in a script that computes with them, if no value can change by that.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

@test "the dates of a CSV file can be computed with" {
	printf 'day,n\n2023-12-31,1\n2024-01-15,2\n,4\n' >d.csv
	export TZ=America/New_York
	gives '2023,1 2024,2 ,4' d.csv 'SELECT year(day), sum(n) FROM log GROUP BY 1 ORDER BY 1'
	gives 2024-01 d.csv "SELECT strftime(day, '%Y-%m') FROM log WHERE n = 2"
	gives 2 d.csv "SELECT n FROM log WHERE day >= DATE '2024-01-01'"
	gives 15 d.csv 'SELECT max(day) - min(day) FROM log'
}

@test "a field is a date throughout that script, and text in others" {
	printf 'day\n2023-12-31\n2024-01-15\n' >d.csv
	gives 2024-01-15 d.csv "SELECT day FROM log WHERE day LIKE '2024%'"
	refuses 'TRY_CAST(day AS DATE)' d.csv "SELECT year(day) FROM log WHERE day LIKE '2024%'"
	gives 2024 d.csv "SELECT year(TRY_CAST(day AS DATE)) FROM log WHERE day LIKE '2024%'"
	gives 2024 d.csv "SELECT year(day) FROM log WHERE day::VARCHAR LIKE '2024%'"
}

@test "times with a zone are cast only in UTC, and those without one everywhere" {
	add '{"at":"2024-01-01T23:30:00Z","wall":"2024-01-01 23:30:00.123456"}'
	gives 23,2024-01-01 t 'SELECT hour("at"), "at"::DATE FROM log'
	refuses 'TRY_CAST("at" AS TIMESTAMPTZ)' t "SET TimeZone = 'Asia/Tokyo'; SELECT hour(\"at\") FROM log"
	for TZ in Europe/London Asia/Tokyo; do
		refuses 'TRY_CAST("at" AS TIMESTAMPTZ)' t 'SELECT hour("at"), "at"::DATE FROM log'
	done
	gives 8,2024-01-01 t 'SELECT hour(TRY_CAST("at" AS TIMESTAMPTZ)), "at"::DATE FROM log'
	gives 23,123456 t 'SELECT hour(wall), microsecond(wall) FROM log'
}

@test "several layouts, nanoseconds and rows that were not examined keep the refusal" {
	add '{"mixed":"2024-01-01","fine":"2024-01-01 10:00:00.123456789","day":"2024-01-01"}' '{"mixed":"2024-01-01 10:00:00"}'
	refuses TRY_CAST t 'SELECT hour(mixed) FROM log'
	refuses TRY_CAST t 'SELECT hour(fine) FROM log'
	gives 10 t 'SELECT max(hour(TRY_CAST(mixed AS TIMESTAMPTZ))) FROM log'
	sc-log append -q --create --evolve declared <rows
	sc-sql rows --format parquet 'FROM log' >rows.parquet
	for form in declared rows.parquet; do
		refuses TRY_CAST $form 'SELECT year(day) FROM log'
	done
}

@test "an abbreviation that DuckDB takes for another part of the world is refused" {
	add '{"symbol":"BST","note":"2024-07-01 15:30 BST"}'
	for query in "SELECT '2024-07-01 15:30:00 BST'::TIMESTAMPTZ" "FROM log WHERE sc_time > '2024-01-01 15:30 AST'" \
		"SELECT sc_time AT TIME ZONE 'nst' FROM log" "SET TimeZone = 'SST'" "SELECT timezone('BST', sc_time) FROM log"; do
		refuses 'Europe/London, or an offset' t "$query"
	done
	gives 14,14 t "SELECT hour('2024-07-01 15:30:00 Europe/London'::TIMESTAMPTZ), hour('2024-07-01 15:30:00+01'::TIMESTAMPTZ)"
	gives 1 t "SELECT count(*) FROM log WHERE symbol = 'BST' AND note = '2024-07-01 15:30 ' || 'BST'"
	gives 1 t "SELECT count(*) FROM (SELECT symbol AS zone, symbol AS timezone FROM log) WHERE zone = 'BST' AND timezone = 'BST'"
}

@test "a join of local dates with ISO dates is refused, and works with the advised conversion" {
	printf 'day,n\n15/03/2024,1\n' >a.csv
	printf 'day,m\n2024-03-15,2\n' >b.csv
	add '{"day":"2024-03-15"}'
	refuses "join with ON instead of USING, and use strptime(day, '%d/%m/%Y')::DATE" a=a.csv b=b.csv 'FROM a JOIN b USING (day)'
	refuses "strptime(day, '%d/%m/%Y')::DATE" a=a.csv b=b.csv 'FROM b WHERE day IN (SELECT day FROM a)'
	refuses "strptime(a.day, '%d/%m/%Y')::DATE" a=a.csv t 'SELECT n FROM log JOIN a ON log.day = a.day'
	gives 1,2 a=a.csv b=b.csv "SELECT n, m FROM a JOIN b ON strptime(a.day, '%d/%m/%Y')::DATE = b.day"
	printf 'day\n2024/03/15\n' >c.csv
	gives 2 c=c.csv b=b.csv "SELECT m FROM c JOIN b ON b.day = c.day.replace('/', '-')"
}

@test "a NATURAL join of local dates with ISO dates is refused, and works with the advised conversion" {
	printf 'the day,n\n15/03/2024,1\n' >a.csv
	printf 'The Day,m\n2024-03-15,2\n' >b.csv
	for join in 'b NATURAL JOIN a' 'a x NATURAL LEFT OUTER JOIN b y' 'a AS x NATURAL FULL JOIN b AS y' 'range(1), a NATURAL JOIN b'; do
		refuses "join with ON instead of NATURAL, and use strptime(\"the day\", '%d/%m/%Y')::DATE" a=a.csv b=b.csv "FROM $join"
	done
	gives 1,2 a=a.csv b=b.csv "SELECT n, m FROM a JOIN b ON strptime(a.\"the day\", '%d/%m/%Y')::DATE = b.\"the day\""
}

@test "dates of two layouts that a NATURAL join or EXCEPT does not compare are accepted" {
	printf 'id,day\n1,15/03/2024\n2,16/03/2024\n' >a.csv
	printf 'id,day\n1,2024-03-15\n' >b.csv
	printf 'id,due\n1,2024-03-15\n' >c.csv
	while read -r query; do
		gives 1 a=a.csv b=b.csv c=c.csv "$query"
	done <<'END'
SELECT id FROM a NATURAL JOIN c
SELECT id FROM (SELECT id, strptime(day, '%d/%m/%Y')::DATE AS day FROM a) NATURAL JOIN b
WITH a AS (SELECT id, strptime(day, '%d/%m/%Y')::DATE AS day FROM a) SELECT id FROM a NATURAL JOIN b
SELECT id FROM b NATURAL JOIN (SELECT * EXCLUDE (day) FROM a)
SELECT id FROM b NATURAL JOIN a x(id, other)
SELECT id FROM a x(id, other) NATURAL JOIN b
SELECT count(*) FROM (SELECT id FROM a EXCEPT SELECT id FROM b)
END
}

@test "dates of one layout are joined, and compared with constants, beside those of another" {
	printf 'day,iso\n15/03/2024,2024-03-15\n' >a.csv
	gives 1 a.csv "SELECT count(*) FROM log WHERE day = '15/03/2024' AND '2024-03-15' = iso"
	gives 1 a=a.csv b=a.csv 'SELECT count(*) FROM a JOIN b USING (day)'
	gives 1 a=a.csv b=a.csv 'SELECT count(*) FROM a JOIN b ON a.day = b.day AND a.iso = b.iso'
}
