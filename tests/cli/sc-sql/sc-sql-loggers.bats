#!/usr/bin/env bats
# In the rows of slog, pino and zap, msg is both sc-sql's column for the whole row and a key.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

add_lines() {
	add '{"level":"INFO","time":1,"msg":"served","path":"/api/pay"}' '{"level":"ERROR","time":2,"msg":"failed","path":"/"}' \
		'{"level":"INFO","time":3,"msg":"served","path":"/"}'
}

@test "msg means a logger's key if it is compared with a text, or stands beside another key" {
	add_lines
	add '{"result":null}'
	gives 1 t "SELECT count(*) FROM log WHERE msg = 'failed'"
	gives 1 t "WITH x AS (SELECT msg AS m FROM log) SELECT count(*) FROM x WHERE 'failed' = m"
	gives failed t "SELECT msg FROM log WHERE level = 'ERROR'"
	gives ERROR t "SET TimeZone = 'UTC'; SELECT level FROM log WHERE msg LIKE 'fail%'"
	gives 'ERROR,failed INFO,served' t 'SELECT level, first(msg) FROM log WHERE time > 0 GROUP BY 1 ORDER BY 1'
}

@test "any other test or grouping of a logger's msg is refused, and each advised spelling works" {
	add_lines
	while read -r query; do
		refuses "msg can mean a whole row of 'log', or its key msg" t "$query"
	done <<'END'
SELECT count(*) FROM log WHERE msg LIKE '%/api/pay%'
SELECT count_if(contains(msg, 'pay')) FROM log
SELECT msg, count(*) FROM log GROUP BY 1 ORDER BY 1
SELECT count(*) FROM (SELECT DISTINCT msg FROM log)
SELECT msg->>'level' FROM log WHERE msg = 'failed'
CREATE TABLE x AS FROM range(1); SELECT count(*) FROM log WHERE msg <> '404'
SELECT (SELECT count(*) FROM log WHERE msg LIKE '%pay%' AND sc_offset < time) FROM range(3, 4) r(time)
END
	[[ $stderr == *"add --infer or write msg->>'msg'; for the whole row, write msg::VARCHAR" ]]
	gives 'failed,1 served,2' t --infer 'SELECT msg, count(*) FROM log GROUP BY 1 ORDER BY 1'
	gives 1 t "SELECT count(*) FROM log WHERE msg->>'msg' LIKE 'fail%'"
	gives 1 t "SELECT count(*) FROM log WHERE msg::VARCHAR LIKE '%/api/pay%'"
}

@test "with several operands, a logger's msg is refused instead of inferred" {
	add_lines
	refuses "msg can mean a whole row of 'a'" a=t b=t "SELECT count(*) FROM a WHERE msg = 'failed'"
}

@test "printing, copying, JSON operators and length keep a logger's whole rows" {
	add_lines
	sc-sql t --format rows 'SELECT DISTINCT msg FROM log' | sort | cmp - <(sort rows)
	sc-sql t "SELECT msg FROM log WHERE hour(sc_time AT TIME ZONE 'UTC') < 24 ORDER BY sc_offset" | jq -r .msg | cmp - rows
	gives "$(wc -L <rows)" t 'SELECT max(length(msg)) FROM log'
	gives 'ERROR,1 INFO,2' t "SELECT msg->>'level', count(msg) FROM log GROUP BY 1 ORDER BY 1"
	gives '2 3' t "SELECT arg_max(msg, sc_offset)->>'time' FROM log GROUP BY msg->>'level' ORDER BY max(sc_offset)"
}

@test "msg stays the whole row among replies without a level, and where a logger's lines are the minority" {
	add '{"code":0,"msg":"PONG"}' '{"code":0,"msg":"PONG"}' '{"level":"WARN","msg":"slow"}'
	gives 2 t "SELECT count(*) FROM log WHERE msg LIKE '%code%'"
	gives 2 t "SELECT count(*) FROM log WHERE msg = '{\"code\":0,\"msg\":\"PONG\"}'"
}

@test "msg means the key if it must match a word, whichever other keys the rows have" {
	add '{"severity":"ERROR","msg":"failed"}' '{"severity":"INFO","msg":"échec"}' '{"p":1}'
	for test in "= 'failed'" "LIKE 'fail%'" "ILIKE 'FAIL%'" "IN ('failed', 'lost')" "= 'échec'"; do
		gives 1 t "SELECT count(*) FROM log WHERE msg $test"
	done
	refuses 'msg can mean a whole row' t "SELECT msg->>'severity' FROM log WHERE msg = 'failed'"
	gives ERROR t "SELECT msg->>'severity' FROM log WHERE msg->>'msg' = 'failed'"
	gives ERROR t --infer "SELECT severity FROM log WHERE msg = 'failed'"
	gives 0 t --from 3 "SELECT count(*) FROM log WHERE msg = 'failed'"
	gives 0 t --from 4 "SELECT count(*) FROM log WHERE msg = 'failed'"
}

@test "so it does in a reversed test, and in a negated one if most rows have it" {
	add '{"s":"I","msg":"Connection accepted"}' '{"s":"I","msg":"Connection ended"}' '{"s":"I","msg":"Slow query"}'
	gives 1 t "SELECT count(*) FROM log WHERE 'Slow query' = msg"
	gives 2 t "SELECT count(*) FROM log WHERE 'Slow query' <> msg"
	for test in "<> 'Slow query'" "!= 'Slow query'" "NOT IN ('Slow query', 'x')" "NOT LIKE 'Slow%'" "NOT ILIKE 'slow%'"; do
		gives 2 t "SELECT count(*) FROM log WHERE msg $test"
	done
	gives 3 t "SELECT count(*) FROM log WHERE msg LIKE '%\"I\"%'"
}

@test "a logger's msg may equal a text that begins with no letter" {
	add '{"level":"WARN","msg":"404"}' '{"level":"INFO","msg":"[db] up"}'
	gives 1 t "SELECT count(*) FROM log WHERE msg = '404'"
	gives 1 t "SELECT count(*) FROM log WHERE msg = '[db] up'"
}

@test "beside a key msg, a test that whole rows can pass still gets them" {
	add 12 null '{"msg":"pong"}' '{"p":1}'
	gives 1 t "SELECT count(*) FROM log WHERE msg LIKE '1%'"
	gives 1 t "SELECT count(*) FROM log WHERE msg = 'null'"
	gives 4 t "SELECT count(*) FROM log WHERE msg <> 'pong'"
}
