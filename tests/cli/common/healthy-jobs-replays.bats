#!/usr/bin/env bats
# Ordinary replays and queries. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

@test "a period is given in a named zone, and with an offset" {
	store=dated replay 'sc-log read data/t -p --since "2024-06-30 20:05 America/New_York" --until 2024-07-01T12:00:00+02:00' 'sed -n 5,599p rows'
}

@test "the last hour has every row" {
	replay 'sc-sub -q $url/t -p --since "1 hour ago" --until-end' 'cat rows'
}

@test "a period begins before the log's first row" {
	store=dated replay 'sc-catchup data/t -p --since "2020-01-01 local" --contiguous' 'cat rows'
}

# bats test_tags=release
@test "a period begins with the first row that retention has left" {
	store=dated replay 'sc-seal data/t --force --keep-rows $count; sc-log read data/t -p --since @$((1719792000 + (last - count + 1) * 60))' 'cat new'
}

# bats test_tags=release
@test "a range begins with the first offset that is left, and ends beyond the last" {
	replay 'sc-log trim -q data/t --before $((last - 5)); sc-log read data/t -p --from $((last - 5)) --to 1000000' 'tail -n 6 rows'
}

@test "a range begins just after the last row" {
	replay 'sc-log read data/t --from $((last + 1)); sc-sub -q $url/t --after $last --until-end; sc-log tail -p -n 100 data/t' 'tail -n 100 rows'
}

@test "the history is partly in the archive, and is read in both directions" {
	store=dated replay 'sc-catchup data/t -p; sc-catchup data/t -p --reverse; sc-seal data/t --force --archive backup --keep-rows 1' 'cat rows; tac rows'
}

@test "a replay is cut off by head" {
	replay 'sc-catchup data/t -p | head -n 3; sc-sub -q $url/t -p --from 1 --until-end | head -n 3' 'head -n 3 rows; head -n 3 rows'
}

@test "two logs with equal messages are merged" {
	replay 'sc-log append -q data/u <new; sc-catchup data/t data/u -p | sort' 'sed p rows | sort'
}

@test "duplicates are dropped, and the latest row of each key is shown" {
	message='"{\"id\":" int((n + 1) / 2) ",\"side\":" n % 2 "}"' \
		replay 'sc-catchup data/t -p --unique .id --unique-within 1h; sc-log read data/t -p --latest .side' 'sed -n 1~2p rows; tail -n 2 rows'
}

@test "the messages' own times are in seconds, milliseconds or text, or are missing" {
	message='"{\"ts\":" (n % 4 == 1 ? "1719792000" : n % 4 == 2 ? "1719792000000" : n % 4 ? "\"2024-07-01T00:00:00Z\"" : "null") "}"' \
		replay 'sc-catchup data/t -p --time-from .ts --speed 10x' 'cat rows'
}

@test "a copy of the log's directory is refreshed and read" {
	replay 'rm -rf copy; cp -a data/t copy; stored copy' 'cat rows'
}

@test "an archive has the hash of its log" {
	replay 'sc-seal data/t --archive backup; cmp <(sc-catchup backup/t --verify --json | jq .hash) <(sc-log verify data/t --json | jq .hash)
		sc-catchup backup/t -p' 'cat rows'
}

@test "a query orders and sums quoted prices" {
	replay 'sc-sql data/t --infer --format csv "SELECT max(price)::DOUBLE, sum(price)::DOUBLE FROM log WHERE sym = '\''ETH'\''" | tail -n 1' \
		'awk -F "\"" "/ETH/ { sum += \$10; if (\$10 + 0 > max) max = \$10 + 0 } END { printf \"%.1f,%.1f\n\", max, sum }" rows'
}

# bats test_tags=release
@test "a query reads a pipe whose rows gain a key and have nulls" {
	message='n < 20 ? "{\"n\":" n ",\"fee\":null}" : "{\"n\":" n ",\"fee\":1,\"late\":true}"' \
		replay 'sc-log read data/t -p | sc-sql - "SELECT max(n) n, count(fee) fees FROM log"' 'jq -sc "{n: length, fees: map(.fee | values) | length}" rows'
}

# bats test_tags=release
@test "a period is given in winter time in winter, and in summer where that is the local time" {
	store=dated replay 'sc-log read data/t -p --since "2024-01-15 09:30 EST" --until "2024-06-30 20:05 EDT"
		TZ=America/Phoenix sc-log read data/t -p --since "2024-06-30 17:05 MST"' 'cat rows'
}

@test "without tzdata, a period is relative, has an offset, or is local time in UTC" {
	mkdir none
	store=dated replay 'export TZDIR=$PWD/none; sc-log read data/t -p --since "2024-06-30 20:05 -04:00" --until 1h
		TZ=Etc/UTC sc-log read data/t -p --until "2024-07-01 00:05"' 'tail -n +5 rows; head -n 4 rows'
}

# bats test_tags=release
@test "a period begins just after the hour that occurs twice" {
	store=dated replay 'sc-log read data/t -p --since "2023-11-05 02:00"' 'cat rows'
}
