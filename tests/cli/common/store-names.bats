#!/usr/bin/env bats
# Stores whose names SlateDB percent-encodes: they reopen, and the warning names all that a backup needs.
# shellcheck disable=SC2154 # the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() { replication_setup; }
teardown() { sc_teardown; }

streams() { # NAME: sets stream
	local address

	address=127.0.0.1:$(free_port)
	ready "$1" sc-streams --store "$store" --listen "$address" --advertise "http://$address" "$1"
	stream=http://$address/v1/stream/s
}

request() { curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "$@" "$stream"; }

@test "a store with an accent reopens, and so does a copy of the places in the warning" {
	mkdir josé
	store=file://$PWD/josé
	streams first
	wait_for request -X PUT -d one
	stop first
	streams second
	wait_for request
	[[ $(request -X GET) == one ]]
	stop second
	IFS="'" read -r _ manifests _ data _ < <(grep 'outside its prefix' second.err)
	cp -a josé/. "$manifests/." "$data/." bucket
	rm -r jos*
	store=file://$PWD/bucket
	streams copy
	wait_for request
	[[ $(request -X GET) == one && $(<copy.err) != *outside* ]]
}

@test "a replica follows a log whose store has every special character" {
	store+='/ !"%23$%25&()*+,-.:;<=>%3F@[\]^_`{|}~é'\'
	mkdir "$(python3 -c 'import sys, urllib.parse; print(urllib.parse.unquote(sys.argv[1]))' "${store#file://}")"
	rows 1 2 | sc-log append --create --store "$store" a/t 2>warning
	has warning 'outside its prefix'
	start follower sc-log replicate --store "$store" --poll 50ms b/t
	wait_for eval 'sc-log read b/t | grep "^.2"'
	rows 3 4 | lead a
	wait_for eval 'sc-log read b/t --payload | cmp - <(rows 1 4)'
}
