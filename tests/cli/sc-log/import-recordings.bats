#!/usr/bin/env bats
# Recordings import with one command each, and every reader then agrees with import_recordings.py.
# SC_FEEDS names a directory with recorded.tar.zst, whose recordings replace the generated ones.

load ../../lib/common

setup() {
	sc_setup
	export XDG_CACHE_HOME=$PWD/cache
}
teardown() { sc_teardown; }

agrees() { TZ=$1 python3 -B "$BATS_TEST_DIRNAME/import_recordings.py" "${@:2}" 3>&-; }

@test "generated recordings, east of UTC" { agrees Asia/Kolkata; }

# bats test_tags=release
@test "real recordings, west of UTC" {
	[[ -n ${SC_FEEDS-} ]] || skip 'SC_FEEDS is not set'
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	cp "$SC_FEEDS/bitstamp-live-trades.jsonl" recorded
	agrees America/New_York recorded
}
