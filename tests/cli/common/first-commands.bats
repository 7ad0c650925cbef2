#!/usr/bin/env bats
# Commands that are typed from the habits of other programs, and the advice that they get.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
}
teardown() { sc_teardown; }

says() { echo "$output" && [[ $output == *"$1"* ]]; }
servers=('sc-serve t' 'sc-broker --no-state' 'sc-streams streams')

@test "--port and --bind lead to --listen, in the programs that have it" {
	for server in "${servers[@]}"; do
		read -ra command <<<"$server"
		for option in --port --bind; do
			run -64 "${command[@]}" "$option" 9000
			says "use --listen :PORT, or --listen '*:PORT'"
		done
		ready server "${command[@]}" --listen :0
	done
	run -64 sc-sub --port 9000
	[[ $output != *listen* ]]
}

@test "--host with a wildcard warns that the server stays on loopback, unless --listen or -q is given" {
	isolated=(unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh)
	"${isolated[@]}" true || skip 'cannot create a network namespace'
	(umask 077 && echo 0123456789abcdef0123456789abcdef >token)
	warnings() { ready server "${isolated[@]}" "${command[@]}" "$@" && grep -cF "use --listen '*:PORT'" server.err; stop server; }
	for server in "${servers[@]}"; do
		read -ra command <<<"$server"
		[[ $(warnings --host 0.0.0.0) == 1 ]]
		has server.err 'listening on 127.0.0.1:'
		[[ $(warnings --host '[::]') == 1 && $(warnings --host 0.0.0.0 -q) == 0 && $(warnings --host example.org) == 0 ]]
		[[ $(warnings --host 0.0.0.0 --listen '*:0' --token-file token) == 0 ]]
		run -64 "${command[@]}" --host ::
		says "use --listen '*:PORT'"
	done
}

@test "a store in memory has no name while it is served, and begins empty after a kill" {
	ready server sc-streams --store memory --listen :0 --lease-ttl 5s
	has server.err 'nothing is kept'
	has server.err 'no effect without --store s3://'
	curl -fsS -X PUT --json 1 "127.0.0.1:$port/v1/stream/a"
	[[ $(curl -fsS "127.0.0.1:$port/v1/stream/a") == '[1]' ]]
	curl -fsS "127.0.0.1:$port/health"
	directory=$(grep -om 1 '/dev/shm/sc-streams\.[^/]*' "/proc/$pid/maps")
	stop server KILL
	[[ ! -e $directory && ! -e memory ]]
	ready server sc-streams --store memory --listen :0
	run -22 curl -fsS "127.0.0.1:$port/v1/stream/a"
	says 404
}

@test "it refuses what needs a directory or a cluster" {
	run -64 sc-streams --store memory streams
	says 'omit one of them'
	run -64 sc-streams --store memory --subscriptions
	says 'specify one in place of --store memory'
	run -64 sc-streams --store memory --advertise http://127.0.0.1:1
	run -64 sc-streams --store s3://bucket/streams
	says 'DIR is missing'
	ready server sc-streams streams --subscriptions --listen :0
}

@test "sc-sql explains a line of --outages, wherever it is" {
	outage='{"sc_outage":{"kind":"start","began":"2024-01-01T09:00:00Z","ended":"2024-01-01T09:00:40Z"}}'
	count() { sc-sql - --format json 'SELECT count(*) AS n FROM log'; }
	for input in "[1,1] $outage [2,2]" "$outage [1,1] [2,2]"; do
		tr ' ' '\n' <<<"$input" >in
		run -65 count <in
		says "omit --outages, or keep only the rows with grep '^\\['"
		[[ $(grep '^\[' in | count) == '{"n":2}' ]]
	done
	[[ $(count <<<"$outage") == '{"n":1}' ]]
	run -65 count <<<$'[1,1]\n{}'
	says 'its own operand'
}

@test "sc-sql advises a subdirectory if the allowed directory itself is refused" {
	copy() { sc-sql t --allow-dir "$1" "COPY (SELECT sc_offset % 2 AS x, msg FROM log) TO '$2' (FORMAT parquet, PARTITION_BY x)"; }
	mkdir out other
	run -77 copy out out
	says "such as 'out/parts'"
	copy out out/parts
	run -77 copy . .
	says "such as './parts'"
	run -77 copy out other
	says 'allow its directory with --allow-dir'
}
