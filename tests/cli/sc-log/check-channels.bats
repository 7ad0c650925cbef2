#!/usr/bin/env bats
# sc-log check --channel and --expect. interop/channels has the real recordings and the recipes.
# The check names exactly the listed channels that are silent, wherever their rows are stored.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; jq expands its own variables

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	sc-log create -q t
	printf '%s\n' a b >list
}
teardown() { sc_teardown; }

add() { # SECONDS-AGO MESSAGE...
	printf '%s\n' "${@:2}" | sed "s/.*/[null,$((EPOCHSECONDS - $1))000000,&]/" | sc-log append -q --mirror t
}
check() { sc-log check t --max-age 10m --channel "${program:-.c}" --expect list "$@"; }
silent() { check --json | jq -c .silent_channels; }
says() { echo "$output" && [[ $output == *"$1"* ]]; }
b_is_silent() { add 3000 '{"c":"a"}' '{"c":"b"}' && add 700 '{"c":"b"}' && add 1 '{"c":"a"}'; }

@test "a channel without a row within the limit is critical, until it has one or the advice is followed" {
	b_is_silent
	run -2 check -q --levels
	says "CRITICAL: t: 1 of 2 channels had no row in the last 10m: 'b'; correct the subscription or the list, or give a rare"
	[[ $output == *' silent_channels=1;;0' ]]
	check --json | jq -e '.failed == ["channel"] and .problems[0].kind == "channel" and .silent_channels == ["b"]'
	check --max-age 20m
	add 1 '{"c":"b"}'
	run -0 check
	[[ $output == *' silent_channels=0;;0' && $(silent) == '[]' && -z $(check -q) ]]
	[[ $(sc-log check t --max-age 10m && sc-log check t --json) != *channel* ]]
}

@test "strings are compared as text, other results as compact JSON, and errors and null are ignored" {
	add 3000 0
	add 1 '{"c":"caf\u00e9 \"1\""}' '{"c":9007199254740993}' '{"c":{"k": ["a \" b", 1.50]}}' '{"c":false}' '{"c":null}' '[1]' '"x"'
	printf '%s\n' 'café "1"' 9007199254740993 9007199254740992 '{"k":["a \" b",1.50]}' false null x >list
	[[ $(silent) == '["9007199254740992","null","x"]' ]]
	add 1 '{"c":["a","b"]}' '{"c":["c",1]}'
	printf '%s\n' a b c >list
	[[ $(program='.c[] | ascii_downcase' silent) == '["c"]' ]]
}

@test "the message has the first few names, and JSON has all of a large list" {
	b_is_silent
	{ echo a && seq 100000; } >list
	run -2 check
	says "100000 of 100001 channels had no row in the last 10m: '1', '2', '3', '4', '5' and 99995 more;"
	[[ $(silent | jq length) == 100000 ]]
}

@test "it shows what the log has if a name differs in case, or none occurs" {
	b_is_silent
	add 1 '{"c":"BTC"}'
	printf '%s\n' a btc >list
	run -2 check
	says "the list has 'btc', but the log has 'BTC'"
	echo BTC >>list
	run -2 check
	says "'btc'; correct"
	echo other >list
	run -2 check
	says "the log has channels such as 'BTC', 'a';"
	program=.absent run -2 check
	says 'no row of that time has a channel, so the feed sends no data or --channel is wrong;'
	program='.c[0]' run -2 check
	says '--channel is wrong: Cannot index string with number'
}

@test "only this test is skipped for a log that is young, silent or retired" {
	run -0 check
	add 500 '{"c":"a"}'
	run -0 check
	[[ $output == *'; channels are not tested until the log is as old as --max-age |'* && $(silent) == null ]]
	run -2 check --max-unarchived 1s
	run -2 check --max-age 1m --json
	jq -e '.failed == ["max-age"]' <<<"$output"
	add 1 '{"c":"a"}'
	run -2 check --max-age 5m
	sc-log retire t
	run -0 check --max-age 5m
}

@test "removed rows within the limit make a missing channel unknown, without a read of the archive" {
	add 3000 '{"c":"a"}'
	add 400 '{"c":"b"}'
	add 300 '{"c":"a"}'
	add 1 '{"c":"a"}'
	mkdir A
	sc-seal -q t --force --archive A
	run -0 check
	sc-log trim -q t --before 3
	run -3 check
	says "UNKNOWN: t: 1 of 2 channels had no row in the last 10m: 'b'; but"
	says 'a longer --keep-local, or the check a shorter --max-age'
	[[ $(silent) == '["b"]' ]]
	run -2 check --max-age 4m
	add 1 '{"c":"a","again":true}'
	run -2 check --max-unarchived 1ms
	add 1 '{"c":"b"}'
	run -0 check
}

@test "it stops at the newest rows that have every channel, and reports damage that it reaches" {
	add 3000 '{"c":"a"}'
	add 200 '{"c":"a"}'
	mkdir A
	sc-seal -q t --force --archive A
	add 100 '{"c":"b"}'
	sc-seal -q t --force --archive A
	segments=(t/sealed/*.zst)
	printf XXXXXXXX | dd of="${segments[-1]}" bs=1 seek=20 conv=notrunc status=none
	add 1 '{"c":"a"}'
	echo a >list
	run -0 check
	printf '%s\n' a b >list
	run check
	[[ $status == [23] ]]
	says 'cannot test the channels: '
	[[ $output != *'had no row'* ]]
	says "sc-seal $PWD/t --scrub 0"
	sc-seal -q t --scrub 0
	check
}

@test "lost rows stop the test until they are older than the limit" {
	for age in 3000 400 300; do
		add "$age" '{"c":"b"}'
		sc-seal -q t --force
	done
	add 1 '{"c":"a"}'
	segments=(t/sealed/*.zst)
	rm "${segments[2]}"
	sc-seal -q t --accept-loss
	run -3 check --levels
	says 'if the rows are lost, this lasts until they are older than --max-age'
	run -2 check --levels --max-age 2m
	says "had no row in the last 2m: 'b'"
}

@test "the list is read as people save it" {
	b_is_silent
	add 1 '{"c":"#x y"}'
	for encoding in UTF-8 UTF-16LE; do
		printf '\xef\xbb\xbfa \r\n\r\n \t\r\n  #x y\r\nb\r\nb' | iconv -f UTF-8 -t "$encoding" >list
		[[ $(silent) == '["b"]' ]]
	done
	sc-log check t --max-age 10m --channel .c --expect <(echo a)
}

@test "names stay text in every output" {
	b_is_silent
	printf '%s\n' 'x|age=0 %s' $'\e[31m\x01red\x02' "$(printf 'é%.0s' {1..300})" >list
	run -2 check
	[[ ${#lines[@]} == 1 && $output == *"'x?age=0 %s', '?[31m?red?', 'éé"*"é...'"* ]]
	iconv -f UTF-8 <<<"$output"
	same list <(silent | jq -r '.[]')
	run -2 env NO_COLOR=1 python3 -B "$SC_TESTS/lib/terminal.py" 80 sc-log check t --max-age 10m --channel .c --expect list
	says '3 of 3 silent'
	[[ $output != *$'\e'* ]]
}

@test "mistakes are refused with advice" {
	refused() { run "-$1" "${@:3}" && says "$2"; }
	refused 64 '--channel requires --expect; give' sc-log check t --max-age 1m --channel .c
	refused 64 '--expect requires --channel; give' sc-log check t --max-age 1m --expect list
	refused 64 '--expect requires --max-age; give' sc-log check t --channel .c --expect list
	refused 64 'check each log with its own list' sc-log check . --max-age 1m --channel .c --expect list
	program='.c(' refused 3 'give --channel a jq program' check
	refused 64 "for several results with ','" check --channel .d
	printf '\r\n \n' >list
	refused 3 'it is empty; write one channel on each line' check
	seq 1000001 >list
	refused 3 'divide it among several checks' check
	seq 1000000 >list
	check
	rm list
	refused 3 "'list': No such file or directory; give --expect a file" check
}

@test "the guide's cron line reports a silent symbol, and is otherwise quiet" {
	mkdir data
	mv t data/market
	ln -s data/market t
	add 3000 '{"s":"BTC"}' '{"s":"ETH"}'
	add 1 '{"s":"BTC"}'
	printf '%s\n' BTC ETH >channels.txt
	echo "PATH=$PATH" >sc.cron
	guide print 08-check.md 'Notice one silent channel' 2 | examples=$SC_ROOT/examples sh
	start_monitor
	run -2 cron_jobs '*/5 * * * *'
	says "'ETH'"
	[[ ! -s monitor.err ]]
	add 1 '{"s":"ETH"}'
	run -0 cron_jobs '*/5 * * * *'
	[[ -z $output ]]
	has monitor.err 'GET /market '
}
