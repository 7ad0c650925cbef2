# Generated feeds whose imports are killed and repeated; see tests/imports/main.py.

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "each row of a generated feed is stored once, or refused with advice that works" {
	run -0 "$SC_TESTS/imports/run" 1-25
	[[ $output == *' good seeds, '*' kills, '*' refusals, '* ]]
}
