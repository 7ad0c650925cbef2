# sc-streams --shards: the command line, the subcommands and import.
# A directory serves as the bucket; tests/interop has the cases that need S3.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
}

teardown() {
	sc_teardown
}

node() { # NAME OPTION...: sets base
	local address

	address=127.0.0.1:$(free_port)
	ready "$1" sc-streams --store "$store" --listen "$address" --advertise "http://$address" --lease-ttl 1h "${@:2}" "$1"
	base=http://$address/v1/stream
}

request() { # PATH CURL-ARGUMENT...
	curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "${@:2}" "$base/$1"
}

responds() { # STATUS PATH
	[[ $(curl -s -o /dev/null -w '%{http_code}' "$base/$2") == "$1" ]]
}

owns() { # COUNT
	curl -fsS "${base%/v1/stream}/metrics" | grep -qx "sc_streams_shards_owned $1"
}

refused() { # STATUS TEXT ARGUMENT...
	run "-$1" timeout "$SC_WAIT_S" sc-streams "${@:3}"
	[[ ${#lines[@]} == 1 && $output == *"$2"* ]]
}

@test "the first node sets the shard count, which others adopt or must repeat" {
	serve=(--store "$store" --advertise http://127.0.0.1:1 --listen 127.0.0.1:0 cache)
	refused 64 'add --store' --shards 2 cache
	refused 64 '--shards' --shards 0 "${serve[@]}"
	refused 64 '256' --shards 257 "${serve[@]}"
	refused 64 'requires one shard' --shards 2 --subscriptions "${serve[@]}"
	[[ -z $(ls -A bucket) ]]
	node a --shards 3
	stop a
	find bucket -printf '%p %T@\n' >before
	refused 78 'it has 3 shards, not 1' --shards 1 "${serve[@]}"
	refused 78 'subscriptions require one' --subscriptions "${serve[@]}"
	find bucket -printf '%p %T@\n' | diff before -
	node b
	wait_for owns 3
}

@test "import divides a local store, and its forks keep their data and their sources' paths" {
	second=0000000000000000_0000000000000007
	ready local sc-streams --listen 127.0.0.1:0 data
	base=http://127.0.0.1:$port/v1/stream
	request source -X PUT -d one
	request source -d two -H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H 'Producer-Seq: 0'
	for i in {1..6}; do
		request "fork$i" -X PUT -d "$i" -H 'Stream-Forked-From: /v1/stream/source' -H 'Stream-TTL: 86400'
	done
	request nested -X PUT -H 'Stream-Forked-From: /v1/stream/fork1'
	request fork1 -X DELETE
	request large -X PUT -H 'Stream-Closed: true' --data-binary @<(head -c 200000 /dev/zero)
	sc-streams trim data /v1/stream/source "$second"
	sc-streams seal data /v1/stream/sealed
	stop local

	sc-streams import --store "$store" --shards 4 data
	same <(sc-streams ls --json data) <(sc-streams ls --json "$store")
	same <(sc-streams ls data /v1/stream/fork) <(sc-streams ls "$store" /v1/stream/fork)
	[[ $(sc-streams verify "$store") == '9 streams (1 gone)'* ]]
	sc-streams trim "$store" /v1/stream/fork2 "$second" # no node runs
	node a
	wait_for owns 4
	request source -d two -H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H 'Producer-Seq: 0' # a duplicate
	[[ $(request source; request fork2; request fork3; request nested) == twotwo2onetwo3onetwo1 ]]
	[[ $(request large | wc -c) == 200000 ]]
	run -22 request sealed/.1 -X PUT
	for name in source fork{2..6}; do
		request "$name" -X DELETE
	done
	responds 410 source
	request nested -X DELETE
	wait_for responds 404 source
	responds 404 fork1
}

@test "import refuses to divide a store with subscriptions" {
	ready local sc-streams --listen 127.0.0.1:0 --subscriptions data
	curl -fsS -X PUT -H 'Content-Type: application/json' -d '{"type":"pull-wake","pattern":"a/*","wake_stream":"w"}' \
		"http://127.0.0.1:$port/v1/stream/__ds/subscriptions/s"
	stop local
	refused 78 'subscriptions, which require one shard' import --store "$store" --shards 2 data
	[[ -z $(ls -A bucket) ]]
}

@test "verify reports a stream in the wrong shard, and a shard without a database" {
	node a --shards 2
	wait_for request s -X PUT
	stop a
	cd bucket/data/*
	mv 0 swapped
	mv 1 0
	mv swapped 1
	run -65 sc-streams verify "$store"
	[[ $output == *'its path belongs to shard'* ]]
	rm -r 0 1
	run -0 --separate-stderr sc-streams ls "$store"
	[[ -z $output && $stderr == *'/1'*'does not exist'* ]]
}
