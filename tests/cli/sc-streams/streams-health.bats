#!/usr/bin/env bats
# A problem of sc-streams shows in /health, the metrics and the log, and ends with its cause, without a client's help.
# shellcheck disable=SC2154 # common.bash sets port, pid and ended

load ../../lib/common
load ../../lib/http

setup() { sc_setup; }
teardown() { sc_teardown; }

write() { request "$1" "/v1/stream/$2" -H 'Content-Type: text/plain' "${@:3}"; } # STATUS NAME CURL-ARGUMENT...
metric() { request 200 /metrics && grep -qE "^sc_streams_$1\$" body; }

reports() { # STATUS KIND TEXT
	request "$1" /health
	has body "$3"
	metric "finding.kind=\"$2\",severity=\"critical\". 1"
	metric 'health 2'
	wait_for has server.err "health: critical: $3"
}

recovers() {
	wait_for has server.err 'health: ok'
	request 200 /health
	[[ $(<body) == ok ]]
	metric 'health 0'
	metric 'store_ok 1'
}

# on_small_disk [COMMAND]: COMMAND runs before the server. Sets disk.
on_small_disk() {
	[[ $("$SC_TESTS/lib/own-mounts.sh" readlink /proc/self/ns/mnt) != "$(readlink /proc/self/ns/mnt)" ]] ||
		skip "cannot create a mount namespace"
	mkdir disk
	ready server "$SC_TESTS/lib/own-mounts.sh" sh -c "mount -t tmpfs -o size=16m sc-test disk && ${1:-:} && exec \"\$@\"" sh \
		sc-streams -l :0 disk/s
	disk=/proc/$pid/cwd/disk
}

fill_store() {
	head -c 1000000 /dev/zero >message
	write 201 s -X PUT
	while write 204 s --data-binary @message; do :; done
	has headers ' 503 '
}

commits() { request 200 /metrics >/dev/null && sed -n 's/^sc_streams_commits_total //p' body; }
commits_exceed() { (($(commits) > $1)); }

@test "a full disk is a problem until space is freed" {
	on_small_disk 'fallocate -l 8m disk/ballast'
	fill_store
	reports 503 disk 'the disk is full'
	wait_for commits_exceed $(($(commits) + 1)) # of the server's own probes
	metric 'store_ok 0'
	rm "$disk/ballast"
	recovers
	write 204 s --data-binary @message
}

# bats test_tags=release
@test "a full disk is a problem until a stream is deleted" {
	on_small_disk
	fill_store
	reports 503 disk 'the disk is full'
	write 204 s -X DELETE
	recovers
	write 201 s -X PUT --data-binary @message
}

@test "a server that starts on a full disk reports it before any write" {
	on_small_disk 'fallocate -l 15400k disk/ballast'
	reports 503 disk 'the disk is full'
	rm "$disk/ballast"
	recovers
}

# Overwrites the length that is stored before a message of the stream s, and reads it.
read_damaged_stream() {
	local at

	ready server sc-streams -l :0 d
	write 201 other -X PUT -d intact
	write 201 s -X PUT -d a-message-to-damage
	end=$(header Stream-Next-Offset)
	stop server
	for at in $(grep -abo a-message-to-damage d/streams.mdb | cut -d: -f1); do
		printf zzzz | dd of=d/streams.mdb bs=1 seek=$((at - 4)) conv=notrunc status=none
	done
	ready server sc-streams -l :0 d
	request 503 /v1/stream/s
	request 200 /v1/stream/other
	reports 200 unreadable 'a stream cannot be read'
	run -65 sc-streams verify d
	metric 'health 2'
}

@test "a corrupt stream is a problem until it is deleted" {
	read_damaged_stream
	write 204 s -X DELETE
	recovers
}

# bats test_tags=release
@test "a corrupt stream is a problem until it is trimmed" {
	read_damaged_stream
	sc-streams trim d /v1/stream/s "$end"
	recovers
}

@test "a reader of a log waits at a hole until sc-seal has repaired it" {
	mkdir archive
	for row in 1 2 3; do
		sc-log append -q --create t <<<$row
		sc-seal t --force --archive archive
	done
	rm t/sealed/*02-*
	ready server sc-streams -l :0 d --log t=t
	request 503 '/v1/stream/t?offset=0000000000000000_0000000000000001'
	[[ $(header Retry-After) == 1 ]]
	start reader sc-sub "http://127.0.0.1:$port/v1/stream/t" --start earliest --until-end --payload
	reports 200 unreadable 'a stream cannot be read'
	run -65 sc-log verify t
	sc-seal t --archive archive
	recovers
	await reader
	[[ $ended -eq 0 && $(<reader.out) == "$(seq 3)" ]]
}

@test "a node exports the metrics of SlateDB" {
	[[ -f $SC_SLATEDB ]] || skip "needs SlateDB"
	local node=(sc-streams -l :0 --store "file://$PWD/bucket" --advertise http://127.0.0.1:1 cache) name

	mkdir bucket
	ready server "${node[@]}"
	write 201 s -X PUT -d one
	ready server "${node[@]}"
	write 204 s -d two
	request 200 /v1/stream/s
	for name in l0_ssts {flushed_bytes,requests,block_cache_{hits,misses},disk_cache_{reads,hits}}_total; do
		wait_for metric "slatedb_$name.shard=\"0\". [1-9][0-9]{0,6}"
	done
	metric 'health 0'
}
