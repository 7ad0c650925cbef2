#!/usr/bin/env bats
# Damage to one file does not change what holds for the offsets next to it.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

around_gap() { # three rows before an offset gap, and three after it
	add 1 3
	sc-seal -q t -A A --take-over
	add 4 6
	after=$(sc-log read t | jq -s '.[3][0]')
}

reads_across_gap() {
	for harm in 'truncate -s 100' rm; do
		$harm "$(segment A/t "$after")"
		has_rows t 6
		equal "$(sc-catchup t --from 4 --payload)" "$(seq 4 6)"
	done
}

@test "a reader crosses an offset gap into the log although the next archived segment is damaged" {
	around_gap
	sc-log trim t --before "$after"
	reads_across_gap
}

# bats test_tags=release
@test "a reader does so at the end of a hole in the log too" {
	around_gap
	rm "$(segment t 1)"
	run -1 sc-log reindex t
	reads_across_gap
}

@test "rows that are missing before a damaged archived segment are no offset gap" {
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-log trim t --before 7 --drop-unarchived
	add 7 9
	truncate -s 100 "$(segment A/t 7)"
	run -65 sc-catchup t
	[[ $output == *'--from 7' ]]
	run -65 sc-catchup t --from 4
}

@test "the check says that there is more damage if both copies have some" {
	three
	sc-log trim t --before 1001
	flip "$(segment t 2001)"
	has_rows t 3000
	run -2 sc-log check t
	[[ $output == *'offsets 2001 to 3000 is damaged'* ]]
	flip "$(segment A/t 1)"
	run -65 sc-catchup t
	run -2 sc-log check t
	[[ $output == *'offsets 2001 to 3000, among others, is damaged'* ]]
}

@test "the advice after a missing first object does not skip those of its rows that the log has" {
	add 1 6
	add 7 9
	sc-log trim t --before 4
	rm "$(segment A/t 1)"
	run -65 sc-catchup t
	equal "$(sc-catchup t --payload --from "${output##*--from }")" "$(seq 4 9)"
}

@test "a loss stays accepted when a missing segment next to it is repaired" {
	add 1 3
	seq 4 6 | sc-log append -q t
	rm t/journal/*.journal
	sc-seal t -A A --accept-loss
	add 7 9
	for first in 1 7; do
		rm "$(segment t "$first")"
		run -0 sc-seal t -A A --scrub 0
		[[ $output == *"repaired the local copy of rows $first to "* ]]
		sc-log check t
	done
}

stays_accepted() {
	for _ in 1 2; do
		sc-seal t --scrub 0
		run sc-catchup t # a reader reports the damage that it meets
		sc-log check t
	done
}

@test "a damaged segment stays accepted although the archive has some of its rows" {
	three
	sc-seal t -A A --compact
	flip "$(segment t 1)"
	flip "$(segment A/t 1001)"
	sc-seal t -A A --scrub 0 --accept-loss
	stays_accepted
	sc-log backup t copy
	flip "$(segment A/t 2001)"
	run -65 sc-seal t --scrub 0
	fails_check damage
}

# partly_replaced HARM...: row 1 is given up, and its damaged object hides an intact one with rows 2 and 3.
partly_replaced() {
	add 1 3
	add 4 6
	sc-log trim t --before 2
	rm "$(segment t 1)"
	sc-seal t -A "$archive"
	"$@" "$(segment "$objects" 1)"
	sc-seal t --scrub 0 --accept-loss
	replacement=$(segment "$objects" 2)
}

@test "the replaced part of a given-up object is repaired, and allows a trim" {
	partly_replaced flip
	stays_accepted
	flip "$replacement"
	run -79 sc-log trim t --before 4
	sc-seal t -A A
	sc-log trim t --before 4
	equal "$(sc-catchup t --from 2 --payload)" "$(seq 2 6)"
	stays_accepted
}

# bats test_tags=release
@test "the loss of that part is reported after retention has relied on it" {
	use_s3
	partly_replaced truncate -s 100
	sc-seal t -A "$archive" --keep-rows 1
	equal "$(sc-log read --archive none t --payload)" "$(seq 4 6)"
	cp -p "$replacement" intact
	for harm in flip rm; do
		$harm "$replacement"
		run -65 sc-seal t --scrub 0
		fails_check damage
		cp -p intact "$replacement"
		stays_accepted
	done
}

@test "a move and a restore keep that part" {
	partly_replaced truncate -s 100
	sc-log trim t --before 4
	mkdir B
	sc-seal t -A B --move-archive
	rm -r A t
	sc-log restore t --archive B --partial
	equal "$(sc-catchup t --from 2 --payload)" "$(seq 2 6)"
	stays_accepted
}

@test "shipping after a missing piece keeps the next one if the log has only a part of it" {
	wide() { printf '"%05000d"\n' "$@" >input; } # each commit fills a journal
	sc-log create t --journal-size 4K
	add 1 1
	cp -a t twin
	wide 2 && sc-log append -q t <input
	wide 3 4 && sc-log append -q t <input
	sc-seal t -A A --ship
	rm -r t
	mv twin t
	for row in 2 3 4 5; do
		wide "$row" && sc-log append -q t <input
	done
	sc-log trim t --before 4
	rm A/t/journal/*02-*
	sc-seal t -A A --ship
	wide 3 4
	sc-catchup A/t --from 3 --to 4 --payload | cmp - input
}

@test "the loss of an empty journal and of the segment before it leaves no break in the archive" {
	add 1 3
	add 4 6
	rm "$(segment t 4)" t/journal/*.journal
	run -1 sc-log reindex t
	seq 7 9 | sc-log append -q t
	sc-seal t -A A --ship
	has_rows A/t 9
	sc-log restore copy/t --archive A --copy
	sc-log verify copy/t
	has_rows copy/t 9
	sc-log trim t --before 7
	whole 9
}

@test "a hole that hides an earlier skip does not hide another copy's rows there" {
	add 1 3
	add 4 6
	flip "$(segment A/t 4)"
	sc-log restore other/t --archive A --partial
	sc-log restore other/t --backup other/t --archive none
	sc-seal t -A A --take-over --scrub 0
	add 7 9
	run -65 sc-seal other/t -A A --take-over
	[[ $output == *'differs from this log from offset 7 on'* ]]
}

@test "a new archive does not report the offset gap before a segment that was put back" {
	add 1 3
	rm -r t
	sc-log restore t -A A
	add 4 6
	add 7 9
	file=$(segment t $((4 + 2 ** 20)))
	mv "$file" intact
	rm -r A/t
	run -65 sc-seal t -A A --new-archive --scrub 0
	jq -e '.segments[1][0] == 4' A/t/list.json
	mv intact "$file"
	sc-seal t -A A --scrub 0
	has_rows A/t 9
	sc-log check t
}

@test "the offsets that a restore skipped in an empty archive do not hide a hole in the log" {
	sc-log create t
	sc-seal t -A A
	sc-log restore -q other/t -A A
	for row in 1 2 3; do
		echo $row | sc-log append -q t
		sc-seal t --force --archive none
	done
	rm "$(segment t 2)"
	run -65 sc-catchup t
	sc-log trim t --before 3 --drop-unarchived
	run -79 sc-catchup t --from 1
	[[ $output == *'from offset 1 to 2;'* ]]
	[[ $(sc-catchup t) == '[3,3]' ]]
	echo 4 | sc-log append -q other/t
	[[ $(sc-catchup -q other/t --from 1) == '[1048577,4]' ]]
}
