#!/usr/bin/env bats
# What a log knows of its archive stays true after a repair or a restore, and in a backup or a replica.
# shellcheck disable=SC2030,SC2031,SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

create_replicated() {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
	sc-log create t --store "$store"
}

@test "a trim accepts the archived copy of a segment whose repair changed its size" {
	three
	rm "$(segment t 1001)"
	sc-seal t --archive none --level 1
	[[ $(stat -c %s "$(segment t 1001)") != "$(stat -c %s "$(segment A/t 1001)")" ]]
	cp "$(segment A/t 1001)" intact
	flip "$(segment A/t 1001)"
	run -79 sc-log trim t --before 2001
	cp intact "$(segment A/t 1001)"
	sc-log trim t --before 2001
	whole 3000
}

@test "a restore does not blame an intact object for the lost host's damaged file" {
	three
	sc-seal t --archive A --keep-archive 1B
	sc-seal t --archive none --compact
	flip "$(segment t 1)"
	run -65 sc-seal t --archive A --scrub 0
	run -65 add 3001 4000
	rm -r t
	sc-log restore -q t --archive A --keep-local 1B
	sc-log check t
	sc-catchup t --payload | cmp - <(seq 2001 4000)
}

@test "a backup stays usable after its rows have expired from the archive" {
	three
	sc-log trim t --before 1001
	mkdir backup
	sc-log backup t backup/t
	add 3001 4000 --keep-archive 1B
	sc-seal backup/t --scrub 0
	sc-seal backup/t --scrub 0
	sc-catchup backup/t --payload | cmp - <(seq 1001 3000)
}

@test "shipped rows do not hide a replica's unarchived rows before the archive's first" {
	create_replicated
	sc-seal t --archive A
	seq 3 | sc-log append -q t --store "$store"
	sc-log replicate --once other/t --store "$store"
	sc-seal t --force --archive none
	sc-log trim t --before 4 --drop-unarchived
	seq 4 6 | sc-log append -q t --store "$store"
	sc-seal t --force --archive A
	seq 7 9 | sc-log append -q t --store "$store"
	sc-seal t --ship --archive A
	sc-log replicate --once other/t --store "$store"
	sc-seal other/t --archive A
	sc-log check t --json | jq -e '.unarchived_rows == 0'
	run sc-log check other/t --json
	jq -e '.unarchived_rows >= 3' <<<"$output"
}

# Archives 20 more rows, of which only the last 10 stay in the archive.
expire_rows() {
	for _ in 1 2; do
		seq 10 | sc-log append -q t --store "$store"
		sc-seal t --force --archive A --keep-archive 1B
	done
}

expire_rows_and_put_back_store() {
	cp -a bucket older
	expire_rows
	rm -r t bucket
	mv older bucket
}

@test "a store that was put back keeps new rows at offsets that have expired from the archive" {
	create_replicated
	echo 1 | sc-log append -q t --store "$store"
	expire_rows_and_put_back_store
	sc-log replicate --once t --store "$store"
	sc-log replicate --once other/t --store "$store"
	sc-seal t --archive A
	seq 2 5 | sc-log append -q t --store "$store"
	sc-log append -q t --store "$store" --keep-store 0s </dev/null
	sc-log replicate --once other/t --store "$store"
	has_rows other/t 5
}

@test "rows that are newer than the archive's first do not count as expired" {
	create_replicated
	seq 2 | sc-log append -q t --store "$store"
	expire_rows_and_put_back_store
	seq 3 5 | sc-log append -q t --store "$store"
	run -79 sc-seal t --force --archive A --keep-local 1B
	[[ $output == *"differs from it from offset 3 on"*"--archive NEW --move-archive"* ]]
	sc-log append -q t --store "$store" --keep-store 0s </dev/null
	sc-log replicate --once other/t --store "$store"
	has_rows other/t 5
	mkdir B
	sc-seal t --force --archive B --move-archive
	sc-catchup B/t --payload | cmp - <(seq 5)
}

@test "a replica that has recorded its archive cannot trim new rows at expired offsets" {
	create_replicated
	seq 2 | sc-log append -q t --store "$store"
	expire_rows_and_put_back_store
	sc-log replicate --once t --store "$store"
	sc-seal t --archive A
	seq 3 5 | sc-log append -q t --store "$store"
	run -79 sc-log trim t --before 6
	run -2 sc-log check t
	mkdir B
	sc-seal t --force --archive B --move-archive
	sc-catchup B/t --payload | cmp - <(seq 5)
	sc-log check t
}

@test "a store that was put back moves to a new archive before any append, as sc-cluster(7) says" {
	create_replicated
	seq 2 | sc-log append -q t --store "$store"
	sc-seal t --force --archive A
	sc-log append -q t --store "$store" </dev/null
	expire_rows_and_put_back_store
	mkdir B
	sc-log replicate --once t --store "$store"
	sc-seal t --archive B --move-archive
	seq 3 5 | sc-log append -q t --store "$store"
	sc-seal t --force --archive B
	sc-catchup B/t --payload | cmp - <(seq 5)
}

@test "the check fails after the first sc-seal of a new replica was refused" {
	create_replicated
	sc-seal t --archive A
	echo 1 | sc-log append -q t --store "$store"
	cp -a bucket older
	echo 2 | sc-log append -q t --store "$store"
	sc-seal t --force --archive A
	rm -r t bucket
	mv older bucket
	echo 3 | sc-log append -q t --store "$store"
	run -65 sc-seal t --force --archive A
	fails_check archive
	mkdir B
	sc-seal t --force --archive B --move-archive
	sc-log check t
}

@test "an archive can be moved after a truncated object was given up" {
	three
	sc-log trim t --before 2001
	truncate -s 100 "$(segment A/t 1001)"
	sc-seal t --accept-loss
	mkdir B
	sc-seal t --archive B --move-archive
	sc-log check t
}

@test "a missing segment is repaired after a skip of which the archive has no record" {
	add 1 10
	rm -r t
	sc-log restore -q t --archive A
	sc-log trim t --before 11
	mkdir B
	archive=B
	add 11 20 --new-archive
	files=(t/sealed/*.zst)
	add 21 30
	rm "${files[0]}"
	run -1 sc-log reindex t
	sc-seal t --archive B
	sc-log read --archive none t --payload | cmp - <(seq 11 30)
}

@test "a replica counts its rows as unarchived after another one has started a new archive" {
	create_replicated
	sc-seal t --archive A
	sc-log replicate --once t --store "$store"
	echo 1 | sc-log append -q second/t --store "$store"
	sc-log replicate --once third/t --store "$store"
	rm -r A/t
	sc-seal second/t --force --archive A --new-archive
	sc-seal third/t --force --archive A
	sc-log check third/t --json | jq -e '.unarchived_rows == 0'
	rm -r A/t
	sc-seal t --archive A --new-archive
	sc-log check third/t --json | jq -e '.unarchived_rows == 1'
	sc-seal third/t --archive A
	sc-log info third/t --json | jq -e '.archive.unarchived_rows == 1'
}

@test "a new archive warns of trimmed rows that only a copy of the replica has uploaded" {
	create_replicated
	sc-seal t --archive A
	seq 3 | sc-log append -q t --store "$store" --poll 50ms
	mkdir copy new
	cp -a t copy/
	sc-seal copy/t --force --archive A
	sc-log trim t --before 2
	sc-seal t --archive new --new-archive 2>warning
	has warning "rows below offset 2 may be only in the former one"
}

lead() { seq "$1" "$2" | sc-log append -q t --store "$store" --poll 50ms; }

put_back_owner() { # it gets the archived rows 4 to 6 again, in other commits
	create_replicated
	lead 1 3
	sc-seal t --archive A --force
	cp -a t copy
	lead 4 5
	lead 6 6
	sc-seal t --archive A --force
	rm -r t
	mv copy t
	sc-log replicate --once t --store "$store"
}

archive_stays_readable() {
	lead 7 9
	sc-seal t --archive A --ship
	sc-catchup A/t
	sc-seal t --archive A --force
	lead 10 12
	sc-seal t --archive A --ship
	[[ $(sc-catchup A/t | wc -l) == 12 ]]
}

@test "an older copy of the owner ships nothing that does not continue the archive's last segment" {
	put_back_owner
	archive_stays_readable
}

# bats test_tags=release
@test "nor after it has sealed the rows of that segment itself" {
	put_back_owner
	sc-seal t --archive A --force
	archive_stays_readable
}

# bats test_tags=release
@test "nor does a new owner that has deleted those rows" {
	create_replicated
	lead 1 3
	lead 4 6
	sc-seal t --archive A --force
	rm -r t
	sc-log replicate --once t --store "$store"
	sc-seal t --archive A --force --take-over
	sc-log trim t --before 7
	archive_stays_readable
}
