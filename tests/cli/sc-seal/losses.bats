#!/usr/bin/env bats
# Lost rows fail the check until they are accepted, and stay on record in the log and its archive.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

lists() { # TEXT [LOG]
	equal "$(sc-log info "${2:-t}" --json | jq -r '[.losses[] | "\(.first)-\(.last) \(.state)"] | join(", ")')" "$1"
}

verifies() { # PLACE ROWS: apart from accepted losses
	run -1 --separate-stderr sc-catchup "$1" --verify --json
	equal "$(jq .rows <<<"$output")" "$2"
	reported '.why == "gap"'
}

warns_of_hole() { # LOG
	run -1 sc-log check "$1"
	[[ $output == *"offsets 1001 to 2000, and no record says why; put them back, or run: sc-seal $PWD/$1 --accept-loss"* ]]
}

lose_middle() {
	three
	sc-seal t --keep-rows 1
	mv "$(segment A/t 1001)" .
}

@test "an older archive that a restore has used is not taken over with a hole" {
	add 1 1000
	cp -a A old
	add 1001 2000
	add 2001 3000 --keep-rows 1
	rm -r A
	mv old A
	sc-log restore c/t -A A
	run -65 --separate-stderr sc-seal t -A A --take-over --json
	reported '.first == 1001 and .last == 2000'
	follow 'run: sc-seal t' 's/^run: //'
	sc-log check t
	lists '1001-2000 accepted'
}

@test "a loss is listed when it is found, accepted and recovered" {
	lose_middle
	run -65 sc-seal t -A A
	lists '1001-2000 found'
	run -65 sc-catchup t --verify
	run -2 sc-log check t
	[[ $output == *"run: sc-seal $PWD/t --accept-loss"* ]]
	sc-seal t --accept-loss
	run -0 sc-log check t
	[[ $output == *'all rows are archived, except the losses that sc-log info lists |'* ]]
	sc-log info t | grep -x 'loss  *offsets 1001 to 2000, accepted'
	equal "$(sc-log info t --json | jq -c .archive.only)" '[[1,1000]]'
	sc-seal t -A A --scrub 0
	mv ./*.zst A/t/sealed
	sc-catchup t --verify
	sc-seal t -A A
	lists ''
	sc-log check t | grep -F 'all rows are archived |'
	equal "$(jq -r .key.state A/t/outages.jsonl | xargs)" 'found accepted recovered'
}

@test "log_outages has the losses, and they add no time" {
	lose_middle
	sc-seal t --accept-loss
	for place in t A/t; do
		sc-sql "$place" "SELECT kind, key->>'first' AS first, next_offset, ended = began AS instant FROM log_outages" |
			jq -se '. == [{kind: "loss", first: "1001", next_offset: 2001, instant: true}]'
	done
}

@test "--verify passes an accepted hole, and finds the damage after it" {
	lose_middle
	sc-seal t --accept-loss
	verifies t 2000
	hash=$(jq .hash <<<"$output")
	verifies A/t 2000
	equal "$(jq .hash <<<"$output")" "$hash"
	flip "$(segment A/t 2001)"
	run -65 --separate-stderr sc-catchup A/t --verify --json
	reported '.first == 2001'
}

@test "an accepted damaged object stays accepted in a restored log" {
	three
	sc-seal t --keep-rows 1
	flip "$(segment A/t 1)"
	sc-seal t --scrub 0 --accept-loss
	verifies A/t 2000
	rm -r t
	sc-log restore t -A A --keep-local 1B
	sc-seal t -A A --scrub 0
	lists '1-1000 accepted'
	verifies t 2000
	sc-log check t
}

@test "the damaged object at which a partial restore stops fails the check until its loss is accepted" {
	three
	flip "$(segment A/t 1001)"
	rm -r t
	sc-log restore t -A A --partial
	fails_check damage
	[[ $output == *'offsets 1001 to 2000'* ]]
	run -65 --separate-stderr sc-seal t -A A --json
	reported '.first == 1001 and .last == 2000'
	follow 'sc-seal t --accept-loss'
	lists '1001-2000 accepted'
	sc-log check t
	rm -r t
	sc-log restore t -A A --partial
	sc-log check t
	sc-seal t -A A
}

# bats test_tags=release
@test "the damaged object at which a partial restore stops can be put back" {
	three
	cp "$(segment A/t 1)" intact
	truncate -s 100 "$(segment A/t 1)"
	rm -r t
	sc-log restore t -A A --partial
	fails_check damage
	cp intact "$(segment A/t 1)"
	sc-seal t -A A
	whole 3000
}

@test "rows that an older copy of the archive lacks are unarchived until sc-seal uploads them again" {
	add 1 1000
	cp -a A old
	add 1001 2000
	rm -r A
	mv old A
	run -2 sc-log check t --max-unarchived 1ms --json
	jq -e '.unarchived_rows == 1000 and .failed == ["max-unarchived"]' <<<"$output"
	sc-seal t -A A
	sc-log check t --max-unarchived 1ms
	whole 2000
}

@test "a repair between an accepted loss and a new one does not accept the new one" {
	three
	rm "$(segment t 1001)" "$(segment A/t 1001)"
	sc-seal t --scrub 0 --accept-loss
	seq 3001 4000 | sc-log append -q t
	sc-seal t --force --archive none
	seq 4001 4010 | sc-log append -q t
	rm "$(segment t 2001)" "$(segment t 3001)" t/index.mdb
	run -65 --separate-stderr sc-seal t -A A --scrub 0 --json
	reported '.first == 3001 and .last == 4000'
	lists '1001-2000 accepted, 3001-4000 found'
	fails_check damage
	sc-log read t --from 2001 --to 3000 --payload | cmp - <(seq 2001 3000)
	follow 'sc-seal t --accept-loss'
	lists '1001-2000 accepted, 3001-4000 accepted'
	sc-log check t
}

@test "a log without an archive lists its losses, and verifies the rest" {
	for rows in 1000 100000 1000; do
		seq "$rows" | sc-log append -q --create t
		sc-seal t --force --target 4K
	done
	mv "$(segment t 1)" .
	file=$(segment t 1001)
	flip "$file" $(($(stat -c %s "$file") / 2))
	sc-seal t --scrub 0 --accept-loss
	first=$(sc-log info t --json | jq '.losses[1].first')
	lists "1-1000 accepted, $first-101000 accepted"
	verifies t $((first - 1))
	mv ./*.zst t/sealed
	sc-seal t --scrub 0
	lists "$first-101000 accepted"
}

@test "dropped rows are listed, and stop --verify until their loss is accepted" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	sc-seal t --force --archive none
	sc-log trim t --before 2001 --drop-unarchived
	lists '1001-2000 dropped'
	add 2001 3000
	sc-log check t
	run -65 sc-catchup t --verify
	sc-seal t --accept-loss
	verifies t 2000
}

@test "a full scrub records a hole that has no entry, but no offset gap" {
	lose_middle
	sc-seal t --accept-loss
	sc-seal t -A A --take-over
	add 3001 4000 --keep-rows 1
	rm {t,A/t}/outages.*
	sc-seal t --scrub 0
	lists '1001-2000 unexplained'
	warns_of_hole t
	mv ./*.zst A/t/sealed
	sc-seal t -A A
	sc-log check t --levels
}

@test "a routine run finds the oldest segment of a large archive when it is put back" {
	export SC_TEST_PAGE_SEGMENTS=1
	for row in {1..6}; do add "$row" "$row" --keep-rows 1; done
	mv "$(segment A/t 1)" .
	sc-seal t --accept-loss
	mv ./*.zst A/t/sealed
	sc-seal t -A A
	has_rows A/t 6
	has_rows t 6
	lists ''
}

@test "a missing segment after an offset gap is read and repaired from the archive's first" {
	add 1 1000
	sc-seal t -A A --take-over
	add 1001 2000 --keep-archive 1B
	rm "$(segment t 1049577)"
	has_rows t 2000
	rm t/index.mdb
	has_rows t 2000
	sc-seal t -A A
	sc-log verify t
}

@test "with a damaged record, only --new-archive starts in an empty directory" {
	add 1 1000
	mkdir empty
	flip t/archive.json
	run -66 --separate-stderr sc-seal t -A empty --take-over --json
	[[ ! -e empty/t ]]
	follow 'sc-seal t'
	has_rows empty/t 1000
}

@test "a reader of a restored log raises no alarm about damage that was accepted" {
	three
	sc-seal t --keep-rows 1
	flip "$(segment A/t 1)"
	sc-seal t -A A --scrub 0 --accept-loss
	sc-log restore new/t -A A --keep-local 1K
	run -65 sc-catchup new/t
	sc-log check new/t
	lists '1-1000 accepted' new/t
}

@test "the end of a hole is repaired, although the archive has expired its start" {
	three
	sc-seal t -A A --keep-archive 1K
	rm "$(segment t 1001)" "$(segment t 2001)"
	run -1 sc-log reindex t
	sc-seal t -A A
	sc-log read t --from 2001 --payload | cmp - <(seq 2001 3000)
	lists '1001-2000 accepted'
}

# bats test_tags=release
@test "a hole is repaired a second time after a trim into it" {
	three
	rm "$(segment t 1)"
	run -1 sc-log reindex t
	sc-log trim t --before 501
	sc-seal t -A A
	rm "$(segment t 501)"
	run -1 sc-log reindex t
	sc-seal t -A A
	whole 3000
}

@test "the check reports a hole in which the archive ends" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	sc-seal t --force --archive none
	rm t/sealed/* t/index.mdb
	fails_check damage
}

@test "a reader's advice accepts the loss in an older archive" {
	sc-log create t
	sc-seal t -A A
	cp -a A old
	add 1 1000
	add 1001 2000 --keep-rows 1
	rm -r A
	mv old A
	run -65 --separate-stderr sc-catchup t --json
	follow 'sc-seal t'
	sc-log check t
}

@test "a restored backup that could not take its archive over says how to finish" {
	add 1 3
	sc-log backup t bk/t
	SC_FAIL=write:1+:28:$PWD/A:$PWD/fired LD_PRELOAD=$SC_BUILD/fault/fail.so \
		ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 \
		run -74 --separate-stderr sc-log restore new/t --backup bk/t --json
	follow 'sc-log restore'
	sc-seal new/t -A A
	has_rows new/t 3
}

@test "the trim of a backup does not advise archiving" {
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-log backup t bk/t
	run -79 sc-log trim bk/t --before 6
	[[ $output == *'cannot archive them; to delete them anyway, add --drop-unarchived' ]]
	sc-log trim bk/t --before 6 --drop-unarchived
}

@test "the trim of an accepted loss does not advise archiving" {
	three
	flip "$(segment t 1)" 50
	flip "$(segment A/t 1)"
	sc-seal t -A A --scrub 0 --accept-loss
	run -79 sc-log trim t --before 1001
	[[ $output == *'were given up as lost; to delete what is left of them, add --drop-unarchived' ]]
	sc-log trim t --before 1001 --drop-unarchived
	sc-log check t
}

@test "a hole after an offset gap is read and repaired, although the object before it is damaged" {
	add 1 3
	rm -r t
	sc-log restore -q t -A A
	add 4 6
	rm "$(segment t 1048580)"
	run -1 sc-log reindex t
	flip "$(segment A/t 1)" -100
	has_rows t 6
	sc-seal t -A A --scrub 0
	sc-log verify t
	sc-log check t
}

# bats test_tags=release
@test "a takeover lists the rows that were trimmed while the log had no record of its archive" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	rm t/archive.json
	sc-log trim t --before 1501
	sc-seal t -A A --take-over --jump 0
	lists '1001-1500 unexplained'
}

@test "a takeover of an older archive without a record warns until the loss is accepted" {
	add 1 1000
	cp -a A old
	add 1001 2000
	sc-log trim t --before 2001
	rm -r A
	mv old A
	flip t/archive.json
	sc-seal t -A A --take-over --jump 0
	warns_of_hole t
	add 2001 3000
	warns_of_hole t
	sc-seal t --accept-loss
	sc-log check t --levels
}

@test "a takeover does not warn of rows that were dropped on request" {
	add 1 1000
	sc-seal t -A A --take-over
	seq 1000 | sc-log append -q t
	sc-seal t --force --archive none
	seq 1000 | sc-log append -q t
	sc-seal t --force --archive none --keep-rows 1 --drop-unarchived
	sc-seal t -A A --take-over
	sc-log info t | grep dropped
	sc-log check t --levels
}

@test "a missing list fails the check until sc-seal has written it again" {
	three
	sc-log trim t --before 1001
	sc-log backup t copy
	rm A/t/list.json
	run -2 sc-log check copy
	fails_check damage
	[[ $output == *list.json*"sc-seal $PWD/t --scrub 0"* ]]
	sc-seal t --scrub 0
	whole 3000
	sc-log check copy
}

# bats test_tags=release
@test "a missing list neither hides a loss nor revives an accepted one" {
	for first in 1 1001 2001; do
		rm -rf t A/t
		three
		sc-log trim t --before 3001
		rm "$(segment A/t $first)"
		[[ $first == 2001 ]] || rm A/t/list.json # it would pass for an older copy
		run -65 sc-seal t -A A
		rm A/t/list.json
		run -65 sc-seal t -A A
		fails_check lost
		lists "$first-$((first + 999)) found"
		sc-seal t --accept-loss
		rm A/t/list.json
		sc-seal t -A A
		sc-log check t
	done
}

# bats test_tags=release
@test "without a list, a restored log tells skipped offsets from a lost object" {
	three
	rm -r t
	sc-log restore t -A A --keep-local 1K
	add 3001 4000 --keep-rows 1
	rm A/t/list.json
	sc-seal t -A A
	rm A/t/list.json "$(segment A/t 1)"
	run -65 sc-seal t -A A
	lists '1-1000 found'
}

@test "a restore lists a hole that the archive's record does not" {
	lose_middle
	sc-seal t --accept-loss
	rm -r t A/t/outages.jsonl
	sc-log restore copy/t -A A --copy --keep-local 1K
	lists '1001-2000 unexplained' copy/t
	sc-log restore t -A A --partial
	lists '1001-2000 unexplained'
	for log in copy/t t; do
		warns_of_hole $log
		sc-seal $log --accept-loss
		lists '1001-2000 accepted' $log
		sc-log check $log --levels
	done
}

@test "given-up rows are not recovered by a file that only spans their offsets" {
	add 1 7
	for from in 8 21; do
		seq $from $((from + 5)) | sc-log append -q t
		truncate -s 0 t/journal/*.journal
		sc-seal t --archive A --scrub 0 --accept-loss
		[[ $from == 8 ]] || break
		echo 14 | sc-log append -q t
		sc-seal t --archive A --ship
		add 15 20
	done
	rm -r t
	sc-log restore -q t --archive A --keep-local 1B
	add 27 30 --scrub 0
	lists '8-13 accepted, 21-26 accepted'
}

@test "a new archive begins with a warning about a hole that only the former one can fill" {
	three
	rm "$(segment t 1001)"
	run -1 sc-log reindex t
	mkdir B
	run -0 --separate-stderr sc-seal t -A B --new-archive
	[[ $stderr == *'cannot read rows 1001 to 2000'*/A/t*'their only copy'* ]]
}

@test "an older copy with a damaged record can continue its archive, or leave it" {
	add 1 1000
	cp -a t old
	flip old/archive.json
	sc-log restore same/t --backup old -A A
	sc-log check same/t
	sc-seal t -A A --take-over
	add 1001 2000
	mkdir NEW
	for way in 'sc-seal t' 'sc-log restore'; do
		rm -r t
		cp -a old t
		run -79 --separate-stderr sc-seal t -A A --take-over --json
		follow "$way" 's/;.*//'
		sc-log check t
	done
	has_rows NEW/t 1000
	has_rows t 2000
}

@test "shipping after a hole keeps the pieces whose rows the log lacks" {
	add 1 3
	add 4 6
	seq 7 9 | sc-log append -q t
	sc-seal t --archive A --ship
	rm -r t "$(segment A/t 4)"
	sc-log restore t --archive A --partial
	for row in 10 11; do
		echo "$row" | sc-log append -q t
		sc-seal t --archive A --ship --accept-loss
		equal "$(sc-catchup A/t --from 7 --payload)" "$(seq 7 "$row")"
	done
	sc-seal t --archive A --force
	equal "$(sc-catchup A/t --from 7 --payload)" "$(seq 7 11)"
	sc-seal t --archive A --scrub 0
	equal "$(sc-catchup t --from 7 --payload)" "$(seq 7 11)"
	run -65 sc-catchup A/t
}

@test "without list.json, a reader starts after the oldest rows only if their loss was accepted" {
	add 1 3
	add 4 6
	add 7 9
	add 10 12 --keep-rows 1
	rm "$(segment A/t 1)"
	sc-seal t --archive A --accept-loss
	rm A/t/list.json
	run -0 sc-catchup t --payload
	equal "$output" "$(seq 4 12)"
	rm "$(segment A/t 4)"
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 4 and .last == 6'
}

# bats test_tags=release
@test "without list.json, a reader tells a missing first object from the expired ones" {
	add 1 3
	add 4 6 --keep-rows 1 --keep-archive 1K
	add 7 9 --keep-rows 1
	rm A/t/list.json
	run -0 --separate-stderr sc-catchup t --payload
	equal "$output" "$(seq 4 9)"
	rm "$(segment A/t 4)"
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 4 and .last == 6'
}

@test "a take-over records the rows that it gives up, even if the older copy of the archive is empty" {
	sc-log create t
	sc-seal t --archive A
	cp -a A older
	sc-seal t --archive A --take-over
	add 1 1000
	add 1001 2000 --keep-rows 1
	last=$(($(sc-log info t --json | jq .first) - 1))
	rm -r A
	mv older A
	run -65 sc-seal t --archive A --take-over
	sc-seal t --archive A --take-over --accept-loss
	lists "1-$last accepted"
	sc-seal t --archive A --scrub 0
	lists "1-$last accepted"
	sc-log check t
	sc-catchup t --payload | cmp - <(seq 1001 2000)
	flip A/t/list.json
	sc-catchup t --payload | cmp - <(seq 1001 2000)
}

# The log u has lost the offsets 4 to 6 before they reached its archive in B.
accept_lost_end() {
	mkdir B
	seq 3 | sc-log append -q --create u
	sc-seal u --force --archive B
	before_loss=$(date -u +%FT%T.%6NZ)
	seq 3 | sc-log append -q u
	rm u/journal/*4.journal
	run -65 sc-seal u --force --archive B
	sc-seal u --accept-loss
	rm -r u
}

@test "readers of an archive report a loss after its last row, if their range includes it" {
	local lost='it lacks offsets 4 to 6, recorded as lost (accepted)' options

	accept_lost_end
	for options in '' -q '--to 4' '--last 3' '--since 1h' --reverse '--cursor c'; do
		# shellcheck disable=SC2086
		run -0 --separate-stderr sc-catchup B/u $options
		[[ ${#lines[@]} == 3 && $(grep -c "$lost" <<<"$stderr") == 1 ]]
	done
	run -0 --separate-stderr sc-sql B/u 'SELECT count(*) FROM log'
	[[ $stderr == *"$lost"* ]]
	run -0 sc-log verify B/u
	[[ $output == *"$lost"*' 3 rows '* ]]
	run -0 sc-catchup B/u --verify
	[[ $output == *"$lost"*' 3 rows '* ]]
	for options in --to=3 --until=1h --since=0s; do
		run -0 --separate-stderr sc-catchup B/u "$options"
		[[ $stderr != *lost* ]]
	done
}

# bats test_tags=release
@test "they also report it in a restore's offset gap, before and after the next row" {
	local reader

	accept_lost_end
	sc-log restore u --archive B
	for _ in before after; do
		for reader in sc-catchup 'sc-log verify' "sc-catchup --since $before_loss"; do
			# shellcheck disable=SC2086
			run -0 $reader B/u
			[[ $(grep -c 'lacks offsets 4 to 6, recorded as lost' <<<"$output") == 1 ]]
		done
		seq 3 | sc-log append -q u
		sc-seal u --force --archive B
	done
	run -0 sc-catchup B/u --last 3
	[[ $output != *lost* ]]
}

@test "a restore's offset gap is no loss once the rows beside it are back" {
	mkdir B
	for _ in 1 2; do
		seq 3 | sc-log append -q --create u
		sc-seal u --force --archive B
	done
	rm -r u
	sc-log restore u --archive B
	seq 3 | sc-log append -q u
	sc-seal u --force --archive B
	sc-log trim u --before 1048583
	mv B/u/sealed/*0006.* .
	sc-seal u --accept-loss
	mv ./*.zst B/u/sealed
	sc-seal u --scrub 0 --archive B
	run -0 --separate-stderr sc-log verify B/u
	[[ $output == *' 9 rows '* && -z $stderr ]]
	sc-catchup u --verify
}

# bats test_tags=release
@test "nor is it one as soon as the segment after it is put back" {
	mkdir B
	seq 3 | sc-log append -q --create u
	sc-seal u --force --archive B
	rm -r u
	sc-log restore u --archive B
	for _ in 1 2; do
		seq 3 | sc-log append -q u
		sc-seal u --force --archive B
	done
	sc-log trim u --before 1048583
	mv B/u/sealed/*1048582.* .
	sc-seal u --accept-loss
	run -1 sc-log verify B/u
	[[ $output == *'was accepted'* && $output != *'recorded as lost'* ]]
	mv ./*.zst B/u/sealed
	run -0 --separate-stderr sc-log verify B/u
	[[ $output == *' 9 rows '* && -z $stderr ]]
}
