#!/usr/bin/env bats
# Commands that a new user types by habit. Each gets advice, and following it gives the wanted result.
# shellcheck disable=SC2016,SC2154 # backquotes are part of the advice; common.bash sets url, and bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TERM=dumb TZ=UTC
	printf '[null,"2024-03-05 %s",{"p":%s,"text":"%s"}]\n' 08:00 101 error 08:30 99 ok |
		sc-log append -q --create --mirror m
	mkdir backup
}

teardown() { sc_teardown; }

at_terminal() { SHELL=/bin/sh script -qec "$1" /dev/null </dev/null; }
archive_all() { sc-seal -q m --archive backup --force --keep-local 7d; }
needs_duckdb() { [[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"; }

# Runs the command that $output has in backquotes, to count the rows of FILES.
count_as_advised() { # FILES
	local command=${output#*\`}

	command=${command%%\`*}
	command=${command/FILES/FILE}
	command=${command/FILE/$1}
	eval "${command/QUERY/\"SELECT count(*) AS n FROM log\"}"
}

@test "a failed jq program is told what its input is" {
	serve server m
	sub="sc-sub $url/m --from 1 --until-end"
	for reader in {'sc-log read m',"$sub"}\ --{where,unique,latest} "$sub --filter" 'sc-catchup m --speed 1000000 --time-from'; do
		# shellcheck disable=SC2086 # a command with its options
		run -65 $reader '.[1].p'
		[[ $output == *"with number; the program sees only the message"*"'.p"* ]]
		[[ $($reader '.p + 1e15' | wc -l) -eq 2 ]]
	done
	run -65 sc-log read m --where 'test("error")'
	for advised in '.p > 100' '.. | strings | test("error")'; do
		[[ $output == *"'$advised'"*'put ?'* ]]
		[[ $(sc-log read m --where "$advised") == '[1,{"p":101,"text":"error"}]' ]]
	done
}

@test "the advised search works on wrapped lines, nested strings and other values" {
	printf '%s\n' 'an ERROR in a line' '{"a":[{"b":"ERROR"}]}' '{"ERROR":1}' 'fine' 7 '"ERROR"' | sc-log append -q --create --wrap a
	run -65 sc-log read a --where 'test("ERROR")'
	[[ $output == *"'.. | strings | test(\"error\")'"* ]]
	[[ $(sc-log read a --where '.. | strings | test("ERROR")' | cut -c 2 | paste -s -d ' ') == '1 2 6' ]]
}

@test "an empty range of times is explained with times, wherever the rows are" {
	local held='it holds 1 to 2, from 2024-03-05T08:00:00.000000Z to 2024-03-05T08:30:00.000000Z'

	[[ $(sc-catchup m --since '2024-03-05 09:00' 2>&1) == *"$held" ]]
	[[ $(at_terminal 'sc-log read m --until 2024-03-05') == *"$held"* ]]
	archive_all
	for source in m backup/m; do
		[[ $(at_terminal "sc-catchup $source --since '2024-03-05 09:00'") == *"$held"* ]]
	done
}

@test "a period of the messages' own time is told to be one of append times, and is sent to --where" {
	local source

	printf '{"time":"2021-04-17T16:43:%sZ"}\n' 44 45 50 | sc-log append -q --create imported
	sc-seal -q imported --archive backup
	for source in imported backup/imported; do
		run -0 --separate-stderr sc-catchup "$source" --since 2021-04-17T16:43:45Z --until 2021-04-17T16:43:50Z
		[[ -z $output && $stderr == *'range of append times'*'a time in the messages, use --where, or import them'*'--time-from' ]]
		run -0 sc-catchup "$source" --where '.time >= "2021-04-17T16:43:45" and .time < "2021-04-17T16:43:50"'
		[[ $output == '[2,{"time":"2021-04-17T16:43:45Z"}]' ]]
	done
	[[ $(sc-catchup imported --from 4 2>&1) == *'no rows in that range; it holds 1 to 3' ]]
}

@test "a plain tail names the archive only if it is short of rows" {
	archive_all
	[[ $(at_terminal 'sc-log tail m') =~ add\ (-n\ [0-9]+) ]]
	[[ $(eval "sc-log tail m ${BASH_REMATCH[1]}" | wc -l) -eq 2 ]]
	seq 10 | sc-log append -q m
	[[ -z $(at_terminal 'sc-log tail m >rows') ]]
}

@test "a wrong option or operand is sent to the short help, which has the answer" {
	run -64 sc-sql m --csv 'FROM log'
	[[ $output == *"see 'sc-sql -h'" && $(sc-sql -h) == *--format*sc_time* ]]
	run -64 sc-log restore new/m backup
	[[ $output == *"see 'sc-log restore -h'" && $(sc-log restore -h) == *--archive* ]]
	run -64 sc-sub --batch 10
	[[ $output == *"see 'sc-sub -h'" && $(sc-sub -h) == *--exec-rows* ]]
}

@test "--text is sent to --wrap for input, and to --raw for output" {
	local writer reader

	sc-log create a
	serve server a --publish
	for writer in 'sc-log append -q a' "sc-pub -q $url/a"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $writer --text
		[[ $output == *'use --wrap' ]]
		$writer --wrap <<<'a line'
	done
	for reader in 'sc-log read a' 'sc-log tail a' 'sc-catchup a' "sc-sub $url/a --from 1 --until-end"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $reader --text
		[[ $output == *'use --raw' ]]
		[[ $($reader --raw) == $'a line\na line' ]]
	done
}

@test "--csv is sent to sc-sql for input, and to @csv for output" {
	local writer reader

	needs_duckdb
	printf '%s\n' a,b '1,"x, y"' >in.csv
	sc-log create a
	serve server a --publish
	for writer in 'sc-log append -q a' "sc-pub -q $url/a"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $writer --csv
		[[ $output =~ \`(.*)\` ]]
		eval "${BASH_REMATCH[1]/FILE/in.csv} | $writer"
	done
	for reader in 'sc-log read a' 'sc-log tail a' 'sc-catchup a' "sc-sub $url/a --from 1 --until-end"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $reader --csv
		[[ $(eval "$reader ${output#*as in }") == $'1,"x, y"\n1,"x, y"' ]]
	done
}

@test "restore accepts an archive before the log, as cp would" {
	sc-log read m >want
	archive_all
	sc-log restore -q backup/m drill --copy
	sc-log restore -q "file://$PWD/backup/m" by-url/m
	sc-log restore -q backup/m new/m
	for log in drill by-url/m new/m; do
		sc-log read "$log" >got
		same want got
	done
	sc-seal -q new/m --archive backup
}

@test "restore refuses two operands that are not an archive and a new log" {
	sc-log read m >want
	archive_all
	cp -a backup second
	for operands in 'other/m backup/m' 'm other/m' 'backup/m other/m --archive second' 'backup/m other/m --backup m' \
		'backup/m other --all' 'backup/m second/m' 'backup/m m'; do
		# shellcheck disable=SC2086 # operands and options
		run ! sc-log restore $operands
		[[ ! -e other ]]
	done
	diff -r backup second
	sc-log read m >got
	same want got
}

@test "a negative --start is sent to --last" {
	local reader

	serve server m
	for reader in 'sc-log read m' 'sc-catchup m' "sc-sub $url/m --until-end"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $reader --start -1
		[[ $output == *'specify earliest, latest or an offset; to count from the end, use --last 1' ]]
		[[ $($reader --last 1) == '[2,{"p":99,"text":"ok"}]' ]]
	done
}

@test "the check of an archive names verify" {
	archive_all
	run ! sc-log check backup/m
	[[ $output == *'sc-log verify'* && $output != *restore* ]]
	sc-log verify backup/m
}

@test "an imported row without a time is refused for that" {
	for line in '[null,null,{"a":1}]' '[3, null , 1]'; do
		run -65 sc-log append --mirror m <<<"$line"
		[[ $output == *'the row has no time'*--skip-bad* ]]
	done
	run -1 sc-log append --mirror m --skip-bad bad <<<"$line"
	has bad 'null , 1'
	run -65 sc-log append --mirror m <<<'[null,null,{]'
	[[ $output != *'has no time'* ]]
}

@test "a query that looks for the time is given sc_time" {
	needs_duckdb
	for guess in time log.ts "time_bucket(INTERVAL 1 hour, streamcast_ts)" 'to_timestamp(streamcast_ts)' \
		"streamcast_ts > '2024-03-05'"; do
		run -65 sc-sql m --infer "SELECT $guess FROM log"
		[[ $output == *'use sc_time'* ]]
	done
	run -0 sc-sql m "SELECT DISTINCT time_bucket(INTERVAL 1 hour, sc_time) FROM log WHERE sc_time > '2024-03-05'"
	[[ $output == *2024-03-05?08:00:00* ]]
	run -65 sc-sql - 'SELECT time FROM log' <<<'{"a":1}'
	[[ $output != *sc_time* ]]
}

@test "sc-sql says how to read several files, and JSON with lines of text" {
	needs_duckdb
	sc-log read m --payload | gzip | tee a.gz >b.gz
	run -64 sc-sql a.gz b.gz 'FROM log'
	[[ $(count_as_advised '?.gz') == '{"n":4}' ]]
	for input in '{"a":1}\nTraceback' '{"a":1}\n08:00:00,123 stopped' '[INFO] started\n{"a":1}' \
		'started\n{"a":1,"b":2}' '[1,{"a":1}]\n[INFO] stopped'; do
		printf '%b\n' "$input" | gzip >mixed.jsonl.gz
		run -65 sc-sql mixed.jsonl.gz 'FROM log'
		[[ $(count_as_advised mixed.jsonl.gz) == '{"n":1}' ]]
	done
}

@test "sc finds its own options files, but the user's file wins" {
	echo boom >error.log
	FILE=error.log sc-capture -q --options-file feeds/file.options --log errors -n 1
	[[ $(sc-log read errors --raw) == boom ]]
	run -78 env -u FILE sc-capture --options-file feeds/file.options --log other
	[[ $output == *'FILE=app.log'* && ! -e other ]]
	run -66 sc-capture --options-file feeds/file.options --log other error.log
	[[ $output == *'set FILE to its name'* ]]
	run -66 sc-capture --options-file file.options
	run -66 sc-capture --options-file feeds/missing.options
	mkdir feeds
	echo "--source-cmd 'echo 7'" >feeds/file.options
	[[ $(sc-capture -q --options-file feeds/file.options -n 1) == 7 ]]
}

@test "a failed command, a limit of forever and an overridden start name the way out" {
	seq 3 | sc-log append -q --create numbers
	run -1 sc-log read numbers --exec false
	[[ $output == *'add --exec-skip FILE' ]]
	run sc-log read numbers --exec 'grep -v 2' --exec-skip aside
	[[ $(<aside) == *'[2,2]'* ]]
	run -64 sc-seal numbers --keep-local forever
	[[ $output == *'sc-log migrate LOG --keep-local forever' ]]
	sc-log migrate -q numbers --keep-local forever
	sc-log read numbers --cursor position
	run -0 sc-log read numbers --cursor position --since 1d
	[[ $output == *'remove that file to rewind' ]]
	rm position
	[[ $(sc-log read numbers --cursor position --since 1d | wc -l) == 3 ]]
}
