# The derived job in the data of release 3017da94 continues under copy-log, with its label and its cursor.
# shellcheck disable=SC2154 # common.bash sets pid
# bats file_tags=asan:long

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/3017da94-data.tar.zst" | tar -x --warning=no-timestamp --no-same-owner --no-overwrite-dir
	sed -i "s|@HERE@|$PWD|" {source,derived}/archive.json
}

teardown() {
	[[ -z ${job-} ]] || kill_group "$job"
	sc_teardown
}

start_job() { # FILTER
	start job setsid env FROM=source TO=derived FILTER="$1" "$SC_ROOT/examples/copy-log"
	job=$pid
}

numbers_are() { [[ $(sc-log read derived --raw --filter .n | xargs) == "$1" ]]; }

@test "the derived job continues after its last result" {
	seq -f '{"n":%g}' 8 10 | sc-log append -q source
	start_job 'select(.n % 2 == 0)'
	wait_for numbers_are '2 4 6 8 10'
	[[ ! -s job.err ]]
}

@test "its cursor has passed row 7, which had no result" {
	sc-log append -q source <<<'{"n":8}'
	start_job .
	wait_for numbers_are '2 4 6 8'
}
