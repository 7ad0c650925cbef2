#!/usr/bin/env bats
# sc-pub does not report a planned reconnect, unless an attempt to connect fails.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

events() { jq -r .event "$1" | uniq | xargs; }

@test "streamcast: a failure after adopting the server's epoch is reported" {
	local greeting='{"streamcast":1,"stream":"t","end_offset":1,"durable":true,"producer":{"epoch":7,"seq":0}}'

	start peer python3 "$SC_TESTS/lib/peer.py" text "$greeting" \
		next http $'HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n'
	wait_for lines peer.out 1
	start pub sc-pub --producer p --events 1 "ws://127.0.0.1:$(head -1 peer.out)/t"
	wait_for has pub.err 'trying again'
	stop pub
	[[ $(events pub.out) == 'connected failed' ]]
}

@test "Durable Streams: an outage that begins on an idle connection is reported, and so is its end" {
	ready server sc-streams --listen 127.0.0.1:0 data
	hold pub
	start pub sc-pub --create application/json --events 8 "http://127.0.0.1:$port/v1/stream/a" 8>events.json
	say pub 1
	wait_for lines pub.out 1
	stop server
	wait_for has pub.err 'trying again'
	ready server sc-streams --listen "127.0.0.1:$port" data
	say pub 2
	wait_for lines pub.out 2
	[[ $(events events.json) == 'connected failed connected' ]]
}

@test "a retired stream ends a publisher without a reconnect, and keeps its subscribers" {
	sc-log create rows
	serve server --publish rows
	start sub sc-sub --from earliest "$url/rows"
	hold pub
	start pub sc-pub --producer p --bare "$url/rows"
	say pub 1
	wait_for lines pub.out 1
	sc-log retire rows
	say pub 2
	await pub
	[[ $ended -eq 79 ]]
	has pub.err 'sc-log revive'
	run -79 sc-pub "$url/rows" <<<3
	[[ $output == *retired* ]]
	sc-log revive rows
	wait_for sc-pub "$url/rows" </dev/null
	sc-pub "$url/rows" <<<4
	wait_for lines sub.out 2
	[[ $(<sub.out) == $'[1,1]\n[2,4]' ]]
}
