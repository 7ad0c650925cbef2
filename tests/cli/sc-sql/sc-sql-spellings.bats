#!/usr/bin/env bats
# "3.1" and "3.10" may be one price or two versions. A query that depends on the difference must say which it means.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

@test "ordering a field does not merge its groups or matches" {
	add_trades
	for query in 'SELECT v, count(*) FROM log GROUP BY v ORDER BY v' 'SELECT v, count(*) FROM log GROUP BY ALL ORDER BY 1' \
		"SELECT CASE v WHEN '3.10' THEN 1 END FROM log ORDER BY v" "FROM log WHERE v IS DISTINCT FROM '3.10' ORDER BY v" \
		'SELECT DISTINCT v FROM log ORDER BY v' 'SELECT count(DISTINCT v), max(v) FROM log' \
		"SELECT v FROM log WHERE v IN ('3.10') ORDER BY v" "SELECT v FROM log WHERE v = '3.10' ORDER BY v"; do
		refuses 'in two spellings' t --infer "$query"
	done
	[[ $stderr == *'v::VARCHAR'*'v::DOUBLE'* ]]
	gives '3.1,1 3.10,1 3.9,1' t 'SELECT v, count(*) FROM log GROUP BY v ORDER BY v::VARCHAR'
	gives 3.10 t "SELECT v FROM log WHERE v = '3.10' ORDER BY v::VARCHAR"
	gives '3.1,2 3.9,1' t 'SELECT v::DOUBLE, count(*) FROM log GROUP BY v::DOUBLE ORDER BY v::DOUBLE'
}

@test "a key with one spelling for each value is ordered, and so is a field with two that is no key" {
	add_trades
	add '{"p":"99.50"}'
	gives '9.75,1 99.5,2 101.25,1' t 'SELECT p, count(*) FROM log GROUP BY p ORDER BY p'
	add '{"p":"99.5"}'
	gives 101.25 t 'SELECT max(p) FROM log'
	gives '9.75 99.5 99.5 99.5 101.25' t 'SELECT p FROM log ORDER BY p'
	gives 'buy,99.5 sell,101.25 ,99.5' t 'SELECT side, max(p) FROM log GROUP BY side ORDER BY side'
}

# bats test_tags=release
@test "many distinct values, and two fields that are spelled differently, are not taken for two spellings" {
	seq 40000 | sed 's/.*/{"a":"&.5","b":"&.50"}/' | sc-log append -q --create t
	gives 40000,40000.5,40000.5 t 'SELECT count(*), max(a), max(b) FROM (SELECT a, b FROM log GROUP BY a, b)'
}

@test "two spellings are found with many values between them" {
	{ echo 250.2; seq -f %.0f.5 1000 80999; echo 250.20; } | sed 's/.*/{"v":"&"}/' | sc-log append -q --create t
	refuses 'in two spellings' t 'SELECT v, count(*) FROM log GROUP BY v ORDER BY v LIMIT 1'
	gives 250.2,2 t 'SELECT v::DOUBLE, count(*) FROM log GROUP BY v::DOUBLE ORDER BY v::DOUBLE LIMIT 1'
}

# bats test_tags=release
@test "more distinct values than the check can remember are not refused" {
	seq -f '{"v":"%.0f.5"}' 4500000 | sc-log append -q --create t
	gives 4500000,4500000.5 t 'SELECT count(*), max(v) FROM (SELECT v FROM log GROUP BY v)'
}

@test "an equality between two fields of quoted fractions needs a cast" {
	add_trades
	refuses 'p::DOUBLE for values, or ::VARCHAR for text' t --infer 'SELECT count(*) FROM log WHERE p = ask'
	refuses 'a.p::DOUBLE' a=t b=rows --infer 'SELECT count(*) FROM a JOIN b ON a.p = b.ask'
	gives 2 t 'SELECT count(*) FROM log WHERE p::DOUBLE = ask'
	gives 2 a=t b=rows 'SELECT count(*) FROM a JOIN b ON a.p::DOUBLE = b.ask'
	gives 0 t 'SELECT count(*) FROM log WHERE p::VARCHAR = ask'
	gives 2 t 'SELECT count(*) FROM log WHERE p = ask AND p > 0'
}

@test "codes stay text beside a constant or the same field, and integers need no cast" {
	add '{"dx":"250.1","code":"250.10","from_id":"7","to_id":"12"}' '{"dx":"250.10","code":"250.2","from_id":"12","to_id":"7"}'
	gives 1 t "SELECT count(*) FROM log WHERE dx = '250.10'"
	gives 2 t 'SELECT count(*) FROM log a JOIN log b ON a.dx = b.dx'
	gives 1 t 'SELECT count(*) FROM log a JOIN log b ON a.dx::VARCHAR = b.code'
	gives 2 t 'SELECT count(*) FROM log a JOIN log b ON a.from_id = b.to_id'
}
