#!/usr/bin/env bats
# A backup keeps all its rows, leaves the archive alone, and includes files whose loss was accepted.
# shellcheck disable=SC2030,SC2031,SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

first() { sc-log info --json "$1" | jq .first; }

@test "a limit that is given for a backup applies with a warning, and no takeover is advised" {
	three
	seq 3001 3005 | sc-log append -q t
	sc-log backup t bk/t
	sc-log check bk/t
	sc-seal bk/t --force
	equal "$(first bk/t)" 1
	sc-log trim bk/t --before 1001
	run -0 sc-seal bk/t --keep-rows 1000
	[[ $output == *'it is a backup'*'exclude it'* ]]
	equal "$(first bk/t)" 2001
	run -77 --separate-stderr sc-seal bk/t --archive A --json
	[[ $stderr != *--take-over* ]]
	follow 'sc-log restore'
	sc-seal bk/t --archive A --keep-rows 1
	equal "$(first bk/t)" 3001
	has_rows bk/t 3005
}

@test "a damaged segment is copied once its loss is accepted, but not later damage" {
	for from in 1 1001 2001; do
		seq $from $((from + 999)) | sc-log append -q --create t
		sc-seal t --force
	done
	flip "$(segment t 1001)"
	run -65 sc-log backup t bk/t
	run sc-seal t --scrub 0 --accept-loss
	seq 3001 3005 | sc-log append -q t
	sc-log backup t bk/t
	sc-log restore -q new/t --backup bk/t
	for copy in bk/t new/t; do
		diff -r t/sealed $copy/sealed
		sc-log read $copy --from 2001 --payload | cmp - <(seq 2001 3005)
		run -65 sc-log read $copy
		sc-log check $copy
	done
	flip "$(segment t 2001)"
	run -65 sc-log backup t later/t
}

# bats test_tags=release
@test "a damaged journal is copied after reindex" {
	for from in 1 101 201; do
		seq $from $((from + 99)) | sc-log append -q --create t
	done
	flip t/journal/* 1500
	run -1 sc-log reindex t
	seq 301 305 | sc-log append -q t
	sc-log backup t bk/t
	sc-log read bk/t --to 100 --payload | cmp - <(seq 100)
	sc-log read bk/t --from 201 --payload | cmp - <(seq 201 305)
	run -65 sc-log read bk/t
}

@test "a restore that leaves a damaged object in the archive knows of the damage" {
	three
	sc-seal t --keep-rows 1
	cp "$(segment A/t 1001)" intact
	flip "$(segment A/t 1001)"
	run -65 sc-seal t --scrub 0
	rm -r t
	sc-log restore -q t --archive A --keep-local 1B
	fails_check damage
	run -65 sc-seal t --archive A --scrub none
	cp intact "$(segment A/t 1001)"
	sc-seal t --scrub 0
	sc-log check t
}

@test "a return to a backup gets past a damaged segment and piece, which are then repaired" {
	three
	seq 3001 3005 | sc-log append -q t
	sc-seal t --archive A --ship
	sc-log backup t bk/t
	flip "$(segment A/t 2001)" -10
	flip A/t/journal/* -5
	rm -r t
	sc-log restore -q t --backup bk/t
	sc-seal t --archive A --scrub 0
	has_rows A/t 3005
	sc-log check t
}

@test "a takeover is refused if a damaged object is known to have other rows, or more" {
	add 1 1000
	mkdir other short
	cp -a t other
	cp -a t short
	seq 5001 6000 | sc-log append -q other/t
	seq 1001 1500 | sc-log append -q short/t
	add 1001 2000
	flip "$(segment A/t 1001)"
	run -65 --separate-stderr sc-seal other/t --archive A --take-over --json
	reported '.why == "diverged"'
	flip "$(segment A/t 1001)" -10
	run -79 --separate-stderr sc-seal short/t --archive A --take-over --json
	reported '.why == "ahead"'
}

@test "a trim into lost rows with the offset gap of a restore waits for their repair" {
	seq 10 | sc-log append -q --create t
	sc-log restore -q t --backup t
	add 11 20
	add 21 30 --compact
	rm "$(segment t 1)"
	run -65 --separate-stderr sc-log trim t --before 5 --json
	mkdir copy
	cp -a t copy
	sc-log trim copy/t --before "$(jq .first <<<"$stderr")"
	sc-log trim copy/t --before "$(jq '.last + 1' <<<"$stderr")"
	follow sc-seal 's/;.*//'
	sc-log trim t --before 5
	sc-log read t --archive none --payload | cmp - <(seq 5 30)
	sc-log check t
}

@test "the advice at a missing object skips no row that the log still has" {
	three
	sc-log trim t --before 1500
	rm "$(segment A/t 1001)"
	run -65 --separate-stderr sc-catchup t --json
	sc-catchup t --payload --from "$(jq -r '.next | split(" ")[-1]' <<<"$stderr")" |
		cmp - <(seq 1500 3000)
}

# spares_backup [OPTION...]: the limit that t records deletes its rows, but not those of its backup bk/t.
spares_backup() {
	sc-log create t --keep-rows 1 "$@"
	seq 10 | sc-log append -q t "$@"
	sc-seal t --force
	seq 11 20 | sc-log append -q t "$@"
	sc-log backup t bk/t
	sc-seal t --force
	equal "$(first t)" 11
	run -0 sc-seal bk/t --force
	[[ $output == *'it is a backup'* ]]
	sc-seal bk/t -q --json | jq -e '.kept.why == "backup"'
	has_rows bk/t 20
}

@test "a run that is given a limit applies retention to the backup of an unarchived log" {
	spares_backup
	sc-seal bk/t --keep-rows 1
	equal "$(first bk/t)" 11
}

@test "a recorded limit spares the backup of an unarchived log until it is restored or given a limit" {
	spares_backup
	sc-log backup bk/t limited/t
	sc-log migrate limited/t --keep-rows 1
	sc-log restore -q new/t --backup bk/t
	sc-log restore -q bk/t --backup bk/t
	for copy in {limited,new,bk}/t; do
		sc-seal "$copy"
		equal "$(first "$copy")" 11
	done
}

# bats test_tags=release
@test "a recorded limit spares the backup of a replica until it gets another row" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	spares_backup --store "file://$PWD/bucket"
	echo 21 | sc-log append -q bk/t --store "file://$PWD/bucket"
	sc-seal bk/t
	equal "$(first bk/t)" 11
}

@test "a restored backup fails its check until it has taken the archive over" {
	add 1 1000
	sc-log backup t bk/t
	rm -r t
	sc-log restore -q trial/t --backup bk/t --archive none
	sc-log check trial/t
	run -74 --separate-stderr env SC_FAIL="write:1+:28:$PWD/A:$PWD/fired" \
		LD_PRELOAD="$SC_BUILD/fault/fail.so" \
		ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0" \
		sc-log restore t --backup bk/t --json
	advice=$stderr
	fails_check archive
	sc-seal t --scrub 0
	fails_check archive
	stderr=$advice follow 'sc-log restore'
	sc-log check t
}

@test "a limit that is recorded in the backup itself applies, unlike an inherited one" {
	three
	sc-log migrate t --keep-rows 1
	sc-log backup t bk/t
	sc-seal bk/t
	equal "$(first bk/t)" 1
	sc-log migrate bk/t --keep-rows 2000
	sc-seal bk/t
	equal "$(first bk/t)" 1001
}

@test "a restore from the later archive names each range that only the backup has" {
	three
	add 3001 4000
	add 4001 5000
	sc-log backup t bk/t
	add 5001 6000
	rm -r t "$(segment A/t 1)"
	flip "$(segment A/t 2001)"
	run -0 --separate-stderr sc-log restore t --backup bk/t --partial --json
	equal "$(grep 'only in the backup' <<<"$stderr" | jq -sc 'map([.first, .last])')" '[[1,1000],[2001,3000]]'
}

@test "a backup's own rows are named even if expired rows are restored at their offsets" {
	sc-log create t
	sc-log backup t bk/t
	seq 71 73 | sc-log append -q bk/t
	add 1 5
	sc-log backup t same/t
	add 6 10 --keep-archive 1B
	seq 11 15 | sc-log append -q t
	sc-seal t --force --archive none
	sc-seal t --compact --archive A
	run -0 sc-log restore a/t --backup bk/t --archive A
	[[ $(first a/t) == 1 && $output == *'offsets 1 to 3 are only in the backup'* ]]
	run -0 sc-log restore b/t --backup same/t
	[[ $output != *'only in the backup'* ]]
}

@test "the check reports other limits in the archive only while they are there" {
	add 1 5
	sc-log migrate t --keep-archive 30d
	mkdir copy
	cp -a t copy
	sc-log migrate copy/t --keep-archive forever
	sc-seal copy/t --archive A
	sc-seal t --archive A
	fails_check archive
	sc-log migrate copy/t --keep-archive 30d
	sc-seal copy/t --archive A
	sc-log check t
}

@test "unsealed rows that another copy has archived can be trimmed once they were compared" {
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-log backup t bk/t
	sc-log restore bk/t --backup bk/t
	sc-seal bk/t --force --archive A
	sc-seal t --archive A --take-over --ship none
	run -79 sc-log trim t --before 6
	[[ $output == *'rows 4 to 5 have not been compared with'*'sc-seal --force,'* ]]
	sc-seal t --force
	sc-log trim t --before 6
	has_rows t 6
}

@test "a segment with trimmed rows is compared with another copy's object of its name" {
	add 1 3
	seq 4 9 | sc-log append -q t
	sc-log backup t bk/t
	sc-seal t --force --archive A --level 1
	rm -r t
	sc-log restore t --backup bk/t
	sc-log trim t --before 6 --drop-unarchived
	sc-seal t --force --archive A --level 19
	has_rows t 9
	sc-log check t
}

@test "an object that differs from a segment only in trimmed rows is not replaced" {
	add 1 3
	mkdir other
	cp -a t other/t
	printf '%s\n' 40 50 6 7 8 9 | sc-log append -q other/t
	sc-seal other/t --force --archive none
	seq 4 9 | sc-log append -q t
	sc-log trim t --before 6 --drop-unarchived
	cp "$(segment other/t 4)" A/t/sealed
	run -65 sc-seal t --force --archive A
	[[ $output == *'different contents'* ]]
	cmp "$(segment other/t 4)" "$(segment A/t 4)"
}

# leaves_foreign_object COMMAND...: it harms an object at offsets that a restored log has skipped.
leaves_foreign_object() {
	add 1 3
	sc-log restore other/t --archive A
	sc-log append other/t <<<4
	sc-seal t --archive A --take-over
	add 10 12
	"$@" "$(segment A/t 4)"
	run -65 --separate-stderr sc-seal other/t --archive A --take-over --json
	reported '.why == "diverged" and .first == 4'
	mkdir NEW
	follow 'sc-seal other/t'
	sc-seal other/t --archive NEW --force
	has_rows NEW/t 4
}

@test "a damaged object in an offset gap is another copy's" { leaves_foreign_object truncate -s 0; }

# bats test_tags=release
@test "a missing object in an offset gap is another copy's" { leaves_foreign_object rm; }

@test "a backup does not take a lost first segment for a trimmed one" {
	three
	rm "$(segment t 1)" t/index.mdb
	run -1 sc-log backup t bk/t
	rm -r t
	run -0 sc-log restore t --backup bk/t
	[[ $output == *'offsets 1 to 1000 is damaged or missing'* ]]
	run -65 --separate-stderr sc-log read t --archive none --json
	reported '[.first, .last] == [1, 1000]'
	fails_check damage
	sc-seal t --archive A
	whole 3000
}

@test "a backup reports the lost files that a rebuilt index omits, and copies the rest" {
	three
	for first in 1001 2001; do
		truncate -s 50 "$(segment t $first)"
		rm t/index.mdb
		run -1 --separate-stderr sc-log backup t part$first/t --json
		reported ".first == $first and .last == $first + 999"
		sc-log read part$first/t --to $((first - 1)) --payload | cmp - <(seq $((first - 1)))
		follow sc-seal
		sc-log backup t whole$first/t
		sc-log read whole$first/t --payload | cmp - <(seq 3000)
	done
}
