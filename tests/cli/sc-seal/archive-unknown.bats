#!/usr/bin/env bats
# Without a usable archive.json, every reader warns that earlier rows may be in an archive, and its advice finds them.
# shellcheck disable=SC2154 # bats sets stderr, common.bash url

load ../../lib/common
load ../../lib/damage

setup() {
	damage_setup
	for first in 1 11 21; do add "$first" $((first + 9)) --keep-rows 1; done
}

teardown() { sc_teardown; }

warns() { # COMMAND...
	run -0 --separate-stderr "$@"
	[[ ${#lines[@]} == 10 && $stderr == *'rows before offset 21 may be in an archive'*--archive ]]
}

is_silent() { # ROWS COMMAND...
	run -0 --separate-stderr "${@:2}"
	[[ ${#lines[@]} == "$1" && $stderr != *warning* ]]
}

advises() {
	warns "$@"
	rm -f c
	is_silent 30 "$@" --archive A
}

log_and_server_advise() {
	is_silent 5 sc-log tail t -n 5
	is_silent 10 sc-log read t --from 21
	serve server --no-replay-archive t
	advises sc-sub "$url/t" --catch-up --start earliest --cursor c --until-end
	warns sc-sub -q "$url/t" --from earliest --until-end
	is_silent 10 sc-sub "$url/t" --from 21 --until-end
}

@test "a damaged record" {
	: >t/archive.json
	run -65 sc-log read t
	[[ $output == *'use --archive none' ]]
	warns sc-log read t --archive none
	is_silent 30 sc-log read t --archive A
	log_and_server_advise
}

@test "a missing record, also after sc-seal has failed" {
	rm t/archive.json
	advises sc-catchup t --cursor c --start earliest
	is_silent 0 sc-catchup t --cursor c --start earliest
	advises sc-catchup t --reverse
	run ! sc-seal t --archive A
	run ! sc-seal t --archive nodir
	advises sc-catchup t -q
	advises sc-log read t
	advises sc-log tail t -n 50
	log_and_server_advise
	serve replaying t --replay-archive
	warns sc-sub "$url/t" --from earliest --until-end
}

@test "a log that never had an archive causes no warning" {
	for first in 1 11; do
		seq "$first" $((first + 9)) | sc-log append -q --create u
		sc-seal u --force --keep-rows 1
	done
	is_silent 10 sc-catchup u
	for _ in 1 2; do
		run ! sc-seal u --archive nodir
		is_silent 10 sc-log read -q u
	done
	serve server u
	is_silent 10 sc-sub "$url/u" --catch-up --from earliest --until-end
}
