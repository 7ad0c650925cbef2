#!/usr/bin/env bats
# A query on a column that has become json is refused, with the cast that restores its result.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

put() { printf '%s\n' "$@" | sc-log append -q --create --evolve t; }

@test "the refusal and the error give the cast that restores a result" {
	put '{"p":9.5}' '{"p":10.5}' '{"p":"N/A"}'
	run -65 --separate-stderr sc-sql -q t 'SELECT max(p) FROM log'
	[[ $stderr =~ TRY_CAST[^\)]*\) ]]
	cast=${BASH_REMATCH[0]}
	for query in 'SELECT sum(p) FROM log' 'FROM log WHERE p = 9.5'; do
		run -65 sc-sql -q t "$query"
		[[ ${lines[0]} == *"$cast"* ]]
	done
	run -0 sc-sql t "SELECT max($cast) m, sum($cast) s FROM log"
	[[ $output == '{"m":10.5,"s":20.0}' ]]
}

@test "each widened column is refused, with its former type" {
	query='SELECT max(%s) a, max(%s) b, max(%s[1]) c, max(%s) d FROM log'
	put '{"id":9007199254740993,"ok":true,"l":[1,2],"o":{"n":9}}' '{"l":[1.5],"o":{"n":10}}'
	# shellcheck disable=SC2059 # the query is the format
	ask() { sc-sql -q t "$(printf "$query" "$@")"; }
	before=$(ask id ok l o.n)
	put '{"id":"-","ok":"-","l":"-","o":"-"}'
	fields=(id ok l o.n)
	for at in 0 1 2 3; do
		run -65 ask "${fields[@]}"
		fields[at]=$(grep -oP 'TRY_CAST[^)]*\)(?= for its former type)' <<<"$output")
	done
	run -0 ask "${fields[@]}"
	[[ $output == "$before" ]]
}
