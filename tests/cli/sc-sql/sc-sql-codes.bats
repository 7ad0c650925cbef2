#!/usr/bin/env bats
# Quoted versions and codes keep their meaning or fail the query, also if the examined rows do not show them.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

# COUNT ROW
add_many() { yes "$2" | head -n "$1" | sc-log append -q t; }

declare_text() { sc-log create -q t --schema - <<<'{"type":"object","properties":{"p":{"type":"string"},"n":{"type":"integer"}}}'; }

@test "a field with both 3.9 and 3.10 is not ordered as numbers" {
	add '{"v":"3.9"}' '{"v":"3.10"}'
	refuses "'v' may have versions, such as 3.9 and 3.10" rows 'SELECT v FROM log ORDER BY v'
	[[ $stderr == *"v::DOUBLE for amounts, or string_split(v, '.')::INT[] for versions" ]]
	gives '3.9 3.10' rows "SELECT v FROM log ORDER BY string_split(v, '.')::INT[]"
	gives '3.10 3.9' rows 'SELECT v FROM log ORDER BY v::DOUBLE'
}

@test "a join or a UNION does not merge the versions 3.1 and 3.10" {
	echo '{"v":"3.1"}' >a.jsonl
	echo '{"v":"3.10"}' >b.jsonl
	refuses 'may have versions' a=a.jsonl b=b.jsonl 'SELECT a.v FROM a JOIN b ON a.v = b.v ORDER BY a.v'
	refuses 'may have versions' a=a.jsonl b=b.jsonl 'SELECT a.v FROM a JOIN b USING (v) ORDER BY a.v'
	refuses 'may have versions' a=a.jsonl b=b.jsonl 'SELECT v FROM a WHERE v > 3 UNION SELECT v FROM b WHERE v > 3'
}

@test "amounts that resemble versions are ordered" {
	add '{"v":"0.10","w":"0.5","trimmed":"0.5","padded":"0.10","bids":[["3.10","3.9"]]}' \
		'{"v":"0.5","w":"0.10","trimmed":"0.7","padded":"0.20","bids":[["3.20","3.1"]]}' '{"v":"0.05"}'
	gives 0.5 t 'SELECT max(v) FROM log'
	gives 1 t 'SELECT count(*) FROM log WHERE v > 0.2'
	gives 0.5,0.6 t 'SELECT max(w), sum(w) FROM log'
	gives 0.7,0.2 t 'SELECT max(trimmed), max(padded) FROM log'
	gives 3.2,3.9 t 'SELECT max(bids[1][1]), max(bids[1][2]) FROM log'
	printf '{"v":"%s"}\n' 0.10 0.05 0.20 >b.jsonl
	gives 1 b=b.jsonl a=t 'SELECT count(*) FROM a JOIN b ON a.v > b.v WHERE b.v > 0.15'
}

@test "a code with a leading zero is not printed as a number, even if the examined rows have none" {
	declare_text
	add '{"p":"00501"}'
	add_many 1500 '{"p":"10001"}'
	refuses "its value '00501' has a leading zero" t 'SELECT min(p) FROM log'
	[[ $stderr == *'p::VARCHAR for codes, or p::DOUBLE for amounts' ]]
	gives 00501,501.0 t 'SELECT min(p::VARCHAR), min(p::DOUBLE) FROM log'
	gives 15002001 t 'SELECT sum(p) FROM log'
}

@test "a declared column is not ordered as text because the examined rows lack its numbers" {
	declare_text
	add '{"p":"9.5","n":1}' '{"p":"10.5","n":2}'
	add_many 3000 '{"n":3}'
	for query in 'SELECT max(p) FROM log' 'FROM log ORDER BY 3 DESC LIMIT 1' "SELECT n FROM log WHERE p > '9.7'"; do
		refuses "'p' has numbers that would be ordered as text" t "$query"
	done
	[[ $stderr == *'TRY_CAST(p AS DOUBLE) for numbers, or p::VARCHAR for text' ]]
	gives 10.5,9.5 t 'SELECT max(TRY_CAST(p AS DOUBLE)), max(p::VARCHAR) FROM log'
	sc-seal -q t --force --table
	refuses 'would be ordered as text' t 'SELECT max(p) FROM log'
}

@test "the rare words of such a column are ordered, and its errors have no advice about numbers" {
	declare_text
	add '{"p":"halt"}' '{"p":"auction"}'
	add_many 3000 '{"n":3}'
	gives 'auction halt' t "SELECT p FROM log WHERE p LIKE '%a%' ORDER BY p"
	refuses 'Binder Error' t 'SELECT max(p), lower(n) FROM log'
	[[ $stderr != *'quoted numbers'* ]]
}

# bats test_tags=release
@test "numbers inside the structs, lists and maps of a Parquet file are ordered" {
	add '{}'
	sc-sql t --format parquet "SELECT {'a': range} s, [range] l, map(['k'], [range]) m FROM range(9, 11)" >f.parquet
	gives 10,10,10 f.parquet "SELECT max(s.a), max(l[1]), max(m['k']) FROM log"
}

@test "a query over two spellings among many values has the same outcome in every run" {
	{ echo '{"v":"3.5"}'; seq 10000 21000 | sed 's/.*/{"v":"&.5"}/'; echo '{"v":"3.50"}'; } | sc-log append -q --create t
	for _ in {1..12}; do
		run sc-sql t --infer 'SELECT v, count(*) FROM log GROUP BY v ORDER BY v LIMIT 2'
		echo "$status $output"
	done >outcomes
	[[ $(grep -c '^0 \|^65 ' outcomes) -eq 12 ]]
	[[ $(grep -o '^[0-9]* ' outcomes | sort -u | wc -l) -eq 1 ]]
}
