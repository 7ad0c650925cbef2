#!/usr/bin/env bats
# sc-sql --format rows prints what sc-log append reads, and refuses what it would misread.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; $ belongs to JSON paths

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=Asia/Tokyo
	sc-log create t
	printf '%s\n' '{"p": 0.10,	"s":"é\u0041"}' '[1,2]' null '"x"' 18446744073709551615 | sc-log append -q t
}

teardown() { sc_teardown; }

rows() { sc-sql t --format rows "$@"; }

refused() { # QUERY WORDS
	run -65 --separate-stderr rows "$1"
	[[ -z $output && $stderr == *"$2"* ]]
}

@test "offsets and messages are the bytes of sc-log read, from the table and the journal" {
	sc-seal -q --force --table t
	echo '{"late":1e2}' | sc-log append -q t
	sc-log read t >want
	prints want rows 'SELECT litelink_offset, msg FROM log'
	prints want rows 'SELECT sc_offset, msg FROM log'
	sc-log create copy
	sc-log append -q --mirror copy <got
	prints want sc-log read copy
}

@test "a writer stores the messages of a result with offsets, without an option" {
	sc-log read t --payload >want
	rows 'SELECT sc_offset, msg FROM log ORDER BY 1' | sc-log append -q --create copy
	prints want sc-log read copy --payload
	rows "SELECT format('[null,{},1]', epoch_us(sc_time)) FROM log" | { run -64 sc-log append --create import; }
}

@test "a filtered result resumes with --source, and a bare one has no offsets" {
	sc-log create copy
	for to in 4 5; do
		rows --to $to 'SELECT litelink_offset AS SC_offset, msg::JSON FROM log WHERE litelink_offset IN (3, 5) ORDER BY 1' |
			sc-log append -q --source t --sparse copy
	done
	sc-log read copy --payload >want
	prints want rows 'SELECT msg FROM log WHERE litelink_offset IN (3, 5)'
	[[ $(<got) == $'null\n18446744073709551615' ]]
	run -0 rows "SELECT NULL::BIGINT AS sc_offset, e' {\"a\":\r\n [1, \"\\\\n\"]}\n'"
	[[ $output == '[null,{"a":[1, "\n"]}]' ]]
	run -0 rows 'SELECT msg FROM log LIMIT 0'
	[[ -z $output ]]
}

@test "a struct imports a CSV file, and the advised query copies a typed log" {
	local schema='{"properties":{"at":{"x-sc-type":"timestamp"},"p":{"type":["number","null"]},"s":{"type":"string"}}}'

	printf '%s\n' at,p,s '2026-01-02 03:04:05.25+01,0.1,"a' 'b"' '2026-01-03 00:00:00+00,,c' >in.csv
	sc-log create typed --schema - <<<"$schema"
	sc-log create copy --schema - <<<"$schema"
	rows --allow-dir . "SELECT t FROM 'in.csv' t" | sc-log append typed >want
	[[ $(head -1 want) == '[1,{"at":"2026-01-02T02:04:05.250000Z","p":0.1,"s":"a\nb"}]' ]]
	run -65 sc-sql typed --format rows 'FROM log'
	[[ $output =~ with\ a\ schema\ \'([^\']*)\' ]]
	sc-sql typed --format rows "${BASH_REMATCH[1]}" | sc-log append -q --mirror copy
	prints want sc-log read copy
	run -0 sc-log append typed < <(rows "SELECT {'at': '2026-01-02 03:04:05.25+01'::TIMESTAMPTZ_NS, 's': ''}")
	[[ $output == '[3,{"at":"2026-01-02T02:04:05.25Z",'* ]]
}

@test "the advice also copies a timestamp with a unit, and a key that differs only in case" {
	echo '{"properties":{"t":{"type":"integer"},"T":{"type":"integer"},"ts":{"x-sc-type":"timestamp(ms)"}}}' >schema
	sc-log append -q --create --schema schema typed <<<'{"t":1,"T":2,"ts":1700000000123}'
	run -65 sc-sql typed --format rows 'FROM log'
	[[ $output =~ json_object.* ]]
	sc-sql typed --format rows "SELECT ${BASH_REMATCH[0]} FROM log" | sc-log append --create --schema schema copy >got
	[[ $(<got) == '[1,{"t":null,"T":2,"ts":1700000000123}]' ]]
}

@test "other shapes are refused, with the query to write" {
	refused 'FROM log' "'SELECT litelink_offset, msg FROM log'"
	refused 'SELECT litelink_offset FROM log' 'one JSON, text or STRUCT column'
	refused "SELECT '\xd7\x6d\xf8'::BLOB" 'one JSON, text or STRUCT column' # 1234 in base64
	refused "SELECT 1 n, 'nan'::DOUBLE x" "'SELECT struct_pack(*COLUMNS(*)) FROM (QUERY)'"
	run -0 rows "SELECT struct_pack(*COLUMNS(*)) FROM (SELECT 1 t, 'nan'::DOUBLE x)"
	[[ $output == '{"t":1,"x":"NaN"}' ]]
	run -64 rows "SELECT '1'; SELECT '2'"
}

@test "NULL and invalid JSON are refused, and the advice works" {
	refused "SELECT unnest(['1', NULL])" "row 2 is NULL; omit it, or select coalesce(to_json(X), 'null')"
	refused "SELECT 'buy'" 'row 1 is not valid JSON; for a string, select to_json(X)'
	refused "SELECT ''" 'not valid JSON'
	refused "SELECT to_json('nan'::DOUBLE)" 'not valid JSON'
	run -0 rows "SELECT coalesce(to_json(s), 'null') FROM unnest(['buy', NULL]) u(s)"
	[[ $output == $'"buy"\nnull' ]]
}

@test "an array that looks like a pair and an offset that --source would skip are refused" {
	refused 'SELECT msg FROM log' 'row 2 would be read as [offset,msg]; select row_number() OVER () AS sc_offset'
	refused 'SELECT [NULL, 1]' 'would be read as'
	sc-log create copy
	rows 'SELECT row_number() OVER () AS sc_offset, msg FROM log' | sc-log append --pairs copy >want
	prints want sc-log read t
	run -0 rows 'SELECT unnest([[1, 2, 3], [0, 1]])'
	[[ $output == $'[1,2,3]\n[0,1]' ]]

	refused 'SELECT litelink_offset, msg FROM log ORDER BY 1 DESC' 'row 2 has an offset that is not a positive, increasing'
	refused "SELECT 7 sc_offset, unnest(['1', '2'])" 'row 2 has an offset'
	refused "SELECT 0 sc_offset, '1'" 'row 1 has an offset'
	prints want rows 'FROM (SELECT litelink_offset, msg FROM log ORDER BY 1 DESC) ORDER BY 1'
}

@test "a query can print rows with their times, for an import" {
	rows "SELECT format('[null,{},{}]', epoch_us(sc_time), msg) FROM log ORDER BY sc_offset" |
		sc-log append -q --create --mirror copy
	same <(sc-log read t --times) <(sc-log read copy --times)
}
