# copy-log stores each row of a log, an archive or a server once, with its time, however often it is run or killed.
# derive-service.bats runs it as the unit does, and guide-unnest.bats kills each of its stages while it follows a log.
# shellcheck disable=SC2154 # common.bash sets pid, url and ended

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	copy_log=$SC_ROOT/examples/copy-log
	add 1 3
}

teardown() {
	[[ -z ${job-} ]] || kill_group "$job"
	sc_teardown
}

# add FIRST LAST: row N of the log a has the message {"n":N}, and is from N hours after the start of 2024.
add() { seq "$1" "$2" | awk '{ printf "[null,%d,{\"n\":%d}]\n", 1704067200 + $1 * 3600, $1 }' | sc-log append -q --create --mirror a; }
numbers_are() { [[ $(sc-log read -q "$1" --payload --filter '.n? // .' | xargs) == "$2" ]]; }
timed() { sc-catchup -q "$@" --times | cut -d, -f2-; }
position() { sc-log info --json b | jq '[.sources[]] | max // 0'; }
has_passed() { (($(position) > $1)); }

# survives_kills FROM [OPTION]...: most rows have several results. Each run but the last is killed, in the middle of its work.
survives_kills() {
	local results='.n as $n | range($n % 4) | [$n, .]' before=0

	for _ in 1 2 3 4; do
		start job setsid "$copy_log" "$1" b --filter "$results" "${pace[@]}" "${@:2}"
		job=$pid
		wait_for has_passed "$before"
		kill_group "$job"
		job=
		before=$(position)
	done
	run -0 "$copy_log" "$1" b --filter "$results"
	[[ -z $output ]]
	prints <(timed a --filter "$results") timed b
}

# At this pace the 2,000 rows would take 200 seconds.
add_many() {
	add 4 2000
	pace=(--speed 36000x)
}

@test "a second run adds only the new rows, with their times" {
	for last in 4 5; do
		run -0 "$copy_log" a b
		[[ -z $output ]]
		add $last $last
	done
	"$copy_log" a b
	prints <(sc-log read a --times) sc-log read b --times
	sc-log check -q b
}

@test "kills while it copies a log" {
	add_many
	survives_kills a
}

# bats test_tags=release
@test "kills while it copies an archive" {
	add_many
	mkdir backup
	sc-seal -q a --archive backup --force --keep-rows 1
	survives_kills backup/a
}

# bats test_tags=release
@test "kills while it follows a server" {
	add_many
	serve server a
	survives_kills "$url/a" --follow
}

@test "a copy changes between a log and its archive, and begins with the rows that only the archive has" {
	mkdir backup
	sc-seal -q a --archive backup --force
	"$copy_log" backup/a b
	add 4 4
	sc-seal -q a --force --keep-rows 1
	for log in b c; do
		"$copy_log" a $log
		numbers_are $log '1 2 3 4'
	done
}

@test "--follow waits for new rows, and a stop of the script alone ends its pipeline" {
	serve server a
	expected='1 2 3' last=3
	for from in a "$url/a"; do
		start job setsid "$copy_log" "$from" "b$last" --follow
		job=$pid
		wait_for numbers_are "b$last" "$expected"
		add $((last + 1)) $((last + 1))
		wait_for numbers_are "b$last" "$expected $((last + 1))"
		stop job
		wait_for group_gone "$job"
		job='' expected+=" $((last += 1))"
	done
}

@test "a filter has the results that it has in a reader, in each spelling" {
	sc-log append -q a <<<'{"p":0.10, "id":12345678901234567890}'
	for program in .n '.n > 2' '.p == 0.1' '.n, false, .id # a comment' 'def f: .n; f'; do
		rm -rf b
		"$copy_log" a b --filter "$program"
		prints <(timed a --filter "$program") timed b
	done
	"$copy_log" a c '--filter=.n, .n'
	"$copy_log" a d '-F.n, .n'
	numbers_are c '1 1 2 2 3 3'
	numbers_are d '1 1 2 2 3 3'
}

@test "a command with a start can be run again" {
	serve server a
	for from in a "$url/a"; do
		for option in '--from 2' '--from=2' '--since @1704074400' '--last 2' '--start 2'; do
			rm -rf b
			for _ in 1 2; do
				# shellcheck disable=SC2086 # an option and its value
				"$copy_log" "$from" b $option
			done
			numbers_are b '2 3'
		done
	done
}

@test "changed options apply to new rows, and a recreated copy gets all rows" {
	"$copy_log" a b --where '.n == 2'
	add 4 4
	"$copy_log" a b
	numbers_are b '2 4'
	rm -r b
	"$copy_log" a b
	numbers_are b '1 2 3 4'
}

@test "a recreated log is copied from its start, and a recreated stream of a server is refused" {
	serve server a
	"$copy_log" a b
	"$copy_log" "$url/a" c
	stop server
	rm -r a
	add 4 8
	serve server a
	"$copy_log" a b
	numbers_are b '1 2 3 4 5 6 7 8'
	run -79 "$copy_log" "$url/a" c
	run -79 "$copy_log" "$url/a" c --from 1
	numbers_are c '1 2 3'
}

@test "an outage is copied once, from a log and from a server" {
	sc-log append -q --mirror a <<<'{"sc_outage":{"kind":"disconnect","began":"2024-01-01T03:10:00.000000Z","ended":"2024-01-01T03:20:00.000000Z"}}'
	add 4 4
	serve server a
	for from in a "$url/a"; do
		rm -rf b
		"$copy_log" "$from" b --to 3
		"$copy_log" "$from" b
		"$copy_log" "$from" b
		[[ $(sc-log info --json b | jq -c '[.outages[].next_offset]') == '[4]' ]]
	done
}

@test "mistakes get the usage or the reader's error, and store nothing" {
	run -0 --separate-stderr "$copy_log" --help
	[[ $output == 'usage: copy-log FROM TO '* ]]
	for words in '' a '--follow a b'; do
		# shellcheck disable=SC2086 # several words
		run -64 --separate-stderr "$copy_log" $words
		[[ $stderr == 'usage: copy-log FROM TO '* ]]
	done
	run -64 "$copy_log" a ./a/
	run -64 "$copy_log" a b --filter
	run -66 "$copy_log" missing b
	[[ ! -e b ]]
	run -78 "$copy_log" a b --filter '.n +'
	run -64 "$copy_log" a b --payload
	serve server a
	stop server
	run -69 "$copy_log" "$url/a" c --retry-for 100ms
	"$copy_log" a b
	numbers_are b '1 2 3'
}

@test "the guide's pipeline can be run again, also after the copy was recreated" {
	mkdir data
	ln -s ../a data/trades
	guide print 03-pipelines.md 'Keep a derived log up to date' 2 >pipeline
	for _ in 1 2; do
		rm -rf data/all
		bash -eo pipefail pipeline
		sed 1d pipeline | bash -eo pipefail
		numbers_are data/all '1 2 3'
	done
}
