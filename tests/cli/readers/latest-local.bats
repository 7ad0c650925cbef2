#!/usr/bin/env bats
# --latest of sc-log read and sc-catchup.
# With --latest, a cursor passes no unfinished row.
# shellcheck disable=SC2154 # bats sets stderr, common.bash ended

load ../../lib/common

setup() {
	sc_setup
	put t <<<$'1 0 {"k":"a"}\n2 1000 {"k":"b"}\n3 2000 {}\n4 3000 {"k":"a","v":133.90}\n5 4000 {"k":null}\n6 5000 {"k":"c"}'
}

teardown() { sc_teardown; }

# put LOG: standard input has lines "OFFSET MILLISECONDS MESSAGE".
put() {
	awk '{ printf "[%d,1700%09d000,%s]\n", $1, $2, $3 }' | sc-log append -q --create --mirror "$1"
}

offsets() {
	"$@" >got || return
	cut -d, -f1 got | tr -d '[' | paste -sd' '
}

cursor_is() { [[ $(head -n 1 c) == "$1" ]]; }

@test "the last row of each key is printed unchanged, in offset order" {
	prints <(sc-log read t | sed -n '2p;4,6p') sc-log read t --latest .k
	prints <(sc-log read t --times | sed -n '2p;4,6p') sc-catchup t --latest .k --times
}

@test "the range, --where and --unique apply before it, and --count after it" {
	[[ $(offsets sc-catchup t --latest .k --until @1700000003) == '1 2 3' ]]
	[[ $(offsets sc-log read t --latest .k --follow --to 4) == '2 3 4' ]]
	[[ $(offsets sc-log read t --latest .k --where '.v | not') == '1 2 5 6' ]]
	[[ $(offsets sc-log read t --latest .k --unique .k --from 2) == '2 5 6' ]]
	[[ $(offsets sc-log read t --latest .k --count 2) == '2 4' ]]
}

@test "a follower prints later rows as they are" {
	start reader sc-log read t --latest .k --follow --count 7
	wait_for lines reader.out 4
	printf '{"k":"a"}\n{"k":"a"}\n"no key"\n' | sc-log append -q t
	await reader
	[[ $ended -eq 0 && $(offsets cat reader.out) == '2 4 5 6 7 8 9' ]]
}

@test "several logs share their keys, and --speed paces the rows that remain" {
	put u <<<$'1 500 {"k":"c"}\n2 3500 {"k":"b"}'
	began=${EPOCHREALTIME/./}
	run -0 sc-catchup t u --latest .k --speed 10x
	((${EPOCHREALTIME/./} - began >= 200000))
	[[ $output == $'["t",4,{"k":"a","v":133.90}]\n["u",2,{"k":"b"}]\n["t",5,{"k":null}]\n["t",6,{"k":"c"}]' ]]
}

@test "a cursor stops before a held row that is not finished, and passes dropped rows at the end" {
	run -1 --separate-stderr sc-log read t --latest .k --cursor c --exec 'grep -v 133'
	[[ $output == '[2,{"k":"b"}]' ]]
	cursor_is 2
	[[ $(offsets sc-catchup t --latest .k --cursor c --count 1) == 4 ]]
	cursor_is 4
	[[ $(offsets sc-log read t --latest .k --cursor c --where '.k != "c"' --exec cat) == 5 ]]
	cursor_is 6
}

@test "a follower's cursor passes dropped rows after the snapshot" {
	start reader sc-log read t --latest .k --follow --where '.k == "a"' --cursor c --exec cat
	wait_for cursor_is 6
	[[ $(offsets cat reader.out) == 4 ]]
}

@test "an error during the scan prints nothing and leaves the cursor" {
	sc-log read t --cursor c --count 1 >got
	put t <<<'7 6000 "text"'
	run -65 --separate-stderr sc-log read t --latest .k --cursor c
	[[ -z $output && $stderr == *"on row '7'"* ]]
	cursor_is 1
}

@test "a command that is killed and resumed beside a writer ends with the log's state" {
	fold() { awk -F '[:}]' '{ last[$2] = $0 } END { for (k in last) print last[k] }' | sort; }
	keys() { seq "$1" | awk '{ print "{\"k\":" int(rand() * 100) "}" }' | sc-log append -q big; }

	sc-log create big
	keys 100000
	: >seen
	for round in 1 2 3 4 5; do
		# shellcheck disable=SC2016 # for the command's shell
		start reader sc-log read big --latest .k --follow --cursor c --exec-rows 5 --exec \
			'cat >>seen; [ "$(wc -l <seen)" -lt '$((round * 15))' ] || { kill -KILL $PPID; exit 1; }'
		keys 20
		await reader
		[[ $ended -eq 137 ]]
	done
	sc-log read big --latest .k --cursor c >>seen
	same <(sc-log read big | fold) <(fold <seen)
	[[ $(wc -l <seen) -lt 300 ]]
}
