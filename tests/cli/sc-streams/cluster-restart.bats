# After a kill, a node reclaims its leases only with proof that their holder is dead.
# The leases last an hour, so a node that serves has not waited for them.
# shellcheck disable=SC2154 # the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() {
	replication_setup
	python3 -c 'import os; os.setxattr(".", "user.test", b"")' || skip "the file system has no extended attributes"
}

teardown() { sc_teardown; }

streams() { # NAME DIRECTORY OPTION...: each has another address; sets base
	local address

	address=127.0.0.1:$(free_port)
	ready "$1" sc-streams --store "$store" --listen "$address" --advertise "http://$address" --lease-ttl 1h "${@:3}" "$2"
	base=http://$address
}

request() { # STREAM CURL-ARGUMENT...
	curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "${@:2}" "$base/v1/stream/$1"
}

metric() { # NAME VALUE
	curl -fsS -m "$SC_WAIT_S" "$base/metrics" | grep -x "sc_streams_$1 $2"
}

has_no_proof() { # NAME DIRECTORY
	streams "$1" "$2"
	wait_for has "$1.err" 'standby: '
	[[ $(jq .epoch bucket/leases/0) == 1 ]]
	stop "$1"
}

@test "a killed node reclaims its lease, but not from a copy of its directory or after a reboot" {
	streams first a
	wait_for request s -X PUT -d one
	stop first KILL
	cp -a a copy
	has_no_proof copied copy
	SC_BOOT_ID=next has_no_proof rebooted a
	streams second a
	wait_for request s -d two
	[[ $(request s) == onetwo ]]
	run ! has second.err standby
}

@test "a paused node keeps its lease although its lock file or its directory is replaced" {
	streams first a
	wait_for request s -X PUT -d one
	stop first STOP
	rm a/serving
	has_no_proof unlocked a
	cp -al a linked
	has_no_proof linked linked
	rm -r a
	cp -a linked a
	has_no_proof recreated a
	stop first KILL
}

# bats test_tags=release
@test "a killed node reclaims all its shards, also at another address" {
	streams first a --shards 4
	for name in {a..h}; do wait_for request "$name" -X PUT -d "$name"; done
	wait_for metric shards_owned 4
	stop first KILL
	streams second a
	wait_for metric shards_owned 4
	wait_for metric nodes 1
	for name in {a..h}; do [[ $(request "$name") == "$name" ]]; done
}

@test "a killed node reclaims only its own shards" {
	streams first a --shards 4
	streams other b
	wait_for metric shards_owned 2
	stop other KILL
	kept=$(grep -LF "\"$base\"" bucket/leases/?)
	before=$(xargs cat <<<"$kept")
	streams again b
	wait_for metric shards_owned 2
	[[ $(xargs cat <<<"$kept") == "$before" ]]
}

@test "a log's writer reclaims the lease of a killed leader of the same replica, but not of a paused one" {
	hold first
	start first sc-log append --create --store "$store" --lease-ttl 1h a/t
	say first 1
	wait_for lines first.out 1
	stop first STOP
	node a
	wait_for has a.err 'standby: the leader is'
	stop a
	stop first KILL
	cp -a a b
	node b
	wait_for has b.err 'standby: the leader is'
	stop b
	[[ $(timeout "$SC_WAIT_S" sc-log append --store "$store" a/t <<<2) == '[2,2]' ]]
}
