#!/usr/bin/env bats
# A capture of better-sse, which sends ids and never replays; see event_servers.py.
# Such a capture fails --max-missed.
# setup: node

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "better-sse: the missed time fails --max-missed" {
	python3 -B "$SC_TESTS/interop/event_servers.py" better-sse 3>&-
}
