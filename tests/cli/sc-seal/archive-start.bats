#!/usr/bin/env bats
# All readers agree on where a history begins, and report the rows that it lacks.
# shellcheck disable=SC2030,SC2031,SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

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

@test "--check-archive finds a missing piece whose rows the log has deleted" {
	local piece

	for piece in 001 011; do
		rm -rf t A/t
		sc-log create -q t --journal-size 4K
		for first in 1 11; do
			seq -f '"%01000g"' 5 | sc-log append -q t
			sc-seal t --archive A --ship
			ship $((first + 5)) $((first + 6))
			sc-log trim t --before $((first + 5))
			ship $((first + 7)) $((first + 9)) --force
		done
		sc-seal t --archive A --check-archive
		rm A/t/journal/*"$piece"-*
		run -65 sc-seal t --archive A --check-archive
		[[ $output == *"offsets $((10#$piece)) to "*--accept-loss* ]]
		sc-seal t --archive A --accept-loss
		sc-seal t --archive A --check-archive
		sc-log check t
	done
}

# bats test_tags=release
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
	serve server --no-replay-archive t
	for option in "--since=$since" --last=4; do
		run -79 sc-sub "$url/t" --catch-up --until-end "$option"
		[[ $output == *'6 to 8'*'--from 9'* ]]
	done
	run -0 --separate-stderr sc-sub "$url/t" --catch-up --until-end --from 9 --payload
	equal "$output" "$(seq 9 10)"
}

@test "if rows were removed, every reader refuses --since, and prints what is left for --last" {
	for first in 1 11 21; do
		ship $first $((first + 9)) --force --keep-rows 1 --keep-archive 1B
	done
	for reader in 'sc-catchup t' 'sc-catchup A/t' 'sc-catchup t --reverse' 'sc-log read t' 'sc-log read t --archive A'; do
		read -ra words <<<"$reader"
		run -79 --separate-stderr "${words[@]}" --since=1h
		equal "${#lines[@]} ${#stderr_lines[@]}" '0 1'
		for option in --payload --last=10 --last=11; do
			run -0 --separate-stderr "${words[@]}" $option
			equal "${#lines[@]} $stderr" '10 '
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

lose_trimmed_first_piece() {
	ship 1 5
	ship 6 10
	rm -r t
	sc-log restore -q t --archive A
	trim
	seq 11 12 | sc-log append -q t
	rm A/t/journal/*001-*
}

@test "the rows after a missing first piece can be selected" {
	lose_trimmed_first_piece
	run -65 sc-catchup t
	[[ $output == *'--from 6' ]]
	prints 6 12 t --from 6
	prints 9 12 t --last 4
	prints 8 10 A/t --last 3
	run -65 sc-catchup t --last 8
	run -65 sc-catchup A/t --last 6
}

@test "sc-sub --last warns if the archive cannot count its rows" {
	lose_trimmed_first_piece
	sc-seal t --archive A --accept-loss
	serve server --no-replay-archive t
	run -0 --separate-stderr sc-sub "$url/t" --catch-up --last 9 --until-end
	[[ $stderr == *'cannot count them'* ]]
}

# Release ec17ee64 leaves epoch.json as it is when it gives rows up.
@test "a start whose rows an earlier release has given up is no loss" {
	ship 1 5 --force
	ship 6 10 --force --keep-rows 1
	cp A/t/epoch.json saved
	rm "$(segment A/t 1)"
	sc-seal t --archive A --accept-loss
	cp saved A/t/epoch.json
	prints 6 10 t
	prints 6 10 A/t
	rm -r t
	sc-log restore -q t --archive A
	ship 11 12
	sc-log check t --levels
	equal "$(jq .start A/t/epoch.json)" 6
}

@test "readers of archived rows say that a loss was accepted" {
	for first in 1 6 11; do ship $first $((first + 4)) --force --keep-rows 1; done
	rm "$(segment A/t 6)"
	run -65 sc-catchup A/t
	[[ $output != *accepted* ]]
	sc-seal t --archive A --accept-loss
	for place in t A/t; do
		for from in 1 7; do
			run -65 --separate-stderr sc-catchup $place --from $from
			[[ $stderr == *'this loss was accepted; stop before it with --to 5, or '*'--from 11' ]]
		done
		prints 1 5 $place --to 5
		prints 11 15 $place --from 11
	done
}

# bats test_tags=release
@test "a restore keeps the accepted loss of the newest rows apart from its offset gap" {
	ship 1 5 --force
	ship 6 10 --force
	trim
	mv "$(segment A/t 6)" .
	sc-seal t --archive A --accept-loss
	for _ in 1 2 3; do
		rm -r t
		sc-log restore -q t --archive A
		sc-seal t --archive A --ship
		sc-log check t --levels
	done
	for option in --ship --force; do
		ship 11 11 $option
		sc-log check t --levels
		for place in t A/t; do
			run -65 --separate-stderr sc-catchup $place --payload
			equal "$output" "$(seq 5)"
		done
	done
	mv ./*.zst A/t/sealed
	sc-seal t --archive A --scrub 0
	prints 1 10 t --to 10
	prints 1 10 A/t --to 10
}

@test "--since reports an accepted loss that expiry has left at the start" {
	ship 1 5 --force
	ship 6 10 --force
	rm -r t "$(segment A/t 6)"
	sc-log restore -q t --archive A --partial
	ship 11 15 --force --accept-loss
	sc-seal t --archive A --keep-rows 1 --keep-archive 1B
	prints 11 15 A/t --since 1h
	[[ $stderr == *'were removed and may match --since'* ]]
	run -65 sc-catchup t --since 1h
	[[ $output == *'this loss was accepted; continue after'* ]]
}

@test "an emptied log refuses --since, unless its archive has the rows" {
	seq 5 | sc-log append -q --create t
	trim
	run -79 sc-log read t --since 1h
	ship 6 10 --force
	trim
	run -79 sc-log read t --since 1h --archive none
	equal "$(sc-log read t --since 1h --archive A --payload)" "$(seq 6 10)"
}
