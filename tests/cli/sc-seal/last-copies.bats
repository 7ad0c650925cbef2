#!/usr/bin/env bats
# A damaged last copy stops neither shipping nor a new replica, and an intact one does not expire.
# shellcheck disable=SC2030,SC2031,SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

@test "rows are shipped after a partial restore that omitted the last segment" {
	three
	flip "$(segment A/t 2001)" -20
	rm -r t
	sc-log restore -q t --archive A --partial
	seq 5 | sc-log append -q t
	sc-seal t --archive A --ship
	sc-catchup A/t --from 3001 --payload | cmp - <(seq 5)
	sc-seal t --archive A --ship --force
	sc-log restore -q trial/t --archive A --partial --copy
	sc-log read trial/t --archive none --payload | cmp - <(seq 5)
}

@test "a reader stops at a missing segment that a partial restore omitted, also before shipped rows" {
	three
	object=$(segment A/t 2001)
	cp "$object" intact
	rm -r t "$object"
	sc-log restore -q t --archive A --partial
	sc-seal t --archive A --accept-loss
	seq 3001 3005 | sc-log append -q t
	first=$(sc-log info t --json | jq '.next - 5')
	for option in --ship --force; do
		sc-seal t --archive A "$option"
		for reader in 'sc-catchup t' 'sc-catchup A/t' 'sc-catchup A/t --from 2001' 'sc-catchup A/t --from 2500'; do
			# shellcheck disable=SC2086 # a command with its arguments
			run -65 --separate-stderr $reader
			[[ $stderr == *"--from $first"* ]]
		done
		sc-catchup A/t --from "$first" --payload | cmp - <(seq 3001 3005)
	done
	cp intact "$object"
	has_rows A/t 3005
}

# bats test_tags=release
@test "so does a reader whose previous segment is deleted while it reads" {
	add 1 50000 # more than a pipe holds
	add 50001 50010
	rm -r t "$(segment A/t 50001)"
	sc-log restore -q t --archive A --partial
	sc-seal t --archive A --accept-loss
	seq 5 | sc-log append -q t
	sc-seal t --archive A --ship
	timeout 20 sc-catchup A/t | {
		read -r
		rm "$(segment A/t 1)"
		cat >/dev/null
	}
	[[ ${PIPESTATUS[0]} == 65 ]]
}

# Loses the last of three segments, restores the others, and ships five new rows from offset $first on.
ship_after_a_loss() {
	three
	rm -r t "$(segment A/t 2001)"
	sc-log restore -q t --archive A --partial
	sc-seal t --archive A --accept-loss
	seq 5 | sc-log append -q t
	first=$(sc-log info t --json | jq '.next - 5')
	sc-seal t --archive A --ship
}

@test "expiry continues past an accepted loss, also if the rows after it were shipped" {
	ship_after_a_loss
	sc-seal t --archive A --force --keep-archive 1ms
	for from in 2000 2001 2500 3000; do
		run -79 --separate-stderr sc-catchup A/t --from "$from"
		[[ $stderr == *"the earliest is $first"* ]]
	done
	sc-catchup A/t --from "$first" --payload | cmp - <(seq 5)
	add 6 6 --keep-archive 1ms
	equal "$(sc-catchup A/t --payload)" 6
}

@test "the offsets that restores skip are no loss in an archive without segments" {
	seq 5 | sc-log append -q --create t
	for restores in 1 2; do
		sc-seal t --archive A --ship
		for ((i = 0; i < restores; i++)); do
			rm -r t
			sc-log restore -q t --archive A
		done
		seq 5 | sc-log append -q t
	done
	sc-seal t --archive A --ship
	for from in 6 7; do
		run -0 --separate-stderr sc-catchup A/t --from "$from" --payload
		equal "$output" "$(seq 5 && seq 5)"
	done
}

# Returns to a backup of five shipped rows, runs COMMAND, trims all rows, and ships five more.
trim_after_a_backup_restore() { # COMMAND...
	seq 5 | sc-log append -q --create t
	sc-seal t --archive A --ship
	sc-log backup -q t copy
	rm -r t
	sc-log restore -q t --backup copy
	"$@"
	sc-log trim t --before "$(sc-log info t --json | jq .next)"
	seq 6 10 | sc-log append -q t
	sc-seal t --archive A --ship
}

@test "shipped rows that were trimmed after a restore from a backup can be read" {
	trim_after_a_backup_restore true
	run -0 --separate-stderr sc-catchup A/t --payload
	equal "$output" "$(seq 10)"
	sc-log verify A/t
	run -0 sc-log restore fresh/t --archive A --copy
	[[ $output == *'stay in the archive only; sc-catchup'* ]]
	sc-catchup fresh/t --payload | cmp - <(seq 10)
	run -0 --separate-stderr sc-catchup t --payload
	equal "$output" "$(seq 10)"
}

# bats test_tags=release
@test "sealing before that trim lets the archive alone be read and verified" {
	trim_after_a_backup_restore sc-seal t --archive A --force
	run -0 --separate-stderr sc-catchup A/t --payload
	equal "$output" "$(seq 10)"
	sc-log verify A/t
}

@test "a reader lists the archive again, once, if the segment before an anchor is gone" {
	strace -o /dev/null true || skip 'needs strace'
	ship_after_a_loss
	reader() { # STRACE-OPTION...
		ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -P "$(realpath "$(segment A/t 1001)")" \
			-e trace=openat "$@" timeout 20 sc-catchup A/t --from 2500
	}
	run -65 reader
	opens=$(grep -c openat trace) # the last one is for the row count
	for when in "$opens" "$opens+"; do # gone once, and for good
		run -65 --separate-stderr reader -e "inject=openat:error=ENOENT:when=$when"
		[[ $stderr == *"--from $first"* ]]
		equal "$(grep -c openat trace)" $((opens + 1))
	done
}

@test "a piece whose name spans a given-up segment does not undo its acceptance" {
	three
	flip "$(segment A/t 2001)"
	rm -r t
	sc-log restore -q t --archive A --partial
	seq 5 | sc-log append -q t
	sc-seal t --archive A --ship
	sc-seal t --archive A --scrub 0
	sc-log check t
}

@test "after a partial restore, a source resumes before the final hole" {
	for n in 1 2 3; do
		echo "[$n,$n]" | sc-log append -q --create --source feed t
		sc-seal t --archive A --ship
	done
	flip A/t/journal/*02-*
	rm -r t
	sc-log restore -q t --archive A --partial
	printf '%s\n' '[1,1]' '[2,2]' '[3,3]' | sc-log append -q --source feed t
	equal "$(sc-catchup t --from 3 --payload | xargs)" '3 2 3'
}

@test "a damaged object does not hide lost rows from the check" {
	three
	sc-log trim t --before 1001
	truncate -s 100 "$(segment A/t 1001)"
	rm "$(segment A/t 1)"
	run -2 sc-log check t
	[[ $output == *'lost rows at offsets 1 to 1000'* ]]
}

@test "the archived copy of a reindexed hole does not expire while the repair fails" {
	three
	rm "$(segment t 1001)"
	run -1 sc-log reindex t
	run with_bad_sector "$(segment A/t 1001)" 40 sc-seal t --archive A
	[[ ! -e $(segment t 1001) ]]
	sc-seal t --archive A --keep-archive 1B --scrub none
	sc-seal t --archive A --keep-archive 1B --scrub none
	has_rows t 3000
	[[ ! -e $(segment A/t 1001) ]]
}

# bats test_tags=release
@test "a reindexed hole does not hold up expiry if its archived copy is damaged too" {
	three
	rm "$(segment t 1001)"
	flip "$(segment A/t 1001)"
	run -1 sc-log reindex t
	sc-seal t --archive A
	sc-seal t --archive A --keep-archive 1B
	[[ ! -e $(segment A/t 1001) ]]
}

# Only the archive has the first two of three segments.
three_replicated() {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
	for first in 1 1001 2001; do
		seq $first $((first + 999)) | sc-log append -q --create t --store "$store"
		sc-seal t --force --archive "$archive" --keep-rows 1
		[[ -e behind ]] || cp -a t behind
	done
	sc-log append -q t --store "$store" --keep-store 0s </dev/null
}

begins_after_damage() { # OPTION...
	rm -rf new
	run -0 sc-log replicate --once new/t --store "$store" "$@"
	[[ $output == *'offsets 1001 to 2000 is damaged'*'begins at offset 2001'* ]]
	sc-log read new/t --archive none --payload | cmp - <(seq 2001 3000)
}

@test "a new replica begins after a damaged segment in a directory" {
	three_replicated
	flip "$(segment A/t 1001)"
	mkdir new
	mv behind new/t
	run -65 sc-log replicate --once new/t --store "$store"
	[[ $output == *'move the directory away'* ]]
	begins_after_damage
	flip "$(segment A/t 1001)" -20
	begins_after_damage --keep-local 1d
}

# bats test_tags=release
@test "a new replica begins after a damaged segment in S3 once the owner has found it" {
	use_s3
	s3_rules '{}'
	three_replicated
	flip "$(segment "$objects" 1001)"
	run -65 sc-log replicate --once new/t --store "$store"
	[[ $output == *"run sc-seal --scrub 0 on the archive's owner"* ]]
	run -65 sc-seal t --archive "$archive" --scrub 0
	begins_after_damage
	sc-seal t --archive "$archive" --accept-loss
	begins_after_damage
}

@test "a partial restore without an intact segment loses no expired rows, and takes the segment back" {
	add 1 1000
	for first in 1001 2001; do # the archive forgets the first of these two offset gaps
		sc-seal -q t -A A --take-over
		add $first $((first + 999)) --keep-archive 1B
	done
	first=$(sc-catchup A/t | jq -s '.[0][0]')
	mv A intact
	for harm in flip rm; do
		rm -rf t A
		cp -a intact A
		$harm "$(segment A/t "$first")"
		sc-log restore -q t --archive A --partial
		sc-log info t --json | jq -e ".losses[0].first == $first"
		cp intact/t/sealed/* A/t/sealed
		echo 3001 | sc-log append -q t
		for options in --ship '--force --scrub 0' '--keep-rows 1'; do
			# shellcheck disable=SC2086
			sc-seal t --archive A $options
			sc-catchup t --payload | cmp - <(seq 2001 3001)
			sc-catchup A/t --payload | cmp - <(seq 2001 3001)
		done
		sc-log check t
		sc-log restore -q "$harm/t" --archive A --copy
		sc-catchup "$harm/t" --payload | cmp - <(seq 2001 3001)
	done
}

@test "a full scrub reports a missing last copy on a replica that does not own the archive" {
	three_replicated
	rm "$(segment A/t 1001)" t/archive.json
	sc-seal t --archive A
	run -65 --separate-stderr sc-seal t --archive A --scrub 0 --json
	reported '.why == "lost" and .first == 1001 and .last == 2000 and (.next | test("--take-over"))'
	run -65 --separate-stderr sc-seal t --archive A --take-over --json
	reported '.next | test("--accept-loss")'
	sc-seal t --archive A --accept-loss
	sc-seal t --archive A --scrub 0
}

@test "a new replica refuses an archive with more rows than precede its own" {
	three_replicated
	mkdir second old
	mv behind old/t
	sc-log detach old/t
	sc-log trim -q old/t --drop-unarchived --before $((1001 + 2 ** 20))
	sc-log attach old/t --store "file://$PWD/second"
	echo 1 | sc-log append -q old/t --store "file://$PWD/second"
	sc-seal t --archive A --keep-archive 1B
	sc-log replicate --once new/t --store "file://$PWD/second"
	run -65 --separate-stderr sc-catchup new/t --to 3000 --json
	reported '.why == "diverged" and .first == 1001'
	run -2 sc-log check new/t
	[[ $output == *'differs from this log'* ]]
	run -65 --separate-stderr sc-seal new/t --archive A --take-over --json
	mkdir NEW
	follow sc-seal
	has_rows new/t 1
}

@test "--accept-loss fetches the shipped part of a missing segment" {
	seq 10 | sc-log append -q --create t
	sc-seal t --archive A --ship
	seq 11 20 | sc-log append -q t
	sc-seal t --archive A --ship
	sc-seal t --force --archive none
	rm t/sealed/* A/t/journal/*01-*
	sc-seal t --accept-loss
	sc-log read t --from 11 --payload | cmp - <(seq 11 20)
	sc-log info t --json | jq -e '[.losses[] | .first, .last] == [1, 10]'
}

# bats test_tags=release
@test "a partial restore can be repeated when only shipped rows follow the first one's hole" {
	three
	flip "$(segment A/t 2001)" -20
	for row in 1 2 3; do
		rm -r t
		sc-log restore -q t --archive A --partial
		echo $row | sc-log append -q t
		sc-seal t --archive A --ship
		sc-log read t --to 2000 --payload | cmp - <(seq 2000)
		sc-catchup t --from 3001 --payload | cmp - <(seq $row)
	done
	flip "$(segment A/t 2001)" -20
	sc-seal t --archive A --scrub 0
	sc-log read t --payload | cmp - <(seq 3000 && seq 3)
}

@test "a follower accepts new damage within an accepted hole as its error advises" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
	for first in 1 1001 2001 3001 4001; do
		seq "$first" $((first + 999)) | sc-log append -q --create --store "$store" t
		sc-log replicate --once --store "$store" b/t
		sc-seal t --force --archive A --keep-local 1B
		((first < 3001)) || sc-seal b/t --force --archive A # so its first segment spans four objects
	done
	flip "$(segment b/t 1)" -20
	flip "$(segment A/t 1)"
	flip "$(segment A/t 2001)"
	sc-seal t --scrub 0 --accept-loss
	sc-seal b/t --scrub 0 --accept-loss
	flip "$(segment A/t 1001)"
	sc-seal t --scrub 0 --accept-loss
	run -65 sc-seal b/t --scrub 0
	[[ $output == *'if the owner has accepted their loss, run: sc-seal b/t --accept-loss'* ]]
	sc-seal b/t --accept-loss
	sc-seal b/t --scrub 0
	sc-log check b/t
}
