#!/usr/bin/env bats
# ETags, stream ids and event ids let a client resume without stale or missing data.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

recreate_log() {
	rm -r t
	sc-log create t
	seq 4 6 | sc-log append -q t
}

@test "sc-streams: ETags and stream ids survive a restart and differ between stores" {
	ready server sc-streams one -l :0
	request 201 /v1/stream/a -X PUT -d aaaa
	request 200 /v1/stream/a
	etag=$(header ETag) id=$(header Sc-Stream-Id)
	ready server sc-streams two -l :0
	request 201 /v1/stream/a -X PUT -d bbbb
	request 200 /v1/stream/a -H "If-None-Match: $etag"
	[[ $(<body) == bbbb && $(header Sc-Stream-Id) != "$id" ]]
	ready server sc-streams one -l :0 --long-poll 1ms --sse 1ms
	request 304 /v1/stream/a -H "If-None-Match: $etag"
	request 200 /v1/stream/a -I
	[[ $(header Sc-Stream-Id) == "$id" ]]
	request 204 '/v1/stream/a?offset=now&live=long-poll'
	[[ $(header Sc-Stream-Id) == "$id" ]]
	request 200 '/v1/stream/a?offset=now&live=sse'
	[[ $(header Sc-Stream-Id) == "$id" ]]
}

@test "sc-streams: a stream created after restoring a backup has new ETags" {
	ready server sc-streams d -l :0
	stop server
	cp -a d backup
	ready server sc-streams d -l :0
	request 201 /v1/stream/a -X PUT -d aaaa
	request 200 /v1/stream/a
	etag=$(header ETag)
	ready server sc-streams backup -l :0
	request 201 /v1/stream/a -X PUT -d bbbb
	request 200 /v1/stream/a -H "If-None-Match: $etag"
}

@test "sc-streams: a recreated log ends live reads and has new ETags" {
	ready server sc-streams d -l :0 --log t=t --sse 1h
	request 200 /v1/stream/t
	etag=$(header ETag)
	start live curl -sN "http://127.0.0.1:$port/v1/stream/t?offset=now&live=sse"
	wait_for has live.out upToDate
	recreate_log
	request 200 /v1/stream/t -H "If-None-Match: $etag"
	[[ $(<body) == '[4,5,6]' && $(header Sc-Stream-Id) == "$(jq -r .stream_id t/log.json)" ]]
	await live
}

@test "sc-serve: a recreated log ends the server instead of stalling its subscribers" {
	serve server t
	stop server STOP
	recreate_log
	stop server CONT
	await server
	[[ $ended -eq 66 ]]
}

@test "sc-serve: the greeting's event id resumes at the first row" {
	serve server t
	start events curl -sN "http://127.0.0.1:$port/t"
	wait_for has events.out 'id: 3'
	start events curl -sN "http://127.0.0.1:$port/t?offset=0"
	wait_for has events.out 'id: 0'
	start events curl -sN -H 'Last-Event-ID: 0' "http://127.0.0.1:$port/t"
	wait_for has events.out 'data: [1,1]'
	request 400 /t -H 'Last-Event-ID: three'
}
