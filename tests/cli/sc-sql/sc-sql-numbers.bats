#!/usr/bin/env bats
# Quoted numbers are ordered, compared and added by value, or the query is refused with a spelling that works.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

add() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }
refused() { run -65 --separate-stderr sc-sql --infer "$@"; }

# EXPECTED ARGUMENT...: the query prints that, and no warning.
gives() {
	run -0 --separate-stderr sc-sql --infer "${@:2}"
	echo "$output$stderr"
	[[ $output == "$1" && ! $stderr ]]
}

# Makes the operands of $forms from the log t.
store() {
	mkdir archive
	sc-log append -q --create --evolve declared <rows
	sc-seal -q declared --force --archive archive
	sc-seal -q t --force --table --infer --archive archive
	sc-sql rows --format parquet 'FROM log' >rows.parquet
	forms=(t archive/t declared archive/declared rows rows.parquet)
}

@test "columns, members and elements are numbers in logs, archives and files" {
	add '{"p":"99.50","q":"0.004","d":{"b":[["9.5","1"]],"s":"x"},"m":{"1":"9"}}' \
		'{"p":"101.25","q":"2","d":{"b":[["1.05e1","1"]]},"m":{"1":"10"}}' '{"p":""}'
	store
	for form in "${forms[@]}"; do
		gives '{"p":101.25,"n":1,"v":202.898,"b":10.5,"m":10}' "$form" \
			"SELECT max(p) p, count(*) FILTER (p > 100) n, sum(p * q) v, max(d.b[1][1]) b, max(m['1']) m FROM log"
	done
	gives $'{"d":{"b":[[9.5,1]],"s":"x"}}\n{"d":{"b":[[10.5,1]],"s":null}}\n{"d":null}' t 'SELECT d FROM log ORDER BY d.b[1][1]'
}

@test "only a script that orders the field gets numbers, and a cast to VARCHAR orders text" {
	add '{"v":"3.1","p":"99.50","zip":"00031","id":"1420124700000000"}' '{"v":"3.10","p":"101.25","zip":"10001","id":"1420213500000000"}'
	gives '{"n":2,"p":101.25}' t "SELECT count(DISTINCT v) n, max(p) p FROM log WHERE v LIKE '3%'"
	gives '{"p":"99.50"}' t 'SELECT max(p::VARCHAR) p FROM log'
	gives '{"zip":"00031","id":"1420213500000000"}' t 'SELECT min(a.zip) zip, max(a.id) id FROM log a, log b WHERE a.id >= b.id'
	gives '{"id":1420213500000000}' t "SELECT max(id) id FROM log WHERE id > '9'"
	refused t "SELECT p FROM log WHERE p LIKE '9%' ORDER BY p"
	[[ $stderr == *'price::DOUBLE'* ]]
	refused t "SELECT p::VARCHAR FROM log ORDER BY p"
	[[ $stderr == *'write p::DOUBLE'* ]]
	gives '{"p":"99.50"}' t "SELECT p FROM log WHERE p LIKE '9%' ORDER BY p::DOUBLE"
}

@test "arithmetic is exact, and a quoted fraction is not rounded to an integer" {
	add '{"bid":"7.611","ask":"7.612","n":"3"}' '{"n":"10"}'
	gives '{"wide":false,"gap":0.001}' t 'SELECT ask - bid > 0.001 wide, ask - bid gap FROM log LIMIT 1'
	gives '{"c":2}' t "SELECT count(*) c FROM log WHERE n > '2.6'"
}

@test "SUMMARIZE, COLUMNS and the other spellings order by value" {
	local n=0 script=''

	while read -r query; do
		n=$((n + 1))
		script+="${query//@/f$n};"
	done <<'END'
SELECT @ r FROM log ORDER BY sc_offset // 9, @ DESC LIMIT 1
SELECT r FROM (SELECT 0, @ r FROM log ORDER BY 2 DESC LIMIT 1)
SELECT @ r FROM log ORDER BY ALL DESC LIMIT 1
SELECT o.@ AS r FROM log ORDER BY r DESC LIMIT 1
SELECT r: o['@'] FROM log WHERE '9.9' < r
SELECT arg_max(a.@, a.@) r FROM log a
SELECT @ r FROM log QUALIFY rank() OVER (PARTITION BY 1 ORDER BY @) = 2
SELECT @ r FROM log WHERE (@) NOT BETWEEN '1' AND '9.9'
SELECT max(coalesce(@, '0')) r FROM log
SELECT max(l[1].@) r FROM log
SELECT max(CASE WHEN sc_offset > 0 THEN @ END) r FROM log
SELECT CASE 1 WHEN 2 THEN '0' ELSE CASE WHEN true THEN o.@ END END AS r FROM log ORDER BY r DESC LIMIT 1
SELECT max(if(sc_offset > 0, @, NULL)) r FROM log
SELECT max(coalesce(NULL, @)) r FROM log
SELECT @ r FROM log WHERE 9.9 BETWEEN 1 AND @
SELECT 10.5 r WHERE '9.9' < (SELECT @ FROM log WHERE sc_offset = 2)
SELECT r FROM (SELECT first(@) r, sc_offset FROM log GROUP BY ALL ORDER BY ALL DESC LIMIT 1)
SELECT max(@) r FROM (SELECT unnest(o) FROM log)
SELECT max(@) r FROM (SELECT unnest(l, recursive := true) FROM log)
SELECT max(unnest.@) r FROM log, unnest(l)
SELECT max(@) r FROM (SELECT o.* FROM (FROM log))
SELECT max(u.@) r FROM log, unnest(l) x(u)
WITH c(x) AS (SELECT @ FROM log) SELECT max(x) r FROM range(1) JOIN c ON true
CREATE VIEW v AS SELECT @ x FROM log; SELECT x r FROM v WHERE x > '9.9'
SELECT @.max() r FROM log
SELECT max(main.log.@) r FROM main.log
SELECT list_max(list(@)) r FROM log
END
	jq -nc "(\"9.5\", \"10.5\") as \$p | [range(1; $n + 1) | {\"f\(.)\": \$p}] | add | . + {o: ., l: [.]}" >rows
	sc-log append -q --create t <rows
	gives "$(yes '{"r":10.5}' | head -n "$n")" t "$script"
	gives '{"f1":9.5}' t "SELECT min(COLUMNS('^f1$')) FROM log"
	for query in 'SUMMARIZE log' 'SUMMARIZE SELECT f1 FROM log'; do
		sc-sql t --infer "$query" | grep '"f1".*"min":"9.5","max":"10.5"'
	done
}

# bats test_tags=release
@test "numbers among words are refused in every form, but codes are not" {
	add '{"p":"9","c":["buy","9.5"],"hex":"4e12"}' '{"p":"10","hex":"a0c1"}' '{"p":"N/A","hex":"4010"}'
	store
	sc-sql rows --format csv 'SELECT p, hex FROM log' >rows.csv
	for form in "${forms[@]}" rows.csv; do
		refused "$form" 'SELECT max(p) FROM log'
		[[ $stderr == *"'p' has both numbers and words"*'TRY_CAST(p AS DOUBLE)'*'p::VARCHAR'* ]]
		gives '{"n":10.0,"s":"N/A","h":"a0c1"}' -q "$form" 'SELECT max(TRY_CAST(p AS DOUBLE)) n, max(p::VARCHAR) s, max(hex) h FROM log'
	done
	refused t 'FROM log ORDER BY c[2]'
	refused t 'SUMMARIZE log'
	sc-sql t --infer 'SUMMARIZE SELECT * REPLACE (TRY_CAST(p AS DOUBLE) AS p) FROM log' | grep '"max":"10.0"'
}

@test "a value that does not fit fails the query, also beyond the sample" {
	add '{"p":"0.00000000001","id":"9999999999999999999"}' '{"p":"1.5","id":"10000000000000000001"}'
	refused t 'SELECT max(p) FROM log'
	[[ $stderr == *"'0.00000000001'"*'TRY_CAST(p AS DOUBLE)'* ]]
	refused t 'SELECT max(id) FROM log'
	[[ $stderr == *"'9999999999999999999'"*HUGEINT* ]]
	gives '{"p":1e-11,"id":10000000000000000001}' t 'SELECT min(TRY_CAST(p AS DOUBLE)) p, max(id::HUGEINT) id FROM log'
	{ echo N/A; seq 2000; } | jq -Rc '{p: .}' | sc-log append -q --create --evolve declared
	refused declared 'SELECT max(p) FROM log'
	[[ $stderr == *"'N/A'"* ]]
}

@test "ordering a UNION, which may turn numbers back into text, needs a cast" {
	echo '{"p":"9.5"}' >a
	echo '{"p":"10.5"}' >b
	refused a=a b=b 'SELECT max(p) FROM (FROM a UNION ALL FROM b)'
	refused a=a b=b 'SELECT 1; SELECT p FROM a UNION ALL SELECT 0 ORDER BY 1'
	refused a=a b=b 'SELECT p FROM a UNION ALL SELECT p FROM b ORDER BY p'
	[[ $stderr == *'TRY_CAST(p AS DOUBLE) in each part'* ]]
	gives $'{"p":9.5}\n{"p":10.5}' a=a b=b 'SELECT TRY_CAST(p AS DOUBLE) p FROM a UNION ALL SELECT TRY_CAST(p AS DOUBLE) FROM b ORDER BY p'
}

@test "a comparison with a number does not round text or JSON" {
	local script='' n=0

	add '{"q":"0.004","amount":0.0792,"zero":0,"id":"9007199254740993","long":9007199254740992}'
	for condition in '@ <> 0' '0 != @' 'NOT (@) == -0' '@ NOT IN (1, 0)' '@ IS DISTINCT FROM 0' '@ <> sc_offset - 1' \
		'CASE @ WHEN 1 THEN false WHEN 0 THEN false ELSE true END' 'nullif(@, 0) IS NOT NULL' '@ <> 0.0' \
		'CASE WHEN true THEN @ END <> 0' 'list_filter([@], lambda x: x <> 0) <> []' '0 NOT IN (@)'; do
		for text in "msg->>'q'" "(msg->'amount')"; do
			n=$((n + 1))
			script+="SELECT $n n FROM log WHERE ${condition//@/$text};"
		done
	done
	diff <(seq "$n") <(sc-sql t "$script" | jq .n)
	[[ $(sc-sql t "SELECT (msg->'amount') > 0 FROM log") == "{\"((msg -> 'amount') > 0)\":true}" ]]
	gives '{"n":0}' t 'SELECT count(*) n FROM log a JOIN log b ON a.q = b.zero OR a.id = b.long OR a.id = 9007199254740992'
	gives $'{"m":true}\n{"n":1}' t "CREATE MACRO same(a, b) AS (a = b); PREPARE s AS SELECT count(*) n FROM log WHERE q = \$1;
		SELECT same('x', 'x') m; EXECUTE s('0.004')"
	gives $'{"n":0}\n{"n":1}' t "CREATE MACRO m(k) AS TABLE SELECT count(*) n FROM log WHERE zero = k;
		SELECT m.n FROM log, m(q) m; FROM m(0)"
	[[ $(sc-sql t "SELECT count(*) n FROM log WHERE '0.004' = msg->>'q' AND msg->>'zero' = '0'") == '{"n":1}' ]]
	gives '{"(q = 0)":false,"n":1}' t 'SELECT q = 0, count(*) n FROM log GROUP BY q = 0'
	gives '{"n":0}' t "SELECT count(*) n FROM log WHERE $(seq -f 'q = %g OR' 0 400) false"
}
