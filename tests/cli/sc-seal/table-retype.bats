#!/usr/bin/env bats
# A change of an inferred type is reported, and keeps the Parquet files that have no value in the field.
# shellcheck disable=SC2154 # bats sets the variables

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
	mkdir archive
}

teardown() { sc_teardown; }

NULLS='{"p":1,"fee":null,"tip":null,"o":{"id":1,"it'\''s \"x\"":null,"n":null},"fills":[{"id":1,"fee":null}]}'
VALUES='{"p":2,"fee":5,"tip":{"n":1},"o":{"id":2,"it'\''s \"x\"":[true],"n":3,"new":4},"fills":[{"id":2,"fee":0.5}]}'

append() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }
seal() { sc-seal t --force --table --infer "$@"; }
count_files() { find "$1/data" -name '*.parquet' | wc -l; }

has_rows() { # LOCATION PARQUET_FILES
	sc-sql -v "$1" --infer 'FROM log ORDER BY 1' 2>err | python3 -B "$SC_TESTS/lib/inferred.py" rows
	cat err
	grep -q ": $2 Parquet" err
}

@test "a field's first value keeps the earlier files, and prints nothing" {
	append "$NULLS"
	seal --archive archive
	append "$VALUES"
	has_rows t 1
	[[ -z $(seal --archive archive 2>&1) ]]
	[[ $(count_files t) == 2 && $(count_files archive/t) == 2 ]]
	has_rows archive/t 2
	run -0 sc-sql t --infer 'SELECT p, typeof(fee) t, o.new FROM log WHERE fee IS NULL AND o.n IS NULL AND tip.n IS NULL;
		SELECT p FROM log WHERE fee < 10; SELECT p FROM log WHERE o.n < 10; SELECT min(fee) a, max(o.new) b FROM log'
	[[ ${lines[*]} == '{"p":1,"t":"BIGINT","new":null} {"p":2} {"p":2} {"a":5,"b":4}' ]]
	run -0 sc-log verify t
	[[ $output != *changed* ]]
}

@test "a kept file can be copied to a new archive, and merged" {
	append "$NULLS"
	seal
	append "$VALUES"
	seal --archive archive
	has_rows archive/t 2
	for _ in {3..8}; do
		append "$VALUES"
		seal
	done
	has_rows t 1
}

# bats test_tags=release
@test "a file that is copied to a new archive does not hide later columns" {
	append '{"a":1}'
	seal
	append '{"b":2}'
	seal --archive archive
	has_rows archive/t 2
}

# bats test_tags=release
@test "first values need no segments, even in an empty list" {
	s3_mock
	for row in "$NULLS" '{"sizes":[],"only":{"fee":null}}' '{}'; do
		append "$row" "$row"
		seal -A s3://bucket --keep-rows 1
	done
	s3_rules '{"cold":"000[1-4].ndjson"}'
	append "$VALUES" '{"sizes":[{"n":1}],"only":{"fee":1}}'
	run ! sc-sql t --infer --segments-only 'FROM log'
	has_rows t 3
	seal -A s3://bucket
	has_rows t 4
}

@test "only the files with values in a field are replaced" {
	append '{"id":1,"l":[{"id":1,"s":"a"}],"o":{"a":1}}'
	seal
	append '{"id":2,"l":[{"id":2}]}'
	seal
	append '{"l":[{"s":1}]}'
	has_rows t 1
	append '{"o":"pong"}'
	seal
	has_rows t 3
	[[ $(count_files t) == 4 ]]
}

@test "sc-seal names the key and offset that change a type, and warns once of json" {
	append '{"n":1,"fee":null,"d":{"s":"a"}}'
	seal
	append '{"fee":5,"new":1}' '{"n":0.5,"new":"x"}'
	run -0 seal -v
	[[ $output == *"offset 2 changes the type of 'fee' from null to int64"* ]]
	[[ $output == *"offset 3 changes the type of 'n' from int64 to double"* && $output != *warning* ]]
	append '{}' '{"d":{"s":1}}' '{"d":{"s":[]}}'
	run -0 seal
	[[ ${#lines[@]} == 1 && $output == *"warning: log 't': offset 5 changes the type of 'd.s' from string to json;"* ]]
	[[ $(sc-sql t --infer "SELECT n FROM log WHERE (d.s->>'\$') = 'a'") == '{"n":1.0}' ]]
	append '{"d":{"s":true}}'
	[[ -z $(seal 2>&1) ]]
}

@test "many harmless changes do not hide a warning" {
	wide() { jq -nc "[range(40) | {\"k\\(.)\": $1}] | add + {s: $2}"; }
	append "$(wide null true)"
	seal
	append "$(wide 1 1)"
	run -0 seal
	[[ ${lines[0]} == *"'s' from boolean to json"* && ${lines[1]} == *'more types have changed'* ]]
	[[ $(eval "${lines[1]#*with: }") == *'"k39","column_type":"BIGINT"'* ]]
}

# bats test_tags=release
@test "the statistics of a file include single values among thousands of rows" {
	jq -nc 'range(7000) | {s: "m", n: 2, l: [{id: 1, rare: null, never: null}]} +
		if . == 2100 then {s: "a", n: 3} elif . == 4200 then {s: "z", n: 1, l: [{}, {rare: 1}]} elif . == 6999 then {n: null} else {} end' |
		sc-log append -q --create t
	seal
	run -0 jq -c 'arrays | .[9][2:] + [.[13]]' t/metadata/*.files.jsonl
	[[ $output == '[[3,0,null,"61","7a"],[4,1,null,"0100000000000000","0300000000000000"],[9]]' ]]
}

# bats test_tags=release
@test "a log with a schema keeps such files too, also if they are sorted by the field" {
	schema() { echo "{\"properties\":{\"n\":{\"type\":[\"$2\",\"null\"]$3}}}" | sc-log "$1" -q t --schema -; }
	schema create integer
	append '{}'
	seal --sort-by n
	schema migrate string ',"x-sc-type":"json"'
	append '{"n":{"a":1}}'
	seal
	has_rows t 2
	[[ $(count_files t) == 2 ]]
}

@test "any statement can use a member that older files lack, or have only as null" {
	local query script=''

	for query in 'd.a FROM log WHERE d.b = 5 OR d.a = 1' 'count(*) FROM log WHERE d.e.f::DOUBLE = 1' \
		'd.c, d.z, d.b, d.e.f FROM log' 'd.a FROM log WHERE d.z::DOUBLE > 0' 'd FROM log WHERE d.e IS NULL'; do
		script+="SELECT $query; CREATE OR REPLACE TABLE x AS SELECT $query; FROM x;"
	done
	for z in 0 null; do
		for d in '{"a":1,"c":"x","z":'$z'}' null '{"a":2,"b":5,"c":"y"}' '{"a":3,"b":6,"e":{"f":1},"z":4}'; do
			sc-log append -q --create "log-$z" <<<"{\"d\":$d}"
			sc-seal -q "log-$z" --force --table --infer
		done
		sc-log read "log-$z" | sc-sql --infer - "$script" >expected
		prints expected sc-sql --infer "log-$z" "$script"
	done
}
