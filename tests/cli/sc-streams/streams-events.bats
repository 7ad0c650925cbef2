#!/usr/bin/env bats
# Server-sent events of sc-streams resume after Last-Event-ID.

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log append -q --create t <<<1
	ready server sc-streams -l :0 d --log t=t --sse 1ms
	request 201 /v1/stream/s -X PUT -H 'Content-Type: application/json' -d 1
}

teardown() { sc_teardown; }

# resumes NAME OFFSET COMMAND...: COMMAND appends its input while the reader is disconnected.
resumes() {
	local target="/v1/stream/$1?offset=$2&live=sse" id

	request 200 "$target"
	[[ $(grep -c '^id: ' body) == "$(grep -c '^event: ' body)" ]]
	id=$(sed -n 's/^id: //p' body | uniq)
	has body "\"streamNextOffset\":\"$id\""
	"${@:3}" <<<2
	request 200 "$target" -H "Last-Event-ID: $id"
	[[ $(grep '^data:\[' body) == 'data:[2]' ]]
}

@test "a reconnection neither repeats nor skips messages of a stream or a log" {
	for offset in -1 now; do
		resumes s "$offset" request 204 /v1/stream/s -H 'Content-Type: application/json' -d @-
		resumes t "$offset" sc-log append -q t
	done
}

@test "an invalid Last-Event-ID is refused, and other reads ignore the header" {
	request 400 '/v1/stream/s?offset=-1&live=sse' -H 'Last-Event-ID: 7'
	has body 'Last-Event-ID is not an offset'
	[[ $(header Access-Control-Allow-Headers) == *Last-Event-ID* ]]
	request 200 '/v1/stream/s?offset=-1' -H 'Last-Event-ID: 0000000000000000_0000000000000005'
	[[ $(<body) == '[1]' ]]
}
