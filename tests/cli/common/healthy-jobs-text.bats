#!/usr/bin/env bats
# Ordinary jobs that read plain text, the last matches, or today's rows. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

LINE='"GET /item/" n " \"curl\" \\ " (n % 5 ? "ok" : "ERROR")'
WRAP='sc-log append -q --wrap data/t'

# For the jobs' `evening` it is 22:00 on 1 July 2024 in New York, and 2 July in UTC. The rows of `dated` reach 1 July there at 240.
set_evening() {
	python3 -c 'import struct; open("clock", "wb").write(struct.pack("2q", 1719885600 * 10**6, 0))'
	# shellcheck disable=SC2317 # the jobs call it
	evening() { LD_PRELOAD=$SC_BUILD/fault/clock.so SC_CLOCK_FILE=$PWD/clock ASAN_OPTIONS=verify_asan_link_order=0 "$@"; }
	export -f evening
}

@test "a cursor adds new lines of text to a file" {
	message=$LINE store=$WRAP cron 'sc-log read data/t -r -c c' 'cat out' 'cat rows'
}

# bats test_tags=release
@test "a service follows a server's text" {
	message=$LINE store=$WRAP service 'sc-sub -q $url/t -r -c c --start earliest' 'once out' 'cat rows'
}

@test "text is searched with grep, partly in the archive" {
	message=$LINE store=$WRAP \
		replay 'sc-catchup data/t -r | grep ERROR; sc-seal data/t --force --archive backup --keep-rows 1' 'grep ERROR rows'
}

@test "text is copied to another log through a cursor" {
	message=$LINE store=$WRAP cron 'sc-log read data/t -r -c c | sc-log append -q --wrap data/u' 'sc-log read -r data/u' 'cat rows'
}

# bats test_tags=release
@test "messages that look like rows are copied as text" {
	message='"[" n ",{}]"' store='sc-log append -q --bare data/t' \
		cron 'sc-log read data/t -r -c c | sc-log append -q data/u' 'stored data/u' 'cat rows'
}

@test "a command gets batches of CSV whose fields have line breaks" {
	cron 'sc-log read data/t -r --filter "[.n, .sym + \"\n\"] | @csv" -c c --exec cat --exec-rows 500' 'cat out' \
		'jq -r "[.n, .sym + \"\n\"] | @csv" rows'
}

@test "two logs are read as text with their local times and names" {
	store=dated replay 'sc-log read data/t data/u -rt --filter .n' \
		'seq $last | awk "{ print \"@\" 1719792000 + \$1 * 60 }" | date -f - "+%FT%T.000000%:z data/t:" | awk "{ print \$0, NR }"'
}

@test "a printed time is the start of the next read" {
	store=dated replay 'read -r time _ < <(sc-log read data/t -rt --last 7); sc-log read data/t -r --since "$time"' 'tail -n 7 rows'
}

@test "two captures without an outage are replayed with their outages" {
	replay 'rm -rf a b; for log in a b; do sc-capture -q --source-cmd "cat new; exec sleep 600" --log $log -n $count; done
		sc-catchup a b --outages --contiguous --times | jq -c ".[3]" | sort' 'sed p new | sort'
}

@test "the last matches are shown, partly from the archive" {
	replay 'sc-log tail data/t -r -n 20 --where ".sym == \"ETH\""; sc-seal data/t --force --archive backup --keep-rows 1' \
		'grep ETH rows | tail -n 20'
}

# bats test_tags=release
@test "a search for the last matches finds fewer than it may print, or none" {
	replay 'sc-catchup data/t -p --last 5 --where ".n < 3"; sc-log read data/t -p --last 5 --where ".n < 0"' 'head -n 2 rows'
}

@test "a filter selects among the last rows" {
	replay 'sc-log read data/t -p --last 9 --filter ".sym == \"ETH\""; sc-sub -q $url/t -p --last 9 --until-end --filter ".sym == \"ETH\""' \
		'for _ in 1 2; do tail -n 9 rows | grep ETH; done'
}

@test "the last rows before an offset, and the last matches before a local time" {
	store=dated replay 'sc-log read data/t -p --last 3 --to $((last - 2))
		sc-catchup data/t -p --last 3 --where ".sym == \"ETH\"" --until "2024-07-01 00:00"' \
		'tail -n 5 rows | head -n 3; head -n 239 rows | grep ETH | tail -n 3'
}

@test "the last rows until now come from a log and from a server" {
	replay 'sc-log read data/t -p --last 4 --until now; sc-sub -q $url/t -p --last 4 --until now' 'tail -n 4 rows; tail -n 4 rows'
}

@test "today begins at local midnight, when the date in UTC is another" {
	set_evening
	first_rows=300 store=dated replay 'evening sc-log read data/t -r --since today; evening sc-catchup data/t -r --since today' \
		'tail -n +240 rows; tail -n +240 rows'
}

# bats test_tags=release
@test "yesterday ends at local midnight" {
	set_evening
	store=dated replay 'evening sc-sub -q $url/t -r --since yesterday --until today' 'head -n 239 rows'
}
