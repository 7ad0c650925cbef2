# A subdirectory with logs of its own fails every command that takes a directory of logs or archives, unless the run covers it.
# So does a log inside another log's directory.
# shellcheck disable=SC2154,SC2030,SC2031 # bats sets output, also for helpers

load ../../lib/common
load ../../interop/s3mock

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

# bats test_tags=release
@test "info and restore --all fail on nested archives in a bucket, and the advice restores them" {
	s3_mock
	mkdir -p s3/bucket/prod/exports/2026
	echo text >s3/bucket/prod/exports/2026/notes
	restores_nested s3://bucket/prod
}

@test "a subdirectory or a nested log that is also an operand is no failure" {
	run -66 sc-seal data --archive backup
	[[ $output == *"add it to sc-seal's operands"* ]]
	for operands in 'data data/binance' "$PWD/data/binance/ data" 'data data/binance/trades'; do
		# shellcheck disable=SC2086 # there are two
		run -0 sc-seal $operands --archive backup
		[[ -z $output ]]
	done
	has_rows backup/trades 4

	sc-log create data/binance/futures/book
	run -66 sc-seal data data/binance --archive backup
	[[ $output == *"'data/binance/futures/book'"* ]]
	run -66 sc-seal data data/binance/trades --archive backup
	[[ $output == *"'data/binance/futures/book'"* ]]
}

# bats test_tags=release
@test "a watcher maintains a subdirectory that is also an operand, and its new logs" {
	start seal sc-seal data data/binance --watch --interval 50ms --archive backup --ship
	wait_for has_rows backup/trades 4
	seq 2 | sc-log append -q --create data/binance/book
	wait_for has_rows backup/book 2
	stop seal
	[[ "$(cat seal.err)" == '' ]]
}

@test "sc-seal waits for a log that is being created, but fails on one whose creation has ended halfway" {
	mv data/binance/trades data/new
	mv data/new/log{,.copy}.json .
	run -66 sc-seal data --archive backup

	start creator flock data/new sh -c 'touch locked; until grep -qs EAGAIN calls; do sleep 0.02; done; mv log*.json data/new'
	wait_for test -e locked
	ASAN_OPTIONS=detect_leaks=0 run -0 strace -f -o calls -e trace=flock sc-seal data --archive backup
	[[ -z $output ]]
	has_rows backup/new 4
}

@test "a file server's snapshots are ignored, but a log with such a name is sealed" {
	mv data/binance 'data/#recycle'
	mkdir -p data/share/@Snapshot data/orders/#snapshot
	cp -a 'data/#recycle/trades' data/share/@Snapshot
	cp -a 'data/#recycle/trades' data/orders/#snapshot
	seq 2 | sc-log append -q --create data/@home
	run -0 sc-seal data --archive backup
	[[ -z $output ]]
	has_rows backup/@home 2
	[[ $(sc-log check data) == *'2 of 2 logs healthy'* ]]
	sc-log info data
	serve server --dir data
	unavailable ''

	mkdir -p backup/#snapshot/day1
	cp -a backup/orders backup/#snapshot/day1
	sc-log info backup
	sc-log restore --all --copy --archive backup new
	[[ "$(count new/orders) $(count new/@home)" == '3 2' ]]

	sc-log create data/share/#deep
	run -66 sc-seal data --archive backup
}

# bats test_tags=release
@test "a file server's snapshots are ignored in a bucket" {
	s3_mock
	sc-seal data/orders --archive s3://bucket/prod
	sc-seal data/binance --archive s3://bucket/prod/share/@Snapshot
	cp -a s3/bucket/prod/share/@Snapshot s3/bucket/prod/@Recycle
	sc-log restore --all --copy --archive s3://bucket/prod new
	[[ "$(ls new)" == orders ]]
}

@test "no log is created inside the directory of another" {
	sc-seal data/orders --archive backup
	ln -s data/orders link
	for command in 'create data/orders/eu' 'create link/a//b/' 'append --create data/orders/eu' \
		'backup data/orders data/orders/eu' 'restore data/orders/eu --copy --archive backup/orders' \
		'create data/orders/eu --store file:///none' 'append --create data/orders/eu --store file:///none'; do
		# shellcheck disable=SC2086 # it has arguments
		run -73 sc-log $command </dev/null
		[[ $output == *"inside the directory of log '"*"/data/orders'"*'beside that log' ]]
	done
	run -73 env -C data/orders sc-log create eu
	[[ ! -e data/orders/eu && ! -e data/orders/a ]]
	sc-log create data/orders/../orders-eu
	sc-log create data/orders/.scratch/t
}

@test "another program's log.json, a table, an archive and a link in a log's directory are no inner logs" {
	mkdir -p app/journal data/orders/notes
	echo '{}' | tee app/log.json >data/orders/notes/log.json
	sc-log create app/logs/t
	mv data/binance elsewhere
	ln -s ../../elsewhere data/orders/link
	sc-seal data --force --table --archive backup
	cp -a backup data/orders
	run -0 sc-seal data --archive backup
	[[ -z $output ]]
	sc-log check data
}

@test "a log inside another log's directory fails sc-seal and the check, until it is an operand or is moved" {
	mv data/binance data/orders/data
	for operand in data data/orders; do
		run -66 sc-seal "$operand" --archive backup
		[[ $output == *"log 'data/orders/data/trades'"*"directory of log 'data/orders'"*'both logs as operands'* ]]
	done
	has_rows backup/orders 3
	echo 5 | sc-log append -q --create data/orders/data/trades

	sc-seal data data/orders/data/trades --archive backup
	has_rows backup/trades 5
	sc-log check data/orders
	sc-log check data/orders/data/trades
	run -3 sc-log check data
	[[ $output == *"log 'data/orders/data/trades'"*'check each separately'* ]]

	mv data/orders/data/trades data
	sc-seal data --archive backup
	sc-log check data
}

# bats test_tags=release
@test "a watcher reports an inner log, and keeps shipping the outer one" {
	mv data/binance/trades data/orders
	start seal sc-seal data --watch --interval 50ms --archive backup --ship --metrics-file metrics
	wait_for grep -q '^sc_seal_failed{.*data/orders.* 1$' metrics
	wait_for has seal.err data/orders/trades
	echo 4 | sc-log append -q data/orders
	wait_for has_rows backup/orders 4
	mv data/orders/trades data
	wait_for has_rows backup/trades 4
	wait_for grep -q '^sc_seal_failed{.*data/orders.* 0$' metrics
}

# inner_archive_fails LOCATION DIRECTORY: the location's files are in that directory.
inner_archive_fails() {
	sc-seal data/orders --archive "$1" --force
	sc-seal data/binance/trades --archive "$1"
	mkdir "$2/orders/eu"
	for inner in orders/eu/trades orders/data; do
		mv "$2/trades" "$2/$inner"
		run -66 --separate-stderr sc-log info "$1"
		[[ ${#lines[@]} == 2 && ${lines[0]} == *'/orders: archive'* && ${lines[1]} == *"/${inner%/trades}"*': error: '*'inside archive'* ]]
		run -66 sc-log restore new --all --archive "$1"
		[[ $output == *'move it out'*'1 of 2 not restored'* && $(ls new) == orders ]]
		mv "$2/$inner" "$2/trades"
	done
	sc-log info "$1"
	sc-log restore new --all --archive "$1"
	[[ "$(count new/orders) $(count new/trades)" == '3 4' ]]
}

@test "info and restore --all fail on an archive inside another, until it is moved out" {
	inner_archive_fails backup backup
}

# bats test_tags=release
@test "so they do in a bucket" {
	s3_mock
	inner_archive_fails s3://bucket/prod s3/bucket/prod
}

@test "an archive that is already inside another is continued there, and after it is moved out" {
	sc-seal data/orders --archive backup
	sc-seal data/binance/trades --archive backup
	mv backup/trades backup/orders
	for location in backup/orders backup; do
		[[ $location != backup ]] || mv backup/orders/trades backup
		echo 5 | sc-log append -q data/binance/trades
		sc-seal data/binance/trades --archive $location
		sc-seal data/orders --archive backup
	done
	has_rows backup/trades 6
}

refuses_nesting() { # LOCATION
	sc-seal data/orders --archive "$1"
	run -78 sc-seal data/binance/trades --archive "$1/orders"
	[[ $output == *"would be inside archive '"*"/orders'"*'location above'* ]]
	sc-seal data/binance/trades --archive "$1"

	sc-log create data/book
	sc-seal data/book --archive "$1/venue"
	seq 2 | sc-log append -q --create data/venue
	run -78 sc-seal data/venue --archive "$1"
	[[ $output == *"would contain the archive in '"*"/venue/book'"*'rename this log'* ]]
	mv data/venue data/quotes
	sc-seal data/quotes --archive "$1"
	has_rows "$1/quotes" 2
}

@test "sc-seal creates no archive inside or around another" {
	mkdir backup/venue
	refuses_nesting backup
	[[ ! -e backup/orders/trades && $(ls backup/venue) == book ]]
	mkdir -p backup/orders/a/b
	sc-log create data/deep
	run -78 sc-seal data/deep --archive backup/orders/a/b
}

# bats test_tags=release
@test "nor does a take-over or a move" {
	sc-seal data/orders --archive backup
	run -78 sc-seal data/binance/trades --archive backup/orders --take-over
	[[ $output == *'would be inside archive'* ]]
	sc-seal data/binance/trades --archive other --force
	run -78 sc-seal data/binance/trades --archive backup/orders --move-archive
	[[ $output == *'would be inside archive'* && ! -e backup/orders/trades ]]
	sc-seal data/binance/trades --archive backup --move-archive
	has_rows backup/trades 4
}

# bats test_tags=release
@test "sc-seal creates no such archive in a bucket" {
	s3_mock
	refuses_nesting s3://bucket/prod
}

@test "info reports a log inside another by its path, and a table or a snapshot is no inner archive" {
	sc-seal data/orders --archive backup --force --table
	mkdir backup/orders/{#snapshot,.snapshot}
	cp -a backup/orders other
	cp -a other/orders backup/orders/#snapshot
	cp -a other/orders backup/orders/.snapshot
	run -0 sc-log info backup
	[[ ${#lines[@]} == 1 ]]
	sc-log restore --all --copy --archive backup new

	mv data/binance/trades data/orders
	run -66 --separate-stderr sc-log info data
	[[ ${#lines[@]} == 2 && ${lines[0]} == 'data/orders: 3 rows'* ]]
	[[ ${lines[1]} == 'data/orders/trades: error: '*'move it out'* ]]
	mv data/orders/trades data
	run -0 sc-log info data
	[[ ${#lines[@]} == 2 ]]
}
