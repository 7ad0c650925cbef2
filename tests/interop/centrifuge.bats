#!/usr/bin/env bats
# The recipe for Centrifuge against the real server; see server_cases.py.
# setup: centrifuge
# bats file_tags=release

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

server_case() { python3 -B "$SC_TESTS/interop/server_cases.py" "$1" 3>&-; }

@test "only a restart of the server loses messages, in a reported outage" { server_case centrifuge; }
@test "a failed recovery is marked, and a refusal ends the capture" { server_case centrifuge_limits; }
@test "a standby covers a cut during bursts" { server_case centrifuge_standby; }
@test "a missing or wrong token fails the capture and its check" { server_case centrifuge_logins; }
@test "the capture continues after two expiries of its cursor" { server_case centrifuge_expiries; }
