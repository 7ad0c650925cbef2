# sc-capture passes the Autobahn WebSocket conformance suite. SC_AUTOBAHN_CASES selects other cases.
# setup: autobahn
# bats file_tags=release

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "sc-capture passes the Autobahn suite, and no case crashes or hangs it" {
	local cases

	read -ra cases <<<"${SC_AUTOBAHN_CASES:-1.* 2.* 3.* 4.* 5.* 6.* 7.* 10.* 12.2.1 12.5.1}"
	"$SC_INTEROP/autobahn/bin/python" -B "$SC_TESTS/interop/autobahn_cases.py" "${cases[@]}" >verdicts
	lines verdicts "${#cases[@]}"
	run -0 jq -c 'select((all(.behavior, .behaviorClose; IN("OK", "NON-STRICT", "INFORMATIONAL")) and .status < 124) | not)' verdicts
	[ -z "$output" ]
}
