#!/usr/bin/env bats
# Ordinary jobs in which a program of sc feeds a writer without an option, and their look-alikes. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

# Each round begins with a message that looks like a reader's row.
ARRAY='n % 2 ? "[" 1700000000 + n ",{\"temp\":21}]" : "[17470,\"hb\"]"'
BARE='sc-log append -q --bare data/t'

@test "a cursor feeds an append, whose disk fills up once" {
	failure='sc-log read data/t -c c | (ulimit -f 1; exec sc-log append -q data/u)' \
		cron 'sc-log read data/t -c c | sc-log append -q data/u' 'stored data/u' 'cat rows'
}

@test "arrays are copied to new logs, as rows and as messages" {
	message=$ARRAY store=$BARE cron 'sc-catchup data/t -c c | sc-log append -q --create data/rows
		sc-catchup data/t -p -c d | sc-log append -q --create data/messages' 'stored data/rows; stored data/messages' 'cat rows rows'
}

# bats test_tags=release
@test "a service forwards arrays from sc-sub to sc-pub" {
	message=${ARRAY/17470/\" n \"} store=$BARE \
		service 'sc-sub -q $url/t -c c --start earliest | sc-pub -q $url/u' 'stored data/u | once' 'cat rows'
}

# bats test_tags=release
@test "arrays pass through sc-streams" {
	message=$ARRAY store=$BARE cron 'sc-log read data/t -c c | sc-pub -q --create application/json $streams/a
		sc-sub -q $streams/a -c d --start earliest --until-end | sc-log append -q data/u' 'stored data/u' 'cat rows'
}

# bats test_tags=release
@test "a capture of arrays feeds an append" {
	message=$ARRAY store=: \
		cron 'sc-capture -q --source-cmd "cat new; exec sleep 600" -n $count | sc-log append -q data/u' 'stored data/u' 'cat rows'
}

@test "an append passes what it has stored to a second log" {
	message=$ARRAY store=: cron 'sc-log append --bare data/t <new | sc-log append -q data/u' 'stored data/u' 'cat rows'
}

@test "an append is the command of a reader" {
	message=$ARRAY store=$BARE \
		cron 'sc-log read data/t -c c --exec-rows 500 --exec "sc-log append -q data/u"' 'stored data/u' 'cat rows'
}

@test "a loop of readers feeds one append" {
	cron 'for sym in BTC ETH; do sc-log read data/t -c $sym --where ".sym == \"$sym\""; done | sc-log append -q data/u' \
		'stored data/u | sort' 'sort rows'
}

# bats test_tags=release
@test "a query feeds an append" {
	cron 'sc-sql data/t --last $count --format rows "SELECT sc_offset, msg FROM log ORDER BY 1" | sc-log append -q data/u' \
		'stored data/u' 'cat rows'
}

@test "a script prints its own arrays after a quiet append and a reader that has no rows" {
	message='"[" n ".5,{}]"' store=: \
		cron '{ sc-log append -q data/t <new; sc-log read data/t --where false; cat new; } | sc-log append -q data/u' \
		'stored data/u' 'cat rows'
}

@test "a script prints a heading before a reader's messages" {
	message=$ARRAY store=$BARE cron '{ echo \"heading\"; sc-log read data/t -p -c c; } | sc-log append -q data/u' \
		'stored data/u | grep -v heading' 'cat rows'
}

@test "a script stores a reader's whole lines" {
	cron 'sc-log read data/t -c c | sc-log append -q --bare data/u' 'stored data/u' 'awk "{ print \"[\" NR \",\" \$0 \"]\" }" rows'
}

@test "a cursor feeds an import, and each later run begins with a heartbeat" {
	message='n % 4 == 1 && n > 1 ? "{\"heartbeat\":" n "}" : "{\"t\":" 1700000000 + n - n % 3 * 20 "}"' \
		cron 'sc-log read data/t -c c | sc-log append -q --time-from .t data/u' 'stored data/u --until 2024-01-01' 'cat rows'
}

@test "a nightly import of an export in UTC whose times have no zone" {
	message='sprintf("{\"t\":\"2024-07-01 09:%02d:%02d\"}", n / 60, n % 60)' store=: \
		cron 'TZ=UTC sc-log append -q --time-from .t data/u <new' 'stored data/u --until "2024-07-01 10:00 UTC"' 'cat rows'
}

@test "an append without --time-from commits a lone row while its input stays open" {
	first_rows=1 service 'sc-log read -q -f -p data/t --from $(($(stored data/u | wc -l) + 1)) | sc-log append -q data/u' \
		'stored data/u' 'cat rows'
}
