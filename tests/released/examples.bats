# Each release's own example scripts run with these programs.
#
# RELEASE-examples.tar.zst holds the scripts and the files that they read, from `git archive RELEASE examples`.

load ../lib/common

setup() { sc_setup; }

unpack() { zstd -dc "$BATS_TEST_DIRNAME/$1-examples.tar.zst" | tar -x --no-same-owner; }

run_examples() {
	local script

	for script in examples/*.sh; do
		"$script" >output 2>&1 3>&- || { echo "$script failed:" && cat output && return 1; }
	done
}

@test "the examples of 092279c run, except that sc-serve removes an offset only with --pairs" {
	unpack 092279c
	sed -i 's/^\[null,\({"headline":"from another stream"}\)]$/[null,[7,\1]]/' examples/fanout.sh
	run_examples
}

@test "the examples of bb153f6 run" {
	unpack bb153f6
	run_examples
}

@test "the examples of aee2f750 run" {
	unpack aee2f750
	run_examples
}
