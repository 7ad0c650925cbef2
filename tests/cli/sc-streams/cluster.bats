# sc-streams --store: the command line, a node's life cycle, the subcommands and import.
# A directory serves as the bucket; tests/interop has the cases that need S3.
# A node stops serving a store that was restored or deleted.
# shellcheck disable=SC2030,SC2031,SC2154 # every test sets base itself, and the helpers set variables

load ../../lib/common
load ../../interop/clock

setup() {
	sc_setup
	mkdir bucket
	store=file://$PWD/bucket
	second=0000000000000000_0000000000000007
}

teardown() {
	sc_teardown
}

needs_slatedb() {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
}

node() { # NAME OPTION...: sets base
	local address

	address=127.0.0.1:$(free_port)
	ready "$1" sc-streams --store "$store" --listen "$address" --advertise "http://$address/" "${@:2}" "$1"
	base=http://$address/v1/stream
}

request() { # PATH CURL-ARGUMENT...
	curl -fsS -m "$SC_WAIT_S" -H 'Authorization: Bearer secret-of-the-admin' -H 'Content-Type: text/plain' "${@:2}" "$base/$1"
}

fill() {
	wait_for request s -X PUT -d one
	wait_for request s -d two -H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H 'Producer-Seq: 0'
}

reads() { # TEXT
	[[ $(request 's?offset=-1') == "$1" ]]
}

refused() { # STATUS TEXT ARGUMENT...
	run "-$1" timeout "$SC_WAIT_S" sc-streams "${@:3}"
	[[ ${#lines[@]} == 1 && $output == *"$2"* ]]
}

@test "a wrong command line or a missing library gives one error and writes nothing" {
	refused 64 '--store requires --advertise' --store "$store" a
	refused 64 'add --store' --advertise http://127.0.0.1:1 a
	refused 64 'not a valid http' --store "$store" --advertise 127.0.0.1:1 a
	refused 64 'only a host and a port' --store "$store" --advertise http://127.0.0.1:1/v1 a
	refused 64 'wildcard' --store "$store" --advertise http://0.0.0.0:1 a
	refused 64 's3://BUCKET/PREFIX' --store bucket --advertise http://127.0.0.1:1 a
	refused 64 'DIR or URL is missing' ls
	refused 64 '--store is missing' import a
	SC_SLATEDB=$PWD/missing.so refused 78 missing.so --store "$store" --advertise http://127.0.0.1:1 a
	[[ ! -e a && -z $(ls -A bucket) ]]
}

@test "SIGTERM hands the streams and subscription keys to a standby without waiting for the lease" {
	needs_slatedb
	node a --lease-ttl 1h --subscriptions
	fill
	keys=$(request __ds/jwks.json)
	node b --lease-ttl 1h --subscriptions
	reads onetwo
	stop a
	[[ $ended == 0 ]]
	wait_for reads onetwo
	[[ $(request __ds/jwks.json) == "$keys" ]]
	refused 78 "add --store $store" --listen 127.0.0.1:0 a
	refused 78 "add --store $store" ls a
}

@test "subcommands leave the owner in place, and work without one" {
	needs_slatedb
	refused 66 'no store.json' ls "$store"
	refused 66 'no store.json' seal "$store" /v1/stream/g
	echo secret-of-the-admin >token
	echo admin secret-of-the-admin >tokens
	node a --lease-ttl 1h -T tokens
	fill
	[[ $(sc-streams ls --store "$store") == '/v1/stream/s '* ]]
	[[ $(sc-streams verify --store "$store" a) == *'2 messages'* ]]
	refused 77 --token-file trim "$store" /v1/stream/s "$second"
	refused 66 /v1/stream/x trim -T token "$store" /v1/stream/x "$second"
	refused 79 _0000000000000014 trim -T token "$store" /v1/stream/s "${second%07}99"
	sc-streams trim -T token "$store" /v1/stream/s "$second"
	sc-streams seal -T token "$store" /v1/stream/g
	reads two
	[[ $(jq .epoch bucket/leases/0) == 1 ]]
	stop a
	sc-streams seal "$store" /v1/stream/h
	node a --lease-ttl 1h
	request i/.1 -X PUT
	run -22 request g/.1 -X PUT
	run -22 request h/.1 -X PUT
}

@test "import copies a stopped local store, once" {
	needs_slatedb
	ready local sc-streams --listen 127.0.0.1:0 --subscriptions data
	base=http://127.0.0.1:$port/v1/stream
	fill
	keys=$(request __ds/jwks.json)
	refused 75 'stop it first' import --store "$store" data
	stop local
	refused 78 'sc-streams import' --store "$store" --advertise http://127.0.0.1:1 data
	[[ $(sc-streams import --json --store "$store" data | jq .messages) == 2 ]]
	refused 73 'already exists' import --store "$store" data
	node a --lease-ttl 1h --subscriptions
	fill # duplicates
	reads onetwo
	[[ $(request __ds/jwks.json) == "$keys" ]]
}

@test "a paused owner becomes a standby and then the owner again, and trim outwaits a dead one" {
	needs_slatedb
	node a --lease-ttl 2s
	first=$base
	fill
	node b --lease-ttl 1h
	stop a STOP
	wait_for has b.err 'owner: serving'
	request s -d three
	stop a CONT
	wait_for has a.err 'standby: the owner is'
	stop b
	base=$first
	wait_for reads onetwothree
	stop a KILL
	sc-streams trim "$store" /v1/stream/s "$second"
	[[ $(sc-streams ls "$store") == *trimmed ]]
}

@test "a node whose store was deleted stops serving and reports it" {
	needs_slatedb
	node a --lease-ttl 2s
	fill
	stop a STOP
	rm bucket/store.json bucket/leases/0
	stop a CONT
	wait_for has a.err 'no store.json'
	run -22 curl -fs "${base%/v1/stream}/health"
	running a
}

# Node b is a standby, and its owner is dead but has a lease of an hour. Sets reused to the owner's address.
lose_owner() {
	node a --lease-ttl 1h
	fill
	reused=127.0.0.1:$port
	node b --forward-timeout 500ms
	stop a KILL
}

responds() { # STATUS PATH CURL-ARGUMENT...
	[[ $(request "$2" "${@:3}" -o /dev/null -w '%{http_code}') == "$1" ]]
}

@test "a server of another store at the owner's address refuses forwarded requests, trim and seal" {
	needs_slatedb
	lose_owner
	mkdir other
	ready c sc-streams --store "file://$PWD/other" --listen "$reused" --advertise "http://$reused" c
	responds 503 new -X PUT -d lost
	responds 503 s
	wait_for has b.err 'not a node of this store'
	start seal sc-streams seal "$store" /v1/stream/g
	wait_for has seal.err 'is unavailable'
	base=http://$reused/v1/stream responds 404 new
	base=http://$reused/v1/stream wait_for request g/.1 -X PUT

	stop c
	ready c sc-streams --listen "$reused" local
	responds 503 new -X PUT -d lost
	[[ -z $(sc-streams ls local) ]]
}

@test "a standby relays only responses that name its store" {
	needs_slatedb
	lose_owner
	mkdir -p www/v1/stream
	echo foreign >www/v1/stream/s
	start web python3 -m http.server --bind 127.0.0.1 --directory www "${reused#*:}"
	wait_for curl -fs "http://$reused/"
	responds 503 s
	wait_for has b.err 'not a node of this store'
}

@test "a node whose clock is behind the last commit reports it, and leaves the store to one whose clock is not" {
	local address

	needs_slatedb
	shift_clock 3600
	address=127.0.0.1:$(free_port)
	ready a "${with_clock[@]}" sc-streams --store "$store" --listen "$address" --advertise "http://$address" a
	base=http://$address/v1/stream fill
	stop a
	node b --lease-ttl 2s
	wait_for has b.err "this machine's clock is behind its last commit"
	run -22 curl -fs "${base%/v1/stream}/health"
	shift_clock 3600
	ready a "${with_clock[@]}" sc-streams --store "$store" --listen "$address" --advertise "http://$address" --lease-ttl 2s a
	wait_for request s -d three -H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H 'Producer-Seq: 1'
	wait_for reads onetwothree
}

lease_after() { # SEQUENCE: every lease in the bucket was written more often
	jq -es --argjson n "$1" 'all(.sequence > $n)' bucket/leases/[0-9]*
}

@test "an owner whose store is restored from a backup stops serving until it is restarted" {
	local shards

	needs_slatedb
	for shards in 1 2; do
		rm -rf a backup bucket/*
		node a --lease-ttl 2s --shards "$shards"
		fill
		stop a STOP
		cp -a bucket backup
		stop a CONT
		wait_for request s -d three
		wait_for lease_after "$(jq -s 'map(.sequence) | max + 1' backup/leases/[0-9]*)"
		stop a STOP
		rm -r bucket
		cp -a backup bucket
		stop a CONT
		wait_for has a.err 'its lease went back'
		wait_for responds 503 ../../health
		responds 503 s -d four
		stop a
		has a.err 'repeat the restore'
		rm -r bucket
		cp -a backup bucket
		node a --lease-ttl 2s
		wait_for reads onetwo
		stop a
	done
}

@test "an owner stops serving when store.json is deleted, even if it can still renew its lease" {
	needs_slatedb
	node a --lease-ttl 2s
	fill
	mv bucket/store.json .
	wait_for has a.err 'no store.json'
	wait_for responds 503 ../../health
	responds 503 s -d three
	mv store.json bucket
	wait_for reads onetwo
}
