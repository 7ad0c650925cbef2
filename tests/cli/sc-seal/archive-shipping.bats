#!/usr/bin/env bats
# A deleted piece of shipped journal is shipped again, or stops the readers that need its rows.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	mkdir ar
	archive=file://$PWD/ar
	sc-log create t --journal-size 64K
}

teardown() { sc_teardown; }

add() { seq "$1" | sc-log append -q t; }

# One row that fills a journal.
fill() { printf '"%070000d"\n' 0 | sc-log append -q t; }

ship() { sc-seal t -A "$archive" --age none --ship; }

piece() { printf 'ar/t/journal/%020d-%020d.blocks' "$1" "$2"; }

archived() { cmp -s <(sc-catchup "$archive/t") <(sc-log read t); }

@test "the next run ships a deleted last or first piece again" {
	for _ in 1 2 3; do
		add 1
		ship
	done
	for row in 3 1; do
		rm "$(piece "$row" "$row")"
		ship
		archived
	done
}

@test "--watch ships a deleted last or first piece again" {
	start sealer sc-seal t -A "$archive" --age none --watch --interval 100ms --ship=50ms
	for _ in 1 2 3; do
		add 1
		wait_for archived
	done
	for row in 3 1; do
		rm "$(piece "$row" "$row")"
		wait_for archived
	done
}

# lose_piece OPTION: archives row 1 with OPTION, loses row 2, then ships and seals row 3.
lose_piece() {
	fill
	sc-seal t -A "$archive" --age none "$1"
	since=$(date -u +%FT%T.%6NZ)
	fill
	ship
	add 1
	sc-log trim t --before 3
	rm "$(piece 2 2)"
	run -79 sc-catchup t --from 2
	run -65 ship
	sc-seal t -A "$archive" --age none --ship --accept-loss
	for _ in shipped sealed; do
		for place in t "$archive/t"; do
			run -65 --separate-stderr sc-catchup "$place" --from 2 --json
			jq -e '.why == "gap" and .first == 2 and .last == 2' <<<"$stderr"
			run -65 sc-catchup "$place"
			run -65 sc-catchup "$place" --since "$since"
			[[ $(sc-catchup "$place" --from 3) == '[3,1]' ]]
		done
		sc-seal t -A "$archive" --force
	done
}

@test "a lost piece after a segment stops readers" { lose_piece --force; }

@test "a lost piece before the first segment stops readers" { lose_piece --ship; }

@test "unassigned offsets after a piece stop no reader" {
	fill
	ship
	sc-log append -q --mirror t <<<'[9,0]'
	ship
	sc-log trim t --before 9
	for _ in shipped sealed; do
		[[ $(sc-catchup "$archive/t" --from 5) == '[9,0]' ]]
		sc-catchup "$archive/t" --verify
		sc-seal t -A "$archive" --force
	done
}
