#!/usr/bin/env bats
# The guide's appendix for users of the three originals, with their published clients.
# setup: python wsmsg

load ../lib/common
load ../lib/guide

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "each section works by itself" {
	for heading in streamcast wsmsg slap_streams; do
		packages=
		[[ $heading != wsmsg ]] || packages=$SC_INTEROP/wsmsg # its websockets is too old for streamcast
		PATH=$SC_INTEROP/venv/bin:$PATH PYTHONPATH=$packages follow_guide originals.md "$heading"
	done
}
