#!/usr/bin/env bats
# What sc-capture claims to have recorded from the real Nchan and ntfy; see replay_servers.py.
# A replay counts as recorded only with evidence, so what they fail to replay lies in a missed or unconfirmed period.
# setup: nchan ntfy

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

drill() {
	LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$SC_INTEROP/nchan/usr/lib/$(uname -m)-linux-gnu \
		python3 -B "$SC_TESTS/interop/replay_servers.py" "$@" 3>&-
}

@test "Nchan: its event ids confirm no replay" { drill nchan; }
@test "Nchan: --sequence confirms exactly the complete replays" { drill nchan --sequence .; }
# bats test_tags=release
@test "ntfy: its message ids confirm no replay" { drill ntfy; }
# bats test_tags=release
@test "ntfy: --sequence confirms exactly the complete replays" { drill ntfy --sequence .message; }
