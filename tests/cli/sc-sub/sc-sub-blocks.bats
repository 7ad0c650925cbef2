#!/usr/bin/env bats
# Blocks, in a replay and among live rows, give the bytes of frames, which a client with another User-Agent gets.
# shellcheck disable=SC2154,SC2016 # common.bash sets port and url; commands are for another shell

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# rows SEED FIRST LAST: lines with offset gaps, escapes, unpaired surrogates and a few that exceed a block.
rows() {
	python3 - "$@" <<'END'
import random, sys
seed, offset, last = map(int, sys.argv[1:])
rng = random.Random(seed)
texts = ["plain", "é", r"\ud800", r"\\ud800", r"\ud83d\ude00", r"a\nb"]
while offset <= last:
    pad = "x" * (300_000 if rng.random() < 0.0002 else rng.randrange(150))
    print(f'[{offset},{{"n":{rng.randrange(10)}, "s":"{rng.choice(texts)}","pad":"{pad}"}}]')
    offset += 1 if rng.random() < 0.999 else rng.randrange(2, 20)
END
}

add() { rows "$@" | sc-log append -q --mirror --sparse t; }

# The log t: segments, journals and, once the server runs, rows in its ring.
fill() { # SEED [SERVER_OPTION...]
	sc-log create t
	add "$1" 1 8000
	sc-seal -q --force t
	add "$1" 8001 12000
	serve server t "${@:2}"
	add "$1" 12001 15000
	wait_for stream ".end_offset == $(sc-log info t --json | jq .next)"
}

stream() { curl -fsS "http://127.0.0.1:$port/stats" | jq -e ".streams[0] | $1"; }

cursor_is() { [[ $(head -n 1 cursor) == "$1" ]]; }

replay() { # NAME ARGUMENT...: saves the output, the status, the gaps and the cursor
	local status=0

	rm -f cursor
	sc-sub "$url/t" -q --events 4 --until-end "${@:2}" >"$1" 4>events || status=$?
	{
		echo "status $status"
		# A run whose command fails has read ahead by any amount.
		[[ $status -ne 0 ]] || jq -c 'select(.event == "gap") | [.first, .last]' events
		[[ ! -e cursor ]] || cat cursor
	} >>"$1"
}

agree() { # ARGUMENT...
	replay blocks "$@"
	replay frames --user-agent other "$@"
	cmp blocks frames
	[[ $(wc -l <blocks) -gt 1 ]]
}

@test "every selection and consumer gets the same bytes" {
	fill 1
	agree --from 1 -c cursor
	grep -q ufffd blocks
	agree --from 2500 --to 9000
	agree --from 7999 -n 3000 -c cursor
	agree --from 1 --contiguous -c cursor
	agree --from 12500 --payload
	agree --from 1 --where '.n == 3' -c cursor
	agree --from 1 --where '.n == 3' --payload --count 700 -c cursor
	agree --from 1 --latest .n
	agree --from 6000 --exec-rows 2000 --exec cat -c cursor
	agree --from 1085 --exec '! grep "^.11..,"' -c cursor
	agree --from 1 --max-message 100k
}

# Rows of the same kind with times, of which about every second is new.
add_timed() {
	rows "$@" | awk -F, -v t=$((4000 * $2)) '{ t += (NR % 7 > 2) * (NR % 1000); printf "%s,17040672%08d%s\n", $1, t, substr($0, length($1) + 1) }' |
		sc-log append -q --mirror --sparse t
}

@test "so they do with times, from the archive, segments and journals" {
	sc-log create t
	mkdir nas
	add_timed 1 1 8000
	sc-seal -q --force t --archive nas
	sc-log trim t --before 7000
	add_timed 1 8001 10000
	sc-seal -q --force t
	add_timed 1 10001 13000
	serve server t
	agree --from 1 --retry 0 -c cursor
	agree --from 1 --retry 0 --times -c cursor
	[[ $(wc -L <blocks) -gt 300000 ]]
	prints <(sc-log read -q t --times | cut -d, -f1,2) eval 'grep "^.[0-9]*,1704" blocks | cut -d, -f1,2'
	agree --from 2500 --to 11000 --times
	agree --from 1 --times --where '.n == 3' --count 700
	agree --from 1 --times --raw
	agree --from 1 --times --filter .n
	agree --from 1 --unique .n
	agree --from 1 --times --until @1704067201.5
	agree --from 1 --until now
	agree --since @1704067201 --times
}

@test "corrected times are those of the log, from a segment and from the archive" {
	mkdir nas
	seq 60000 | awk -v now="$EPOCHSECONDS" '{ printf "[%d,%d000000,%d]\n", $1, now + ($1 > 20000 ? 1800 : -60), $1 }' |
		sc-log append -q --create --mirror t
	sc-seal -q --force t --archive nas
	sc-log migrate -q t --fix-times
	sc-seal -q t
	sc-log read t --times >want
	serve server t
	prints want sc-sub "$url/t" --from 1 --until-end --times --retry 0
	sc-log trim t --before 60000
	prints want sc-sub "$url/t" --from 1 --until-end --times --retry 0
}

@test "a forked archive's rows end where the log's begin" {
	mkdir nas
	seq 3000 | sc-log append -q --create t
	sc-log backup -q t other/t
	seq 5001 8000 | sc-log append -q other/t
	sc-seal -q --force other/t --archive nas
	seq 3001 6000 | sc-log append -q t
	sc-log trim t --before 2000
	serve server t --archive nas
	agree --from 1 --retry 0 --times
	prints <(seq 6000) sc-sub "$url/t" --from 1 --until-end --payload --retry 0
}

@test "a damaged frame of the archive is not delivered" {
	local segment

	mkdir nas
	seq 100000 | sc-log append -q --create t
	sc-seal -q --force t --archive nas
	sc-log trim t --before 100000
	segment=$(find nas -name '*.zst')
	printf 'damage' | dd of="$segment" bs=1 seek=$(($(wc -c <"$segment") * 2 / 3)) conv=notrunc status=none
	serve server t
	agree --from 1 --retry 0 --times
	run -1 grep 'status 0' blocks
}

@test "archived rows cost the bytes of local ones, and times add little" {
	local before cost=()

	mkdir nas
	seq 200000 | awk '{ printf "[%d,%.0f,{\"price\":%d,\"id\":%d}]\n", $1, 1704067200e6 + int($1 / 10) * 1000, $1 * 7919 % 10007, $1 }' |
		sc-log append -q --create --mirror t
	sc-seal -q --force t --archive nas
	serve server t
	for options in '' --times '' --times; do
		((${#cost[@]} != 2)) || sc-log trim t --before 200000
		before=$(stream .bytes_out)
		# shellcheck disable=SC2086 # an option or none
		prints <(sc-log read t $options) sc-sub "$url/t" --from 1 --until-end $options
		cost+=($(($(stream .bytes_out) - before)))
	done
	((cost[1] * 10 <= cost[0] * 13 && cost[3] * 10 <= cost[2] * 13))
	((cost[2] <= cost[0] + 3 * 256 * 1024)) # it reads ahead before it knows the client
}

@test "a condition that fails inside a block stops at that row" {
	{ seq 3000 && echo '"x"' && seq 3000; } | sed 's/.*/{"n":&}/' | sc-log append -q --create t
	serve server t
	agree --from 1 --where '.n - 1 > 0' --payload -c cursor
	[[ $(tail -n 3 blocks | xargs) == '{n:3000} status 65 3000' ]]
	sc-sub "$url/t" --from 1 --where '.n - 1 > 0' --json 2>&1 >/dev/null | jq -e '.offset == 3001 and .undelivered == 1'
}

@test "a protocol with times has blocks too" {
	fill 1 --wire 5
	agree --from 1 --payload
	[[ $(wc -L <blocks) -gt 300000 ]]
	agree --from 1 -c cursor
	agree --from 1 --times
	agree --since '1 hour ago'
}

@test "sealed rows cross the wire compressed, and only to sc-sub" {
	local sent

	sc-log create t
	seq 30000 | sed 's/.*/{"symbol":"BTCUSD","side":"buy","n":&}/' | sc-log append -q t
	sc-seal -q --force t
	sc-log read t >want
	serve server t --wire 5
	sc-sub "$url/t" --from 1 --until-end | cmp - want
	sent=$(stream .bytes_out)
	((sent * 4 < $(wc -c <want)))
	stream '.messages_out == 30000'
	sc-capture -q "$url/t?offset=1&wire=1" --count 30001 | sed 1d | cmp - want
	(($(stream .bytes_out) - sent > $(wc -c <want)))
}

bytes_sent() { # COMMAND...: nearly all of them go to libwebsockets
	ASAN_OPTIONS=detect_leaks=0 strace -o calls -s0 -e trace=sendto "$@" >got
	awk '{ sum += $NF } END { print sum }' calls
}

@test "blocks bypass libwebsockets in sc-sub, but not in a capture" {
	local size

	strace -o /dev/null true || skip 'needs strace'
	sc-log create t
	seq -f '"%0100.0f"' 30000 | sc-log append -q t
	sc-log read t >want
	size=$(wc -c <want)
	serve server t
	(($(bytes_sent sc-sub "$url/t" --from 1 --until-end) < size / 2))
	cmp got want
	# The greeting, and eight blocks of at least 128 KiB.
	(($(bytes_sent sc-capture -q "$url/t?offset=1" --user-agent 'sc/0 blocks/1' --binary base64 --count 9) > 1024 * 1024))
}

@test "a finished replay leaves its turn for blocks to later ones" {
	local sent

	seq 3000 | sc-log append -q --create t
	sc-seal -q --force t
	serve server t
	sc-sub "$url/t" --from 1 --until-end >want
	sent=$(stream .bytes_out)
	((sent < $(wc -c <want)))
	for _ in {2..10}; do # eight get blocks at a time
		prints want sc-sub "$url/t" --from 1 --until-end
	done
	stream ".bytes_out == 10 * $sent"
}

# bats test_tags=release
@test "more subscribers than get blocks all get every row" {
	fill 2
	sc-sub -q "$url/t" --from 1 --until-end --user-agent other >want
	for i in {1..12}; do
		start "sub$i" bash -c 'sc-sub -q "$1" --from 1 --until-end | { until [[ -e go ]]; do sleep 0.1; done; cat >"$2"; }' \
			- "$url/t" "got$i"
	done
	touch go
	for i in {1..12}; do
		await "sub$i"
		cmp "got$i" want
	done
}

@test "a replay stops at a damaged frame with the same rows" {
	local segment

	fill 3
	segment=$(find t -name '*.zst' | head -n 1)
	printf 'damage' | dd of="$segment" bs=1 seek=$(($(wc -c <"$segment") * 2 / 3)) conv=notrunc status=none
	replay blocks --from 1 --retry 0
	replay frames --from 1 --retry 0 --user-agent other
	cmp blocks frames
	run -1 grep 'status 0' blocks
}

@test "a replay is exact although the server is killed, and the log sealed, in the middle of it" {
	local output

	sc-log create t
	add 4 1 300000
	serve server t --max-replay 1000000
	sc-sub -q "$url/t" --from 1 --until-end --user-agent other >want
	mkfifo rows
	exec {output}<>rows
	start sub bash -c 'exec sc-sub "$1" --from 1 --until-end --retry-wait 100ms >rows' - "$url/t"
	RANDOM=4
	for round in {1..4}; do
		head -c $((RANDOM * 100 + 1)) <&"$output" >>got
		stop server KILL
		((round != 2)) || sc-seal -q --force t
		ready server sc-serve t --max-replay 1000000 --listen "127.0.0.1:$port"
	done
	timeout 60 head -c $(($(wc -c <want) - $(wc -c <got))) <&"$output" >>got
	await sub
	cmp got want
	grep -q 'lost the connection' sub.err
}

# bats test_tags=release
@test "a killed subscriber resumes from its cursor, with or without blocks, and skips no row" {
	local agents output

	fill 5
	sc-sub -q "$url/t" --from 1 --until-end --user-agent other >want
	RANDOM=5
	for round in 1 2; do
		agents=()
		((round % 2)) || agents=(--user-agent other)
		mkfifo "rows$round"
		exec {output}<>"rows$round"
		start sub bash -c 'exec sc-sub "${@:2}" >"$1"' - "rows$round" "$url/t" --start earliest -c cursor "${agents[@]}"
		head -c $((RANDOM * 4 + 400000)) <&"$output" | sed '$d' >part
		wait_for cursor_is "$(tail -n 1 part | jq '.[0]')"
		stop sub KILL
		cat part >>got
	done
	sc-sub -q "$url/t" -c cursor --until-end >>got
	cmp got want
}

@test "a block that takes long to arrive is no silence" {
	sc-log create t
	seq 4000 | sed 's/.*/{"symbol":"BTCUSD","side":"buy","venue":"example","n":&}/' | sc-log append -q t
	serve server t
	peer link python3 "$SC_TESTS/lib/slow_link.py" "$port" 60000
	sc-sub "$url/t" --from 1 --until-end --until-idle 2s --idle 2s --retry 0 | cmp - <(sc-log read t)
}

# bats test_tags=release
@test "a subscriber that stalls in blocks within --max-backlog is dropped beyond it" {
	local pad output

	printf -v pad '%1000s' ''
	sc-log create t
	serve server t --max-backlog 25000 --ring 64M
	yes "\"$pad\"" | head -n 20000 | sc-log append -q t
	wait_for stream '.end_offset == 20001'
	mkfifo rows
	exec {output}<>rows
	start sub bash -c 'exec sc-sub "$1" --from 1 --read-ahead 0 >rows' - "$url/t"
	head -n 1 <&"$output" >first
	seq 30000 | sc-log append -q t
	wait_for stream '.dropped_slow == 1'
	stop sub KILL
}

# bats test_tags=release
@test "a long replay that fills its file resumes without repeating a row" {
	local agent

	sc-log create t
	seq -f '"%020.0f"' 150000 | sc-log append -q t
	sc-log read t >want
	serve server t
	for agent in '' --user-agent=frames; do
		echo 0 >cursor
		run -74 bash -c 'ulimit -f 4000 && exec sc-sub "$@" >got' - "$url/t" --cursor cursor --until-end ${agent:+"$agent"}
		sc-sub "$url/t" --cursor cursor --until-end >>got
		cmp got want
	done
}

# follow_both [OPTION...]: the subscribers "blocks" and "frames", once they have the row 1 of t and so are live.
follow_both() {
	start blocks sc-sub "$url/t" -q --start earliest -c blocks.cursor --retry-wait 100ms "$@"
	start frames sc-sub "$url/t" -q --start earliest -c frames.cursor --retry-wait 100ms --user-agent other "$@"
	echo '"first"' | sc-log append -q t
	wait_for lines blocks.out 1
	wait_for lines frames.out 1
}

# both_got_all [OPTION...]: each has printed what a replay in frames prints.
both_got_all() {
	local name

	sc-sub "$url/t" -q --from 1 --until-end --user-agent other "$@" >want
	for name in blocks frames; do
		wait_for cmp "$name.out" want
		stop "$name"
	done
	[[ $(head -n 1 blocks.cursor) == "$(head -n 1 frames.cursor)" ]]
}

@test "live rows are the same bytes with and without blocks" {
	sc-log create t
	serve server t
	follow_both
	rows 6 2 3000 >in
	printf '[4000,"%0300000d"]\n' 0 >>in
	rows 7 4001 9000 >>in
	sc-log append -q --mirror --sparse t <in
	both_got_all
	grep -q ufffd want
	(($(wc -l <want) < 8000)) # there are gaps
}

@test "live rows are the same bytes although the server is killed among them" {
	sc-log create t
	serve server t
	follow_both
	for round in 1 2 3; do
		rows "$round" $((round * 20000)) $((round * 20000 + 15000)) >append.in
		start append sc-log append -q --mirror --sparse t
		wait_for has blocks.out "[$((round * 20000)),"
		stop server KILL
		await append
		((ended == 0))
		ready server sc-serve t --listen "127.0.0.1:$port"
		sc-sub "$url/t" -q --from 1 --until-end >want
		wait_for cmp blocks.out want # it is live again
	done
	both_got_all
}

@test "an outage keeps its place inside a live block" {
	sc-log create t
	serve server t
	follow_both --outages
	PYTHONPATH=$SC_TESTS/books python3 -B -c 'import sys, recorders
for offset in (2, 50, 101):
    sys.stdout.buffer.write(recorders.outage_line("disconnect", 10 * offset, 10 * offset + 1, offset))' >t/outages.jsonl
	seq 2 101 >in
	sc-log append -q t <in
	both_got_all --outages
	[[ $(grep -A 1 sc_outage want | grep '^\[' | xargs) == '[2,2] [50,50] [101,101]' ]]
}

@test "a live burst is one block for a client that offers blocks, which gets no end mark" {
	local offer=(--user-agent 'sc/0 blocks/1') mark=(--header 'Sec-WebSocket-Protocol: streamcast.control.1') name

	sc-log create t
	serve server t
	start plain sc-capture -q "$url/t" --count 101
	start mark sc-capture -q "$url/t" --count 102 --subprotocol streamcast.control.1
	start blocks sc-capture -q "$url/t" --count 2 --binary base64 "${offer[@]}"
	start both sc-capture -q "$url/t" --count 2 --binary base64 "${offer[@]}" "${mark[@]}"
	wait_for stream '.subscribers == 4'
	seq 100 >in
	sc-log append -q t <in
	for name in plain mark blocks both; do
		await "$name"
		((ended == 0))
	done
	sc-log read t >want
	sed 1d plain.out | cmp - want
	sed 1d mark.out | cmp - <(echo '{"control":"replay_end","end_offset":1}' && cat want)
	for name in blocks both; do
		sed 1d "$name.out" | jq -r '.. | strings' | base64 -d | tail -c +11 | cmp - want
	done
}

# stall_live SERVER_OPTION...: "sub" is live, and then reads none of 10 MB, more than its socket holds.
# It is suspended, because the kernel may enlarge the socket of one that reads at all to 32 MiB.
stall_live() {
	sc-log create t
	serve server t --ping none "$@"
	start sub sc-sub "$url/t" --from 1
	echo 1 | sc-log append -q t
	wait_for lines sub.out 1
	stop sub STOP
	seq -f '"%01000.0f"' 10000 | sc-log append -q t
}

@test "a subscriber that stalls in a live block delays no other, and then gets every row" {
	stall_live
	sc-sub "$url/t" --from 1 --until-end >want
	stream '.messages_out < 2 * 10001'
	stop sub CONT
	wait_for cmp sub.out want
	stream '.dropped_slow == 0'
}

@test "a subscriber that stalls in a live block is dropped beyond --max-backlog" {
	stall_live --max-backlog 12000
	seq 15000 | sc-log append -q t
	wait_for stream '.dropped_slow == 1'
	stop sub KILL
}
