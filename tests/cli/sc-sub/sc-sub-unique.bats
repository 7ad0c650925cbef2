#!/usr/bin/env bats
# sc-sub --unique prints what the local readers print, wherever it starts and however the rows reach it.
# shellcheck disable=SC2154 # bats sets stderr, common.bash url and port

load ../../lib/common
load ../../lib/damage

setup() {
	damage_setup
	sc-log create t
	unique=(--unique .k --unique-within 12s)
}

teardown() { sc_teardown; }

sub() { timeout "$SC_WAIT_S" sc-sub "$url/t" "${unique[@]}" "$@"; }

put() { # FIRST LAST: one row a second, whose keys recur at uneven distances
	seq "$1" "$2" | awk '{ printf "[%d,1700%06d000000,{\"k\":%d,\"odd\":%d}]\n", $1, $1, $1 * $1 % 23, $1 % 2 }' |
		append_whole -q --mirror t
}

three_segments() { # SEAL-OPTION...
	for first in 1 21 41; do
		put "$first" $((first + 19))
		sc-seal t --force "$@"
	done
}

agrees() { # OPTION...; sc-sub also gets $also
	sc-catchup t "${unique[@]}" "$@" >want
	sub --until-end ${also:+"$also"} "$@" >got 2>err
	[[ -s want ]]
	same want got
	equal "$(sed '/ notice: /d' err)" ''
}

# warns FIRST TEXT OPTION...: from offset 45 on, sc-sub knows only the keys from FIRST on.
warns() {
	run -0 --separate-stderr sub --until-end --from 45 "${@:3}"
	[[ $stderr == *"--unique may print duplicates of earlier rows: "*"$2"* ]]
	rm -rf part
	sc-log read t --from "$1" --times | sc-log append -q --create --mirror part
	equal "$output" "$(sc-log read part --from 45 "${unique[@]}")"
}

@test "every start and filter gives the local result" {
	put 1 60
	serve server t
	for from in earliest 2 13 36; do agrees --from "$from"; done
	[[ $(head -1 got) != '[36,'* ]]
	agrees --last 25 --times
	agrees --since 1700000036 --until 1700000050
	agrees --from 36 --to 50 --payload
	agrees --from 36 --where '.k > 3 or .odd == 1' --count 4
	agrees --from 13 --latest .odd
	agrees --from 36 --speed 1000x
	agrees --from 8 --unique-within 36500d
	also=--retry=0 agrees --from 36
}

@test "runs with a cursor add up to one read, and the cursor passes dropped rows" {
	serve server t
	for first in 1 8 15 22 29 36; do
		put "$first" $((first + 6))
		sub --cursor c --start earliest --until-end --exec 'cat >>got'
		equal "$(head -1 c)" $((first + 6))
	done
	prints got sc-log read t "${unique[@]}"
}

@test "a live start knows earlier keys, and a reconnection keeps them" {
	put 1 12
	serve server t
	start sub sc-sub "$url/t" "${unique[@]}" --cursor c --start latest --retry-wait 50ms
	wait_for test -e c
	put 13 35
	wait_for grep -qx 35 c
	stop server
	put 36 60
	serve server t --listen "127.0.0.1:$port"
	wait_for grep -qx 60 c
	prints sub.out sc-log read t --from 13 "${unique[@]}"
}

@test "the start or the window may be in the archive" {
	three_segments --archive A --keep-rows 1
	serve server --no-replay-archive t
	unique=(--unique .k --unique-within 20s)
	for from in earliest 13 36 41 45; do also=--catch-up agrees --from "$from"; done
	also=--catch-up agrees --last 30
	warns 41 'add --catch-up'
	serve replaying t --replay-archive
	for from in 13 45; do agrees --from "$from"; done
}

@test "a window beyond --max-replay is read as far as possible" {
	three_segments --archive A
	serve server t --max-replay 18
	warns 43 --max-replay
	also=--catch-up agrees --from 45
}

@test "a lost segment in the window only warns" {
	three_segments
	rm "$(segment t 21)"
	serve server t
	unique=(--unique .k --unique-within 1h)
	run -0 --separate-stderr sub -q --until-end --from 41
	[[ $stderr == *'may print duplicates'* ]]
	equal "$output" "$(sc-log read t --from 41 "${unique[@]}")"
}

@test "a damaged or missing archive in the window only warns" {
	three_segments --archive A --keep-rows 1
	serve server --no-replay-archive t
	flip "$(segment A/t 21)"
	warns 41 '' --catch-up
	rm -r A/t
	warns 41 '' --catch-up
}

@test "an offset gap or a failing key counts only after the start" {
	put 1 10
	echo '[11,1700000011000000,"text"]' | sc-log append -q --mirror t
	put 14 30
	serve server t
	agrees --from 15 --contiguous
	run -76 sub --until-end --from 12 --contiguous
	run -65 sub --until-end --from 10
	[[ $output == *"on row '11'"* ]]
}

@test "with a schema, null members count as absent" {
	rm -r t
	for row in '{"a":1}' '{"a":2,"b":1}' '{"a":1}'; do sc-log append -q --create --evolve t <<<"$row"; done
	serve server t
	unique=(--unique . --unique-within 1d)
	agrees --from 2
	equal "$(wc -l <got)" 1
}

@test "a server without times or lookups is refused before any output" {
	for wire in 2 4; do
		start "mock$wire" python3 "$SC_TESTS/lib/peer.py" text \
			"{\"streamcast\":$wire,\"stream\":\"t\",\"end_offset\":2,\"replay\":[1,2],\"durable\":true}" text '[1,1,{}]'
		wait_for lines "mock$wire.out" 1
		url=ws://127.0.0.1:$(head -1 "mock$wire.out")
		run -64 --separate-stderr sub --from 1
		[[ -z $output && $stderr == *'the server does not support --unique'* ]]
	done
	url=${url/ws/http}/v1/stream
	run -64 sub
	[[ $output == *'cannot use --unique: a Durable Streams server reports no append times'* ]]
}
