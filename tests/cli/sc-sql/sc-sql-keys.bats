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

@test "a key whose name has another meaning works with its view's name, or with --infer" {
	add '{"id":1,"user":"ann"}'
	printf 'id\n1\n7\n' >f.csv
	gives ann t 'SELECT log.user FROM log'
	gives 1 t f=f.csv 'FROM f WHERE id IN (SELECT log.id FROM log)'
	gives 1 t f=f.csv --infer 'FROM f WHERE id IN (SELECT id FROM log)'
}
