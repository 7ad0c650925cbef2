#!/usr/bin/env bats
# --commit-interval without a store. The program's monotonic clock stands still, so an interval ends only
# when the test says so.
# A row that waits for the interval is neither readable nor acknowledged.
# shellcheck disable=SC2154 # bats sets stderr, and the library url, port and ended

load ../../lib/common
load ../../lib/capture

setup() {
	sc_setup
	sc-log create t
	printf '\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0' >clock
	frozen=(env "SC_CLOCK_FILE=$PWD/clock" "LD_PRELOAD=$SC_BUILD/fault/clock.so"
		"ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0")
	interval=--commit-interval=50ms
}
teardown() {
	thaw
	sc_teardown
}

thaw() { head -c 16 /dev/zero 1<>clock; }
now() { date +%s%6N; }
holds() { [[ $(sc-log read t --payload | xargs) == "$*" ]]; }
time_of() { sc-log read t --times --from "$1" --to "$1" | cut -d, -f2; }
is_queued() { curl -s "http://127.0.0.1:$port/metrics" | grep -qE "^sc_[a-z_]*$1(\{.*\})? [1-9]"; }

# A capture has stored row 1 and holds the rows 2 and 3, of which it has received the first at `between`.
capture_three() {
	feed text 1 want 2 text 2 want 3 run 'date +%s%6N >between; sleep 0.01' text 3 next text 4
	start capture "${frozen[@]}" sc-capture "$url" --log t "$interval" --reply '"seen \(.)"' --reply-stored '"stored \(.)"'
	wait_for has feed.out 'got seen 3'
	holds 1
	saw 'got stored' 1
}

@test "sc-log append commits the first row, a full batch and the end of input at once" {
	hold append
	start append "${frozen[@]}" sc-log append t "$interval" --batch-rows 3
	say append 1
	wait_for lines append.out 1
	seq 2 5 >append.in
	wait_for lines append.out 4
	holds 1 2 3 4
	before=$(now)
	close_input append
	await append
	holds 1 2 3 4 5
	(($(time_of 5) < before))
}

@test "sc-log append commits when the interval ends, and at a stop signal" {
	hold append
	start append "${frozen[@]}" sc-log append t "$interval" --skip-bad bad
	say append 1
	wait_for holds 1
	say append 2 '{'
	wait_for lines bad 1
	holds 1
	printf '\0\0\0\0\0\0\0\0\0\0\1' 1<>clock # 65 ms later
	wait_for holds 1 2
	say append 3 '{'
	wait_for lines bad 2
	holds 1 2
	stop append
	holds 1 2 3
}

@test "a waiting row survives a migration, and follows another writer without a warning" {
	hold append
	start append "${frozen[@]}" sc-log append t "$interval" --batch-rows 2
	say append '{"n":1}'
	wait_for lines append.out 1
	seq -f '{"n":%g}' 2 4 >append.in
	wait_for lines append.out 3
	sc-log migrate t --schema - <<<'{"properties":{"n":{"type":"integer"}},"required":["n"]}'
	sc-log append t <<<'{"n":5}'
	close_input append
	await append
	[[ $(tail -n 1 append.out) == '[5,{"n":4}]' && ! -s append.err ]]
	(($(time_of 5) == $(time_of 4)))
}

@test "a commit with many times is one write" {
	for i in {1..50}; do echo "[$i,$((1700000000000000 + i)),$i]"; done >in
	ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -P t/journal/*.journal -e trace=pwrite64 sc-log append -q --mirror t <in
	(($(grep SCJBLK trace | grep -vcF ', 0) =') == 1)) # the anchor is at 0
	prints in sc-log read t --times
}

@test "sc-capture keeps the time of each message, and replies after the commit" {
	capture_three
	before=$(now)
	thaw
	wait_for has feed.out 'got stored 3'
	holds 1 2 3
	(($(time_of 2) < $(<between) && $(<between) < $(time_of 3) && $(time_of 3) < before))
}

@test "sc-capture does not wait after a stop signal" {
	capture_three
	kill "$pid"
	wait_for has feed.out 'got stored 3'
	holds 1 2 3
}

@test "sc-capture does not wait with a full batch" {
	printf '"%0100000d"\n' {1..15} >large
	feed text 1 want 1 file large
	start capture "${frozen[@]}" sc-capture "$url" --log t "$interval" --reply-stored 1
	wait_for eval 'sc-log info --json t | jq -e ".rows > 10"'
}

@test "what a killed capture held lies inside an outage" {
	capture_three
	stop capture KILL
	capture --log t "$interval" -n 1
	holds 1 4
	read -r began ended < <(jq -r 'select(.next_offset == 2) | .began + " " + .ended' t/outages.jsonl)
	(($(date -d "$began" +%s%6N) == $(time_of 1) && $(date -d "$ended" +%s%6N) > $(<between)))
}

@test "sc-serve holds a publisher's rows, and acknowledges them before it stops" {
	ready server "${frozen[@]}" sc-serve t --listen 127.0.0.1:0 --publish "$interval"
	sc-pub "ws://127.0.0.1:$port/t" <<<1
	echo 2 >pub.in
	start pub sc-pub "ws://127.0.0.1:$port/t"
	wait_for is_queued publish_queued_bytes
	holds 1
	[[ ! -s pub.out ]]
	before=$(now)
	stop server
	await pub
	[[ $ended == 0 && $(<pub.out) == '[2,2]' ]]
	(($(time_of 2) < before))
}

@test "sc-serve does not wait with a publisher that may send no more" {
	ready server "${frozen[@]}" sc-serve t --listen 127.0.0.1:0 --publish "$interval"
	sc-pub "ws://127.0.0.1:$port/t" <<<1
	seq 2 65 >pub.in
	start pub sc-pub "ws://127.0.0.1:$port/t" --batch 1 --window 64
	wait_for holds {1..65}
}

@test "sc-streams holds a write until the batch is full or it stops" {
	ready server "${frozen[@]}" sc-streams data --listen 127.0.0.1:0 "$interval" --max-inflight-stream 64K
	set -- curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "http://127.0.0.1:$port/v1/stream/s"
	"$@" -X PUT
	"$@" -d "$(printf %040000d 0)"
	start post "$@" -d held
	wait_for is_queued inflight_requests
	(($("$@" | wc -c) == 40000))
	stop server
	await post
	((ended == 0))
}

@test "sc-sub waits at its end time for the rows that wait for their commit" {
	sc-log create late
	serve server late
	hold writer
	start writer sc-log append late --commit-interval 5s
	say writer 1
	wait_for lines writer.out 1
	say writer 2
	end=$((${EPOCHREALTIME/./} + 3000000))
	sc-sub "$url/late" --from 1 --until "$end" >got
	wait_for lines writer.out 2
	same <(sc-log read late --until "$end") got
}

@test "an outage ends exactly at a row that came with the handshake" {
	feed early 1
	capture --log t "$interval" -n 1
	(($(date -d "$(jq -r .ended t/outages.jsonl)" +%s%6N) == $(time_of 1)))
}
