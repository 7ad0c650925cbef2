#!/usr/bin/env bats
# sc-catchup with several operands, --names and --time-from, on logs with known times.
# Several logs replay in time order, and an error names its log.
# shellcheck disable=SC2154 # bats sets stderr, common.bash ended

load ../../lib/common
load ../../interop/s3mock

setup() { sc_setup; }

teardown() { sc_teardown; }

# put LOG: standard input has lines "OFFSET MILLISECONDS MESSAGE".
put() {
	awk '{ printf "[%d,1700%09d000,%s]\n", $1, $2, $3 }' | sc-log append -q --create --mirror "$1"
}

# The names and offsets of a command's rows, as "a1 b1".
rows() {
	"$@" >got || return
	cut -d, -f1,2 got | tr -d '[",' | paste -sd' '
}

@test "a journal, segments and an archive are merged like a stable sort by time" {
	mkdir ar
	for log in a b c; do
		awk -v seed="$(printf %d "'$log")" 'BEGIN { srand(seed)
			for (n = 1; n <= 200; n++) print n, t += (rand() < .2), "{\"v\":0.10,\"n\":" n "}" }' >"$log.rows"
		put "$log" <"$log.rows"
	done
	sc-seal b --force
	sc-seal c --force --archive ar
	rm -r c
	for name in b ar/c a; do
		awk -v name="$name" '{ printf "[\"%s\",%d,1700%09d000,%s]\n", name, $1, $2, $3 }' "${name#ar/}.rows"
	done | sort -s -t, -k3,3n >want
	prints want sc-catchup b ar/c a --times
	prints <(cut -d, -f1,2,4- want) sc-catchup b ar/c a
	prints <(cut -d, -f4- want | sed 's/]$//') sc-catchup b ar/c a --payload
	prints <(grep -E '"n":.+7}' want | head -n 20) sc-catchup b ar/c a -t --where '.n > 10 and .n % 10 == 7' -n 20
	prints <(awk -F, '$3 >= 1700000000010000 && $3 < 1700000000020000' want) \
		sc-catchup b ar/c a -t --since 2023-11-14T22:13:20.010Z --until 2023-11-14T22:13:20.020Z
}

@test "any operand becomes a valid JSON string, and --names prints it for one log" {
	local odd=$'q"\\\n\xff'

	mkdir "$odd"
	put "$odd/a" <<<'1 0 7'
	run -0 sc-catchup "$odd/a" --names
	[[ $output == $'["q\\"\\\\\\n\xef\xbf\xbd/a",1,7]' ]]
	put a <<<'1 0 7'
	put b <<<'1 0 7'
	[[ $(rows sc-catchup a ./b/) == 'a1 ./b/1' ]]
}

@test "a merge raises the soft limit on open files" {
	for log in a b c d e; do
		put "$log" <<<'1 0 7'
	done
	[[ $(rows bash -c 'ulimit -Sn 24 && exec sc-catchup a b c d e') == 'a1 b1 c1 d1 e1' ]]
}

@test "a log without rows in the range is no error" {
	put a <<<'1 0 7'
	put b <<<'1 5000 8'
	sc-log create empty
	run -0 --separate-stderr sc-catchup empty a b --since 2023-11-14T22:13:21Z --unique .
	[[ $output == '["b",1,8]' && $stderr == *"'a' has no rows in that range"* ]]
}

@test "--time-from orders the merge, keeps each log's order, and carries a time over null" {
	put a <<<$'1 0 {"at":1600000030}\n2 0 {"at":1599999995}\n3 0 {}\n4 0 {"at":1600000050}'
	put b <<<$'1 9 {"at":1600000020}\n2 9 {"at":null}\n3 9 {"at":1600000040}'
	for program in .at '.at | values' '.at, "ignored"'; do
		[[ $(rows sc-catchup a b --time-from "$program") == 'b1 b2 a1 a2 a3 b3 a4' ]]
	done
	run -0 sc-catchup a --time-from .at --times --from 2 --to 3
	[[ $output == $'[2,1599999995000000,{"at":1599999995}]\n[3,1599999995000000,{}]' ]]
	run -0 --separate-stderr sc-catchup b --time-from .at --times --from 2 --to 2
	[[ $output == '[2,1700000000009000,{"at":null}]' ]]
}

@test "rows before a log's first time do not hold it back, and a log without times gets a warning" {
	put a <<<$'1 0 {"id":1}\n2 1 {"id":2}'
	sc-seal a --force
	put a <<<$'3 2 {"T":1600001000}\n4 2 {"T":1600003000}'
	put b <<<$'1 3 {"T":1600002000}\n2 3 {"T":1600004000}'
	[[ $(rows sc-catchup a b --time-from .T 2>err) == 'a1 a2 a3 b1 a4 b2' && ! -s err ]]
	run -0 sc-catchup a --time-from .T --times --last 3 --count 1
	[[ $output == '[2,1600001000000000,{"id":2}]' ]]

	put stamped <<<$'1 0 {}\n2 4 {}\n3 9 {"at":1700000000008000}'
	[[ $(rows sc-catchup stamped b --time-from .at 2>err) == 'stamped1 b1 b2 stamped2 stamped3' ]]
	[[ $(<err) == *"warning: --time-from finds no time in log 'b': "*'append times apply' ]]
}

@test "a merge fails if --time-from finds no time in any selected row, and the advice works" {
	put a <<<$'1 0 {}\n2 2 {"at":1700000005}'
	put b <<<$'1 1 {}\n2 3 {"at":1700000004}'
	sc-log create empty
	for options in '--time-from .typo' '--time-from .typo empty' '--time-from .at --where .at==null'; do
		# shellcheck disable=SC2086 # a list
		run -65 --separate-stderr sc-catchup a b $options
		[[ -z $output && $stderr == *'null for every selected row'*'widen the range'*'omit it'* ]]
	done
	[[ $(rows sc-catchup a b --time-from .at) == 'a1 b1 b2 a2' ]]
	[[ $(rows sc-catchup a b --where .at==null) == 'a1 b1' ]]
	[[ $(rows sc-catchup a empty --time-from .typo) == 'a1 a2' ]]
}

@test "logs with times in different units are merged by the instant" {
	put ms <<<$'1 0 {}\n2 0 {"milliseconds":1700000000002}'
	put us <<<'1 0 {"us":1700000000001000}'
	[[ $(rows sc-catchup ms us --speed 1x --time-from '.us // .milliseconds' 2>err) == 'ms1 us1 ms2' && ! -s err ]]
}

@test "a result that is not a time gives status 65 with the log and the row" {
	put a <<<$'1 0 {"seconds":1700000001}\n2 0 {"seconds":1700000003}'
	put b <<<$'1 0 {"seconds":1700000002}\n2 0 {"seconds":"soon"}'
	run -65 --separate-stderr sc-catchup a b --time-from .seconds --payload
	[[ $output == $'{"seconds":1700000001}\n{"seconds":1700000002}' ]]
	[[ $stderr == *"on row '2' in log 'b': \"soon\" is not an epoch time"* ]]
	for program in '"1"' true 1e30 -9223372036854775808 '.seconds.x'; do
		run -65 sc-catchup a --time-from "$program"
		[[ $output == *"on row '1': "* ]]
	done
	run -78 sc-catchup a --time-from '.['
}

@test "--speed has one clock for all logs" {
	put a <<<$'1 0 0\n2 3000 3'
	put b <<<$'1 2000 2\n2 4000 4'
	began=${EPOCHREALTIME/./}
	[[ $(rows sc-catchup a b --speed 10x) == 'a1 b1 a2 b2' ]]
	((${EPOCHREALTIME/./} - began >= 400000))
	began=${EPOCHREALTIME/./}
	sc-catchup b --speed 1x --time-from '. * 100000 + 1e15' >got
	((${EPOCHREALTIME/./} - began >= 200000))
}

@test "a pause ends with --count, a signal or the reader, and the clock starts at the first printed row" {
	put a <<<$'1 0 0\n2 900000000 2'
	put b <<<'1 1 1'
	[[ $(rows timeout 60 sc-catchup a b --speed 1x --count 2) == 'a1 b1' ]]
	[[ $(rows timeout 60 sc-catchup a b --speed 1x --where '. == 2') == a2 ]]
	timeout 60 sc-catchup a b --speed 1x 2>err | head -n 2 >got
	[[ ${PIPESTATUS[0]} -eq 0 && ! -s err ]]
	start replay sc-catchup a b --speed 1x
	wait_for lines replay.out 2
	stop replay
	[[ $ended -eq 143 && ! -s replay.err ]]
	same got replay.out
}

@test "an offset gap names its log" {
	put a <<<$'1 0 0\n2 5 0'
	put b <<<$'1 1 0\n4 2 0'
	run -0 --separate-stderr sc-catchup a b
	[[ ${#lines[@]} -eq 4 && $stderr == *"offset gap in log 'b': no rows from 2 to 3" ]]
	run -79 --separate-stderr sc-catchup a b --contiguous
	[[ ${#lines[@]} -eq 2 && $stderr == *"in log 'b': no rows from 2 to 3; omit --contiguous"* ]]
}

@test "a missing segment ends the merge with status 65 and the log's name" {
	mkdir ar
	put a <<<$'1 0 0\n2 9 0'
	for n in 1 2 3; do
		put b <<<"$n $n 0"
		sc-seal b --force --archive ar --no-compact
	done
	rm "$(find ar/b -name '*.zst' | sort | sed -n 2p)"
	run -65 --separate-stderr sc-catchup a ar/b
	[[ $output == $'["a",1,0]\n["ar/b",1,0]' ]]
	[[ $stderr == *"/ar/b'"*'with this log as the only operand: '*'--from 3' ]]
	run -0 sc-catchup ar/b --from 3
	[[ $output == '[3,0]' ]]
}

# bats test_tags=release
@test "an archive in S3 is merged and paced, and its failure ends the merge" {
	s3_mock
	mkdir -p s3/bucket
	put a <<<$'1 0 0\n2 1500 0\n3 9000 0'
	for n in 1 2; do
		put b <<<"$n ${n}000 0"
		sc-seal b --force --archive s3://bucket/prod --no-compact
	done
	b=s3://bucket/prod/b
	[[ $(rows sc-catchup a $b --since @1700000001 --speed 100x) == "${b}1 a2 ${b}2 a3" ]]
	s3_rules '{"cold":"02-.*zst"}'
	run -78 --separate-stderr sc-catchup a $b
	[[ ${#lines[@]} -eq 2 && $stderr == *"in log '$b'"* && $stderr != *'only operand'* ]]
}

@test "a missing log and lost rows are refused before any output" {
	mkdir ar
	put a <<<'1 0 0'
	run -66 --separate-stderr sc-catchup a b
	[[ -z $output && $stderr == *"'b'"* ]]
	put b <<<'1 1 0'
	sc-seal b --force --archive ar
	put b <<<$'2 2 0\n3 3 0'
	sc-log trim -q b --before 3 --drop-unarchived
	run -79 --separate-stderr sc-catchup a b
	[[ -z $output && $stderr == *"cannot read log 'b': "*'only operand: stop before them with --to 1'* ]]
}

@test "options for one log are refused" {
	put a <<<'1 0 0'
	for option in --from=1 --to=1 --cursor=c --start=1 --archive=A --verify; do
		run -64 sc-catchup a a "$option"
		[[ $output == *"${option%=*} applies to one log"*'once for each log'* ]]
	done
	[[ ! -e c ]]
	for options in '--names --payload' '--names --verify' '--time-from=. --verify' '--latest=. --verify'; do
		# shellcheck disable=SC2086 # a list
		run -64 sc-catchup a $options
		[[ $output == *'exclude each other' ]]
	done
}

@test "--exec gets the merged lines, without SC_OFFSET" {
	put a <<<$'7 0 0\n8 2 2'
	put b <<<'1 1 1'
	# shellcheck disable=SC2016 # for the command's shell
	[[ $(SC_OFFSET=1 rows sc-catchup a b --exec 'test -z "${SC_OFFSET-}" && cat') == 'a7 b1 a8' ]]
	run -1 --separate-stderr sc-catchup a b --exec 'grep a' --exec-skip failed
	[[ ${#lines[@]} -eq 2 && $(<failed) == '["b",1,1]' && $stderr == *'failed on row ["b",1,1]: '* ]]
	put c <<<"1 0 \"x$(printf 'é%.0s' {1..60})\""
	run -1 sc-catchup c a --exec false
	[[ $output == *'; row ["c",1,"xé'*'é... is not finished' ]]
	run -1 sc-catchup a b --exec false --exec-rows 3
	[[ $output == *'row ["a",7,0] is not finished' ]]
}

@test "--unique shares keys, and its window uses the merge time" {
	put a <<<$'1 0 {"k":1,"at":0}\n2 1 {"k":2,"at":9000000}'
	put b <<<$'1 2 {"k":2,"at":1000000}\n2 3 {"k":1,"at":1500000}'
	[[ $(rows sc-catchup a b --unique .k --unique-within 2s) == 'a1 a2' ]]
	[[ $(rows sc-catchup a b --unique .k --unique-within 2s --time-from '.at + 1e15') == 'a1 b1 a2' ]]
}

@test "with --unique, any --since gives the rows of the full merge" {
	for log in a b; do
		awk -v seed="$(printf %d "'$log")" 'BEGIN { srand(seed)
			for (n = 1; n <= 30; n++) print n, (t += int(rand() * 3)) * 1000, int(rand() * 6) }' | put "$log"
	done
	sc-seal b --force
	sc-catchup a b --times | awk -F, '!($4 in seen) || $3 - seen[$4] > 3e6; { seen[$4] = $3 }' >full
	[[ $(wc -l <full) -gt 6 && $(wc -l <full) -lt 50 ]]
	for second in 0 1 5 6 11 17 23 28 33; do
		prints <(awk -F, -v s="$second" '$3 >= (1700000000 + s) * 1e6' full) \
			sc-catchup -q a b --times --unique . --unique-within 3s --since "@$((1700000000 + second))"
	done
}
