#!/usr/bin/env bats
# All readers agree on where a history begins, and report the rows that it lacks.
# shellcheck disable=SC2030,SC2031,SC2154 # bats and damage.bash set the variables

load ../lib/common
load damage

setup() { damage_setup; }
teardown() { sc_teardown; }

ship() { # FIRST LAST [OPTION...]
	seq "$1" "$2" | sc-log append -q --create t
	sc-seal t --archive A --ship "${@:3}"
}

trim() { sc-log trim t --before "$(sc-log info t --json | jq .next)"; }

prints() { # FIRST LAST ARGUMENT...
	run -0 --separate-stderr sc-catchup --payload "${@:3}"
	equal "$output" "$(seq "$1" "$2")"
}

@test "a missing first piece fails every reader and the check, until it is repaired" {
	ship 1 5
	ship 6 10
	rm A/t/journal/*001-*
	run -65 sc-catchup A/t
	[[ $output == *'--from 6'* ]]
	prints 6 10 A/t --from 6
	run -65 sc-log verify A/t
	run -65 sc-log restore copy/t --archive A --copy
	run ! sc-log check t
	[[ $output == *'--scrub 0'* ]]
	sc-seal t --scrub 0
	sc-log check t
	prints 1 10 A/t
}

@test "a restore names a missing first piece before an offset gap" {
	ship 1 5
	rm -r t
	sc-log restore -q t --archive A
	ship 6 10
	rm -r t A/t/journal/*001-*
	run -65 sc-log restore t --archive A
	[[ $output == *'from offset 1 up to 6;'* ]]
	sc-log restore -q t --archive A --partial
	run -65 sc-catchup A/t
	sc-seal t --archive A --ship --accept-loss
	prints 6 10 A/t
}

@test "accepting the loss of a trimmed first piece raises the start" {
	ship 1 5
	ship 6 10
	rm -r t
	sc-log restore -q t --archive A
	trim
	rm A/t/journal/*001-*
	run -65 sc-catchup t
	run ! sc-log check t
	[[ $output == *'1 to 5'*--accept-loss* ]]
	sc-seal t --archive A --ship --accept-loss
	sc-log check t
	equal "$(jq .start A/t/epoch.json)" 6
	prints 6 10 t
	prints 8 10 A/t --last 3
	prints 8 10 t --last 3
}

@test "the check finds a missing piece between two others" {
	ship 1 3 --force
	ship 4 5
	ship 6 10
	ship 11 15
	rm A/t/journal/*006-*
	run -2 sc-log check --levels t
	[[ $output == *'6 to 10'* ]]
	sc-seal t --archive A --ship
	sc-log check t
}

@test "the start of an archive that was claimed for an empty log is its first row" {
	sc-log create t
	sc-seal t --archive A --ship
	echo '[500,1]' | sc-log append -q --mirror t
	ship 2 3
	equal "$(jq .start A/t/epoch.json)" 500
	prints 1 3 A/t
}

@test "the loss of the only segment is no retention, even without list.json" {
	ship 1 5 --force
	ship 6 10
	rm A/t/sealed/*
	run -65 sc-catchup A/t
	rm A/t/list.json
	run -65 sc-catchup A/t
}

@test "--since and --last print the pieces before a missing first segment" {
	ship 1 5
	rm -r t
	sc-log restore -q t --archive A
	trim
	ship 6 10 --force
	oldest=(A/t/sealed/*)
	ship 11 15 --force
	rm "${oldest[@]}"
	run -65 --separate-stderr sc-catchup A/t --payload --since 2001-01-01
	equal "$output" "$(seq 5)"
	run -65 --separate-stderr sc-catchup A/t --payload --last 13
	equal "$output" "$(seq 3 5)"
}

@test "the advice for a damaged piece skips no row of the segment that overlaps it" {
	ship 1 10
	sc-log trim t --before 6
	mv A/t/journal/* .
	rm t/archive.state
	sc-seal t --archive A --force
	flip ./*.blocks
	mv ./*.blocks A/t/journal
	run -65 sc-catchup A/t
	[[ $output == *'--from 6' ]]
	prints 6 10 A/t --from 6
}

@test "a successor's offset gap does not hide the lost rows of a former owner" {
	ship 1 5 --force
	since=$(date -u +%FT%T.%6NZ)
	sc-log restore -q new/t --archive A
	seq 3 | sc-log append -q new/t
	sc-seal new/t --archive A --force
	seq 6 10 | sc-log append -q t
	sc-log trim t --before 9 --drop-unarchived
	for option in --payload "--since=$since" --last=4; do
		run -79 sc-catchup t "$option"
		[[ $output == *'rows from offset 6 to 8'*'--from 9'* ]]
	done
	prints 9 10 t --from 9
}

@test "every reader warns once if removed rows may match --since or --last" {
	for first in 1 11 21; do
		ship $first $((first + 9)) --force --keep-rows 1 --keep-archive 1B
	done
	for reader in 'sc-catchup t' 'sc-catchup A/t' 'sc-catchup t --reverse' 'sc-log read t' 'sc-log read t --archive A'; do
		read -ra words <<<"$reader"
		for option in --since=1h --last=11; do
			run -0 --separate-stderr "${words[@]}" $option
			equal "${#lines[@]} ${#stderr_lines[@]}" '10 1'
			[[ $stderr == *"rows before offset 21 were removed and may match ${option%=*}"* ]]
		done
		for option in --payload --last=10; do
			run -0 --separate-stderr "${words[@]}" $option
			equal "$stderr" ''
		done
	done
}

@test "a server does not take a damaged archive.json for the lack of an archive" {
	ship 1 10 --force
	ship 11 20 --force --keep-rows 1
	: >t/archive.json
	serve server t --replay-archive
	run -79 sc-sub "$url/t" --from earliest --until-end
	run -0 --separate-stderr sc-sub "$url/t" --from 11 --until-end
	equal "${#lines[@]}" 10
}

@test "an older epoch.json hides no rows" {
	ship 1 5 --force
	cp A/t/epoch.json saved
	rm -r t
	sc-log restore -q t --archive A
	ship 6 10
	cp saved A/t/epoch.json
	prints 1 10 A/t
	[[ $stderr == *'older than list.json'* ]]
	sc-seal t --archive A --ship
	sc-log check t
	equal "$(jq .epoch A/t/epoch.json)" 2
	cp saved A/t/epoch.json
	rm -r t
	sc-log restore -q t --archive A
	prints 1 10 t
}
