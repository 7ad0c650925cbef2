#!/usr/bin/env bats
# A query that may not do what its author expects gets a warning with advice that works.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

add() { printf '%s\n' "$@" | sc-log append -q --create t; }
ask() { run -0 --separate-stderr sc-sql --infer "$@"; }
on_terminal() { TERM=xterm script -qec "$1" /dev/null </dev/null; }

@test "time_bucket keeps the hours apart that a clock change repeats" {
	add '{}'
	TZ=America/New_York ask t "SELECT list(n) bars FROM (SELECT count(*) n FROM range(24) r(i)
		GROUP BY time_bucket(INTERVAL 1 HOUR, to_timestamp(1762056000 + i * 600)))"
	[[ $output == '{"bars":[6,6,6,6]}' ]]
}

@test "1.200 is text in a TSV file that has decimal commas" {
	ask - 'FROM log' <<<$'p\tq\n1,5\t1.200'
	[[ $output == '{"p":1.5,"q":"1.200"}' ]]
	run -65 sc-sql - 'SELECT max(q) FROM log' <<<$'p\tq\n1,5\t1.200'
	[[ $output == *"'q'"* ]]
	ask - 'FROM log' <<<$'p\tq\n1,500\t1.200'
	[[ $output == '{"p":"1,500","q":1.2}' ]]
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
