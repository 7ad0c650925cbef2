# A sample of log format 7 and its archive open whole. Its schemas have every x-sc-type, a replaced guess,
# a widened integer and an added nested field. Rows 1 to 3 are in segments, and row 4 is in the journal.
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/widened-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "the log, its archive and a restored log have the rows, and keep their types and format" {
	same expected <(sc-catchup archive/t)
	sc-log restore new/t --archive archive
	for log in t new/t; do
		same expected <(sc-log read "$log")
		run -65 sc-log append "$log" <<<'{"d":0.001}'
		sc-log append --quiet --evolve "$log" <<<'{"z":true}'
		sc-seal "$log" --force
		sc-log verify "$log"
		[[ $(jq .format "$log/log.json") == 7 ]]
	done
}
