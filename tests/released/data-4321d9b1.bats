# Data stored by release 4321d9b1 opens whole, and can be written to, in this one.
#
# Both logs have inferred tables of format 4. market has two captures, whose report has first_boot, and its rows 41 to 50 are
# shipped, but not sealed. quoted has prices, long ids and postal codes in strings, which its table stores as text.
# shellcheck disable=SC2154 # bats sets the variables
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/4321d9b1-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
	sed -i "s|@HERE@|$PWD|" {market,quoted}/archive.json
	export TZ=UTC
}

teardown() { sc_teardown; }

@test "the logs and their archives keep their rows and times, and the logs accept another" {
	for log in {,archive/}{market,quoted}; do
		sc-catchup "$log" --times >rows
		has expected/rows "${log#archive/} $(sha256sum rows | cut -c -64)"
	done
	for log in market:51 quoted:301; do
		sc-log append -q "${log%:*}" <<<'"new"'
		[[ $(sc-log tail -n 1 "${log%:*}") == "[${log#*:},\"new\"]" ]]
		sc-log verify "${log%:*}"
	done
}

@test "the shipped rows are restored, or sealed into the archive and its table" {
	sc-log restore -q trial/market --archive archive --copy
	sc-catchup trial/market --times >rows
	has expected/rows "market $(sha256sum rows | cut -c -64)"
	sc-seal -q market --archive archive --force
	[[ $(echo archive/market/sealed/*) == *50.ndjson.zst ]]
	[[ $(sc-sql archive/market --json 'SELECT count(*) AS n FROM log') == '{"n":50}' ]]
}

@test "the tables of quoted numbers give the released answer" {
	for log in {,archive/}quoted; do
		sc-sql "$log" --infer --json "$(<expected/quoted.sql)" >answer
		same expected/quoted.json answer
	done
}

@test "a report with first_boot is read, and a new capture continues after its outage" {
	has market/.status/capture first_boot
	sc-log info market --json | jq -e '.outages[-1].began == "2027-01-05T08:14:46.224077Z"'
	sc-catchup market --outages | grep -v '^\[[0-9]' >before
	sc-capture -q --source-cmd 'echo {\"n\":51}; exec sleep 600' --log market --count 1
	sc-catchup market --outages | grep -v '^\[[0-9]' >after
	[[ $(wc -l <before) -eq 1 && $(wc -l <after) -eq 2 ]]
	same before <(head -n 1 after)
}
