# Generated feeds whose imports are killed and repeated; see tests/imports/main.py.

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

imports() { # FIRST-LAST
	run -0 "$SC_TESTS/imports/run" "$1"
	[[ $output == *' evictions, '*' good seeds, '*' kills, '*' refusals, '* ]]
}

@test "each row of a generated feed is stored once, or refused with advice that works" { imports 1-10; }

# bats test_tags=release
@test "so it is with 15 more seeds" { imports 11-25; }

changes() { python3 -B "$SC_TESTS/imports/changes.py" "$1"; } # FIRST-LAST

@test "inputs that change between runs lose no row" { changes 1-4; }

# bats test_tags=release
@test "nor do they with 96 more seeds" { changes 5-100; }
