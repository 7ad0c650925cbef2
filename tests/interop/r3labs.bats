#!/usr/bin/env bats
# A capture of Go's r3labs/sse, whose replay repeats the last event; see event_servers.py.
# setup: r3labs
# bats file_tags=release

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "each event is stored once, and no time counts as missed" {
	python3 -B "$SC_TESTS/interop/event_servers.py" r3labs 3>&-
}
