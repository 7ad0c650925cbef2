#!/usr/bin/env bats
# --unique of sc-log read and sc-catchup, on logs with known append times and on two live captures.
# shellcheck disable=SC2154 # bats sets stderr, common.bash pid and ended

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

# Standard input has lines "OFFSET MILLISECONDS MESSAGE".
put() { awk '{ printf "[%d,1700%09d000,%s]\n", $1, $2, $3 }' | sc-log append -q --mirror t; }

# keyed KEY...: append rows one second apart, from offset $next on.
keyed() {
	local key

	for key; do
		echo "$((++next)) ${next}000 {\"k\":$key}"
	done >rows
	put <rows
}

offsets() { "$@" | cut -d, -f1 | tr -d '[' | paste -sd' '; }

@test "a key is the JSON text of the first result, and rows without one are kept" {
	keyed 1 1.0 '"1"' 1 null null false false 9007199254740993 9007199254740992 9007199254740993 1.0
	for program in .k '.k, 0' '.k | values' 'def f: .k; f'; do
		[[ $(offsets sc-log read t --unique "$program") == '1 2 3 5 6 7 9 10' ]]
	done
	run -0 --separate-stderr sc-catchup t -v --unique '[.k,.other]' --payload --count 2
	[[ $output == $'{"k":1}\n{"k":1.0}' && $stderr == *'--unique uses the fast path'* ]]
}

@test "the window includes its end, and a dropped row extends it" {
	put <<<$'1 0 7\n2 60000 7\n3 120000 7\n4 180001 7\n5 180001 7'
	[[ $(offsets sc-log read t --unique .) == '1 4' ]]
	[[ $(offsets sc-log read t --unique . --from 3) == 4 ]]
	[[ $(offsets sc-log read t --unique . --unique-within 59999ms) == '1 2 3 4' ]]
	[[ $(offsets sc-catchup t --unique . --unique-within 36500d --from 2) == '' ]]
}

@test "--where applies before it, also in the window before the start, and --count after it" {
	put <<<$'1 0 [1,false]\n2 1 [1,true]\n3 2 [1,true]\n4 3 [2,true]\n5 4 [3,true]'
	[[ $(offsets sc-log read t --unique '.[0]' --where '.[1]' --count 2) == '2 4' ]]
	[[ $(offsets sc-log read t --unique '.[0]' --where '.[1]' --from 2) == '2 4 5' ]]
	[[ $(offsets sc-log read t --unique '.[0]' --last 3) == '4 5' ]]
	[[ $(offsets sc-log read t --unique '.[0]' --since 2023-11-14T22:13:20.002Z --to 4) == 4 ]]
}

@test "any start gives the rows of the full read, from the archive, segments and journals" {
	awk 'BEGIN { for (n = 1; n <= 45; n++) print n, (t += int(rand() * 3)) * 1000, int(rand() * 5) }' >rows
	awk '!($3 in seen) || $2 - seen[$3] > 4000 { print "[" $1 "," $3 "]" } { seen[$3] = $2 }' rows >full
	[[ $(wc -l <full) -gt 10 && $(wc -l <full) -lt 35 ]]
	mkdir ar
	sed -n 1,15p rows | put
	sc-seal t --force --archive ar
	sc-log trim -q t --before 16
	sed -n 16,30p rows | put
	sc-seal t --force --archive ar
	sed -n 31,45p rows | put
	for from in 1 8 15 16 17 24 30 31 32 45; do
		sc-catchup t --from "$from" --unique . --unique-within 4s
		awk -F '[[,]' -v from="$from" '$2 >= from' full >>want
	done >got 2>&1
	same want got
	sc-catchup ar/t --from 9 --unique . --unique-within 4s >got 2>&1
	awk -F '[[,]' '$2 >= 9 && $2 <= 30' full | same - got
}

@test "a follower knows the rows before its start" {
	echo 1 | sc-log append -q t
	start reader sc-log read t --follow --from 2 --unique . --unique-within 1h --count 1
	printf '1\n2\n' | sc-log append -q t
	await reader
	[[ $ended -eq 0 && $(<reader.out) == '[3,2]' ]]
}

@test "removed rows cause a warning only if they may be in the window" {
	mkdir ar
	for keys in '1 2' '3 1 4 5 6'; do
		# shellcheck disable=SC2086 # a list
		keyed $keys
		sc-seal t --force --archive ar --target 4K
	done
	sc-log trim -q t --before 3
	run -0 --separate-stderr sc-log read t --from 4 --to 4 --unique .k --archive none
	[[ $output == '[4,{"k":1}]' && $stderr == *'warning: --unique may print duplicates of earlier rows'* ]]
	run -0 sc-log read t --from 7 --unique .k --unique-within 3s --archive none
	[[ $output == '[7,{"k":6}]' ]]
	run -0 sc-log read t --from 4 --to 5 --unique .k --archive ar
	[[ $output == '[5,{"k":4}]' ]]
	run -0 sc-log read t --from 4 --to 5 --unique .k
	[[ $output == '[5,{"k":4}]' ]]
}

@test "a log that starts above offset 1 has lost nothing" {
	put <<<$'100 0 1\n101 1 1'
	run -0 sc-log read t --unique .
	[[ $output == '[100,1]' ]]
}

@test "rows lost before the start cause a warning, and those after them still count" {
	mkdir ar
	keyed 1 2
	sc-seal t --force --archive ar
	keyed 3 4 5 5 6
	sc-log trim -q t --before 5 --drop-unarchived
	run -0 --separate-stderr sc-catchup t --from 6 --unique .k
	[[ $output == '[7,{"k":6}]' && $stderr == *'may print duplicates'*'from offset 3 to 4'* ]]
}

@test "a failing program gives status 65 and the offset, and --from gets past it" {
	put <<<$'1 0 {"k":1}\n2 1 "text"\n3 2 {"k":1}\n4 3 {"k":2}'
	run -65 --separate-stderr sc-log read t --unique .k
	[[ $output == '[1,{"k":1}]' && $stderr == *"on row '2'"* ]]
	run -0 sc-log read t --unique .k --from 3
	[[ $output == '[4,{"k":2}]' ]]
}

@test "invalid options are refused" {
	run -78 sc-log read t --unique '.['
	run -64 sc-log read t --unique-within 5s
	[[ $output == *'--unique-within needs --unique'* ]]
	run -64 sc-catchup t --unique . --verify
	[[ $output == *'--verify and --unique exclude each other'* ]]
}

holds() { [[ $(sc-log read "$1" | wc -l) -ge $2 ]]; }

@test "two connections to a feed that cannot replay, each cut repeatedly, give every message once" {
	start feed python3 "$SC_TESTS/cli/readers/lossyfeed.py" 10000
	wait_for lines feed.out 1
	for path in a b; do
		mkfifo "append-$path.in"
		start "append-$path" sc-log append t
		start "capture-$path" sh -c "exec sc-capture -q ws://127.0.0.1:$(<feed.out)/$path \
			--retry-wait 20ms --exit-on-close 1000 >append-$path.in"
	done
	sc-log create merged
	mkfifo merge.in
	for rows in 1000 2500 4000 5500 7000 10000; do
		stop merge KILL
		stop filter KILL
		start merge sc-log append -q --source t --sparse merged
		start filter sh -c "exec sc-log read t --follow --unique .n --unique-within 1h \
			--from $(($(sc-log source merged t) + 1)) >merge.in"
		wait_for holds merged "$rows"
	done
	for path in a b; do
		await "append-$path"
		[[ $ended -eq 0 && $(wc -l <"append-$path.out") -eq 9000 ]]
	done
	echo '{"n":10001}' | sc-log append -q t
	wait_for holds merged 10001
	sc-log read merged --payload | tr -dc '0-9\n' | sort -n | same <(seq 10001) -
	same /dev/null merge.err
}
