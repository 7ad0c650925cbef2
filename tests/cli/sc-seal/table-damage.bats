#!/usr/bin/env bats
# Tables and SQL with damaged and lost rows: an intact copy is used, and a loss is never hidden.
# shellcheck disable=SC2154 # bats sets the variables

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
	sc-log create t
	mkdir a
}

teardown() { sc_teardown; }

# Three segments of 100 rows, whose values equal their offsets.
fill() { # SEAL_OPTION...
	local first

	for first in 1 101 201; do
		seq "$first" $((first + 99)) | sc-log append -q t
		sc-seal t --force --target 4K "$@"
	done
}

rot() { printf XXXX | dd of="$1" bs=1 seek="${2:-40}" conv=notrunc status=none; }
table() { sc-log info --json t | jq -e ".table | debug | $1"; }
file_list() { echo "$1/$(jq -r '.properties["sc.file-list"]' "$1/metadata/$(<"$1/metadata/version-hint.text").metadata.json")"; }

whole() { # ARGUMENT...
	[[ $(sc-sql "$@" 'SELECT count(*) n, sum(msg::INT) s FROM log' 2>err) == '{"n":300,"s":45150}' ]]
}

# Rewrites a table's file list with sed, in the form of a release that wrote no checksum for it.
as_released() { # TABLE SCRIPT
	sed -i -E -e '1s/"checksum":"[0-9a-f]*",//' -e "$2" "$(file_list "$1")"
	jq 'del(.checksum, .local.offsets, .archive.offsets)' t/table.json >record
	mv record t/table.json
}

# The third file also claims the offsets of the second, which is gone.
make_hole() { # TABLE
	local third=("$1"/data/*0201-*)

	rm "$1"/data/*0101-*
	mv "${third[0]}" "${third[0]/0201-/0101-}"
	as_released "$1" '/0101-/d; s/0201-/0101-/; 1s/"files":3/"files":2/'
}

@test "a repair is reported as a warning and a step" {
	fill --table
	rm t/data/*0101-*
	run -0 --separate-stderr sc-seal t --json
	jq -e '.table.steps == [{table: "local", action: "repair", first: 101, last: 200}]' <<<"$output"
	[[ $stderr == *warning*'is missing'*'repaired it'* ]]
	sc-log verify t
}

@test "a file that lacks rows of its range is not read, and is corrected" {
	fill --table -A a
	make_hole t
	make_hole a/t
	for place in t a/t; do
		whole "$place"
		grep -q 'lacks rows' err
	done
	mkdir lost
	mv a/t/sealed/*0101-* lost
	run -65 sc-sql a/t 'SELECT count(*) FROM log'
	mv lost/* a/t/sealed

	run -0 sc-seal t -A a
	[[ $output == *'lacks rows; repaired it'* ]]
	table '.local.rows == 300 and .archive.rows == 300'
	whole a/t
	[[ ! -s err ]]
}

@test "a released file with unassigned offsets is counted once, and kept" {
	seq 1 3 300 | sed 's/.*/[&,&]/' | sc-log append -q --mirror --sparse t
	sc-seal t --force --table
	grep -q ',true]$' "$(file_list t)"
	as_released t 's/,true]$/]/'
	sc-sql -v t 'SELECT count(*) FROM log' 2>&1 | grep ': 1 Parquet'
	run -0 sc-seal t --json
	jq -e '.table.steps == []' <<<"$output"
	grep -q ',true]$' "$(file_list t)"
}

@test "a file without a checksum is converted again when it is verified" {
	fill --table -A a
	as_released t '1!s/,"[0-9a-f]{64}",[0-9]+]$/]/'
	rot t/data/*0101-*
	sc-seal t -A a --check-archive
	[[ $(grep -cE '"[0-9a-f]{64}",[0-9]+]$' "$(file_list t)") -eq 3 ]]
	whole t
	[[ ! -s err ]]
}

@test "an accepted hole stays one in the table, and is filled by an idle run" {
	fill
	mv t/sealed/*0101-* .
	run -1 sc-log reindex t
	sc-seal t --table --target 4K
	table '.local.rows == 200'
	run -65 sc-sql t 'SELECT count(*) FROM log'

	mv ./*.zst t/sealed
	sc-log reindex t
	sc-seal t --target 4K
	table '.local.rows == 300'
	whole t
}

@test "a table omits rows with no intact copy, SQL refuses them, and they return with their segment" {
	fill
	cp t/sealed/*0101-* .
	rot t/sealed/*0101-*
	run sc-seal t --table --target 4K
	[[ $output == *'the table omits these rows'* ]]
	table '.local.rows == 200'
	run -65 sc-sql t --json 'SELECT count(*) FROM log'
	jq -e '.first == 101 and .last == 200' <<<"$output"
	run sc-seal t --target 4K
	[[ $output != *'the table omits'* ]]

	cp ./*.zst t/sealed
	sc-seal t --target 4K
	table '.local.rows == 300'
	whole t
}

@test "the archive's table has the rows that a release's trim turned into an offset gap" {
	fill -A a
	rm t/sealed/*0001-* t/sealed/*0101-* t/index.* t/log.copy.json
	jq -c --argjson bytes "$(sc-catchup a/t --to 200 | wc -c)" \
		'del(.checksum) | .floor = {offset: 101, rows: 200, bytes: $bytes}' t/log.json >settings
	mv settings t/log.json
	sc-seal t --table -A a
	table '.archive.rows == 300'
	whole a/t
}

# bats test_tags=release
@test "the rows of a damaged frame are omitted, and those around it are converted" {
	seq 30000 | awk '{ printf "[%d,\"%0100d\"]\n", 2 * $1, $1 }' | sc-log append -q --mirror --sparse t
	sc-seal t --force
	cp t/sealed/* .
	rot t/sealed/* $(($(stat -c %s ./*.zst) / 2))
	run sc-seal t --table
	table '.local.files == 2 and .local.rows < 30000'
	run -65 sc-sql t 'SELECT count(*) FROM log'
	cp ./*.zst t/sealed
	sc-seal t
	table '.local.files == 3 and .local.rows == 30000'
	sc-log verify t
}

@test "queries and conversions take damaged local rows from the archive" {
	fill -A a
	cp -a t intact
	for harm in rot 'truncate -s 50' rm; do
		for first in 0001 0201; do
			rm -r t
			cp -a intact t
			$harm t/sealed/*"$first"-*
			whole t
			grep -q warning err
			run -65 sc-sql t --archive none 'SELECT count(*) FROM log'
		done
	done
	rm -r t
	cp -a intact t
	rot t/sealed/*0101-*
	sc-seal t --table -A a --target 4K
	table '.local.rows == 300 and .archive.rows == 300'
}

@test "the archive's table.json gets a checksum again if the key of that is damaged" {
	fill --table --archive a
	cp a/t/table.json intact
	sed -i s/checksum/checjsum/ a/t/table.json
	sc-seal t --archive a --scrub 0
	same intact a/t/table.json
}
