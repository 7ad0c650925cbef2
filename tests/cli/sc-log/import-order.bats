#!/usr/bin/env bats
# An import stops if its times never get going or are over a minute old, and --in-order accepts a feed's old times.
# shellcheck disable=SC2154 # common.bash sets ended

load ../../lib/common
load import

heartbeats() { seq "$1" | sed 's/.*/{"m":"hb"}/'; }

@test "a time that only the greeting has stores nothing, so the corrected command works on the same log" {
	{ echo '{"timestamp":1704099600}' && rows 1 20000; } >all
	run -65 import_by .timestamp t <all
	[[ $output == *'last 20000 of 20001 rows have no time'*'a time that more messages have'* ]]
	run -65 import_by .timestamp t < <(head -n 100 all)
	{ head -n 1 all && heartbeats 70000; } >long
	run -65 import_by .timestamp t <long
	[[ $output == *'of 65536 rows'* ]]
	is_empty t
	import t <all
	holds t all
}

@test "a file that is newest first stores nothing, and tac imports it" {
	for range in '50 -1 1' '1000 -1 1' '50000 -1000 1000'; do
		rm -rf t
		# shellcheck disable=SC2086 # a list
		rows $range >reversed
		run -65 import t <reversed
		[[ $output == *'through tac'* ]]
		run -65 import --in-order t <reversed
		[[ $output == *'through tac'* ]]
		run -65 sc-log append --mirror t < <(timed <reversed)
		tac reversed | import t
		holds t <(tac reversed)
	done
}

@test "the rule needs 40 rows at the end and nine tenths of all, and ignores the share without a time" {
	{ rows 1 1 && heartbeats 39; } | import short
	{ rows 1 5 && heartbeats 44; } | import share
	run -65 import refused < <(rows 1 5 && heartbeats 45)
	for second in 1 2 3; do
		heartbeats 500 && rows $second $second
	done | tee rare | import sparse
	holds sparse rare
}

@test "an idle feed is refused with --in-order as the last advice, which stores it" {
	{ rows 1 1 && heartbeats 50; } >idle
	run -65 import t <idle
	[[ $output == *'run it again with --in-order' ]]
	run -0 import --in-order t <idle
	[[ -z $output ]]
	holds t idle
}

@test "a live feed's first rows are stored after a pause, and the run fails only at the end of its input" {
	{ rows 1 1 && heartbeats 50; } >idle
	for log in ended stopped; do
		hold $log
		start $log sc-log append --create --time-from .t $log
		say $log "$(<idle)"
	done
	wait_for lines stopped.out 51
	stop stopped
	[[ $ended == 143 ]]
	wait_for lines ended.out 51
	heartbeats 1 | tee -a idle >&"${sc_inputs[ended]}"
	close_input ended
	await ended
	[[ $ended == 65 ]]
	has ended.err 'use a new log'
	holds ended idle
}

@test "a cursor's rows are exempt" {
	{ rows 100 100 && heartbeats 50; } | tee all | sc-log append -q --create raw
	sc-log read raw -c c | import t
	words old@1 older@0 | tee -a all | sc-log append -q raw
	sc-log read raw -c c | import --in-order t
	holds t all
}

@test "without --quiet, an import reports how many of the times that it stored were raised" {
	words a@10 b@7 hb c@9 d@11 >all
	run -0 --separate-stderr sc-log append --create --time-from .t t <all
	[[ $stderr == *' 2 rows were out of order, and got a later time, by up to 3.000 s' ]]
	run -0 sc-log append --time-from .t t <all
	[[ $output != *'out of order'* ]]
}

@test "an old ticker stops the import, and the same command continues with --in-order and warns once" {
	for first in 'a@200' 'a@199 b@200'; do
		rm -rf t
		# shellcheck disable=SC2086 # a list
		words $first ticker@93 hb ticker@50 c@201 ticker@94 >all
		run -65 import t <all
		[[ $output == *'over a minute before'*'run it again with --in-order'* ]]
		run -0 import --in-order t <all
		[[ ${#lines[@]} == 1 && $output == *'warning: 3 rows were out of order, and got a later time, by up to 150.000 s' ]]
		run -0 import --in-order t <all
		[[ -z $output && $(stored t) == "$first ticker@200 hb@200 ticker@200 c@201 ticker@201" ]]
	done
	run -64 sc-log append --in-order t </dev/null
}

@test "a daily file may begin with old tickers, also if its first current row begins a period" {
	words a@1000 b@1001 | import t
	words ticker@1 ticker@500 c@30000000 ticker@2 d@30000001 >day2
	run -65 import t <day2
	[[ $output == *'line 1: '*'run it again with --in-order'* ]]
	run -0 import --in-order t <day2
	[[ ${#lines[@]} == 1 ]]
	import --in-order t <day2
	[[ $(stored t) == 'a@1000 b@1001 ticker@1001 ticker@1001 c@30000000 ticker@30000000 d@30000001' ]]
}

@test "such tickers are new even if the previous file began with the same ones" {
	words hello ticker@1 a@500 b@1000 | import t
	words hello ticker@1 c@30000000 d@30000001 >day2
	for _ in first second; do
		import --in-order t <day2
		[[ $(stored t) == 'hello@1 ticker@1 a@500 b@1000 hello@1000 ticker@1000 c@30000000 d@30000001' ]]
	done
}

@test "--in-order names itself for a file that begins with a ticker which the log has" {
	words ticker@1 a@500 b@1000 | import t
	run -65 import t < <(words ticker@1 c@1001)
	[[ $output == *'run it again with --in-order' ]]
	words ticker@1 c@1001 | import --in-order t
	[[ $(stored t) == 'ticker@1 a@500 b@1000 ticker@1000 c@1001' ]]
}

@test "--in-order refuses an input that ends with two old rows, and 40 old times that ascend" {
	rows 1001 1100 >current
	run -65 import --in-order t < <(cat current && rows 1 2)
	[[ $output == *'2 rows in sequence are over a minute old'*'the oldest first'* ]]
	run -65 import --in-order u < <(cat current && rows 1 40 && rows 1101 1101)
	[[ $output == *'40 rows in sequence'* ]]
	{ cat current && rows 1 39 && rows 1101 1101; } | tee all | import --in-order v
	holds v all
	cat <(rows 1 40) current | import --in-order new
}

@test "it does so against the log's time too, and for a file of one row a day" {
	rows 10000001 10000100 | tee current | import t
	run -65 import --in-order t < <(rows 1 2)
	run -65 import --in-order t < <(rows 1 40 && rows 10000101 10000101)
	run -65 import --in-order t < <(rows 1 86400 10000000)
	holds t current
}

@test "old rows wait for a current one" {
	hold w
	start w sc-log append --create --time-from .t --in-order t
	say w "$(words a@100 b@101)"
	wait_for lines w.out 2
	# This is more than a pipe holds, so the rows have been read when it returns.
	say w "$(words ticker@1 ticker@2)" "$(printf '%2000000s' '')"
	[[ $(stored t) == 'a@100 b@101' ]]
	say w "$(words c@102)"
	wait_for lines w.out 5
}

@test "an unsorted dump is refused, and the advised query sorts it with every byte and equal times in order" {
	printf '{"t":"2024-01-01T%s:00:00Z", "p":%s}\n' 12 0.30 11 0.20 12 0.10 10 1e2 >dump
	run -65 import t <dump
	[[ $output == *'sort them as in "Import old recordings"'* ]]
	sc-sql dump --format rows "SELECT msg FROM log ORDER BY msg->>'t', row_number() OVER ()" | import t
	holds t <(LC_ALL=C sort -s -t, -k1,1 dump)
}
