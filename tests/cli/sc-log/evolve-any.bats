#!/usr/bin/env bats
# --evolve accepts every JSON value.
# shellcheck disable=SC2154 # bats sets output

load ../../lib/common

setup() { sc_setup; }

teardown() {
	sc_teardown
	! mountpoint -q small || umount small
}

put() { printf '%s\n' "$@" >batch.jsonl && sc-log append -q --create --evolve t <batch.jsonl; }
type_of() { sc-log info --json t | jq -r ".schema.properties.$1 | .\"x-sc-type\" // .type"; }

@test "any value may follow any other, at every depth" {
	values=(null true 1 9007199254740993 1.5 1e400 '"s"' '[]' '[1]' '["s",1]' '{}' '{"a":1}' '{"a":[2]}' '{"1":2}')
	for first in "${values[@]}"; do
		rm -rf t
		put "{\"v\":$first,\"in\":{\"v\":[$first]}}"
		for next in "${values[@]}"; do
			printf '%s\n' "{\"v\":$next,\"in\":{\"v\":[$next]}}" "$next"
		done | sc-log append -q --evolve --batch-rows 1 t 2>/dev/null
		[[ $(sc-log read t | wc -l) == $((1 + 2 * ${#values[@]})) ]]
	done
}

@test "one odd number neither rounds nor refuses large integers" {
	put '{"ns":1700000000000000001}'
	put '{"ns":1.7e18}'
	put '{"ns":1700000000000000003}'
	[[ $(type_of ns) == json ]]
	prints <(printf '{"ns":%s}\n' 1700000000000000001 1.7e18 1700000000000000003) sc-sql t 'SELECT ns FROM log'
}

@test "a removed column may come back with another type" {
	put '{"a":1,"b":1}'
	echo '{"a":1}' | sc-log schema | sc-log migrate t --schema -
	put '{"a":2,"b":"text"}'
	[[ $(type_of b) == json ]]
}

@test "a stored row does not depend on the rows that arrive with it" {
	rows=('{"a":1}' '{"a":2,"b":3}' '{"a":2.5,"o":{}}' '{"b":"x","o":{"k":null}}' '[1]' '{"o":{"k":[1]}}')
	put "${rows[@]}"
	mv t together
	for row in "${rows[@]}"; do put "$row"; done
	[[ $(sc-log read together --to 1) == '[1,{"a":1}]' ]]
	diff <(sc-log read together) <(sc-log read t)
	diff <(sc-log info --json together | jq .schema) <(sc-log info --json t | jq .schema)
}

# bats test_tags=release
@test "every row of a batch may have a new key" {
	mapfile -t rows < <(seq -f '{"k%g":1}' 160)
	put "${rows[@]}"
	[[ $(sc-log read -p t | jq -s '[.. | numbers] | add') == 160 ]]
}

@test "an array that looks like a pair is stored whole" {
	put '{"a":1}' '[7,{"a":2}]' '[42,1.5]'
	sc-log read t --from 2 --payload | jq -c .sc_message | same - <(printf '%s\n' '[7,{"a":2}]' '[42,1.5]')
}

@test "--unique ignores the nulls that a schema adds, and only those" {
	put '{"p":1}'
	put '{"p":2,"x":1}' '{"p":1}'
	[[ $(sc-log read t --unique . | wc -l) == 2 ]]
	printf '%s\n' '{"p":1}' '{"p":1,"x":null}' | sc-log append -q --create exact
	[[ $(sc-log read exact --unique . | wc -l) == 2 ]]
}

@test "a timestamp column takes a database's spelling, and says what a time lacks" {
	echo '{"type":"object","properties":{"t":{"x-sc-type":"timestamp"}}}' >s
	printf '{"t":"2026-03-04 10:20:30%s"}\n' +00:00 .5-05 | sc-log append -q --create --schema s t
	prints <(printf '{"t":"2026-03-04T10:20:30%s"}\n' +00:00 .5-05:00) sc-log read -p t
	run -65 sc-log append t <<<'{"t":"2026-03-04 10:20:30"}'
	[[ $output == *'and a zone'* ]]
}

@test "a full disk leaves no part of a refused row" {
	mkdir small
	mount -t tmpfs -o size=8k none small 2>/dev/null || skip "cannot mount"
	head -c 4096 /dev/zero >small/ballast
	put '{"n":1}'
	run -74 sc-log append --skip-bad small/bad t < <(seq -f '{"n":"%g"}' 1000)
	rm small/ballast
	run -1 sc-log append --skip-bad small/bad t <<<'{"n":"last"}'
	jq -se '.[-1].n == "last"' small/bad
}
