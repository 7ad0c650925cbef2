#!/usr/bin/env bats
# --filter gives the same on several cores as on one. SC_THREAD_SEEDS=FIRST-LAST selects the random programs and options.
# shellcheck disable=SC2016,SC2154 # variables of jq; common.bash sets ended

load ../../lib/common

# 12,000 rows in about 20 frames, with offset gaps. A few have an inexact number, lack a field, or are too large for a
# thread's libjq. Row 11000 has a text as its data.
create_log() { # NAME
	awk 'BEGIN {
		for (i = 1; i <= 12000; i++) {
			if (i % 4500 == 0) i += 3
			id = i % 1700 == 0 ? "9007199254740993" : i % 97 ".50"
			size = i > 9000 && i % 50 == 0 ? "" : ",\"size\":" i % 9 + 1
			data = i == 11000 ? "\"text\"" : sprintf("{\"e\":%d,\"tags\":[\"a\\n\",\"s%d\"]}", i % 7, i % 5)
			printf "[%d,17000%05d000000,{\"n\":%d,\"id\":%s%s,\"data\":%s,\"pad\":\"", i, i / 5, i, id, size, data
			for (k = i % 333 == 0 ? 15 : 1; k > 0; k--) printf "%0300d", i
			print "\"}]"
		}
	}' | sc-log append -q --create --mirror --sparse "$1"
	sc-seal -q --force "$1"
}

setup() {
	sc_setup
	create_log t
	one_core=$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)
}
teardown() { sc_teardown; }

# Threads take up the filter only in a replay that lasts. The pause makes it last; the results do not depend on it.
pausing_reader() {
	dd bs=1 count=1 status=none
	sleep 0.25
	cat
}

outcome() { # COMMAND...
	rm -f cursor
	"$@" 2>errors || echo "status $?"
	cut -d ' ' -f 3- errors # without the time
	[[ ! -e cursor ]] || cat cursor
}

agree() { # ARGUMENT...
	echo "sc-catchup t ${*@Q}"
	outcome taskset -c "$one_core" sc-catchup t "$@" | cat >want
	outcome sc-catchup t "$@" | pausing_reader >got
	cmp got want
	(($(wc -l <got) > 100))
}

# pick CHOICE...: sets picked, by a generator that is the same in every shell.
pick() {
	state=$(((state * 1103515245 + 12345) % 2147483648))
	picked=${*:state / 65536 % $# + 1:1}
}

seeds_agree() { # FIRST-LAST
	local seeds=$1 program options

	create_log u
	for seed in $(seq "${seeds%-*}" "${seeds#*-}"); do
		state=$((seed * 7919 % 2147483648))
		pick . 'select(.n % 3 > 0)' 'select(.size < 7)' 'select(.n < 2000 or .n > 7000)' '(., .)'
		program="$picked | "
		pick . 'del(.n)' '. + {a: .id}' '"\(.n) \(.id) \(.pad) \(.data)"' '[.n, .id, .pad] | @csv' '.. | strings' \
			'.data.e, null, .pad' '.size > 2' '.data |= keys' '.n, (.pad | ltrimstr("0"))' '{pad, half: (.id / 2)}?, .'
		program+=$picked
		pick '' --payload --raw --times '--raw --times'
		options=$picked
		pick '' '-c cursor' '--count 9000' '--to 10500 -c cursor' '--from 1500' '--last 9000' '--where .n%4>0' '--where .data.e>1' u
		# shellcheck disable=SC2086 # the options are words
		agree --filter "$program" $options $picked
	done
}

@test "random programs and options give the same rows, messages, status and cursor" { seeds_agree "${SC_THREAD_SEEDS:-1-3}"; }

# bats test_tags=release
@test "so do five more seeds" { seeds_agree 4-8; }

@test "an error and a warning come at their rows" {
	agree --filter '{pad} + (.data | del(.e))' --times -c cursor
	grep -q "on row '11000'" got
	agree --filter 'select(.size < 7)'
	grep -q 'missing or mistyped' got
}

@test "options that hold or drop rows print the results of their own rows" {
	for option in --reverse '--latest .n%2000' '--unique .n%9000'; do
		# shellcheck disable=SC2086 # the option is words
		agree --filter '{n, pad}' $option
	done
}

# bats test_tags=release
@test "a catch inside first gives the same in every run" {
	agree --filter '[first(try .n catch .), .pad]' --payload
}

@test "a row with a million results is printed whole, in bounded memory" {
	jq -nc '(range(6000) | {pad: ("x" * 400)}), (range(2) | {a: [range(1000) | 0]})' | sc-log append -q --create many
	sc-seal -q --force many
	/usr/bin/time -f %M -o peak_kb sc-catchup many --payload --filter '.pad // (.a[] as $x | .a[])' | pausing_reader | uniq -c >counts
	prints <(printf '%s\n' 6000 2000000) awk '{ print $1 }' counts
	is_sanitized || (($(<peak_kb) < 150000))
}

@test "a signal ends a replay whose filter is slow, and the cursor stays behind the output" {
	# Each row from 6000 on takes about a tenth of a second, so the whole replay would take minutes.
	local slow='select(.n < 6000 or ((.pad[:300] | explode) as $a | [$a[] as $x | $a[] | . + 1] | length > 0))'

	start reader bash -c 'exec sc-catchup t -q -c cursor --filter "$0" > >(sleep 0.25; cat)' "$slow"
	# The filter runs up to 2,500 rows ahead of a paced pipe, which gets only a page for each slow row.
	wait_for has reader.out '[3600,'
	stop reader
	[[ $ended -eq 143 ]]
	wait_for has reader.out "[$(head -n 1 cursor),"
}

# bats test_tags=release
@test "a signal ends a replay while a thread is in nested loops over a small row" {
	local loops='del(.pad) | reduce (.a[] as $x | .a[] as $y | .a[]) as $z (.n; .)'

	jq -nc 'range(1; 12000) | {n: ., a: [range(if . == 11000 then 1500 else 1 end) | 0], pad: ("x" * 500)}' |
		sc-log append -q --create books
	sc-seal -q --force books
	start reader bash -c 'exec sc-catchup books --filter "$0" > >(sleep 0.25; cat)' ".pad, ($loops)"
	wait_for has reader.out '[5000,'
	stop reader
	[[ $ended -eq 143 ]]
}
