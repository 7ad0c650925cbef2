#!/usr/bin/env bats
# Ordinary subscribers of sc-serve. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

@test "sc-sub offers streamcast's control subprotocol, and gets only rows" {
	service 'sc-sub -q $url/t -p --start earliest --cursor c --subprotocol streamcast.control.1' 'once out' 'cat rows'
}

@test "sc-sub offers that subprotocol without blocks, as with --times, and skips the mark" {
	service 'sc-sub -q $url/t --times --start earliest --cursor c --subprotocol streamcast.control.1' \
		'jq -c ".[2]" out | once /dev/stdin' 'jq -c . rows'
}
