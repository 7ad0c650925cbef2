# When an archive changes hands, or an older copy of anything is put back, no row is deleted, skipped or foreign.
# shellcheck disable=SC2154,SC2034 # bats and the helpers set and read variables

load ../../lib/common
load ../../interop/clock
load ../../lib/damage
load ../../lib/replication

setup() { damage_setup; }

teardown() { sc_teardown; }

# The archive has rows 4 to 9 in two pieces. The backup b/t has them, and row 10, in other commits.
ship_in_other_commits() {
	add 1 3
	sc-log backup t b/t
	for first in 4 7; do
		seq "$first" $((first + 2)) | sc-log append -q t
		sc-seal t -A A --ship
	done
	seq 4 10 | sc-log append -q b/t
}

@test "a takeover keeps the shipped rows that the new owner has trimmed" {
	for before in 5 7 8 10 11; do
		for option in --ship --quiet --force; do
			echo "$before $option"
			rm -rf t b A/t
			ship_in_other_commits
			[[ $option != --force ]] || sc-seal b/t --force --archive none
			sc-log trim b/t --before "$before" --drop-unarchived
			sc-seal b/t -A A --take-over --jump 0 "$option"
			sc-catchup A/t --to 9 --payload | cmp - <(seq 9)
			((before < 11)) || continue
			echo 11 | sc-log append -q b/t
			sc-seal b/t -A A --ship
			has_rows A/t 11
			has_rows b/t 11
			sc-log check b/t
		done
	done
}

take_over_until_sync() { # N DIRECTORY: it is killed before its Nth sync there
	rm -f fired
	SC_FAIL=sync:$1:0:$PWD/$2:$PWD/fired LD_PRELOAD=$SC_BUILD/fault/fail.so \
		ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 sc-seal b/t -A A --take-over --jump 0 --ship
}

@test "shipped rows stay in the archive wherever a takeover by a copy with other commits is killed" {
	ship_in_other_commits
	mkdir saved
	mv A b saved
	for ((n = 1; ; n++)); do
		rm -rf A b copy
		cp -a saved/{A,b} .
		run take_over_until_sync "$n" A
		((status == 137)) || break
		sc-catchup A/t --to 9 --payload | cmp - <(seq 9)
		sc-log restore -q copy/t -A A --copy
		sc-catchup copy/t --to 9 --payload | cmp - <(seq 9)
		sc-seal b/t -A A --ship || sc-seal b/t -A A --ship --take-over --jump 0
		has_rows A/t 10
	done
	((status == 0 && n > 5))
	has_rows A/t 10
}

@test "a takeover keeps shipped rows in the archive if its own blocks cannot follow the last segment" {
	sc-log create t
	sc-log backup t b/t
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-seal t -A A --ship
	seq 7 | sc-log append -q b/t
	sc-seal b/t -A A --take-over --jump 0 --ship
	has_rows A/t 7
}

# bats test_tags=release
@test "shipped rows are readable while the new owner's segments have replaced only some of them" {
	for last in 5 6; do
		rm -rf t b new A/t
		add 1 3
		sc-log backup t b/t
		for first in 4 7; do
			seq "$first" $((first + 2)) | sc-log append -q t
			sc-seal t -A A --ship
		done
		for row in $(seq 4 "$last"); do echo "$row" | sc-log append -q b/t; done
		sc-seal b/t --force --archive none
		seq $((last + 1)) 10 | sc-log append -q b/t
		run -137 take_over_until_sync 1 b/t/sealed
		[[ -f $(segment A/t 4) ]]
		has_rows A/t 9
		run -65 sc-log restore new/t -A A
		[[ $output == *--partial* ]]
		sc-log restore new/t -A A --partial
		has_rows new/t 9
	done
}

@test "a dry run foresees that a takeover cannot replace the shipped rows" {
	add 1 3
	sc-log backup t b/t
	seq 4 6 | sc-log append -q t
	sc-seal t -A A --ship
	for row in 4 5 6; do echo "$row" | sc-log append -q b/t; done
	journal=$(echo b/t/journal/*04.journal)
	flip "$journal" "$(grep -Fabo '[4,4]' "$journal" | cut -d: -f1)"
	run -65 sc-seal b/t -A A --take-over --dry-run
	[[ $output == *'offsets 4 to 6'*--accept-loss* ]]
	sc-seal b/t -A A --take-over --dry-run --accept-loss
	has_rows A/t 6
}

@test "undoing a restore names the offsets at risk, and the jump that avoids them" {
	add 1 3
	sc-log restore -q other/t -A A
	seq 5 | sc-log append -q other/t
	run -0 --separate-stderr sc-seal t -A A --take-over
	[[ $stderr == *'offsets from 1048580 on'* ]]
	eval "$(grep -o 'sc-seal t .*--jump [0-9]*' <<<"$stderr")"
	sc-seal t -A A --json | jq -e '.unsealed == null'
	add 4 4
	equal "$(sc-catchup A/t --last 1)" '[2097156,4]'
}

@test "the hole of an old copy is not filled with the original's rows if the newest object is damaged" {
	add 1 3
	mkdir old
	cp -a t old/
	add 4 6
	add 7 9
	for first in 14 24; do
		seq "$first" $((first + 9)) | sc-log append -q old/t
		sc-seal old/t --force --archive none
	done
	rm "$(segment old/t 4)"
	cp -a old saved
	for harm in flip 'truncate -s 50' rm; do
		echo "$harm"
		$harm "$(segment A/t 7)"
		run ! sc-seal old/t -A A --scrub 0
		run -65 --separate-stderr sc-catchup old/t --payload
		equal "$output" "$(seq 3)"
		rm -r old
		cp -a saved old
	done
}

# bats test_tags=release
@test "the lost last rows of an old copy are not replaced by the original's" {
	for variant in {--ship,--force}' '{16,19}' '{journal,sealed}; do
		echo "$variant"
		read -r upload last tier <<<"$variant"
		rm -rf t old A/t
		add 1 3
		mkdir old
		cp -a t old/
		seq 4 6 | sc-log append -q t
		sc-seal t -A A "$upload"
		seq 14 "$last" | sc-log append -q old/t
		[[ $tier == journal ]] || sc-seal old/t --force --archive none
		rm "old/t/$tier/$(printf %020d 4)"*
		run sc-log reindex old/t
		run ! sc-seal old/t -A A --scrub 0
		run -65 --separate-stderr sc-catchup old/t --payload
		equal "$output" "$(seq 3)"
	done
}

@test "an owner that has lost both its journal and the record of its shipment can continue the archive" {
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-seal t -A A --ship
	echo 7 | sc-log append -q t
	rm t/journal/*04.journal t/archive.state
	run sc-log reindex t
	run -65 sc-seal t -A A --scrub 0
	[[ $output == *'sc-log restore t --backup t'* ]]
	run -1 sc-log restore t --backup t
	[[ $output == *'up to 7 are damaged or missing'* ]]
	has_rows t 6
}

@test "a former owner that has jumped does not print its successor's rows for a lost journal" {
	add 1 3
	sc-log restore -q other/t -A A
	echo 100 | sc-log append -q other/t
	sc-seal other/t -A A --ship
	seq 4 6 | sc-log append -q t
	sc-log restore t --backup t --archive none --jump 3000000
	echo 7 | sc-log append -q t
	rm t/journal/*0004.journal
	run sc-log reindex t
	run -65 --separate-stderr sc-catchup t --payload
	equal "$output" "$(seq 3)"
}

# The store has rows 1 and 2 again, and the archive only the rows 13 to 32 of its former history.
put_back_store() { # [SECONDS]: by which the clock was ahead then
	replication_setup
	seq 2 | lead a --create
	cp -a bucket older
	for limit in 1G 1B 1G; do
		[[ -z ${1:-} ]] || shift_clock "$1"
		seq 10 | "${with_clock[@]}" sc-log append -q --store "$store" a/t
		sc-seal a/t --force -A A --keep-archive "$limit"
	done
	rm -r a bucket
	mv older bucket
}

@test "a store that was put back is refused although the oldest segment is unreadable" {
	put_back_store
	flip "$(segment A/t 13)" -20
	seq 3 5 | lead a
	run -79 sc-seal a/t --force -A A --keep-local 1B
	has_rows a/t 5
}

# bats test_tags=release
@test "a store that was put back under a wrong clock keeps its new rows" {
	put_back_store 3600
	seq 3 5 | lead a
	sc-seal a/t --force -A A
	lead a --keep-store 0s </dev/null
	mv A away
	update c
	has_rows c/t 5
}

@test "a follower that has trimmed rows refuses an older archive that lacks them" {
	replication_setup
	seq 5 | lead a --create
	sc-seal a/t --force -A A
	seq 6 9 | lead a
	update b
	cp -a A older
	sc-seal a/t --force -A A
	sc-log trim b/t --before 10
	rm -r A
	mv older A
	run -2 sc-log check b/t
	[[ $output == *'it lacks offsets 6 to 9'* ]]
	run -65 sc-seal b/t -A A
	sc-seal a/t -A A
	sc-seal b/t -A A
	has_rows b/t 9
	sc-log check b/t
}

@test "a replica warns when its archive displaces a fuller one in the store's record" {
	replication_setup
	mkdir B C
	seq 3 | lead a --create
	update b
	seq 4 6 | lead a
	sc-seal a/t --force -A A
	update a
	sc-seal b/t --force -A B --new-archive
	sc-seal b/t -A C --move-archive
	run -0 update b
	[[ $output == *"/C/t' replaces "*"/A/t'"*'offset 4'* ]]
}

@test "--catch-up does not skip a former owner's rows at its successor's offset gap" {
	add 1 3
	sc-log restore -q other/t -A A
	seq 4 9 | sc-log append -q t
	for upload in 1 2; do
		serve "near$upload" t --max-replay 6
		sc-sub "$url/t" --from 1 --until-end --catch-up --payload >got
		seq 9 | cmp - got
		serve "far$upload" t --max-replay 2
		run -79 --separate-stderr sc-sub "$url/t" --from 1 --until-end --catch-up --archive A --payload
		[[ $output == "$(seq 3)" && $stderr == *'offset 4'*--max-replay* ]]
		echo 0 | sc-log append -q other/t
		sc-seal other/t -A A --ship
	done
	sc-log trim t --before 4 --drop-unarchived
	serve trimmed --no-replay-archive t
	sc-sub "$url/t" --from 1 --until-end --catch-up --archive A --payload >got
	seq 9 | cmp - got
}

@test "attach advises a trim that works if the damaged rows were never archived" {
	replication_setup
	add 1 3
	seq 4 6 | sc-log append -q t
	sc-seal t --force --archive none
	seq 7 9 | sc-log append -q t
	flip "$(segment t 4)" 20
	run -65 --separate-stderr sc-log attach t --store "$store" --json
	follow 'sc-log trim'
	sc-log attach t --store "$store"
}

@test "a new replica that recovers dropped rows does not fail at the offset gap before them" {
	replication_setup
	echo '[1,1]' | lead a --create --mirror --sparse
	sc-seal a/t --force -A A
	update b
	sc-seal b/t --force
	echo '[10,2]' | lead a --mirror --sparse
	sc-seal a/t --force --archive none
	sc-log trim a/t --before 11 --drop-unarchived
	echo '[11,3]' | lead a --mirror --sparse
	run -65 sc-seal a/t --force -A A
	update a
	update b
	sc-seal b/t --force -A A --take-over
	has_rows A/t 3
}
