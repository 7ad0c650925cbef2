#!/usr/bin/env bats
# Quoted numbers are ordered by value when ORDER BY selects them from a star, by position or with ALL.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
	printf '%s\n' '{"s":"a","p":"10.50","mixed":"10"}' '{"s":"a","p":"9.50","mixed":"9"}' \
		'{"s":"b","p":"100","mixed":"N/A"}' >rows
	sc-log append -q --create t <rows
}

teardown() { sc_teardown; }

prices() { sc-sql --infer "$@" | jq -c .p | paste -sd ' '; }

@test "a position counts the offset and the time, where the rows have them" {
	mkdir archive
	sc-log append -q --create --evolve declared <rows
	sc-log read t >printed
	[[ $(prices t 'FROM log ORDER BY 4') == '9.5 10.5 100' ]]
	sc-seal -q t --force --table --infer --archive archive
	for form in t archive/t declared; do
		[[ $(prices "$form" 'SELECT * FROM log ORDER BY 4 DESC') == '100 10.5 9.5' ]]
	done
	[[ $(prices printed 'FROM log ORDER BY 3') == '9.5 10.5 100' ]]
	[[ $(prices rows 'FROM log ORDER BY 2') == '9.5 10.5 100' ]]
}

@test "ALL orders a file by value, and a log by its offsets" {
	jq -c 'del(.mixed)' rows >plain
	[[ $(prices plain 'FROM log ORDER BY ALL') == '9.5 10.5 100' ]]
	[[ $(prices t 'FROM log ORDER BY ALL') == '"10.50" "9.50" "100"' ]]
	[[ $(prices t 'FROM log ORDER BY 3, 1') == '"10.50" "9.50" "100"' ]]
}

@test "numbers among words are refused, with a cast that works" {
	run -65 sc-sql --infer t 'FROM log ORDER BY 5'
	[[ $output =~ use\ (TRY_CAST.*DOUBLE\))\ for\ numbers ]]
	[[ $(prices t "FROM log ORDER BY ${BASH_REMATCH[1]}") == '"9.50" "10.50" "100"' ]]
}
