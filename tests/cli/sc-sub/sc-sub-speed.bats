#!/usr/bin/env bats
# sc-sub --speed: a replay keeps the intervals between append times, and live rows do not wait.
# shellcheck disable=SC2154,SC2030,SC2031 # common.bash sets url and ended; setup runs in each case

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
	past=$((${EPOCHREALTIME/./} - 86400000000))
	offset=0
}

teardown() { sc_teardown; }

sub() { timeout "$SC_WAIT_S" sc-sub "$@"; }
timed() { # MS COMMAND...: it takes at least that long
	local begin=${EPOCHREALTIME/./}

	"${@:2}" >got
	[[ $((${EPOCHREALTIME/./} - begin)) -ge $(($1 * 1000)) ]]
}

add() { # SECOND...: a row for each, appended yesterday
	local second

	for second; do
		echo "[$((++offset)),$((past + second * 1000000)),{\"s\":$second}]"
	done >input
	sc-log append -q --mirror t <input
}

mock() { # STEP...
	start mock python3 "$SC_TESTS/lib/peer.py" "$@"
	wait_for lines mock.out 1
	url=ws://127.0.0.1:$(head -1 mock.out)
}

greeting() { echo "{\"streamcast\":$1,\"stream\":\"t\",\"end_offset\":3,\"replay\":[1,3],\"durable\":true}"; }

@test "rows keep their intervals, from the first printed row" {
	add 0 7200 7201 7203 20000
	serve server t
	timed 300 sub "$url/t" --from 2 --to 4 --speed 10x -c c
	same <(sc-log read t --from 2 --to 4) got
	[[ $(<c) == 4 ]]
	for option in --where --filter; do
		timed 100 sub "$url/t" --from 1 --until-end --speed 10x "$option" '.s == 7200 or .s == 7201' --times
		same <(sc-log read t --from 2 --to 3 --times) got
	done
	timed 100 sub "$url/t" --from 2 --count 2 --speed 10x
	same <(sc-log read t --from 2 --to 3) got
	timed 200 sub "$url/t" --to 4 --latest '.s == 7203' --speed 10x
	same <(sc-log read t --from 3 --to 4) got
}

@test "archived rows are paced too" {
	mkdir archive
	add 0 2
	sc-seal -q t --force --archive "file://$PWD/archive"
	add 3
	sc-seal -q t --force --archive "file://$PWD/archive" --keep-rows 1
	serve server --no-replay-archive t
	timed 200 sub "$url/t" --from 1 --to 2 --catch-up --speed 10x
	timed 300 sub "$url/t" --from 1 --until-end --catch-up --speed 10x
	same <(sc-catchup t) got
}

@test "a pause delays neither the cursor nor a signal" {
	add 0 1 2 80000
	serve server t
	start sub sc-sub "$url/t" --start 1 -c c --speed 10x --exec cat
	wait_for grep -qx 3 c
	stop sub
	[[ $ended == 143 && $(<c) == 3 ]]
	same <(sc-log read t --to 3) sub.out
}

@test "live rows do not wait once the replay has caught up" {
	add 0 0
	serve server t
	start replay sc-sub "$url/t" --from 1 --speed 1x
	start live sc-sub "$url/t" -c c --start latest --speed 0.000001
	wait_for lines replay.out 2
	wait_for test -e c
	for row in 1 2; do
		sc-log append -q t <<<'{}'
		wait_for lines replay.out $((row + 2))
		wait_for lines live.out "$row"
	done
}

# Row 3 is appended during the pause before row 2, which is longer than --until-idle.
outlasts_pause() { # MS
	local begin=${EPOCHREALTIME/./} now=$((${EPOCHREALTIME/./} - $1 * 3000))

	sc-log create "t$1"
	printf '[1,%d,{}]\n[2,%d,{}]\n' "$now" $((now + $1 * 2000)) | sc-log append -q --mirror "t$1"
	serve server "t$1"
	start sub sc-sub "$url/t$1" --from 1 --speed 1x --to 3 --until-idle "$1ms"
	wait_for lines sub.out 1
	sc-log append -q --mirror "t$1" <<<"[3,$begin,{}]"
	await sub
	[[ $ended == 0 && $((${EPOCHREALTIME/./} - begin)) -ge $(($1 * 3000)) ]] && same <(sc-log read "t$1") sub.out
}

@test "a pause is not idleness, and rows that are appended meanwhile keep their intervals" {
	outlasts_pause 200 || outlasts_pause 2000 || outlasts_pause 15000 # a busy machine can be idle too
}

@test "a connection that is lost during a pause causes no gap, and memory stays bounded" {
	pad=$(printf '%01000d' 0)
	seq 20000 | awk -v past="$past" -v pad="$pad" \
		'{ printf "[%d,%.0f,{\"p\":\"%s\"}]\n", $1, past + ($1 > 1) * 1e6, pad }' | sc-log append -q --mirror t
	serve server t
	server_port=$port
	start sub sc-sub "$url/t" --from 1 --speed 1x --read-ahead 64K --retry-wait 20ms --no-compress
	wait_for lines sub.out 1
	stop server KILL
	ready server sc-serve --listen "127.0.0.1:$server_port" t
	wait_for lines sub.out 20000
	same <(sc-log read t) sub.out
	is_sanitized || [[ $(awk '/^VmHWM/ { print $2 }' "/proc/${sc_pids[sub]}/status") -lt 20000 ]]
}

@test "another server's times are used, and rows without times are refused" {
	mock close 4400 '{"error":"bad_request"}' next text "$(greeting 4)" text '[1,1000000,{}]' text '[2,3000000,{}]'
	timed 200 sub "$url/t" --from 1 --until-end --speed 10x
	[[ $(<got) == $'[1,{}]\n[2,{}]' ]]
	mock text "$(greeting 4)" text '[1,null,{}]'
	run -64 sub "$url/t" --from 1 --speed 1x
	[[ $output == *'the server does not support --speed'* ]]
	mock text "$(greeting 2)" text '[1,{}]'
	run -64 sub "$url/t" --from 1 --speed 1x
	[[ $output == *'the server does not support --speed'* ]]
	run -64 sub "${url/ws/http}/v1/stream/t" --speed 1x
	[[ $output == *'cannot use --speed: a Durable Streams server reports no append times'* ]]
	run -64 sub "$url/t" --speed 0
}
