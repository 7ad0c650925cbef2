#!/usr/bin/env bats
# The recipe for a Kubernetes watch against the real API server; see server_cases.py.
# setup: kubernetes
# bats file_tags=release

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

server_case() { python3 -B "$SC_TESTS/interop/server_cases.py" "$1" 3>&-; }

@test "only a restart of the server loses changes, in a reported outage" { server_case kubernetes; }
@test "a stop during the initial list skips no object" { server_case kubernetes_list; }
@test "a capture that starts with an expired cursor lists the objects again" { server_case kubernetes_expired; }
@test "a missing or wrong token fails the capture and its check" { server_case kubernetes_logins; }
@test "the capture continues after two expiries of its cursor" { server_case kubernetes_expiries; }
