#!/usr/bin/env bats
# Old and new rows share their columns after a migration, whichever tier holds them and whenever the table is updated.
# A change of type replaces all affected files or none.
# shellcheck disable=SC2154 # bats sets the variables

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
	mkdir archive
}

teardown() { sc_teardown; }

LONG='{"type":["integer","null"]}' DOUBLE='{"type":["number","null"]}' TEXT='{"type":["string","null"]}'
own() { echo "{\"type\":[\"string\",\"null\"],\"x-sc-type\":\"$1\"}"; }

schema() { # create|migrate PROPERTIES
	echo "{\"type\":\"object\",\"properties\":{$2}}" | sc-log "$1" -q t --schema -
}

append() { printf '%s\n' "$@" | sc-log append -q t; }
seal() { sc-seal -q t --force --table --archive archive "$@"; }
metadata() { jq -c "$2" "$1/metadata/$(<"$1/metadata/version-hint.text").metadata.json"; }
fields() { metadata "$1" '.schemas[-1].fields[2:] | map([.id, .name, .type])'; }

returns() { # LOCATION EXPRESSION VALUES PARQUET_FILES
	sc-sql -v "$1" "SELECT list($2 ORDER BY litelink_offset) v FROM log" >got 2>err
	cat got err
	[[ $(<got) == "{\"v\":$3}" ]]
	grep -q ": $4 Parquet" err
}

@test "a widened column has the same values before and after its files are converted again" {
	schema create "\"k\":$LONG"
	append '{"k":1}'
	seal
	before=(t/data/*)
	schema migrate "\"k\":$LONG,\"n\":$LONG"
	append '{"n":9007199254740993}'
	seal
	schema migrate "\"k\":$LONG,\"n\":$DOUBLE"
	append '{"n":0.5}'
	returns t n '[null,9007199254740992.0,0.5]' 1
	run -0 sc-log verify t
	[[ $output == *"a column's type has changed"*'run sc-seal'* ]]

	seal
	for table in t archive/t; do
		returns "$table" n '[null,9007199254740992.0,0.5]' 3
		[[ $(fields "$table") == '[[3,"k","long"],[5,"n","double"]]' ]]
		[[ $(metadata "$table" '[.properties["sc.format"], .snapshots[-2].summary.operation]') == '["3","overwrite"]' ]]
		grep -qF "${before[0]#t/}" "$table/$(metadata "$table" '.properties["sc.file-list"]' | tr -d '"')"
	done
	run -0 sc-log verify t
	[[ $output != *changed* ]]

	schema migrate "\"k\":$LONG,\"n\":$(own json)"
	returns t n '[null,9007199254740993,0.5]' 1
}

@test "a column that becomes JSON has the text of its old values, and JSON operators work" {
	schema create "\"s\":$TEXT"
	append '{"s":"12"}' '{}'
	seal
	schema migrate "\"s\":$(own json)"
	append '{"s":{"a": [18446744073709551616, 1.10]}}' '{"s":12}'
	returns t s '["12",null,{"a": [18446744073709551616, 1.10]},12]' 0
	seal
	returns t s '["12",null,{"a": [18446744073709551616, 1.10]},12]' 2
	returns t "s->>'\$.a[0]'" '[null,null,"18446744073709551616",null]' 2
	[[ $(sc-sql t --to 1 "SELECT (s->>'\$') v, typeof(s) FROM log") == '{"v":"12","typeof(s)":"JSON"}' ]]
	[[ $(fields t) == '[[4,"s","string"]]' ]]
	[[ ! -e t/t.metadata/version-hint.text ]] # a streamcast client would get text in place of the value
}

@test "files that are newer than an archive's schemas are not read" {
	schema create "\"s\":$TEXT"
	append '{"s":"x"}'
	seal
	cp archive/t/log.json older.json
	schema migrate "\"s\":$(own json)"
	seal
	returns archive/t s '["x"]' 1
	cp older.json archive/t/log.json
	returns archive/t s '["x"]' 0
}

@test "a conversion omits expired rows, and reads those that only the archive has" {
	schema create "\"n\":$LONG"
	append '{"n":1}' '{"n":2}'
	sc-seal -q t --force
	append '{"n":3}'
	seal
	sc-log trim t --before 3
	schema migrate "\"n\":$DOUBLE"
	seal
	[[ $(metadata t '.snapshots[-1].summary["total-records"]') == '"1"' ]]
	returns archive/t n '[1.0,2.0,3.0]' 1
	returns t n '[1.0,2.0,3.0]' 2
}

@test "a conversion that lacks a segment leaves the table as it was, until it is rebuilt" {
	schema create "\"n\":$LONG,\"pad\":$TEXT"
	for n in 1 2 3; do
		append "{\"n\":$n,\"pad\":\"$(head -c 6000 /dev/urandom | base64 -w0)\"}"
		sc-seal -q t --force --table --target 4K
	done
	hint=$(<t/metadata/version-hint.text)
	rm -f t/sealed/*2.ndjson.zst
	schema migrate "\"n\":$(own json)"
	run -65 sc-seal t --target 4K
	[[ $output == *'sc-log reindex, then sc-seal --rebuild-table, which deletes their Parquet copy'* ]]
	[[ $(<t/metadata/version-hint.text) == "$hint" ]]
	run -1 sc-log reindex t
	sc-seal -q t --rebuild-table --target 4K
	[[ $(metadata t '[.schemas[-1].fields[2].type, .snapshots[-1].summary["total-records"]]') == '["string","2"]' ]]
}

# NUMBER ITEM: the types of three fields at different depths, and of the items of a list.
nested() {
	echo "\"n\":$1,\"o\":{\"type\":[\"object\",\"null\"],\"properties\":{\"x\":$1,\"s\":$TEXT}},
		\"m\":{\"type\":[\"object\",\"null\"],\"additionalProperties\":$1},
		\"l\":{\"type\":[\"array\",\"null\"],\"items\":$2}"
}

# Two rows in S3, the first only there and in an offline segment.
offline() { # PROPERTIES ROW
	s3_mock
	schema create "$1"
	for _ in 1 2; do
		append "$2"
		sc-seal -q t --force --table -A s3://bucket --keep-rows 1
	done
	s3_rules '{"cold":"0001.ndjson"}'
}

# bats test_tags=release
@test "numbers are widened from the old file if its segments are offline" {
	offline "$(nested "$LONG" "$LONG")" '{"n":9007199254740993,"o":{"x":-1,"s":"a"},"m":{"k":2},"l":[3,null]}'
	schema migrate "$(nested "$DOUBLE" "$(own 'decimal(21,2)')")"
	append '{"n":4.5}'
	sc-seal t --force -A s3://bucket
	returns s3://bucket/t n '[9007199254740992.0,9007199254740992.0,4.5]' '[1-3]'
	types='SELECT DISTINCT typeof(COLUMNS(*)) FROM'
	for file in s3/bucket/t/data/*; do
		grep -qF "${file##*/}" "s3/bucket/t/$(metadata s3/bucket/t '.properties["sc.file-list"]' | tr -d '"')" || continue
		diff <(sc-sql "$file" "$types log") <(sc-sql t --from 3 "$types log")
	done
	sc-sql s3://bucket/t 'FROM log ORDER BY 1' >from-table
	s3_rules '{}'
	sc-sql s3://bucket/t --segments-only 'FROM log ORDER BY 1' | diff - from-table
}

# bats test_tags=release
@test "other changes of type wait for offline segments, and the error names the cause" {
	offline "\"n\":$LONG,\"s\":$TEXT" '{"n":1,"s":"12"}'
	schema migrate "\"n\":$DOUBLE,\"s\":$(own json)"
	run -78 sc-seal t -A s3://bucket
	[[ $output == *"a column's type has changed"*restore-object* ]]
	s3_rules '{}'
	sc-seal t -A s3://bucket
	returns s3://bucket/t s '["12","12"]' '[12]'
}

@test "timestamps and decimals have their SQL types, and can order a file" {
	schema create "\"at\":$(own timestamp),\"px\":$(own 'decimal(38,2)')"
	append '{"at":"2026-01-02T03:04:05.678+01:00","px":"123456789012345678901234567890.10"}' \
		'{"at":"1969-12-31T23:59:59Z","px":-0.5}'
	seal --sort-by px,at
	returns t '"at"' '["2026-01-02 02:04:05.678+00","1969-12-31 23:59:59+00"]' 1
	returns t px '[123456789012345678901234567890.10,-0.50]' 1
	[[ $(fields t) == '[[3,"at","timestamptz"],[4,"px","decimal(38, 2)"]]' ]]
	[[ $(sc-sql t --allow-dir t "SELECT list(litelink_offset) v FROM 't/data/*.parquet'") == '{"v":[2,1]}' ]]
}
