#!/usr/bin/env bats
# CSV files from spreadsheets: local spellings of numbers and dates, and many columns.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
}

teardown() { sc_teardown; }

# Writes f.csv with the delimiter $1. Its column v has the other arguments.
column() { printf "x$1%s\r\n" v "${@:2}" >f.csv; }

gives() {
	run -0 --separate-stderr sc-sql f.csv --format csv "$2"
	[[ ${lines[*]:1} == "$1" && ! $stderr ]]
}

# Sets the array $advice to the conversions that the refusal shows.
refused() {
	run -65 --separate-stderr sc-sql f.csv "$1"
	[[ ! $output && $stderr == *"'v' has $2"* ]]
	mapfile -t advice < <(grep -oP "(TRY_)?CAST\(.*? AS DOUBLE\)|(try_)?strptime\(.*?\)(::DATE)?" <<<"$stderr")
}

wide() { seq -f c%g -s, "$1" && yes "$(seq -s, "$1")" | head -n 20; }

@test "decimal commas give numbers, and one of them settles the thousands of its column" {
	column ';' 9,5 10,25
	gives 10.25 'SELECT max(v) FROM log'
	column '|' 1,234 1.200 '" -1.234,50"' 7 '' 1.000.000 $'2\xc2\xa0000,5' 1,5E-3
	gives '-1234.5 0.0015 1.234 7.0 1200.0 2000.5 1000000.0' 'SELECT v FROM log WHERE v NOTNULL ORDER BY v'
	column $'\t' 0,125 1,250
	gives 1.375 'SELECT sum(v) FROM log'
	column ';' 123456789012,12345678
	run -0 --separate-stderr sc-sql f.csv 'FROM log'
	[[ $stderr =~ more\ digits\ than\ a\ DOUBLE.*(read_csv.*) ]]
	source=${BASH_REMATCH[1]/FILE/f.csv}
	run -0 sc-sql -q f.csv --allow-dir . "SELECT v FROM ${source/COLUMN/v}"
	[[ $output == '{"v":123456789012.123456780000000000}' ]]
}

@test "separators that nothing settles are refused, with a conversion for each meaning" {
	column ';' 1.200 950
	gives 'x,1.200 x,950' 'FROM log ORDER BY 1, v::VARCHAR'
	for query in 'FROM log WHERE v > 1000' 'FROM log WHERE v = 1200' 'SUMMARIZE log' 'FROM log ORDER BY 2' \
		'SELECT * FROM log ORDER BY ALL' 'SELECT max(v) FROM log'; do
		refused "$query" "numbers such as '1.200', and does not show"
	done
	gives 1200.0,950.0,950 "SELECT max(${advice[0]}), max(${advice[1]}), max(v::VARCHAR) FROM log"
	column ';' 1,234 950
	refused 'FROM log ORDER BY v' "numbers such as '1,234', and does not show"
	gives 950.0,1234.0 "SELECT max(${advice[0]}), max(${advice[1]}) FROM log"
}

@test "other numbers that stay text are printed without a warning, and ordered only after a conversion" {
	while read -r choice max delimiter values; do
		# shellcheck disable=SC2086 # several values
		column "$delimiter" $values
		gives VARCHAR 'SELECT DISTINCT typeof(v) FROM log'
		refused 'SELECT max(v) FROM log' numbers
		gives "$max" "SELECT max(${advice[choice]}) FROM log"
	done <<-'CASES'
		0 10.25 , "9,5" "10,25"
		0 10.25 ; 9,5 n/a 10,25
		1 1200.5 , $9.50 "$1,200.50" ($5000)
		0 10.5 ; 9€ 10,5€
		0 100.0 , 9 0100
		0 9.0 , 9 8 n/a
	CASES
	column ';' 9,5 n/a
	refused 'SELECT TRY_CAST(v AS DOUBLE) FROM log' numbers
	# shellcheck disable=SC2046
	column , $(yes n/a | head -n 1500) 9 10
	refused 'FROM log ORDER BY 2 DESC' 'both numbers and words'
}

@test "codes, versions and addresses are text" {
	column , 00A 0123 JFK
	gives JFK 'SELECT max(v) FROM log'
	column , 02134 10001
	gives 10001 "SELECT max(v) FROM log WHERE v > '02000'"
	column , 1.2.10 1.3.11 10.0.0.1
	gives 1.2.10 'SELECT min(v) FROM log'
}

@test "local dates can be selected and exported, but not ordered, compared or cast" {
	column , 02/11/24 15/03/24
	gives '02/11/24 15/03/24' 'SELECT v FROM log ORDER BY v::VARCHAR'
	gives 1 "SELECT count(*) FROM log WHERE v = '15/03/24' AND CAST(v AS TEXT) LIKE '%/24'"
	sc-sql f.csv --format csv 'FROM log' | diff - <(tr -d '\r' <f.csv)
	for use in 'v::DATE' 'TRY_CAST(v AS DATE)' 'date(v)' "v = '2024-03-15'" "DATE '2024-03-15' = v" \
		"v IN ('2024-03-15')" 'year(v)' 'max(v)' "v >= '2024-03-10'"; do
		refused "SELECT $use FROM log" "dates such as '02/11/24'"
	done
	[[ ${#advice[@]} == 1 ]]
	gives '2024-11-02 2024-03-15' "SELECT ${advice[0]} FROM log WHERE ${advice[0]} >= '2024-03-10'"
}

@test "the order of day and month is not guessed" {
	column , 01/02/2024
	refused 'FROM log ORDER BY v' dates
	gives 2024-02-01,2024-01-02 "SELECT ${advice[0]}, ${advice[1]} FROM log"
}

# bats test_tags=release
@test "the conversion fits the spelling of the dates" {
	while IFS='|' read -r value other max; do
		column ';' "$value" "$other"
		refused 'SELECT max(v) FROM log' dates
		gives "$max" "SELECT max(${advice[0]}) FROM log"
	done <<-'CASES'
		15.03.2024|n/a|2024-03-15
		3/15/2024 2:05 PM||2024-03-15 14:05:00
		15-Mar-24||2024-03-15
		March 15, 2024||2024-03-15
		2024/3/5|2024/10/1|2024-10-01
	CASES
}

@test "dates that begin with the year keep their order and their cast" {
	column , 2024/03/15 2024/11/02
	gives 2024/11/02,2024-03-15 "SELECT max(v), min(v::DATE) FROM log WHERE v > '2024/03/10'"
	refused "FROM log WHERE v < '2024-04-01'" dates
}

# bats test_tags=release
@test "a wide file is read and checked, up to a limit" {
	wide 1200 | sed '1s/c1200/v/; 2,$s|1200$|15/03/2024|' >f.csv
	gives 20,23980 'SELECT count(*), sum(c1199) FROM log'
	refused 'SELECT max(v) FROM log' dates
	wide 4097 >f.csv
	run -65 sc-sql f.csv 'SELECT count(*) FROM log'
	[[ $output == *"has 4097 columns"*"cut -d ',' -f 1-4096 FILE | sc-sql - QUERY"* ]]
	[[ $(cut -d ',' -f 1-4096 f.csv | sc-sql - 'SELECT sum(c4096) s FROM log') == '{"s":81920}' ]]
}
