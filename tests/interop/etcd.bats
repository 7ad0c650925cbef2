#!/usr/bin/env bats
# sc-capture against a real feed of JSON Lines that is opened with POST: a watch of etcd.
# setup: etcd

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# Unix sockets need no free port. etcd wants their names in the form HOST:PORT.
start_etcd() {
	rm -f localhost:[12] # left by a kill
	start etcd "$SC_INTEROP/etcd/bin/etcd" --heartbeat-interval 10 --election-timeout 100 \
		--listen-client-urls unix://localhost:1 --advertise-client-urls unix://localhost:1 \
		--listen-peer-urls unix://localhost:2 --initial-advertise-peer-urls unix://localhost:2 \
		--initial-cluster default=unix://localhost:2
	ln -sf localhost:1 socket
	wait_for call range
}

call() { curl -fs --unix-socket socket "http://localhost/v3/kv/$1" --data '{"key":"aw=="}'; }

start_capture() {
	start capture sc-capture "ws+unix:./socket:/v3/watch" \
		--data '{"create_request":{"key":"aw==","start_revision":{cursor}}}' \
		--map '.result.events[]?.kv' --resume .mod_revision --resume-start 1 --retry-wait 50ms --log t
}

stored() { sc-log read t | grep -F "\"version\":\"$1\""; }

@test "every change is stored once across kills of the server and the capture" {
	start_etcd
	start_capture
	call put
	wait_for stored 1
	stop etcd KILL
	start_etcd
	call put
	wait_for stored 2
	stop capture KILL
	call put
	call put
	start_capture
	wait_for stored 4
	same <(seq 4) <(sc-log read t --payload | jq -r .version)
}
