#!/usr/bin/env bats
# A damaged or unreadable journal stops no append, reuses no offset, and is repaired from shipped rows.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() {
	damage_setup
	add 1 1000
	journal=t/journal/00000000000000001001.journal
}
teardown() { sc_teardown; }

commit() { # FIRST...: 1,000 rows from each
	for first; do
		seq "$first" $((first + 999)) >input
		sc-log append -q t <input
	done
}

shipped() {
	commit 1001 2001 3001
	sc-seal t -A A --ship
}

byte_of() { grep -abo "\[$1," "$journal" | cut -d: -f1; } # OFFSET

# continues [WRAPPER...]: the next row is stored, and a routine run repairs the log.
continues() {
	equal "$("$@" sc-log append t <<<4001)" '[4001,4001]'
	run -2 "$@" sc-log check t
	[[ $output == *'is damaged or missing'* ]]
	"$@" sc-catchup t --payload | cmp - <(seq 4001)
	"$@" sc-seal t -A A --ship --scrub none
	whole 4001
}

@test "after a reboot, appends continue beyond a damaged block" {
	shipped
	flip "$journal" "$(byte_of 2500)"
	SC_BOOT_ID=next continues
}

@test "a damaged last block is not taken for a torn write" {
	shipped
	flip "$journal" "$(byte_of 3500)"
	SC_BOOT_ID=next continues
}

@test "new damage in a journal is not accepted together with an earlier loss there" {
	commit 1001 2001 3001 4001 5001
	flip "$journal" "$(byte_of 2500)"
	run -1 sc-log reindex t
	flip "$journal" "$(byte_of 4500)"
	run -65 --separate-stderr sc-seal t -A A --scrub 0 --json
	reported '.first == 4001 and .last == 5000'
	fails_check damage
	follow 'sc-seal t --accept-loss'
	sc-log check t
}

# bats test_tags=release
@test "appends continue after a truncated journal" {
	shipped
	truncate -s "$(byte_of 2500)" "$journal"
	continues
}

@test "appends continue after a missing journal, also without the index" {
	shipped
	rm "$journal" t/index.mdb
	continues
}

# bats test_tags=release
@test "after a reboot, appends continue beyond a bad sector" {
	shipped
	SC_BOOT_ID=next continues with_bad_sector "$journal" "$(byte_of 2500)"
}

# bats test_tags=release
@test "appends continue beyond an unreadable anchor" {
	shipped
	rm t/index.mdb
	continues with_bad_sector "$journal" 10
}

@test "sealing repairs a journal with a bad sector" {
	shipped
	with_bad_sector "$journal" "$(byte_of 2500)" sc-seal t -A A --force --ship
	whole 4000
}

@test "a bad sector in the unused part of a journal loses nothing" {
	shipped
	export SC_BOOT_ID=next
	equal "$(with_bad_sector "$journal" 60000 sc-log append t <<<4001)" '[4001,4001]'
	sc-log verify t
}

@test "the append after a write to a bad sector starts a new journal" {
	commit 1001
	SC_FAULT=pwrite:1:EIO run -74 sc-log append t <<<0
	commit 2001
	[[ -e t/journal/00000000000000002001.journal ]]
	has_rows t 3000
}

@test "after a power cut, no offset is reused that a bad sector may hide" {
	commit 1001
	cp t/index.state unsynced
	commit 2001 3001
	sc-seal t -A A --ship
	cp unsynced t/index.state
	export SC_BOOT_ID=next
	bad=(with_bad_sector "$journal" "$(byte_of 3500)")
	offset=$("${bad[@]}" sc-log append t <<<0 | jq '.[0]')
	((offset > 4000))
	run -65 --separate-stderr "${bad[@]}" sc-seal t -A A --json
	reported ".first == 4001 and .last == $offset - 1"
	follow 'sc-seal t --accept-loss' "s|^|${bad[*]} |"
	sc-log check t
	sc-log read t --to 4000 --payload | cmp - <(seq 4000)
}

@test "unshipped rows of a damaged journal fail the check until their loss is accepted" {
	commit 1001 2001 3001
	flip "$journal" "$(byte_of 2500)"
	export SC_BOOT_ID=next
	commit 4001
	run -65 --separate-stderr sc-seal t -A A --force --json
	reported '.first == 2001 and .last == 3000'
	follow 'sc-seal t --accept-loss'
	sc-seal t -A A --force
	sc-log check t
	sc-catchup A/t --from 3001 --payload | cmp - <(seq 3001 5000)
}

@test "the segment of a killed seal stands in for its damaged journal" {
	commit 1001 2001
	cp -a t twin
	sc-seal twin --force --archive none
	for harm in "flip $journal $(byte_of 2500)" "rm $journal"; do
		cp "$(segment twin 1001)" t/sealed
		$harm
		sc-log read t --payload | cmp - <(seq 3000)
		sc-catchup t --from 2400 --payload | cmp - <(seq 2400 3000)
	done
}

@test "after a power cut, reads that fail only for a while hide no commit" {
	cp t/index.state unsynced
	commit 1001
	cp unsynced t/index.state
	cp -a t saved
	export SC_BOOT_ID=next
	for byte in 10 "$(byte_of 1900)"; do
		for times in {2..16..2}; do
			rm -r t
			cp -a saved t
			SC_FAIL_TIMES=$times run with_bad_sector "$journal" "$byte" sc-log append t <<<0
			echo "byte $byte, $times times: $output"
			((status == 0 || status == 74))
			(($(sc-log append t <<<0 | jq '.[0]') > 2000))
			sc-log read t --to 2000 --payload | cmp - <(seq 2000)
		done
	done
}

@test "another copy's rows in the offset gap before a damaged block do not become the log's" {
	mkdir first B
	mv t first
	sc-log restore -q t -A A
	seq 3 | sc-log append -q first/t
	sc-seal first/t -A A --force --take-over
	commit 1001
	journal=$(echo t/journal/*.journal)
	flip "$journal" "$(byte_of "$(sc-log info t --json | jq .last)")"
	run -77 sc-seal t -A A --scrub 0
	sc-seal t -A B --move-archive --accept-loss
	has_rows B/t 1000
}

# spares_intact_rows OPTION...: those with which sc-seal seals the journal.
spares_intact_rows() {
	commit 1001 2001
	flip "$journal" "$(byte_of 1500)"
	run -65 sc-seal t -A A --scrub 0
	sc-seal t -A A --accept-loss --scrub none
	sc-seal t -A A "$@"
	sc-log info t --json | jq -e '.losses | map([.first, .last]) == [[1001, 2000]]'
	rm "$(segment t 2001)"
	fails_check damage
}

@test "intact rows after an accepted loss do not stay given up once they are sealed" {
	spares_intact_rows --force --scrub none
}

# bats test_tags=release
@test "intact rows after an accepted loss do not stay given up after a scrub" {
	spares_intact_rows --scrub 0
}

@test "retention passes adjacent losses that were accepted one after the other" {
	for first in 1001 2001; do
		commit "$first"
		journal=t/journal/$(printf %020d "$first").journal
		flip "$journal" "$(byte_of $((first + 500)))"
		sc-seal t -A A --scrub 0 --accept-loss --force
	done
	add 3001 3002
	add 3003 3004 --keep-rows 1
	equal "$(sc-log info t --json | jq .first)" 3003
}

@test "a segment can be put back after the anchor that followed it was lost too" {
	commit 1001
	sc-seal t --force --archive none
	commit 2001
	mv "$(segment t 1001)" .
	flip t/journal/*2001.journal 100
	run -65 sc-seal t --scrub 0
	[[ $output == *'put back an intact file'* ]]
	mv ./*.zst t/sealed
	sc-seal t --scrub 0
	rm t/index.*
	whole 3000
}

@test "the first journal after a restore is repaired without its anchor" {
	for step in info reindex; do
		rm -rf gap gaps
		mkdir gaps
		sc-log append --create gap <<<1
		sc-seal gap --force --archive gaps
		rm -r gap
		sc-log restore gap --archive gaps
		offset=$(seq 2 4 | sc-log append gap | jq -s '.[0][0]')
		sc-seal gap --ship --archive gaps
		sc-log read gap >rows
		truncate -s 0 gap/journal/*"$offset.journal"
		run sc-log "$step" gap
		run -0 sc-seal gap --scrub 0 --archive gaps
		[[ $output == *'repaired the local copy'*" to $((offset + 2)),"* ]]
		sc-log reindex gap
		sc-log read gap | cmp - rows
		sc-log verify gap
		sc-log check gap
	done
}

# The rows 2001 to 3000 are damaged before they are shipped. The file "intact" has them.
damage_unshipped() {
	commit 1001
	sc-seal t -A A --ship
	commit 2001
	cp "$journal" intact
	flip "$journal" "$(byte_of 2500)"
}

@test "rows after a damaged commit are archived, and its journal can still be put back" {
	damage_unshipped
	for first in 3001 4001; do
		commit "$first"
		run -65 --separate-stderr sc-seal t -A A --ship --force --json
		reported '.first == 2001 and .last == 3000'
		sc-catchup A/t --from 3001 --payload | cmp - <(seq 3001 $((first + 999)))
	done
	fails_check damage
	run -65 sc-catchup t
	run -65 sc-catchup A/t
	cp intact "$journal"
	sc-seal t -A A --ship
	whole 5000
	[[ ! -e $journal ]]
}

# bats test_tags=release
@test "routine runs ship past a journal's damaged last commit, and keep that file" {
	damage_unshipped
	run -65 sc-seal t -A A --ship --scrub none
	run -65 sc-seal t -A A --ship --scrub none
	for first in 3001 4001; do
		commit "$first"
		SC_BOOT_ID=$first run -65 sc-seal t -A A --ship --scrub none
	done
	sc-catchup A/t --from 3001 --payload | cmp - <(seq 3001 5000)
	[[ -e $journal ]]
}

@test "readers say that a loss was accepted, and how to read around it" {
	damage_unshipped
	commit 3001
	run -65 sc-seal t -A A --ship --force
	sc-seal t -A A --ship --accept-loss
	for reader in sc-catchup 'sc-log read' 'sc-log verify'; do
		run -65 --separate-stderr $reader t --json
		reported '.next | test("^this loss was accepted.*--to 2000.*--from 3001")'
	done
	sc-catchup t --to 2000 --payload | cmp - <(seq 2000)
	sc-catchup t --from 3001 --payload | cmp - <(seq 3001 4000)
	sc-log check t
	add 4001 4002 --keep-rows 1
	sc-seal t
	[[ ! -e $journal ]]
}

@test "a segment is repaired from the files that it was made of" {
	commit 1001
	cp "$journal" intact
	sc-seal t --force --archive none
	cp intact "$journal"
	flip "$(segment t 1001)"
	sc-seal t --scrub 0
	whole 2000

	rm -r t
	for first in 1 1001; do
		seq "$first" $((first + 999)) | sc-log append -q --create t
		sc-seal t --force --archive none
	done
	cp -a t/sealed inputs
	sc-seal t --archive none --compact
	flip "$(segment t 1)"
	cp inputs/* t/sealed
	sc-seal t --scrub 0
	has_rows t 2000
}

# mix [OPTION...]: the first commit of the journal is replaced by a later one from a copy of the log.
mix() {
	cp -a t other
	commit 1001 2001 3001
	sc-seal t -A A "$@"
	seq 5001 6000 >input
	sc-log append -q other <input
	cp "$journal" right
	dd if="other/${journal#t/}" of="$journal" bs=$(($(byte_of 2000) + 12)) count=1 conv=notrunc status=none
	run -65 --separate-stderr sc-seal t -A A --force --json "$@"
	reported '.why == "diverged" and (.reason | contains("chain breaks before offset 2001"))'
}

@test "rows from a diverged copy are reported until the right journal is back" {
	mix
	run -65 sc-seal t -A A --force --scrub 0
	run -65 sc-log verify t
	fails_check damage
	cp right "$journal"
	sc-seal t -A A --force
	whole 4000
}

# bats test_tags=release
@test "shipped rows replace those from a diverged copy once the journal is moved away" {
	mix --ship
	mv "$journal" suspect
	sc-seal t -A A --force --ship
	whole 4000
}

@test "reindex accepts rows from a diverged copy" {
	mix
	run -1 follow 'sc-log reindex'
	[[ $output == *'accepted a break in the hash chain'* && $output != *'rows are missing'* ]]
	sc-seal t -A A --force
	sc-log verify t
	sc-log check t
	sc-catchup A/t --payload | cmp - <(seq 1000 && seq 5001 6000 && seq 2001 4000)
}

@test "reindex reports both a break and missing rows" {
	mix
	rm "$(segment t 1)"
	run -1 sc-log reindex t
	[[ $output == *'accepted a break in the hash chain'*'rows are missing'* ]]
}
