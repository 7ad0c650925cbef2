# Data stored by release 12c91de8 opens whole, and the jobs that wrote it continue, in this one.
#
# halves has expected/import-input, with rows 1 to 35 only in the archive, and a consumer at row 5. copied has its even rows.
# moved has rows 10 to 12, after --new-archive has given up the earlier ones.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=asan:long

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/12c91de8-data.tar.zst" | tar -x --warning=no-timestamp --no-same-owner --no-overwrite-dir
	sed -i "s|@HERE@|$PWD|" {halves,copied,moved}/archive.json
	export TZ=UTC
}

teardown() { sc_teardown; }

has_its_rows() {
	sc-catchup "$1" --times >rows
	has expected/rows "${1##*/} $(sha256sum rows | cut -c -64)"
}

@test "the logs and their archives keep their rows and times, and a plain seal backs up another" {
	for log in {,archive/}{halves,copied,moved}; do
		has_its_rows "$log"
	done
	for log in halves:61 copied:31 moved:13; do
		sc-log append -q "${log%:*}" <<<'{"n":0}'
		sc-log verify "${log%:*}"
		sc-seal "${log%:*}"
		[[ $(sc-catchup "archive/${log%:*}" --last 1) == "[${log#*:},{\"n\":0}]" ]]
	done
}

@test "the import stores nothing again, although half of its rows are only in the archive" {
	sc-log append -q --time-from .t halves <expected/import-input
	has_its_rows halves
}

@test "the consumer continues after its row" {
	[[ $(sc-log read halves --cursor halves.cursor --name mail --count 1 --raw --filter .n) == 6 ]]
}

@test "the copy continues after its last row" {
	seq -f '{"n":%g}' 61 64 | sc-log append -q halves
	"$SC_ROOT/examples/copy-log" halves copied --where '.n % 2 == 0'
	same <(seq 2 2 64) <(sc-log read copied --raw --filter .n)
}

@test "the accepted loss is still listed, and fails no check" {
	[[ $(sc-log info --json moved | jq -c '[.losses[] | [.first, .last, .state]]') == '[[1,9,"accepted"]]' ]]
	sc-log check moved
}
