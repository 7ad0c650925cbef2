#!/usr/bin/env bats
# A read of a period that has ended waits for the rows that a commit interval delays. Both clocks stand
# still, so neither the interval nor the wait ends before the test says so.
# shellcheck disable=SC2154 # the library sets the variables

load ../../lib/common
load ../../interop/clock
load ../../lib/capture

setup() {
	sc_setup
	sc-log create t
	start_s=$(($(date +%s) + 1))
	set_clocks 0 1
	preload_clock
	period=(--from 1 --until "$(date -ud "@$start_s" +%FT%T).1Z")
}

teardown() {
	head -c 16 /dev/zero 1<>clock
	sc_teardown
}

set_clocks() { # WALL_MS_AFTER_START MONOTONIC_US
	python3 -c 'import struct, sys; sys.stdout.buffer.write(struct.pack("qq", *map(int, sys.argv[1:])))' \
		$((start_s * 1000000 + $1 * 1000)) "$2" 1<>clock
}

has_rows() { [[ $(sc-log read t | wc -l) == "$1" ]]; }

serve_log() {
	ready server "${with_clock[@]}" sc-serve --listen 127.0.0.1:0 t "$@"
	url=ws://127.0.0.1:$port
}

# Row 1 is stored, and `writer` holds row 2 until it stops.
start_capture() {
	feed text 1 want 2 text 2
	start writer "${with_clock[@]}" sc-capture "$url" --log t --commit-interval 50ms \
		--reply '"seen \(.)"' --reply-stored '"stored \(.)"'
	wait_for has feed.out 'got seen 2'
}

@test "a local read waits for the rows that a capture holds" {
	start_capture
	set_clocks 200 1
	"${with_clock[@]}" sc-catchup t >all
	"${with_clock[@]}" sc-catchup t "${period[@]}" --to 1 >first
	same all first
	run -124 timeout 0.3 "${with_clock[@]}" sc-catchup t "${period[@]}"
	start reader "${with_clock[@]}" sc-catchup t "${period[@]}" --payload
	set_clocks 200 0
	stop writer
	await reader
	same <(seq 2) reader.out
}

@test "sc-sub waits for them too" {
	start_capture
	set_clocks 200 1
	serve_log
	start reader sc-sub "$url/t" "${period[@]}" --payload
	wait_for lines reader.out 1
	set_clocks 200 0
	stop writer
	await reader
	same <(seq 2) reader.out
}

@test "the wait ends after the longest interval, or at a later row" {
	hold append
	start append "${with_clock[@]}" sc-log append t --commit-interval 1s
	say append 1
	wait_for has_rows 1
	set_clocks 2000 1
	run -124 timeout 0.3 "${with_clock[@]}" sc-log read t "${period[@]}"
	set_clocks 2200 1
	prints <(echo '[1,1]') "${with_clock[@]}" sc-log read t "${period[@]}"

	serve_log --publish --commit-interval 5s
	set_clocks 0 1
	echo 2 | sc-pub "$url/t"
	set_clocks 2200 1
	run -124 timeout 0.3 "${with_clock[@]}" sc-log read t "${period[@]}"
	echo 3 | "${with_clock[@]}" sc-log append t
	prints <(seq 2) "${with_clock[@]}" sc-log read t "${period[@]}" --payload
}
