#!/usr/bin/env bats
# --last counts the rows that --where, --to and --until keep. The expectation is a plain read and tail(1).
# reverse.bats does the same on seeded histories with offset gaps.
# shellcheck disable=SC2154,SC2086 # bats sets stderr; a reader is a list of words

load ../../lib/common

FIRST_S=1700000000

# Of t, rows 1 to 1000 are only in the archive, those up to 2000 in a segment, and the rest in a journal.
setup() {
	sc_setup
	mkdir A
	add t 1 1000
	sc-seal -q t --force
	add t 1001 2000
	sc-seal -q t --force --archive A --keep-rows 1000
	add t 2001 3000
}

teardown() { sc_teardown; }

add() { # LOG FIRST LAST: row N is N seconds after FIRST_S
	seq "$2" "$3" | awk -v s=$FIRST_S '{ printf "[null,%d000000,{\"n\":%d}]\n", s + $1, $1 }' |
		sc-log append -q --create --mirror "$1"
}

numbers() { "$@" --payload | jq .n | xargs; }

@test "the last matches come from journals, segments and the archive, oldest first" {
	for reader in 'sc-log read t' 'sc-log tail t' 'sc-catchup t'; do
		for count in 1 4 8 50; do
			prints <(sc-log read t | awk 'NR % 300 == 0' | tail -n $count) $reader --last $count -w '.n % 300 == 0'
		done
		prints /dev/null $reader --last 2 -w '.n < 0' 2>messages
		[[ ! -s messages ]]
	done
	[[ $(numbers sc-catchup A/t --last 2 -w '.n % 300 == 0') == '1500 1800' ]]
	[[ $(numbers sc-catchup t --last 2 -w '.n % 300 == 0' --reverse) == '3000 2700' ]]
	[[ $(numbers sc-catchup t --last 9 -w '.n == 5 or .n == 2005' --time-from ".n + $FIRST_S") == '5 2005' ]]
	[[ $(numbers sc-log read t --last 2 -w '.n % 300 == 0' --count 1 --exec cat) == 2700 ]]
}

@test "--last counts back from --to and --until, also for a follower" {
	for reader in 'sc-log read t' 'sc-catchup t' "timeout $SC_WAIT_S sc-log read -f t"; do
		for last in 2 1001 2001 2999; do
			prints <(sc-log read t --to $last | tail -n 3) $reader --last 3 --to $last
			prints <(sc-log read t --to $last | tail -n 3) $reader --last 3 --until $((FIRST_S + last + 1))
		done
	done
	[[ $(numbers sc-log read t --last 2 --until now) == '2999 3000' ]]
	[[ $(numbers sc-log read t --last 2 --to 1999 -w '.n % 300 == 0') == '1500 1800' ]]
	prints <(sc-catchup t --verify --from 999 --to 1001) sc-catchup t --verify --last 3 --to 1001
}

@test "a follower with an end that is still to come begins at the last rows, and continues" {
	start follower sc-log read -f t --last 2 --to 3002 -w '.n != 3000' --filter .n --payload
	wait_for lines follower.out 1
	add t 3001 3003
	await follower
	[[ $ended == 0 && $(xargs <follower.out) == '2999 3001 3002' ]]
}

@test "each of several logs gives its last matches" {
	add u 1 1700
	printf '["%s",%d,%d]\n' u 1200 1200 u 1500 1500 t 2700 2700 t 3000 3000 >want
	for reader in 'sc-log read' 'sc-log tail' sc-catchup; do
		prints want $reader t u --last 2 -w '.n % 300 == 0' --filter .n
	done
}

@test "--filter still applies to the last rows" {
	[[ $(numbers sc-log tail t -n 301 --filter 'select(.n % 300 == 0)') == '2700 3000' ]]
}

@test "the rows before the first match are not read, and a plain tail stays local" {
	mv A gone
	run -0 --separate-stderr sc-log tail t -w '.n % 300 == 0' --payload --filter .n
	[[ $(xargs <<<"$output") == "$(seq -s ' ' 1200 300 3000)" && $stderr == *'only in the archive'*'-n 10' ]]
	run ! --separate-stderr sc-log tail t -n 10 -w '.n % 300 == 0'
	[[ -z $output && $stderr == *'--archive none'* ]]
	mv gone A
	[[ $(numbers sc-log tail t -n 10 -w '.n % 300 == 0') == "$(seq -s ' ' 300 300 3000)" ]]

	find A/t t -name '*.zst' -delete
	[[ $(numbers sc-log tail t -n 2 -w '.n % 300 == 0' 2>messages) == '2700 3000' && ! -s messages ]]
	run -65 --separate-stderr sc-log tail t -n 5 -w '.n % 300 == 0'
	[[ -z $output && $stderr != *--reverse* ]]
}

@test "a condition that fails is reported only for a row that the search needs" {
	printf '%s\n' '"text"' '{"n":3002}' '{"n":3003}' | sc-log append -q t
	[[ $(numbers sc-log tail t -n 2 -w '.n > 0') == '3002 3003' ]]
	run -65 sc-log tail t -n 3 -w '.n > 0'
	[[ $output == *"row '3001'"* ]]
}

@test "an outage is reported if it may hide one of the last matches" {
	for n in 1 2; do
		sc-capture -q --log feed --source-cmd "echo $n; echo $((n + 10))" --count 2
	done
	run -0 sc-log tail feed -n 1 -w '. > 10'
	[[ $output == '[4,12]' ]]
	for condition in '. == 12' false; do
		run -0 --separate-stderr sc-log tail feed -n 2 -w "$condition"
		[[ $stderr == *'1 outage'* ]]
		prints <(sc-log read feed --outages -w "$condition") sc-log tail feed -n 2 --outages -w "$condition"
	done
}

@test "sc-sql counts back from the end too, in a log and in a reader's lines" {
	local query='SELECT min(sc_offset) a, max(sc_offset) b FROM log'

	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	sc-log read t --times >lines
	for end in --to=1001 --until=$((FIRST_S + 1002)); do
		[[ $(sc-sql t --last 3 $end "$query") == '{"a":999,"b":1001}' ]]
		[[ $(sc-sql - --last 3 $end "$query" <lines) == '{"a":999,"b":1001}' ]]
	done
}
