#!/usr/bin/env bats
# What the check, info and the status page report about a log whose older rows are only in its archive.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/users
load ../../interop/clock
load ../../interop/s3mock

DAY_MS=86400000

setup() {
	sc_setup
	mkdir ar
}

teardown() { teardown_users; }

old_rows() { # FIRST LAST: twenty days old
	seq "$1" "$2" | sed "s/.*/{\"n\":&,\"t\":$((EPOCHSECONDS - 20 * 86400))}/" |
		sc-log append -q --create --time-from .t L
}

new_rows() { seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append -q L; }

mail() { sc-log read L --cursor c --name mail "$@"; }

# half_deleted FINISHED OPTION...: mail has finished that many of 100 rows, and the log has deleted the first 50.
half_deleted() {
	old_rows 1 50
	sc-seal L --force "${@:2}"
	[[ $1 == 0 ]] || mail --count "$1" >/dev/null
	new_rows 51 100
	sc-seal L --force --keep-local 7d "${@:2}"
	[[ $(sc-log info L --json | jq .first) == 51 ]]
}

consumer() { sc-log info L --json | jq -e --argjson day $DAY_MS ".consumers[0] | $1"; }
stats() { curl -sS "http://127.0.0.1:$port/stats"; }
page_advice() { stats | jq -er '.streams[0].problems[0].reason | sub(".*run: "; "")'; }
elsewhere() { (cd / && eval "$1"); }

@test "a consumer whose next row is only in the archive is behind by the age of the last deleted row" {
	half_deleted 1 --archive ar
	run -1 sc-log check L
	[[ $output == *"consumer 'mail' is 20d"*' behind; run it, '* ]]
	consumer '.lag_rows == 99 and .lag_ms >= 20 * $day'
	serve server L
	stats | jq -e '.streams[0].consumers[0] | .lag_rows == 99 and .lag_s >= 20 * 86400'

	[[ $(mail | wc -l) == 99 ]]
	sc-log check L
}

@test "a consumer whose rows have expired in the archive is a fault until it moves on" {
	half_deleted 1 --archive ar
	sc-seal L --archive ar --keep-archive 10d
	run -2 sc-log check L
	[[ $output == *"consumer 'mail' has missed offsets 2 to 50, "*'run it and follow its advice'* ]]

	run -79 mail
	[[ $output == *"writing 50 to cursor file 'c'" ]]
	echo 50 >c
	[[ $(mail | wc -l) == 50 ]]
	sc-log check L
}

@test "without an archive, the local limit causes that fault, until the consumer is retired" {
	half_deleted 49
	run -2 --separate-stderr sc-log check L --json
	advice=$(jq -r '.problems[0].reason' <<<"$output")
	[[ $advice == "consumer 'mail' has missed offset 50, "* ]]
	elsewhere "${advice##*run: }"
	sc-log check L
}

@test "a consumer that has finished the deleted rows is healthy" {
	half_deleted 50
	sc-log check L
	consumer '.lag_rows == 50 and .lag_ms < $day'
}

@test "so is one that begins at the end, or at the earliest row that is left" {
	half_deleted 0
	mail --start latest
	sc-log read L --cursor c2 --name early --start earliest --count 1
	sc-log check L
}

@test "so is one that has finished no row" {
	sc-log create L
	mail
	half_deleted 0
	sc-log check L
	consumer '.finished_offset == 0 and .lag_rows == 50'
}

@test "so is one that has finished every row before the offsets that a restore has skipped" {
	old_rows 1 50
	sc-seal L --force --archive ar
	rm -r L
	sc-log restore L --archive ar
	mail >/dev/null
	new_rows 51 60
	sc-seal L --force --archive ar --keep-local 7d
	sc-log check L
	consumer '.lag_rows == 10 and .lag_ms < $day'
}

@test "the check judges a consumer without a request to the bucket" {
	s3_mock
	half_deleted 1 --archive s3://bucket
	sc-seal L --archive s3://bucket --keep-archive 10d
	: >s3.log
	run -2 sc-log check L
	[[ $output == *'has missed offsets 2 to 50'* && ! -s s3.log ]]
}

@test "the advice of the check, info and the page is the same, and works in another directory" {
	half_deleted 0 --archive ar
	rm -r ar/L
	run ! sc-log check L --json
	advice=$(jq -r '.problems[0].reason | sub(".*run: "; "")' <<<"$output")
	[[ $advice == *"sc-seal $(pwd -P)/L "* ]]
	[[ $(sc-log info ./L/) == *"run: $advice"* ]]
	serve server L
	wait_for page_advice
	[[ $(page_advice) == "$advice" ]]

	elsewhere "$advice"
	sc-log check L
}

@test "the page names the absolute path for recorded damage, and for a wrong clock" {
	old_rows 1 50
	sc-seal L --force
	shift_clock 86400
	echo {} | "${with_clock[@]}" sc-log append -q L
	rm L/sealed/*.zst
	run ! sc-seal L --scrub 0
	serve server L
	run -0 stats
	[[ $output == *"sc-seal $(pwd -P)/L --scrub 0"* ]]
	[[ $output == *"sc-log migrate $(pwd -P)/L --fix-times"* ]]
}

@test "the advice keeps the name of a link, which is the log's name" {
	mkdir disk
	sc-log create disk/other
	ln -s disk/other L
	half_deleted 1
	run -2 sc-log check L
	[[ $output == "CRITICAL: L: "*"sc-log retire $(pwd -P)/L "* ]]
}

@test "a user who may not search the working directory's parents can check a log" {
	setup_users sc-log sc-seal
	mkdir -m 700 private
	mkdir private/work
	cd private/work
	half_deleted 1
	run -2 "${outsider[@]}" sc-log check L
	[[ $output == *'sc-log retire L '* ]]
}

@test "the error for a missing relative path first names the working directory" {
	run -66 sc-seal L
	[[ $output == *'; check the working directory, or create it with: sc-log create L' ]]
	run -66 sc-seal "$PWD/L"
	[[ $output == *"; create it with: sc-log create $PWD/L" ]]
}
