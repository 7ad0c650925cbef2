#!/usr/bin/env bats
# Damage to one file does not change what holds for the offsets next to it.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../lib/common
load damage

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
