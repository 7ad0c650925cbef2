# A subdirectory with logs of its own fails every command that takes a directory of logs or archives.
# shellcheck disable=SC2154,SC2030,SC2031 # bats sets output, also for helpers

load ../lib/common
load ../interop/s3mock

setup() {
	sc_setup
	mkdir backup other
	seq 3 | sc-log append -q --create data/orders
	seq 4 | sc-log append -q --create data/binance/trades
}

teardown() { sc_teardown; }

count() { sc-catchup -q "$1" | wc -l; }
has_rows() { [[ $(count "$1") == "$2" ]]; }
unavailable() { [[ $(curl -s "http://127.0.0.1:$port/stats" | jq -r '[.unavailable_logs[].name] | join(" ")') == "$1" ]]; }

@test "sc-seal archives the other logs and fails, until the subdirectory has its own job" {
	run -66 sc-seal data --archive backup
	[[ $output == *"'data/binance'"*'with a dot'*'give this directory to sc-seal with its own --archive' ]]
	has_rows backup/orders 3
	run -3 sc-log check data
	[[ $output == *'1 of 2 logs healthy'*'data/binance/trades'* ]]
	run -66 sc-log info data
	[[ ${lines[0]} == 'data/binance: error: '*'its own --archive' && ${lines[1]} == 'data/orders: 3 rows'* ]]

	mv data/binance data/.binance
	sc-seal data --archive backup
	sc-seal data/.binance --archive other
	sc-log check data --max-unarchived 1ms
	has_rows other/trades 4
}

@test "a log is found deep down and behind a link" {
	mkdir -p data/deep/a/b/c/d/e/f
	mv data/binance data/deep/a/b/c/d/e/f
	sc-log create elsewhere/t
	ln -s ../elsewhere data/link
	run -66 sc-seal data
	[[ $output == *"'data/deep/a/b/c/d/e/f/binance/trades'"*"'data/link/t'"* ]]
}

@test "directories without logs, loops of links, hidden logs and the logs' own archives are ignored" {
	mv data/binance/trades data/binance/.trades
	mkdir -p data/notes/2026 data/backup
	touch data/notes/2026/text
	ln -s . data/notes/one
	ln -s . data/notes/two
	sc-seal data --archive data/backup
	sc-seal data --archive data/backup
	[[ $(sc-log check data) == *'1 of 1 logs healthy'* ]]
}

@test "a watcher reports the subdirectory, and maintains the other logs" {
	start seal sc-seal data --watch --interval 50ms --archive backup --ship --metrics-file metrics
	wait_for grep -q 'data/binance.*its own --archive' seal.err
	wait_for grep -q '^sc_seal_failed{.*data/binance.* 1$' metrics
	wait_for has_rows backup/orders 3
	mv data/binance data/.binance
	wait_for sh -c '! grep -q binance metrics'
}

@test "a server counts the subdirectory as unavailable while it has logs" {
	mkdir data/later
	start serve sc-serve --dir data --maintain -l 127.0.0.1:0 --ready-fd 1
	wait_for test -s serve.out
	port=$(jq .port serve.out)
	unavailable binance
	grep -q 'data/binance.*its own --archive' serve.err
	mv data/binance/trades data/later
	wait_for unavailable later
	mv data/later data/.later
	wait_for unavailable ''
}

# restores_nested LOCATION: a location with the archives of data/binance below it.
restores_nested() {
	sc-seal data/orders --archive "$1"
	sc-seal data/binance --archive "$1/binance"
	run -66 sc-log info "$1"
	[[ ${lines[0]} == *'/binance: error: '*'has archives of its own'* && ${lines[1]} == *'/orders: archive'* ]]
	run -66 sc-log restore new --all --archive "$1"
	[[ $output == *'1 of 2 not restored'* && $(ls new) == orders ]]
	eval "$(grep -o 'sc-log restore --all DIR.*' <<<"$output" | sed s/DIR/new2/)"
	[[ "$(count new/orders) $(count new2/trades)" == '3 4' ]]
}

@test "info and restore --all fail on nested archives in a directory, and the advice restores them" {
	mkdir backup/binance backup/empty
	restores_nested backup
}

@test "info and restore --all fail on nested archives in a bucket, and the advice restores them" {
	s3_mock
	mkdir -p s3/bucket/prod/exports/2026
	echo text >s3/bucket/prod/exports/2026/notes
	restores_nested s3://bucket/prod
}
