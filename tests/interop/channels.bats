#!/usr/bin/env bats
# sc-log check --expect on real recordings, which SC_FEEDS names, and with the recipes' programs (feeds/channels.py).
# setup: socketio
# run: limit 900

load ../lib/common

export BATS_TEST_TIMEOUT=900

setup() { sc_setup; }
teardown() { sc_teardown; }

channels() { PYTHONPATH=$SC_INTEROP/socketio "${python_new[@]}" -B "$SC_TESTS/interop/feeds/channels.py" "$@" 3>&-; }

@test "the program of each recipe finds its example in the rows of its mock" {
	channels recipes
}

# bats test_tags=release
@test "the check names exactly the channel that is removed from a recording" {
	[[ -n ${SC_FEEDS-} ]] || skip 'SC_FEEDS is not set'
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	channels recordings recorded
}
