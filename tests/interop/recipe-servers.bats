#!/usr/bin/env bats
# The recipes for ntfy and NATS against the real servers; see server_cases.py.
# Like those for Centrifuge and Kubernetes, they lose messages only in reported outages, and none that can be replayed.
# setup: ntfy nats

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

server_case() { python3 -B "$SC_TESTS/interop/server_cases.py" "$1" 3>&-; }

@test "ntfy: nothing is lost through a burst, a cut, stops, a kill and a restart" { server_case ntfy; }
@test "ntfy: an error in place of the replay is not stored, and the replay follows" {
	run -0 server_case ntfy_cache_error
	[[ $output == *'ntfy error 50001'* ]]
}
@test "NATS: messages are lost only in reported outages" { server_case nats; }
@test "NATS: large, empty and binary payloads are kept, and a refusal ends the capture" { server_case nats_limits; }
@test "NATS: the advised edits store JSON and binary payloads" { server_case nats_advice; }
@test "NATS: a missing or wrong token fails the capture and its check" { server_case nats_logins; }
# bats test_tags=release
@test "ntfy: a missing or wrong token fails the capture and its check" { server_case ntfy_logins; }
@test "ntfy: the capture continues after two expiries of its cursor" { server_case ntfy_expiries; }
