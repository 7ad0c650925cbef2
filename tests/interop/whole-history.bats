#!/usr/bin/env bats
# A log and its archive are one history. Rows 1 to 50 of data/L are only in its archive, in a directory or a bucket.
# With default options, each reader in the table prints all 100 rows or fails, and each sealer keeps the archive complete.
# setup: python node
# shellcheck disable=SC2154,SC2016,SC2034 # the libraries set variables, and the tables' commands expand theirs later

load ../lib/common
load s3mock

# The output of a reader may have any form that contains each message.
READERS=(
	'sc-log read data/L'
	'sc-log read data/L --from earliest'
	'sc-log read data/L --cursor read.cursor --exec cat --exec-rows 100'
	'sc-log read data/L --last 100'
	'sc-log read data/L --since 30d'
	'sc-log read data/L --latest .n'
	'sc-log tail data/L -n +1'
	'sc-log tail data/L -n 100'
	'sc-catchup data/L'
	'sc-catchup data/L --cursor catchup.cursor'
	'sc-catchup data/L --until now'
	'sc-catchup "$archive/L"'
	'sc-sql data/L "SELECT n FROM log ORDER BY sc_offset"'
	'sc-sub "$url/L" --until-end --from earliest'
	'sc-sub "$url/L" --until-end --cursor sub.cursor --start earliest'
	'sc-sub "$url/L" --until-end --last 100'
	'sc-sub "$url/L" --until-end --last 1000'
	'sc-sub "$url/L" --until-end --since 30d'
	'sc-sub "$url/L" --until-end --latest .n'
	'sc-sub "$url/L" --until now'
	'events "http://127.0.0.1:$port/L?offset=0"'
	'node "$SC_TESTS/interop/wsclient.js" "$url/L?offset=0" 100'
	'"${python_new[@]}" "$SC_TESTS/interop/wsclient.py" --count 100 "$url/L?offset=0"'
	'streamcast "${python_old[@]}"'
	'sc-log restore --copy trial/L --archive "$archive" && sc-catchup trial/L'
)

# The manual states that these do not read the archive.
LOCAL_READERS=(
	'sc-log backup data/L copy/L && sc-log read copy/L --archive none'
	'curl -fsS "http://127.0.0.1:$streams_port/v1/stream/L?offset=-1"'
)

SEALERS=(
	'sc-seal data/L'
	'sc-seal data'
	'sc-seal data/L --force'
	'sc-seal data/L --keep-local 7d'
	'sc-seal data/L --keep-archive 1y'
	'sc-seal data/L --check-archive'
	'sc-seal data/L --ship'
	'watcher sc-seal data/L --watch'
	'watcher sc-serve data/L --maintain --listen 127.0.0.1:0'
	'sc-seal data/L --force --table'
)

setup() { sc_setup; }

teardown() { sc_teardown; }

add() { seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append -q data/L; }

split_history() { # ARCHIVE
	archive=$1
	seq 50 | sed "s/.*/{\"n\":&,\"t\":$((EPOCHSECONDS - 20 * 86400))}/" | sc-log append -q --create --time-from .t data/L
	sc-seal data/L --force --archive "$archive"
	add 51 100
	sc-seal data/L --force --archive "$archive" --keep-local 7d
	[[ $(sc-log info data/L --json | jq .first) == 51 ]]
}

in_directory() {
	mkdir ar
	split_history "$PWD/ar"
}

in_bucket() {
	s3_mock
	split_history s3://bucket
}

has_rows() { # FILE FIRST LAST
	same <(seq "$2" "$3") <(grep -oP '"n":\K\d+' "$1")
}

has_ended() { has events.out '"n":100' || ! running events; }

events() { # URL: of server-sent events, which have no end
	start events curl -fsSN -H 'Accept: text/event-stream' "$1"
	wait_for has_ended
	cat events.out
	running events && stop events
}

streamcast() { "$@" "$SC_TESTS/interop/streamcast_client.py" --offset 0 --count 100 "$url/L"; } # PYTHON...

archive_is_complete() { sc-catchup "$archive/L" >archived && has_rows archived 1 "$last"; }

# A watcher does not seal a row at once, so another job does that.
watcher() {
	sc-seal data/L --force --archive none
	start watcher "$@"
	wait_for archive_is_complete
	stop watcher
}

each_prints() { # FIRST COMMAND...: the rows from FIRST to 100
	local command

	for command in "${@:2}"; do
		echo "$command"
		eval "$command" >out
		has_rows out "$1" 100
	done
}

check_readers() {
	ready streams sc-streams --listen 127.0.0.1:0 --log L=data/L streams
	streams_port=$port
	serve server data/L
	each_prints 1 "${READERS[@]}"
	each_prints 51 "${LOCAL_READERS[@]}"
}

each_reader_fails() {
	local command

	serve server data/L
	for command in "${READERS[@]}"; do
		echo "$command"
		if eval "$command" >out; then
			return 1
		fi
		run ! has out '"n":'
	done
}

check_sealers() {
	local command last=100

	for command in "${SEALERS[@]}"; do
		echo "$command"
		last=$((last + 1))
		add $last $last
		eval "$command"
		archive_is_complete
	done
}

@test "every reader prints the whole history from a directory" {
	in_directory
	check_readers
}

# bats test_tags=release
@test "every reader prints the whole history from a bucket" {
	in_bucket
	check_readers
}

# bats test_tags=release
@test "so does the newest streamcast, from a server with its protocol" {
	in_bucket
	serve server data/L --wire 5
	each_prints 1 'streamcast "${python_new[@]}"'
}

@test "every reader fails if the directory is not mounted" {
	in_directory
	mv ar away
	mkdir ar
	each_reader_fails
}

# bats test_tags=release
@test "every reader fails if the bucket denies access" {
	in_bucket
	s3_rules '{"deny": ["GetObject", "ListBucket"]}'
	each_reader_fails
}

@test "every sealer keeps a directory up to date" {
	in_directory
	check_sealers
}

# bats test_tags=release
@test "every sealer keeps a bucket up to date" {
	in_bucket
	check_sealers
}
