# examples/follow-file against the models of tests/rotation, whose `run` takes other seeds.
# bats file_tags=long, asan:never

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "no rotator makes the script lose a line without an outage" {
	"$SC_TESTS/rotation/run" 1-2
}

# bats test_tags=release
@test "the script continues the logs of release 5d8c6fcd" {
	git -C "$SC_ROOT" show 5d8c6fcd:examples/follow-file >released || skip 'this clone lacks that release'
	"$SC_TESTS/rotation/run" 1-10 --upgrade-from released
}
