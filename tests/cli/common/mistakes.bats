#!/usr/bin/env bats
# Common mistakes get one message, and its advice works.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	seq -f '{"n":%g}' 5 | sc-log append -q --create t
}
teardown() { sc_teardown; }

@test "every program recognizes the output of --times" {
	sc-log read t --times >in
	run -64 sc-log append -q --create --evolve nested <in
	[[ ${#lines[@]} == 1 && $output == *--mirror*--bare* ]]
	sc-log append -q --create --evolve --mirror copy <in
	same in <(sc-log read copy --times)
	same <(sc-log schema in) <(sc-log read t | sc-log schema)
	serve server --publish t
	run -64 --separate-stderr sc-pub "$url/t" <in
	[[ $stderr == *'[offset,time,msg]'*--pairs* ]]
	cp in relay.in
	start relay sc-serve --listen 127.0.0.1:0 x=-
	wait_for grep -qF '[offset,time,msg]' relay.err
}

@test "--where refuses an assignment" {
	for program in '.n = 1' '.n=1' 'select(.n = 1)' '.n = 1 and (.n | . > 0)'; do
		run -78 --separate-stderr sc-log read t --where "$program"
		[[ -z $output && ${#stderr_lines[@]} == 1 && $stderr == *"write '=='" ]]
	done
	for program in '.n == 1' '.n <= 1 and .n >= 1 and .n != "a = b" # =' '(.m = 1) | .n == .m'; do
		run -0 sc-catchup t --where "$program"
		[[ $output == '[1,{"n":1}]' ]]
	done
	serve server t
	run -78 sc-sub "$url/t" --until-end --where '.n = 1'
	[[ $output == *"write '=='"* ]]
}

@test "a wrong option or operand leads to the right one" {
	run -64 sc-seal t --keep 7d
	[[ $output == *--keep-local*--keep-archive* ]]
	run -64 sc-catchup t --last 5m
	[[ $output == *'use --since 5m' && $(sc-catchup t --since 5m | wc -l) == 5 ]]
	run -64 sc-catchup t --from 09:00
	[[ $output == *'use --since 09:00' ]]
	run -64 sc-log read t --to 2024-01-01
	[[ $output == *'use --until 2024-01-01' ]]
	run -64 sc-pub t </dev/null
	${output##*use: } <<<6
	run -64 sc-sub t
	[[ $(${output##*use: } | wc -l) == 6 ]]
	mkdir ar
	sc-seal t --force --archive ar
	run -66 sc-log restore x --archive ar/t
	[[ $output == *'--copy --archive DIR/NAME'* ]]
	sc-log restore x --copy --archive ar/t
}

@test "a timestamp column accepts the zone that date +%z prints" {
	sc-log create typed --schema - <<<'{"properties":{"at":{"x-sc-type":"timestamp"}}}'
	for zone in +01:00 -03:30; do
		run -0 sc-log append typed <<<"{\"at\":\"2026-03-04T11:20:30${zone/:/}\"}"
		[[ $output == *"11:20:30$zone"* ]]
	done
	run -65 sc-log append typed <<<'{"at":"2026-03-04T11:20:30+0160"}'
}

@test "a cursor that is mounted as a single file is refused before any row" {
	mkdir host job
	echo 4 | tee host/c >job/c
	unshare -rm mount --bind host job || skip 'needs the right to mount'
	serve server t
	readers=('sc-log read t' "sc-sub $url/t --until-end")
	for reader in "${readers[@]}"; do
		run -74 --separate-stderr unshare -rm sh -c "mount --bind host/c job/c && $reader -c job/c"
		[[ -z $output && $stderr == *'mount its directory'* ]]
	done
	unshare -rm sh -c 'mount --bind host job && sc-log read t -c job/c'
	[[ $(<host/c) == 5 ]]
	for reader in "${readers[@]}"; do # without a new row, it need not move
		run -0 unshare -rm sh -c "mount --bind host/c job/c && $reader -c job/c"
		[[ -z $output ]]
	done
}

@test "a broker's state file below a file gets the real reason" {
	touch file
	run -73 timeout "$SC_WAIT_S" sc-broker --listen 127.0.0.1:0 --state file/state
	[[ $output == *'Not a directory'* ]]
}

@test "an import without --mirror is refused" {
	for time in 1700000000.5 '"2024-01-01T00:00:00Z"'; do
		run -64 sc-log append -q t <<<"[null,$time,{}]"
		[[ ${#lines[@]} == 1 && $output == *--mirror*--bare* ]]
	done
	run -0 sc-log append -q t <<<$'[null,"5m",{}]\n[null,7,{}]'
	[[ -z $output ]]
}
