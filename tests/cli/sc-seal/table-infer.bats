#!/usr/bin/env bats
# --infer gives rows without a schema the same values in every tier, whenever the table is updated.
# shellcheck disable=SC2154 # bats sets the variables

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
	mkdir archive
}

teardown() { sc_teardown; }

append() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }
seal() { sc-seal -q t --force --table --infer --archive archive; }
metadata() { jq -c "$2" "$1/metadata/$(<"$1/metadata/version-hint.text").metadata.json"; }
fields() { metadata "$1" '.schemas[-1].fields[2:] | map([.id, .name, .type])'; }

has_rows() { # LOCATION PARQUET_FILES
	sc-sql -v "$1" --infer 'FROM log' 2>err | python3 -B "$SC_TESTS/lib/inferred.py" rows
	cat err
	grep -q ": $2 Parquet" err
}

@test "every row has a place, in journals, pipes, the table and the archive" {
	append '{"t":1,"T":2,"o":{"a":[1,2.5],"A":null},"m":{"1":"x","1":"y"},"n":9}' '[1,"a"]' 'null' '"text"' '{}' \
		'{ "T" : 3, "t":"first", "t":4, "o":{"b":true}, "litelink_offset":-1, "n":18446744073709551615 }' \
		'{"":0,"a\"b":"\u00e9","mixed":9007199254740993,"none":null,"msg":"key"}' '{"mixed":0.5,"empty":[]}'
	has_rows t 0
	sc-log read t --times | sc-sql - --infer 'FROM log' | cmp - <(sc-sql t --infer 'FROM log')
	seal
	has_rows t 1
	has_rows archive/t 1
	sc-log verify t
	sc-log read t --payload | cmp - rows
	[[ $(sc-sql t --infer 'SELECT max("T") a, max(t) b, max(n) = 18446744073709551615 c FROM log') == '{"a":3,"b":4,"c":true}' ]]
}

# bats test_tags=release
@test "flat rows may omit, reorder and repeat keys" {
	append '{"a":1,"b":"x"}' '{"b":"y","a":2}' '{"a":null,"b":null,"a":3}' '{"a":"z","a":4}' '{"a":5}' '{"a" : 6 , "b":"w" }'
	has_rows t 0
	[[ $(sc-sql t --infer 'SELECT sum(a) a FROM log') == '{"a":21}' ]]
}

@test "a new key keeps the old files, and a wider type replaces them" {
	append '{"n":1,"big":9007199254740993,"o":{"a":1}}'
	seal
	append '{"k":"x","o":{"b":2}}'
	has_rows t 1
	sc-seal -q t --force --archive archive
	has_rows t 2
	append '{"n":0.5,"big":0.5}'
	has_rows t 1 # the second file has neither key
	seal
	has_rows archive/t 3
	[[ $(fields t) == '[[9,"n","double"],[10,"big","string"],'* && $(fields t) == "$(fields archive/t)" ]]
}

# bats test_tags=release
@test "a first file without columns does not hide those of later files" {
	append '{}'
	seal
	append '{"a":1}'
	seal
	has_rows t 2
	has_rows archive/t 2
	[[ $(fields t) == '[[3,"a","long"]]' && $(fields archive/t) == '[[3,"a","long"]]' ]]
}

@test "the table supplies the keys that a selection lacks, and an error advises it" {
	append '{"t":1}' '{"T":2,"p":3}'
	run -65 sc-sql t --infer --since 0s 'SELECT count(p) FROM log'
	[[ $output == *'no row'*'sc-seal --table --infer'* ]]
	seal
	for place in t archive/t; do
		[[ $(sc-sql "$place" --infer --since 0s 'SELECT count(p) n FROM log') == '{"n":0}' ]]
		[[ $(sc-sql "$place" --infer --to 1 'SELECT T FROM log') == '{"T":null}' ]]
	done
}

@test "the advice for an unknown column depends on --infer" {
	append '{"p":1}'
	run -65 sc-sql t 'SELECT typo FROM log'
	[[ $output == *'add --infer'* ]]
	[[ $(sc-sql t --infer 'SELECT p FROM log') == '{"p":1}' ]]
	run -65 sc-sql t --infer 'SELECT msg FROM log'
	[[ $output == *'omit --infer'* && $output != *'msg->>'* ]]
	sc-sql t 'SELECT msg FROM log'
}

@test "sc-seal advises how to sort with and without --infer, and names a table that it leaves" {
	append '{"p":1}'
	run -64 sc-seal t --table --sort-by p
	[[ $output == *'with --infer'* ]]
	sc-seal t --force --table --sort-by p --infer --archive archive
	run -64 sc-seal t --no-infer
	[[ $output == *'add --no-sort-by'* ]]
	run -0 sc-seal t --no-infer --no-sort-by --archive none
	[[ $output == *'not rebuilding'*archive/t*'next sc-seal that reaches the archive'* ]]
	sc-seal t
	[[ $(metadata archive/t '.properties["sc.format"]') == '"3"' ]]
	[[ $(sc-log info t | grep -c '^table') == 2 ]]
}

@test "keys beyond the limit stay in sc_overflow when space becomes free" {
	wide() { jq -nc --arg p "$1" --argjson n "$2" '[range($n) | {"\($p)\(.)": .}] | add'; }
	append "{\"a\":$(wide a 1000),\"b\":$(wide b 1000),\"c\":$(wide c 1000),\"d\":$(wide d 1000)}" "$(wide k 100)" \
		'{"a":1,"b":1,"c":1,"d":1}'
	seal
	append '{"k99":"x"}' 5
	has_rows t 1
	[[ $(sc-sql t --infer --from 4 --to 4 'SELECT sc_overflow FROM log') == '{"sc_overflow":{"k99":"x"}}' ]]
}

@test "without --infer the view has msg, and --no-infer rebuilds the table with it" {
	append '{"msg":"key"}'
	seal
	[[ $(metadata t '.properties["sc.format"]') == '"4"' && $(sc-log info t) == *'inferred columns'* ]]
	for place in t archive/t; do
		[[ $(sc-sql "$place" 'SELECT msg FROM log' 2>&1) == '{"msg":"{\"msg\":\"key\"}"}' ]]
	done
	rm t/table.json
	sc-seal -q t --rebuild-table --archive archive
	has_rows t 1
	sc-seal -q t --no-infer --archive archive
	[[ $(metadata archive/t '.properties["sc.format"]') == '"3"' ]]
	has_rows t 0
}

# bats test_tags=release
@test "rows that only the archive has get columns, which a restored log continues" {
	append '{"old":1}'
	sc-seal -q t --force --archive archive
	append '{"new":2}'
	sc-seal -q t --force --archive archive --keep-rows 1
	sc-seal -q t --table --infer --archive none
	[[ $(fields t) == '[[3,"new","long"]]' ]]
	seal
	has_rows t 2
	rm -r t
	sc-log restore -q t --archive archive
	append '{"later":3}'
	sc-seal -q t --force --archive archive
	[[ $(fields archive/t) == '[[3,"new","long"],[4,"old","long"],[5,"later","long"]]' ]]
	has_rows archive/t 1
}

@test "a damaged table is repaired with its columns" {
	append '{"a":1}'
	seal
	rm t/data/* t/metadata/*.jsonl
	append '{"b":2}'
	seal
	has_rows t '[12]'
	sc-log verify t
}

@test "rows from before the first schema get its columns and types" {
	append '{"price":99,"at":1000,"only":"old"}' '{"price":101}'
	seal
	echo '{"properties":{"price":{"type":["integer","null"]},"at":{"type":["integer","null"],"x-sc-type":"timestamp(s)"}}}' |
		sc-log migrate -q t --schema -
	append '{"price":5,"at":2000}'
	query='SELECT count(price) n, max(price) price, sum(epoch("at"))::INT "at", max("only") "only" FROM log'
	for _ in before after; do
		[[ $(sc-sql t --infer "$query") == '{"n":3,"price":101,"at":3000,"only":"old"}' ]]
		seal
	done
	run -65 --separate-stderr sc-sql t 'SELECT max(price) FROM log'
	[[ $stderr == *'only in msg'*--infer* ]]
}

@test "--sort-by waits for its column" {
	append '{"a":1}'
	run -0 sc-seal t --force --table --infer --sort-by k
	[[ $output == *"'k' does not exist"*unsorted* ]]
	append '{"k":2}' '{"k":1}'
	sc-seal t --force
	[[ $(sc-sql t --infer --from 2 'SELECT list(k) k FROM log') == '{"k":[1,2]}' ]]
}

@test "a json column with numbers is refused, with a cast that is right" {
	append '{"alt":9000,"s":"x"}' '{"alt":38000,"s":true}' '{"alt":"ground"}'
	seal
	sc-log schema <rows 2>/dev/null | sc-log create -q typed --schema -
	sc-log append -q typed <rows
	for operand in t rows typed; do
		run -65 --separate-stderr sc-sql "$operand" --infer 'SELECT max(alt) FROM log; SELECT min(alt) FROM log'
		[[ ${#stderr_lines[@]} == 1 && $stderr =~ TRY_CAST[^\)]*\) ]]
		run -0 sc-sql "$operand" --infer "SELECT max(${BASH_REMATCH[0]}) AS alt, count(s->>'$') AS s FROM log"
		[[ $output == '{"alt":38000.0,"s":2}' ]]
	done
	[[ $(printf '{"id":%s}\n' 9 18446744073709551615 | sc-sql - 'SELECT max(id) id FROM log') == '{"id":18446744073709551615}' ]]
}

# bats test_tags=release
@test "the advice converts strings, and gives the path of a member" {
	append '{"b":"7.5","data":{"a":9,"l":["x"]}}' '{"b":[1],"data":{"a":"x","l":[true]}}'
	sc-log schema <rows 2>/dev/null | sc-log create -q typed --schema -
	sc-log append -q typed <rows
	follow() { # OPERAND EXPRESSION VALUE PATTERN
		run -65 --separate-stderr sc-sql "$1" --infer "SELECT count(*) FROM log WHERE $2 = '1'"
		[[ $stderr =~ $4 ]]
		run -0 sc-sql "$1" --infer "SELECT count(*) n FROM log WHERE ${BASH_REMATCH[0]} = $3"
		[[ $output == '{"n":1}' ]]
	}
	follow t b "'7.5'" '\(.*\)'
	follow typed b "'7.5'" '\(.*\)'
	follow t data.a 9 'TRY_CAST[^)]*\)'
	follow rows 'data.l[1]' "'x'" '\(.*\)'
}

@test "a key msg in only some rows of a pipe is refused, and the advice gives each meaning" {
	printf '%s\n' '[1,{"sym":"A"}]' '[2,{"code":1,"msg":"busy"}]' >rows
	query="SELECT count(*) n FROM log WHERE try(msg->>'sym') = 'A'"
	run -65 sc-sql rows "$query"
	[[ $output == *'--infer'*"jq -c '{msg: (last | tojson)}'"* ]]
	[[ $(sc-sql rows --infer "$query") == '{"n":0}' ]]
	[[ $(jq -c '{msg: (last | tojson)}' rows | sc-sql - "$query") == '{"n":1}' ]]
	[[ $(sc-sql -q rows 'SELECT msg FROM log WHERE code = 1') == '{"msg":"busy"}' ]]
}
