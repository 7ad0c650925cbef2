# A sample of log format 6 and its archive open whole, with their corrected times.
# Rows 11 to 30 are stored with a time in 2100, in a segment and in the journal that has rows 31 to 40.
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/corrected-times-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "the log, its archive and a restored log have the corrected times" {
	same expected <(sc-catchup archive/t --times)
	same <(tail -n 10 expected) <(sc-catchup archive/t --times --since 2024-06-05T00:00:00Z)
	sc-log restore new/t --archive archive
	for log in t new/t; do
		same expected <(sc-log read "$log" --times)
		echo 1 | sc-log append --quiet "$log"
		sc-seal "$log" --force
		sc-log verify "$log"
		sc-log check "$log" --max-age 1h
		same <(tail -n 10 expected) <(sc-log read "$log" --times --since 2024-06-05T00:00:00Z --to 40)
	done
}
