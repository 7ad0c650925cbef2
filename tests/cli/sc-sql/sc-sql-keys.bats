#!/usr/bin/env bats
# A script that names a key of a log without a schema needs no --infer, unless a second run would repeat something.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

@test "a key is a column, also with a table's name, inside a struct and in a later statement" {
	add_trades
	add '{"d":{"p":"7.5"}}'
	gives 101.25 t 'SELECT max(p) FROM log'
	gives 7.5 t 'SELECT max(d.p) FROM log'
	gives 3 a=t b=t 'SELECT count(*) FROM a JOIN b ON a.id = b.id'
	gives 2 t "CREATE VIEW buys AS FROM log WHERE side = 'buy'; SELECT count(*) FROM buys"
	gives 6 t 'CREATE TABLE x AS SELECT 1 n; SELECT sum(id * x.n) FROM log, x'
	gives 6 t - <<<'SELECT sum(id) FROM log'
}

@test "a script that names no key keeps the column msg" {
	add '{"p":1}'
	[[ $(sc-sql t 'SELECT * EXCLUDE (streamcast_ts) FROM log') == '{"litelink_offset":1,"msg":"{\"p\":1}"}' ]]
	refuses 'add --infer' t 'SELECT p, msg FROM log'
}

@test "the table is used" {
	add_trades
	sc-seal -q t --force --table --infer
	run -0 --separate-stderr sc-sql -v t 'SELECT max(p) p FROM log'
	[[ $output == '{"p":101.25}' && ${stderr_lines[-1]} == *'1 Parquet files, 0 offsets'* ]]
}

@test "a period without rows has the table's keys, and otherwise only msg" {
	add_trades
	refuses 'sc-seal --table --infer' t -q --from 4 'SELECT count(p) FROM log'
	gives 0 t -q --from 4 "SELECT count(msg->>'p') FROM log"
	sc-seal -q t --force --table --infer
	gives 0 t -q --from 4 'SELECT count(p) FROM log'
}

@test "output is not repeated" {
	add_trades
	refuses 'add --infer' t 'SELECT 7 n; SELECT p FROM log'
	[[ ${lines[*]} == 'n 7' ]]
	gives '7 p 99.50' t --infer 'SELECT 7 n; SELECT p FROM log WHERE id = 1'
}

@test "a pipe is not read twice, but a file may be" {
	add_trades
	printf 'side,fee\nbuy,1\nsell,2\n' >fees.csv
	local query='SELECT sum(id * fee) FROM log JOIN fees ON log.side = fees.side'
	refuses 'add --infer' t fees=- "$query" < <(cat fees.csv)
	refuses 'add --infer' t fees=<(cat fees.csv) "$query"
	gives 8 t --infer fees=<(cat fees.csv) "$query"
	gives 8 t fees=fees.csv "$query"
}

@test "a write is not repeated" {
	add_trades
	mkdir out
	refuses 'add --infer' t --allow-dir out "COPY (SELECT 1 a, 2 b) TO 'out/parts' (PARTITION_BY a, APPEND); SELECT p FROM log"
	[[ $(find out -type f | wc -l) -eq 1 ]]
	sc-sql t --allow-dir out "COPY (SELECT max(id) id FROM log) TO 'out/top.csv'"
	[[ $(<out/top.csv) == $'id\n3' ]]
}

# bats test_tags=release
@test "a COPY to a pipe, which needs no --allow-dir, is not repeated" {
	add_trades
	refuses 'add --infer' t "COPY (SELECT 7 n) TO '/dev/fd/1'; SELECT p FROM log"
	[[ ${lines[*]} == 'n 7' ]]
	gives 3 t "COPY (SELECT max(id) id FROM log) TO '/dev/fd/1'"
}

@test "a warning is not repeated" {
	add_trades
	printf 'id,x\n1,0.12345678901234567890123\n' >long.csv
	run -0 --separate-stderr sc-sql t long=long.csv 'SELECT p, x, (SELECT count(*) FROM log_outages) FROM log, long'
	[[ ${#stderr_lines[@]} -eq 2 && $stderr == *'rounded numbers'*'no record of outages'* ]]
}

@test "only a sample is searched for a name, so a misspelt one costs no scan" {
	add '{"early":1}'
	seq 1500 | sed 's/.*/{"n":&}/' | sc-log append -q t
	refuses 'add --infer' t 'SELECT max(typo) FROM log'
	refuses 'add --infer' t 'SELECT max(early) FROM log'
	gives 1 t --infer 'SELECT max(early) FROM log'
	refuses 'DESCRIBE lists' t 'SELECT max(n), max(typo) FROM log'
	[[ $stderr != *'omit --infer'* ]]
}

@test "USING and EXCLUDE name keys too" {
	add_trades
	gives 3 t 'SELECT count(*) FROM log a JOIN log b USING (id)'
	gives 3 t 'SELECT count(*) FROM (SELECT * EXCLUDE (id) FROM log)'
}

add_users() {
	add '{"id":1,"user":"ann","log":"a","day":"x","interval":1,"partition":0,"who":{"id":1},"localtime":"noon"}'
	printf 'id,n\n1,1\n7,1\n' >f.csv
}

@test "the key user is not DuckDB's function" {
	add_users
	gives ann t 'SELECT user FROM log'
	gives 1 t "SELECT count(*) FROM log WHERE USER = 'ann'"
	gives ann,1 t 'SELECT "user", count(*) FROM log GROUP BY user'
	gives ann t "WITH x AS (FROM query_table('log')) SELECT user FROM x"
	[[ $(sc-sql t 'PIVOT log ON user USING count(*) GROUP BY litelink_offset') == *'"ann":1}' ]]
	gives noon t 'SELECT localtime FROM log'
}

# bats test_tags=release
@test "the name user is refused like any other where it is no column" {
	add_users
	refuses 'add --infer' t 'SELECT user, msg FROM log'
	refuses 'add --infer' t 'SELECT 1; SELECT user FROM log'
	refuses 'column "user" not found' f.csv 'SELECT user FROM log'
	gives ann t "SELECT msg->>'user' AS user FROM log WHERE user = 'ann' GROUP BY user ORDER BY user"
	seq 1500 | sed 's/.*/{"n":&}/' | sc-log append -q t
	refuses 'add --infer' t 'SELECT max(user) FROM log'
	gives ann t --infer 'SELECT max(user) FROM log'
}

@test "a key in a subquery is not the outer query's column" {
	add_users
	gives 1,1 t f=f.csv 'FROM f WHERE id IN (SELECT id FROM log)'
	gives 1,1 t f=f.csv 'FROM f WHERE id IN (SELECT log.id FROM log)'
	gives 7,1 t f=f.csv 'FROM f WHERE NOT EXISTS (FROM log WHERE id = f.id)'
	gives 1,1 t f=f.csv 'FROM f x WHERE id IN (SELECT x.id FROM log x)'
	gives 1 t 'WITH x AS (FROM log) FROM (VALUES (1), (7)) v(id) WHERE id IN (SELECT id FROM x)'
	gives '5 id,n 1,1' t f=f.csv 'SELECT 5; FROM f WHERE id IN (SELECT id FROM log)'
	printf '{"who":{"id":%d}}\n' 1 7 >f.jsonl
	gives 1 t f=f.jsonl 'SELECT who.id FROM f WHERE who.id IN (SELECT who.id FROM log)'
}

# bats test_tags=release
@test "a key is not the row of a table with its name" {
	add_users
	gives a t 'SELECT log FROM log'
	gives x t 'SELECT day FROM log day'
}

@test "a key that a joined table also has is ambiguous" {
	add_users
	refuses 'Ambiguous' t f=f.csv 'SELECT count(*) FROM f JOIN log ON f.id = id'
	refuses 'Ambiguous' t 'WITH x AS (FROM range(9) r(id)) SELECT count(*) FROM log, x WHERE x.id = id'
	refuses 'Ambiguous' t 'WITH x AS (SELECT 7 AS id) SELECT count(*) FROM x, log WHERE x.id = id'
	gives 1 t f=f.csv 'SELECT count(*) FROM f JOIN log ON f.id = log.id'
	gives '1 7' t f=f.csv 'SELECT f.id FROM f JOIN log ON n = sc_offset ORDER BY 1'
}

@test "a key with another meaning is refused beside msg or a pipe" {
	add_users
	refuses "msg->>'id'" t f=f.csv "FROM f WHERE id IN (SELECT id FROM log WHERE msg LIKE '%ann%')"
	gives 1,1 t f=f.csv "FROM f WHERE id IN (SELECT (msg->>'id')::INT FROM log WHERE msg LIKE '%ann%')"
	refuses 'add --infer' t f=<(cat f.csv) 'FROM f WHERE id IN (SELECT id FROM log)'
	gives 1,1 t f=<(cat f.csv) --infer 'FROM f WHERE id IN (SELECT id FROM log)'
	gives 2 t f=<(cat f.csv) 'SELECT count(f.id) FROM f JOIN log ON n = sc_offset'
}

@test "an alias, a keyword or another table's column that is spelled like a key keeps msg" {
	add_users
	local query
	for query in 'FROM (FROM log WHERE sc_time > now() - INTERVAL 1 DAY)' \
		'FROM (FROM log WHERE extract(day FROM sc_time) > 0)' \
		'FROM (SELECT *, count(*) OVER (PARTITION BY sc_offset) FROM log)' \
		'FROM (SELECT *, sc_offset AS id, id + 1 FROM log WHERE id > 0 ORDER BY id)' \
		'FROM (FROM log WHERE log.sc_offset = 1)' \
		'FROM log WHERE sc_offset IN (SELECT id FROM f)' \
		"FROM log WHERE EXISTS (FROM f WHERE id = (msg->>'id')::INT)"; do
		[[ $(sc-sql t f=f.csv "$query") == *'"msg":'* ]]
	done
	gives 1,1 t f=f.csv "FROM f WHERE EXISTS (FROM log WHERE (msg->>'id')::INT = id)"
}
