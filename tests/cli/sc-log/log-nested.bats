#!/usr/bin/env bats
# Nested and binary columns, from the schema file to sealed segments.

load ../../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

@test "an order book is checked, sealed, filtered and restored" {
	sc-log create book --schema "$SC_ROOT/examples/book.schema.json"
	run -65 sc-log append book <<<'{"event_ts":1,"symbol":"a","asks":[],"bids":[{"price":"1"}]}'
	[[ $output == *"'bids[0].price'"* ]]
	sc-log append book >rows <<-'END'
		{"event_ts":1,"symbol":"a","asks":[],"bids":[{"amount":2, "price":1.50}],"checksum":"DEADBEEF"}
		{"event_ts":2,"symbol":"b","asks":[],"bids":[],"tags":{"},\"":"]"}}
	END
	has rows '"bids":[{"price":1.50,"amount":2,"orders":null}],"asks":[],"checksum":"deadbeef"'
	mkdir archive new
	sc-seal book --force --archive "file://$PWD/archive"
	grep -qaF '["tags",{},{},1]' book/sealed/*.zst
	for where in .tags '.tags == null' '.tags > "z"' '.bids == []' '.bids[0].price > 1' '.checksum == "deadbeef"'; do
		[[ $(sc-log read book --where "$where" | wc -l) == 1 ]]
	done
	sc-log restore new/book --archive "file://$PWD/archive"
	sc-log read new/book | cmp - rows
}

@test "inference finds lists, structs and maps" {
	printf '%s\n' '{"l":[[1,2.5]],"s":{},"m":{},"e":[]}' '{"l":[],"s":{"a":1},"m":{"99.5":3},"e":[]}' >rows
	sc-log schema rows >s.json 2>notes
	has notes "'e[]': no value"
	sc-log create t
	run -0 sc-log migrate t --schema s.json
	[[ $output == *'list<list<double>>'*'struct<a int64 or null>'*'map<int64>'*'list<guess or null>'* ]]
	sc-log append t <rows
	run -0 sc-log schema <<<'{"l":[{"a b":1},{"a b":"x"}]}'
	[[ $output == *"'l[].a b': no other type fits"* ]]
}

@test "depth and size are limited" {
	jq -nc '{a: (reduce range(16) as $i (1; [.]))}' >row
	sc-log schema row >s.json
	sc-log append --create --schema s.json t <row
	run -78 sc-log create deep --schema <(jq '.properties.a |= {type: "array", items: .}' s.json)
	[[ $output == *'16 levels'* ]]
	run -78 sc-log create wide --schema <(jq -c '.properties |= . + ([{"c\(range(250))": .a}] | add)' s.json)
	[[ $output == *'more than 4096'* ]]
}

@test "nested models of pydantic and zod are imported" {
	for generator in pydantic zod; do
		sc-log create "$generator"
		run -0 sc-log migrate "$generator" --schema "$SC_DATA/schemas/$generator-nested.json"
		[[ $output == *'list<list<double>>'*'list<list<string>>'*'region string or null> or null'*'map<int64>'* ]]
	done
	[[ $output == *'"raw", base64'* ]]
}

@test "an existing string column stays a string despite contentEncoding" {
	sc-log schema <<<'{"id":"a","n":1}' >plain.json
	jq '.properties.id.contentEncoding = "base64"' plain.json >s.json
	sc-log create t --schema plain.json
	run -0 sc-log migrate t --schema s.json
	[[ $output == *"'id' stays a string"*'nothing to change'* ]]
	sc-log append --create --schema s.json t <<<'{"id":"not base64!","n":1}'
	sc-log schema <<<'{"n":1}' | sc-log migrate t --schema -
	jq '.required = [] | .properties |= . + {raw: .id, list: {type: "array", items: .id}}' s.json >more.json
	run -0 sc-log migrate t --schema more.json
	[[ $output == *'"id", string'*'"raw", base64'*'list<base64>'* ]]
	sc-log append --create --schema more.json t <<<'{"id":"!"}'
}
