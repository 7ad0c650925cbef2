#!/usr/bin/env bats
# Shipped pieces that remain beside a segment replace it if it is damaged or missing.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

# Rows 4 to 9 come from a source, and are in the archive's last segment and in two pieces.
setup() {
	damage_setup
	add 1 3
	for first in 4 7; do
		pairs "$first" $((first + 2)) | sc-log append -q t --source feed
		sc-seal t -A A --ship
	done
	cp -a A/t/journal pieces
	sc-seal t -A A --force
	cp "$(segment t 4)" intact
}
teardown() { sc_teardown; }

pairs() { seq "$1" "$2" | sed 's/.*/[&,&]/'; }

# spoil COMMAND...: apply it to that segment, as if a kill had left the pieces.
spoil() {
	cp -a pieces/. A/t/journal
	"$@" "$(segment A/t 4)"
}

# restores COUNT [OPTION...]: after each kind of damage.
restores() {
	cp -a A original
	for harm in flip 'truncate -s 100' rm; do
		rm -rf A t copy
		cp -a original A
		# shellcheck disable=SC2086 # it has arguments
		spoil $harm
		sc-log restore copy/t -A A --copy "${@:2}"
		cmp intact "$(segment copy/t 4)"
		run -0 sc-log restore t -A A "${@:2}"
		equal "$(grep -c 'offsets 4 to 9 is damaged or missing.*--scrub 0' <<<"$output")" 1
		pairs 8 9 | sc-log append -q t --source feed
		run -2 sc-log check t
		sc-seal t --scrub 0
		whole "$1"
	done
}

@test "a scrub rebuilds a segment that the log no longer has" {
	add 10 12 --keep-rows 1
	for harm in flip rm; do
		spoil $harm
		run -0 sc-seal t --scrub 0
		[[ $output == *'repaired the archived copy of rows 4 to 9'* ]]
		cmp intact "$(segment A/t 4)"
		equal "$(ls A/t/journal)" ''
		whole 12
	done
}

@test "a restore rebuilds the last segment" { restores 9; }

# bats test_tags=release
@test "a partial restore rebuilds the last segment" { restores 9 --partial; }

# bats test_tags=release
@test "a restore rebuilds an earlier segment" {
	add 10 12
	restores 12
}

@test "pieces with only some of its rows rebuild nothing, and stay" {
	add 10 12 --keep-rows 1
	spoil flip
	flip A/t/journal/*07-* -3
	run -65 sc-seal t --scrub 0
	run -65 sc-log restore copy/t -A A --copy
	equal "$(sc-catchup t --to 6 --payload)" "$(seq 6)"
}

@test "pieces repair a segment that has the same damage in the log and the archive" {
	add 10 12
	spoil flip
	flip "$(segment t 4)"
	sc-seal t -A A
	sc-seal t --scrub 0
	whole 12
}

# Ships the rows 10 to 12, as if a kill had interrupted the merging of the first two.
interrupt_merge() {
	for row in 10 11 12; do
		echo "$row" | sc-log append -q t
		sc-seal t -A A --ship
	done
	small=(A/t/journal/*1[01].blocks)
	merged=${small[0]/10.blocks/11.blocks}
	cat "${small[@]}" >"$merged"
}

@test "the next run deletes the pieces that an interrupted merge has left" {
	interrupt_merge
	sc-seal t -A A --ship
	[[ ! -e ${small[0]} && ! -e ${small[1]} ]]
	whole 12
}

@test "a damaged merged piece is repaired from the journal" {
	interrupt_merge
	flip "$merged" -3
	sc-seal t -A A --ship
	whole 12
}

@test "small pieces stay if both the merged one and the journal are damaged" {
	interrupt_merge
	flip "$merged" -3
	flip t/journal/*10.journal $(($(stat -c %s "$merged") - 3))
	run -65 sc-seal t -A A --ship
	run -65 sc-seal t --scrub 0
	mv "$merged" aside
	sc-seal t --scrub 0
	whole 12
}

@test "a repeated restore keeps its journal if the piece is damaged by then" {
	echo 10 | sc-log append -q t
	sc-seal t -A A --ship
	piece=$(echo A/t/journal/*10.blocks)
	journal=new/$(echo t/journal/*10.journal)
	mkdir -p new/t/journal
	jq '{stream_id}' t/log.json >new/t/restore.json
	cp "$piece" "$journal"
	flip "$piece" -3
	run -65 sc-log restore new/t -A A
	cp "$journal" "$piece"
	sc-log restore new/t -A A
	has_rows new/t 10
}

@test "a move copies the small pieces that a damaged merged one hides" {
	interrupt_merge
	flip "$merged" -3
	flip t/journal/*10.journal $(($(stat -c %s "$merged") - 3))
	mkdir B
	run -65 sc-seal t -A B --move-archive
	rm -r A "B/${merged#A/}"
	sc-seal t --scrub 0
	archive=B whole 12
}

# The unfinished restore new/t has the segment of rows 4 to 9, and a journal with row 10.
interrupt_restore() {
	echo 10 | sc-log append -q t
	sc-seal t -A A --ship
	flip "$(segment A/t 1)"
	run -65 sc-log restore new/t -A A
	flip "$(segment A/t 1)"
}

@test "a repeated restore keeps the rows that the archive has lost, and a partial one names them" {
	interrupt_restore
	rm A/t/journal/*
	run -65 sc-log restore new/t -A A
	grep -q '10,10' new/t/journal/*
	flip "$(segment A/t 4)"
	run -0 sc-log restore new/t -A A --partial
	[[ $output == *'offset 10 '*'offsets 4 to 9'* ]]
}

@test "a take-over keeps the pieces of rows that are damaged in the new owner" {
	sc-log backup t b/t
	seq 10 12 | sc-log append -q t
	sc-seal t -A A --ship
	for row in 10 11 12; do echo "$row" | sc-log append -q b/t; done
	journal=$(echo b/t/journal/*10.journal)
	flip "$journal" "$(grep -abo '10,10' "$journal" | cut -d: -f1)"
	run -65 sc-seal b/t -A A --take-over
	has_rows A/t 12
	[[ $output == *'offsets 10 to 12'*'sc-log restore'*--accept-loss* ]]
	cp -a A B
	sc-log restore new/t -A B
	has_rows new/t 12
	run -0 sc-seal b/t -A A --take-over --accept-loss
	[[ $output == *'offsets 10 to 12'* ]]
}
