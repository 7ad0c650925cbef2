#!/usr/bin/env bats
# sc-log append --time-from dates each row by its message, and no import guesses a zone.
# shellcheck disable=SC2016,SC2154 # the $ belongs to jq; common.bash sets ended

load ../../lib/common

setup() {
	sc_setup
	set -o pipefail
	export TZ=America/New_York XDG_CACHE_HOME=$PWD/cache
}
teardown() { sc_teardown; }

import() { sc-log append -q --create --time-from "$@"; }

# Prints a message for each second after 1700000000, or one without a time for "-".
messages() {
	local second

	for second; do
		if [[ $second == - ]]; then
			echo '{"t":null}'
		else
			echo "{\"t\":$((1700000000 + second))}"
		fi
	done
}

seconds() { sc-log read --times "$1" | awk -F, '{ print $2 / 1e6 - 1700000000 }' | xargs; }
is_empty() { [[ $(sc-log info --json "$1" | jq .rows) == 0 ]]; }

# bats test_tags=quick
@test "a file of JSON lines keeps its bytes, and is selected by the times in its messages" {
	printf '%s\n' '{"type":"subscriptions"}' '{"time":"2024-01-01T09:00:00Z", "price":0.10}' \
		'{"time":"2024-01-01T11:00:00Z","price":0.40}' >old
	run -0 import .time t <old
	[[ -z $output ]]
	prints old sc-log read t --payload
	prints <(tail -n 1 old) sc-log read t --payload --since '2024-01-01 10:00 UTC'
	[[ $(sc-log append -h) == *'--time-from JQ'* ]]
}

@test "a row without a time gets the previous one, and a slightly older time is raised quietly" {
	run -0 import .t t < <(messages - - 100 - 40 160 -)
	[[ -z $output && $(seconds t) == '100 100 100 100 100 160 160' ]]
	run -0 import 'select(.t).t, 0' t < <(messages 130 170)
	[[ -z $output && $(seconds t) == *' 160 160 170' ]]
}

@test "leading rows wait for a time that comes in a later read, and later rows are committed at once" {
	for option in --batch-rows=1 --commit-interval=1ms; do
		rm -rf t w.in
		hold w
		start w sc-log append --create --time-from .t "$option" t
		# This is more than a pipe holds, so the first row has been read when it returns.
		say w "$(messages -)" "$(printf '%2000000s' '')"
		say w "$(messages 5)"
		wait_for lines w.out 2
		say w "$(messages -)"
		wait_for lines w.out 3
		close_input w
		await w
		[[ $ended == 0 && $(seconds t) == '5 5 5' ]]
	done
}

# bats test_tags=release
@test "leading rows wait through snapshots of several MiB" {
	{ printf '{"book":"%03000000d"}\n' 1 2 3 && messages 7 8; } >old
	import .t t <old
	[[ $(seconds t) == '7 7 7 7 8' ]]
	prints old sc-log read t --payload
}

@test "a program that finds no time stores nothing, even in a log that has rows or from an endless input" {
	messages 1 | import .t t
	for option in --quiet --commit-interval=1ms --skip-bad=bad; do
		run -65 import .misspelt "$option" t < <(messages 2 3)
		[[ $output == *'finds no time in 2 rows'*'check the program'* ]]
	done
	run -65 import .misspelt t < <(yes '{"t":1700000009}')
	[[ $(seconds t) == 1 ]]
	import .t t </dev/null
}

@test "files that come newest first are refused, in one run or in two" {
	messages 1000 1001 >new
	messages - 1 2 >old
	run -65 import .t t < <(cat new old)
	[[ $output == *'line 4: '*'a new log and the oldest file'* ]]
	run -65 import .t t <old
	[[ $output == *'line 2: '*'into a new log'*'Import old recordings'* && $(seconds t) == '1000 1001 1001' ]]
	cat old new | import .t ordered
	[[ $(seconds ordered) == '1 1 2 1000 1001' ]]
}

@test "files that meet between equal lines are imported, and the rows that a cursor repeats are skipped" {
	for times in '1 2 2' '2 2 3' '2 4'; do
		# shellcheck disable=SC2086 # a list
		messages $times >file
		import .t t <file
		import .t --batch-rows 1 singly <file
	done
	[[ $(seconds t) == '1 2 2 2 2 3 3 4' && $(seconds singly) == "$(seconds t)" ]]
	messages 1 2 | sc-log append -q --create raw
	for cursor in first lost; do
		sc-log read raw -c $cursor --payload | jq -c . | import .t piped
		sc-log read raw -c $cursor.exec --exec-rows 9 --exec 'sc-log append -q --create --time-from .t run'
	done
	[[ $(seconds piped) == '1 2' && $(seconds run) == '1 2' ]]
}

@test "a time that cannot be read names its line, and the rows before it stay" {
	for time in '"noon"' '"5m"' '"01/02/2024"' '""' 12 false '{}' 99999999999 '"2023-02-30T00:00:00Z"'; do
		rm -rf t skipped bad
		{ messages - 1 && echo "{\"t\":$time}" && messages 2; } >old
		run -65 import .t t <old
		[[ $output == *"line 3: "*"$time"*'; '@(write|check)* && $output != *'tail -n'* && $(seconds t) == '1 1' ]]
		run -1 import .t --skip-bad bad skipped <old
		[[ $(seconds skipped) == '1 1 2' && $(<bad) == "{\"t\":$time}" ]]
	done
}

@test "an error before the first time is not hidden by the rows that wait" {
	{ messages - && echo '[1,2,3,4]' && messages 1; } >old
	run -65 import .t t <old
	[[ $output == *'line 2: '*'Cannot index array'*'lines 1 to 3 were read but not stored'*"'.time?'" ]]
	import '.t?' t <old
	prints old sc-log read t --payload
}

@test "lines are validated and stored as by a plain append" {
	local deep

	deep=$(printf '[%.0s' {1..2000})$(printf ']%.0s' {1..2000})
	printf '{"t":1700000001,%s\n' '"a":01}' '"a":1' '"a":1}}' '"a":1,}' '"a":"\x"}' $'"a":"\xff"}' $'"a":"\t"}' '"a":nul}' \
		"\"a\":$deep}" $'\r"a":1}' $'"a":1e400} \r' '"a":"\ud800"}' >old
	for program in .t '.t | tostring | ascii_downcase'; do
		rm -rf plain dated ./*.bad
		run -1 sc-log append -q --create --skip-bad plain.bad plain <old
		expected=${lines[0]#*warning}
		run -1 import "$program" --skip-bad dated.bad dated <old
		[[ ${lines[0]} == *"${expected/plain/dated}" ]]
		same plain.bad dated.bad
		prints <(sc-log read plain) sc-log read dated
	done
}

@test "the program gets the wrapped form of a line of text" {
	printf '%s\n' '[01/Jan/2024:09:00:00 +0000] ERROR' '  at main' '[01/Jan/2024:11:00:00 +0100] ok' >old
	import '."$text" | capture("\\[(?<t>[^]]+)").t' --wrap t <old
	prints <(head -n 2 old) sc-log read t --raw --until '2024-01-01 10:00 UTC'
	prints old sc-log read t --raw
}

@test "a blank line of a text gets the previous time, whatever the program would give" {
	printf '%s\n' '1700000001 failed' '' '1700000002 ok' >old
	import '."$text"[:10]' --wrap t <old
	prints old sc-log read t --raw
	[[ $(seconds t) == '1 1 2' ]]
}

@test "a bad time in a line of text is not blamed on the line's form" {
	local time='."$text" | capture("^(?<t>[-0-9]+ [0-9:,]+)").t'

	echo '2024-01-01 09:01:11,000 ERROR a,b' >old
	run -65 import "$time" --wrap t <old
	[[ ${lines[-1]} == *'line 1'*'no zone'* && ${lines[-1]} != *CSV* ]]
	import "$time"' + "-05:00"' --wrap t <old
	prints old sc-log read t --raw --since '2024-01-01 14:01 UTC' --until '2024-01-01 14:02 UTC'
}

@test "a Python log is imported in silence, and the advice for its traceback works" {
	printf '%s\n' '2024-01-01 09:00:00,605 ERROR failed' 'Traceback (most recent call last):' '2024-01-01 09:00:01,000 INFO up' >old
	run -65 import '."$text"[0:23] + " local"' --wrap t <old
	[[ $output == *'line 2: '*'select(test("^20"))'* ]]
	run -0 import '."$text"[0:23] | select(test("^20")) + " local"' --wrap t <old
	[[ -z $output ]]
	prints old sc-log read t --raw
	run -65 import .t t <<<'{"t":"2090-01-01T00:00:00Z"}'
	[[ $output == *'in the future'* && $output != *select* ]]
}

@test "with a schema, the program gets the message as it arrived, and a bad time is not blamed on the schema" {
	printf '%s\n' '{"t":1700000001}' '[1700000002,0,0,0]' '{"new":1}' '{"t":1700000003,"newer":1}' >old
	import '.t? // .[0]?' --evolve t <old 2>err
	[[ $(seconds t) == '1 2 2 3' ]]
	run -65 import .t t <<<'{"t":12}'
	[[ $output == *'write an epoch time'* && $output != *migrate* ]]
}

@test "rows keep their times if another process changes the schema before their commit" {
	hold w
	start w sc-log append --create --time-from .t t
	say w "$(messages 1)"
	wait_for lines w.out 1
	echo '{"type":"object","properties":{"t":{"type":["integer","null"]}}}' >schema
	sc-log migrate -q t --schema schema
	say w "$(messages - 2 -)"
	close_input w
	await w
	[[ $ended == 0 && $(seconds t) == '1 1 2 2' ]]
}

@test "with --evolve, the first row needs a time" {
	{ echo '{"hello":1}' && messages 1; } >old
	run -65 import .t --evolve t <old
	[[ $output == *'with --evolve the first row needs a time'* ]]
	is_empty t
	tail -n +2 old | import .t --evolve t
	[[ $(seconds t) == 1 ]]
}

@test "with --evolve, a row that is refused for its time does not change the schema" {
	messages 100 | import .t --evolve t
	cp t/log.json before
	printf '%s\n' '{"t":"noon"}' '{"t":1700000001,"new":1}' 7 >old
	run -65 import .t --evolve t <old
	[[ $output == *'line 1: "noon" is not'* ]]
	run -1 import .t --evolve --skip-bad bad t < <(cat old && messages 101 && cat old)
	same <(cat old old) bad
	same before t/log.json
	[[ $(seconds t) == '100 101' ]]
}

# bats test_tags=release
@test "the replicas of an import have its times" {
	local store=file://$PWD/bucket

	mkdir bucket
	messages - 1 - | import .t --store "$store" a/t
	messages - 5 | import .t --store "$store" b/t
	run -65 import .t --store "$store" a/t < <(messages -100)
	[[ $(seconds a/t) == '1 1 1 5 5' && $(seconds b/t) == '1 1 1 5 5' ]]
}

@test "a cursor's leading rows get the log's latest time, and need their own only in an empty log" {
	job() { sc-log read raw -c c "$@" | import .t t; }
	messages - | sc-log append -q --create raw
	run -65 job
	[[ $output == *'start the reader at one that has it'* ]]
	is_empty t
	messages 1 | sc-log append -q raw
	job --from 2
	messages - | sc-log append -q raw
	job
	messages - 500 | sc-log append -q raw
	job
	[[ $(seconds t) == '1 1 1 500' ]]
}

@test "a program that does not compile, or an option that has its own times, creates no log" {
	run -78 import '.[' t </dev/null
	for option in --mirror --source=s --unnest; do
		run -64 import .t "$option" t </dev/null
		[[ $output == *'sc-catchup --time-from JQ --times'* ]]
	done
	[[ ! -e t ]]
	messages 1 2 | sc-log append -q --create raw
	sc-catchup raw --time-from .t --times | sc-log append -q --create --source s t
	[[ $(seconds t) == '1 2' ]]
	sc-catchup raw --time-from .t --times --filter '[., .]' | sc-log append -q --create --source s --unnest u
	[[ $(seconds u) == '1 1 2 2' ]]
}

@test "readers of a log that was appended without its times advise the import" {
	messages 1 100 | sc-log append -q --create raw
	run -0 sc-catchup raw --until @1700000050
	[[ $output == *'sc-log append --time-from' ]]
	run -64 sc-catchup raw --time-from .t --until @1700000050
	[[ $output == *'sc-log append --time-from'* ]]
	sc-catchup raw | import .t t
	prints <(messages 1) sc-catchup t --payload --until @1700000050
}

@test "a time without a zone is refused at the first line, unless the local zone is UTC all year" {
	# In each of these, London or the Azores has the offset 0.
	for time in '2024-01-01 12:00:00' 2024-04-05T12:00:00.5 2024-01-01 '1 Jan 2024 12:00'; do
		rm -rf t
		for zone in America/New_York Europe/London Atlantic/Azores Misspelt/Zone; do
			TZ=$zone run -65 import .t t <<<"{\"t\":\"$time\"}"
			[[ $output == *"line 1: the time \"$time\" has no zone"*TZ=UTC*'" local"'* ]]
			TZ=$zone run -65 sc-log append --mirror t <<<"[null,\"$time\",1]"
			TZ=$zone run -65 sc-log append --source s t <<<"[1,\"$time\",1]"
		done
		is_empty t
		for zone in UTC Africa/Abidjan; do
			TZ=$zone import .t t <<<"{\"t\":\"$time\"}"
		done
		[[ $(sc-log read t --last 1 --times | cut -d, -f2) == "$(date -u -d "$time" +%s%6N)" ]]
	done
}

@test "the program that the refusal advises gives local times the offset of their season" {
	# The third and fourth are around the change in New York, and the fifth and sixth around that in Sydney.
	printf '%s\n' '2024-01-01 12:00:00' 2024-01-01T12:00:00.25 '2024-03-10 01:59:59' '2024-03-10 03:00:00' \
		'2024-04-07 01:59:59' '2024-04-07 03:00:00' '2024-07-01 12:00:00.123456' '2024-12-01 00:00:00' >local
	{ sed 's/.*/{"time":"&"}/' local && echo '{}'; } >old
	for TZ in America/New_York Europe/London Australia/Sydney Asia/Kolkata; do
		rm -rf t
		run -65 import .time t <old
		program=$(cut -d "'" -f 2 <<<"$output")
		import "$program" t <old
		prints <(sed '$p' local | date -f - +%s%6N) eval 'sc-log read t --times | cut -d, -f2'
		prints <(sc-log read t --times) sc-catchup t --times --time-from "$program"
	done
}

@test "a line of an import is recognized without --mirror, even if its time has no zone" {
	run -64 sc-log append --create t <<<'[null,"2024-01-01 12:00:00",1]'
	[[ $output == *'add --mirror'* ]]
}

# bats test_tags=release
@test "sc-catchup --time-from has the same rule for a time without a zone" {
	sc-log append -q --create t <<<'{"t":"2023-11-14 22:13:21"}'
	run -65 sc-catchup t --time-from .t --times
	[[ $output == *'has no zone'*TZ=UTC* ]]
	[[ $(TZ=UTC sc-catchup t --time-from .t --times) == '[1,1700000001000000,'* ]]
}

@test "a CSV file of local times needs the cast, and one of epoch_ms needs TZ=UTC" {
	convert() { sc-sql old.csv --format rows "SELECT json_array(NULL, $1, log) FROM log"; }
	printf '%s\n' time,ms,temp '2024-01-01 12:00:00,1704128400000,20' '2024-01-02 03:00:00,1704182400000,30' >old.csv
	convert time >local
	convert 'epoch_ms(ms)' >utc
	for file in local utc; do
		run -65 sc-log append -q --create --mirror t <$file
	done
	convert time::TIMESTAMPTZ | sc-log append -q --mirror t
	[[ $(sc-sql t --since 2024-01-01 --until 2024-01-02 'SELECT max(temp) AS high FROM log') == '{"high":20}' ]]
	TZ=UTC sc-log append -q --create --mirror u <utc
	prints <(sc-log read t --times) sc-log read u --times
}
