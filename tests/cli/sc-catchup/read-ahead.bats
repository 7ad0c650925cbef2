#!/usr/bin/env bats
# Readers of an archive in S3 keep several requests in flight, which changes none of their results.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	s3_mock
	mkdir -p s3/bucket new
}

teardown() { sc_teardown; }

archive=s3://bucket/t

# make_archive COUNT ROWS: segments of ROWS rows, each of which compresses to about 1.5 KB.
make_archive() {
	echo '{"type":"object","properties":{"n":{"type":"integer"},"s":{"type":"string"}},"required":["n","s"]}' >schema.json
	sc-log create t --schema schema.json
	for ((n = 0; n < $1; n++)); do
		head -c $(($2 * 1500)) /dev/urandom | base64 -w 2000 | sed "s/.*/{\"n\":$n,\"s\":\"&\"}/" | sc-log append -q t
		sc-seal t --force -A s3/bucket
	done
	sc-catchup t >expected
	mapfile -t segments < <(ls s3/bucket/t/sealed)
}

requests() { grep -c "^GetObject .*/sealed/$1" s3.log; }

# hold N LATER: the response for segment N waits until segment LATER has been sent.
hold() {
	: >s3.log
	s3_rules "{\"hold\":{\"${segments[$1]}\":\"${segments[$2]}\"}}"
}

@test "a replay and a restore request later segments while an earlier one is outstanding" {
	make_archive 8 60
	hold 3 6
	timeout 20 sc-catchup "$archive" | cmp - expected
	hold 4 1
	timeout 20 sc-log restore new/t --archive s3://bucket
	sc-catchup --archive none new/t | cmp - expected
}

# bats test_tags=release
@test "a verification requests later segments too, and gives the hash of the local rows" {
	make_archive 8 60
	hold 3 6
	timeout 20 sc-log verify "$archive" --json >remote
	[[ $(jq -er .hash remote) == "$(sc-log verify t --json | jq -er .hash)" ]]
	hold 3 6
	timeout 20 sc-catchup --verify "$archive"
}

@test "a verification finds damage in a segment that was downloaded ahead" {
	make_archive 8 60
	printf damaged | dd of="s3/bucket/t/sealed/${segments[6]}" bs=1 seek=1000 conv=notrunc status=none
	hold 3 6
	run -65 timeout 20 sc-log verify "$archive"
	[[ $output == *"${segments[6]}"* ]]
}

# bats test_tags=release
@test "large segments are read and restored in chunks" {
	make_archive 3 1600
	sc-catchup "$archive" | cmp - expected
	sc-catchup "$archive" --from 900 --to 4000 | cmp - <(sed -n 900,4000p expected)
	sc-log restore new/t --archive s3://bucket
	sc-catchup --archive none new/t | cmp - expected
}

@test "one row, a short range and a selective filter download only what they need" {
	make_archive 8 60
	sc-catchup "$archive" --count 1 | cmp - <(head -1 expected)
	[[ $(requests "") == 2 ]]
	sc-catchup "$archive" --to 180 | cmp - <(head -180 expected)
	run -1 requests "${segments[3]}"
	: >s3.log
	sc-catchup "$archive" --where '.n == 2' | cmp - <(sed -n 121,180p expected)
	# Every tail, and the rest of one segment.
	[[ $(grep /sealed/ s3.log | grep -vc ' 65536 ') == 1 ]]
}

@test "a request that fails, is cut short or hangs ahead of the reader changes nothing" {
	make_archive 6 10
	for fault in deny cut hang; do
		s3_rules "{\"first_read\":{\"${segments[3]}\":\"$fault\"}}"
		timeout 20 sc-catchup "$archive" >got 2>errors
		cmp got expected
		[[ ! -s errors ]]
	done
}

@test "an unreadable segment is reported after the rows before it, and only if it is reached" {
	make_archive 6 10
	s3_rules "{\"cold\":\"${segments[4]}\"}"
	run -78 --separate-stderr sc-catchup "$archive"
	[[ $output == "$(head -40 expected)" && $stderr == *"${segments[4]}"* ]]
	run -0 sc-catchup "$archive" --count 35
	[[ $output == "$(head -35 expected)" ]]
}

# bats test_tags=release
@test "shipped rows are read ahead too" {
	sc-log create t
	for row in {1..6}; do
		sc-log append -q t <<<"$row"
		sc-seal t -A s3/bucket --age none --ship
	done
	mapfile -t segments < <(ls s3/bucket/t/journal)
	hold 2 4
	timeout 20 sc-catchup "$archive" | cmp - <(sc-catchup t)
}

@test "a segment that gets another ETag after its tail was downloaded is opened again" {
	make_archive 5 60
	s3_rules "{\"hold\":{\"${segments[2]}\":\"proceed\"}}"
	start reader sc-catchup "$archive" --where '.n == 4'
	wait_for requests "${segments[4]}"
	s3_rules '{"encrypted":true}'
	echo proceed >>s3.log
	await reader
	tail -60 expected | cmp - reader.out
	[[ ! -s reader.err ]]
}

@test "a stalled request still ends at a signal or at the time limit" {
	make_archive 5 10
	s3_rules "{\"hold\":{\"${segments[2]}\":\"never\"}}"
	start reader sc-catchup "$archive"
	wait_for requests "${segments[4]}"
	kill -TERM "$pid"
	await reader
	run -80 --separate-stderr sc-catchup "$archive" --retry-for 1s
	[[ $output == "$(head -20 expected)" && $stderr == *"${segments[2]}"* ]]
}
