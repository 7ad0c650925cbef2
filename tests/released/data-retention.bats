# A sample of log format 8 and its archive open whole. The log is retired, has a widened column, and records
# every kind of retention limit.
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/retention-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "the log, its archive and a restored log have the rows and the limits" {
	same expected <(sc-catchup archive/t)
	sc-log restore new/t --archive archive
	for log in t new/t; do
		same expected <(sc-log read "$log")
		sc-log info "$log" |
			grep -x 'retention *--keep-local 36500d --keep-local 10G --keep-rows 1000 --keep-archive forever'
		run -79 sc-log append "$log" <<<'{"n":4}'
		sc-log migrate "$log" --keep-local default --keep-archive default
		[[ $(jq .format "$log/log.json") == 7 ]]
	done
}
