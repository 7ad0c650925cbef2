# The pairing of sc-capture --standby, with thousands of faults in simulated time (tests/books/standby.py).
# setup: venv

load ../lib/common

setup() {
	sc_setup
	PATH=$PATH:$SC_ROOT/examples/books
}

teardown() { sc_teardown; }

simulate() { "${python_new[@]}" -B -u "$SC_TESTS/books/standby.py" "$SC_BUILD/interop-bin/standbysim" "$@" 3>&-; }

@test "a generated feed survives cuts, stalls, notices and silent channels" {
	simulate 200
}

@test "recordings survive the same faults, and their books match the venues' checksums" {
	[[ -n ${SC_FEEDS-} ]] || skip 'SC_FEEDS is not set'
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	simulate 48 recorded
}
