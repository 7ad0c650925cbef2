#!/usr/bin/env bats
# Segments in an offline storage class fail only the selections that may need their rows.

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

teardown() { sc_teardown; }

# Nine segments with the rows 1 to 18. before[ROW] is a time just before that row.
nine_segments() {
	damage_setup
	for row in {1..18}; do
		before[row]=$(date -u +%FT%T.%6NZ)
		printf '"%01500d"\n' "$row" | sc-log append -q --create t
		((row % 2)) || sc-seal t -q --force --target 4K --archive A --keep-rows 1
	done
	use_s3
	mv A/t s3/bucket/p
}

selects() { # FIRST LAST OPTION...
	for place in "$archive/t" "t --archive $archive"; do
		# shellcheck disable=SC2086 # one place has an option
		sc-catchup $place "${@:3}" >rows
		equal "$(cut -d, -f1 rows | tr -d '[')" "$(seq "$1" "$2")"
	done
}

check_selections() {
	s3_rules '{"cold":"sealed/0*([13579]|11)-"}'
	selects 15 18 --since "${before[15]}"
	selects 14 15 --since "${before[14]}" --until "${before[16]}"
	selects 13 18 --last 6
	selects 13 18 --from 13 --since "${before[2]}"
	run -78 sc-catchup "$archive/t" --since "${before[12]}"
	run -78 sc-catchup "$archive/t" --last 7
	# The second and third segments were restored.
	s3_rules '{"cold":"sealed/0*([179]|1[135])-"}'
	selects 4 5 --since "${before[4]}" --until "${before[6]}"
	selects 3 6 --from 3 --to 6 --until "${before[10]}"
	run -78 sc-catchup "$archive/t" --from 3 --until "${before[8]}"
	run -0 --separate-stderr sc-log info "$archive/t" --json
	jq -e '.first == 1 and .first_us == null and .last == 18 and .last_us and .rows == 18' <<<"$output"
}

@test "searches and info pass over offline segments" {
	nine_segments
	check_selections
}

# bats test_tags=release
@test "so they do in a paged archive" {
	SC_TEST_PAGE_SEGMENTS=3 nine_segments
	check_selections
}
