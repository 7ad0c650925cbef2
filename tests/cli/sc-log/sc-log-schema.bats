#!/usr/bin/env bats
# Generated schema files, sc-log schema and sc-log append --create.
# shellcheck disable=SC2154 # run sets stderr

load ../../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

# Prints NAME:TYPE for each column of a log, with ? if it is nullable.
columns() {
	jq -r '.schema.properties | to_entries | map([.value.type] as $t | ($t | flatten) as $t |
		"\(.key):\($t[0])\(if $t[1] then "?" else "" end)") | join(" ")' "$1/log.json"
}

generated() { # GENERATOR COLUMNS
	run -0 --separate-stderr sc-log create "$1" --schema "$SC_DATA/schemas/$1.json"
	[[ $(columns "$1") == "$2" ]]
}

@test "pydantic schemas are reduced, and unenforced keywords are named" {
	generated pydantic-v1 'side:string wait:number note:string?'
	generated pydantic 'id:string at:string side:string price:number size:number fee:string kind:string note:string? maker:string? lots:integer? raw:string?'
	[[ $stderr == *"'at': not enforced: format"*"'side': not enforced: enum"* ]]
	[[ $stderr == *"'fee': number or string"*"'lots': not required"*"'lots': not enforced: default"* ]]
	[[ $stderr != *"'note'"* && $stderr != *title* ]]
}

@test "zod, genson and quicktype schemas are reduced" {
	for name in zod zod-v3 zod-openapi; do
		generated $name 'id:integer at:string side:string maker:string? level:number note:string? bid:number? tag:string?'
	done
	for name in genson quicktype; do
		generated $name 'id:integer at:string price:number qty:string note:string? gone:string? open:boolean?'
	done
	run -0 sc-log migrate genson --schema "$SC_DATA/schemas/quicktype.json"
	[[ $output == *'nothing to change'* ]]
}

@test "a schema file may have a BOM, CRLF or UTF-16, and errors keep their hint" {
	printf '\xef\xbb\xbf{"properties":\r\n{"a":{"type":"string"}}}\r\n' >bom.json
	iconv -f utf-8 -t utf-16le bom.json >wide.json
	sc-log create a --schema bom.json
	sc-log create b --schema wide.json
	[[ $(columns a) == 'a:string?' && $(columns b) == 'a:string?' ]]
	run -78 sc-log create c --schema - <<<$'{\n"properties":{},\n}'
	[[ $output == *'(line 3)'*'trailing commas'* ]]
	run -78 sc-log create c --schema - <<<'{"properties":{"bids":{"type":"array"}}}'
	[[ $output == *'{"x-sc-type":"json"}' ]]
	run -78 sc-log create c --schema - <<<$'{"a":1}\n{"a":2}'
	[[ $output == *'sc-log schema'* && ! -e c ]]
}

@test "an inferred schema accepts its sample" {
	printf '{"a":1,"b":1,"z":null}\r\n\n[7,{"\\u0061":[],"a":2,"b":1.5}]\n[null,{"a":3,"b":2,"c":true}]' >rows
	sc-log schema <rows >s.json 2>notes
	grep "'z': always null" notes
	sc-log schema rows | cmp - s.json
	run -0 sc-log append --create --schema s.json t <rows
	[[ ${#lines[@]} == 3 && $(columns t) == 'a:integer b:number z:string? c:boolean?' ]]
	seq 20000 | sed 's/.*/{"n":&}/' | sc-log schema | grep int64
}

@test "a sample without a possible schema is refused with the line and a remedy" {
	run -65 sc-log schema <<<$'{"a":1}\n\n[{"a":"x"}]'
	[[ $output == *'line 3: '*"jq -c '.[]'" ]]
	run -65 sc-log schema <<<$'{\n  "a": 1\n}'
	[[ $output == *'jq -c'* ]]
	run -65 sc-log schema </dev/null
	sc-log create t
	run -66 sc-log schema t
	[[ $output == *'sc-log read t | sc-log schema' ]]
}

@test "concurrent append --create commands share one log" {
	sc-log schema <<<'{"n":1}' >s.json
	local pids=()
	for n in {1..8}; do
		sc-log append --create --schema s.json --max-message 1K new/t <<<"{\"n\":$n}" 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	[[ $(sc-log read new/t --payload | sort -u | wc -l) == 8 ]]
	[[ $(sc-log info --json new/t | jq .message_max) == 1024 ]]
}

@test "append --create reports how an existing log differs" {
	sc-log schema <<<'{"n":1}' >integer.json
	sc-log schema <<<'{"n":1.5}' >number.json
	sc-log append --create --schema integer.json t </dev/null
	run -78 sc-log append --create --schema number.json t <<<'{"n":1}'
	[[ $output == *"column 'n' is int64 in the log and double in the file"*'sc-log migrate t --schema number.json' ]]
	run -0 sc-log append --create --max-message 32M t <<<'{"n":1}'
	[[ $output == *'keeps its message limit'*'[1,{"n":1}]' ]]
	sc-log append --create plain </dev/null
	run -78 sc-log append --create --schema number.json plain </dev/null
	[[ $output == *'no schema'*'sc-log migrate plain --schema number.json' ]]
	run -0 sc-log append --schema number.json plain </dev/null
	[[ $output == *'no effect without --create' ]]
	run -64 sc-log append --create --schema - u </dev/null
	run -73 sc-log append --create . </dev/null
}

@test "log.json may be saved with a BOM" {
	sc-log create t
	sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' t/log.json
	sc-log append t <<<1
}

@test "a loader with --create --schema keeps working after a column was added" {
	echo '{"n":1}' | sc-log schema >first
	echo '{"n":1}' | sc-log append -q --create --schema first loaded
	printf '%s\n' '{"n":1}' '{"n":1,"note":"a"}' | sc-log schema | sc-log migrate -q loaded --schema -
	run -0 sc-log append --create --schema first loaded <<<'{"n":2}'
	[[ $output == '[2,{"n":2,"note":null}]' ]]
}
