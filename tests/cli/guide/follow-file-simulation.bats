# examples/follow-file against the models of tests/rotation, whose `run` takes other seeds.
# bats file_tags=long, asan:never

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "no rotator makes the script lose a line without an outage" {
	"$SC_TESTS/rotation/run" 1
}

# bats test_tags=release
@test "nor does one with another seed" {
	"$SC_TESTS/rotation/run" 2
}

@test "a deleted file is not taken for a later one that has the same output" {
	"$SC_TESTS/rotation/run" 671851004 --only 'same output, also in the first file: overtaken'
	"$SC_TESTS/rotation/run" 671851059 --only 'same output, 7 KB: overtaken'
}

@test "nor is a deleted compressed file that had the last row" {
	"$SC_TESTS/rotation/run" 671851011 --only 'same output, compress: overtaken'
	"$SC_TESTS/rotation/run" 671851831 --only 'same output, compress: overtaken'
}

@test "nor is an empty file taken for a later empty one, which would hide the files between them" {
	"$SC_TESTS/rotation/run" 14 --only 'logrotate dateext, delaycompress: overtaken'
}

@test "an unread file that is compressed late is not skipped for a held one" {
	"$SC_TESTS/rotation/run" 671851031 --only 'kubelet: stops'
}

@test "an outage also reports a gap that follows a repeated line" {
	"$SC_TESTS/rotation/run" 924249008 --only 'twin log, compress: overtaken'
}

@test "the known faults are as the list of the runner has them" {
	"$SC_TESTS/rotation/run" 671851144 --only 'twin log: overtaken'
	"$SC_TESTS/rotation/run" 671852343 --only 'same output, compress: overtaken'
}

# bats test_tags=release
@test "the script continues the logs of release 5d8c6fcd" {
	git -C "$SC_ROOT" show 5d8c6fcd:examples/follow-file >released || skip 'this clone lacks that release'
	"$SC_TESTS/rotation/run" 1-10 --upgrade-from released
}

@test "a first run over 8,760 rotated files takes linear work" {
	python3 -B "$SC_TESTS/rotation/first_run.py" "$SC_ROOT/examples/follow-file" app.log.%Y%m%d%H
}

# bats test_tags=release
@test "so it does if they are compressed, and have the date before the extension" {
	python3 -B "$SC_TESTS/rotation/first_run.py" "$SC_ROOT/examples/follow-file" app-%Y-%m-%dT%H.log.gz
}
