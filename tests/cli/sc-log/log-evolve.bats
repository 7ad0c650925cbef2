#!/usr/bin/env bats
# Schemas that follow a feed: the types of x-sc-type, inference, migrations at depth, and append --evolve.
# A drifting feed is stored under the same column names, with a bounded schema.
# shellcheck disable=SC2154 # run sets stderr

load ../../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

put() { printf '%s\n' "$@"; }
version() { jq '.schema_version // 1' t/log.json; }
# type_of PATH: of a column in the schema in force, as a jq path below properties.
type_of() { jq -r ".schema.properties$1 | .[\"x-sc-type\"] // ([.type] | flatten | join(\",\"))" t/log.json; }

# sampled ROW...: a new log with these rows and their inferred schema.
sampled() {
	rm -rf t
	put "$@" | sc-log schema >s.json 2>/dev/null
	put "$@" | sc-log append --quiet --create --schema s.json t
}

# Each line: the old row, the new row, and how the new one is stored.
drifts() {
	cat <<-'END'
		{"w":0} {"w":0.1} {"w":0.1}
		{"a":1} {"b":2} {"a":null,"b":2}
		{"u":{"id":1}} {"u":{"id":null,"n":"x"}} {"u":{"id":null,"n":"x"}}
		{"fee":null} {"fee":2.5} {"fee":2.5}
		{"px":{"A":1.5}} {"px":{"B":2.5}} {"px":{"A":null,"B":2.5}}
		{"l":[],"o":{}} {"l":[[1]],"o":{"k":true}} {"l":[[1]],"o":{"k":true}}
		{"l":[{"p":1}]} {"l":[{"p":1.5,"q":[]},null]} {"l":[{"p":1.5,"q":[]},null]}
	END
}

@test "a schema inferred from old and new rows can be migrated to" {
	while read -r old new stored; do
		sampled "$old"
		put "$old" "$new" | sc-log schema | sc-log migrate t --schema -
		[[ $(sc-log append t <<<"$new") == "[2,$stored]" ]]
	done < <(drifts && put '{"a":1} {"a":[1,"x"]} {"a":[1,"x"]}')
}

@test "--evolve takes each drift with one migration and one line" {
	while read -r old new stored; do
		sampled "$old"
		run -65 sc-log append t <<<"$new"
		[[ $output == *--evolve*--skip-bad* ]]
		run -0 --separate-stderr sc-log append --evolve t < <(put "$new" "$new")
		[[ ${lines[1]} == "[3,$stored]" && $stderr == *'schema 2 from offset 2: '* && $stderr != *$'\n'* ]]
	done < <(drifts)
}

@test "--evolve creates the first schema, keeps the order of pending rows, and can be run again" {
	put 1 '{}' '{"a":1,"n":null,"o":{}}' '{"a":2,"o":{}}' '{"a":3,"n":true,"o":{"k":1}}' | sc-log append --create --evolve t >out
	same out <(put '[1,1]' '[2,{}]' '[3,{"a":1,"n":null,"o":{}}]' '[4,{"a":2,"n":null,"o":{}}]' '[5,{"a":3,"n":true,"o":{"k":1}}]')
	[[ $(version) == 3 ]]
	sampled '{"a":1}'
	for n in 1 2; do sc-log append --create --schema s.json --evolve t <<<"{\"b\":$n}"; done
	[[ $(version) == 2 && $(jq .format t/log.json) == 7 ]]
}

@test "a value of another type is refused without --evolve, and a migration stores it" {
	sampled '{"a":1}'
	run -65 sc-log append t <<<'{"a":"x"}'
	[[ $output == *--evolve* && $(version) == 1 ]]
	run -0 sc-log migrate --json t --schema <(jq '.properties.a = {"x-sc-type":"json"}' s.json)
	[[ $(jq -c '.changes[-1] | [.change, .column, .type]' <<<"$output") == '["widened","a","json"]' ]]
	[[ $(sc-log append t <<<'{"a": [1, "x"]}') == '[2,{"a":[1, "x"]}]' && $(jq .format t/log.json) == 7 ]]
	run -78 sc-log migrate t --schema s.json
}

@test "a whole number with an exponent has two ways in" {
	sampled '{"size":100}'
	run -65 sc-log append t <<<'{"size":8.0}'
	[[ $output == *--evolve*'decimal(38,0)'* ]]
	sc-log migrate t --schema <(jq '.properties.size["x-sc-type"] = "decimal(38,0)"' s.json)
	put '{"size":8.0}' '{"size":8.13548e+8}' | sc-log append t
	run -65 sc-log append t <<<'{"size":8.5}'
}

@test "a guess accepts strings, and is not replaced once it may hold one" {
	sampled '{"u":[{"fee":null}]}'
	sc-log append t <<<'{"u":[{"fee":"free"}]}'
	[[ $(jq .format t/log.json) == 7 ]]
	sc-seal t --force
	run -78 sc-log migrate t --schema <(put '{"u":[{"fee":null},{"fee":1}]}' | sc-log schema)
	[[ $output == *"'u[].fee'"*'stored rows have a value'* ]]
	sc-log append --evolve t <<<'{"u":[{"fee":1}]}'
	[[ $(type_of .u.items.properties.fee) == json ]]
	sc-log append --create --schema s.json --evolve t </dev/null

	sampled '{"fee":null}'
	sc-log append --evolve t < <(put '{"fee":"pending"}' '{"fee":1}')
	[[ $(type_of .fee) == json ]]
	sampled '{"fee":null}' '{"fee":null}'
	sc-log trim t --before 2
	sc-log append --evolve t <<<'{"fee":1}'
	[[ $(type_of .fee) == json ]]
}

@test "SQL shows old and new rows under the same names" {
	sampled '{"w":1,"fee":null,"u":{"id":1},"o":{}}'
	sc-log append --evolve t <<<'{"w":0.5,"fee":2.5,"u":{"id":2,"n":"x"},"o":{"k":3}}'
	run -0 sc-sql t "SELECT concat_ws(' ', sum(w), sum(fee), sum(u.id), max(u.n), sum(o.k)) FROM log"
	[[ $output == *'1.5 2.5 3 x 3'* ]]
}

@test "nested fields keep the rules of columns after their removal" {
	sampled '{"u":{"a":1,"b":"x"}}'
	run -0 sc-log migrate t --schema <(sc-log schema <<<'{"u":{"a":1}}')
	[[ $output == *'column removed "u.b"'* ]]
	run -78 sc-log migrate t --schema s.json
	[[ $output == *"'u.b' is added and cannot be required"* ]]
	sc-log append --evolve t <<<'{"u":{"a":1,"b":2}}'
	[[ $(type_of .u.properties.b) == json ]]
	sc-log append --evolve t <<<'{"u":{"a":1,"b":"y"}}'
}

@test "keys that are data stop growing the schema, and every row is stored" {
	jq -nc 'range(20) as $i | {px: ([{"s\($i)_\(range(10))": 1}] | add)}' | sc-log append -q --create --evolve t
	[[ $(type_of .px) == json && $(version) == 14 ]]
	jq -nc 'range(20) as $i | [{"s\($i)_\(range(50))": 1}] | add' | sc-log append -q --evolve t
	[[ $(jq '.schema.properties | length' t/log.json) == 257 && $(version) == 20 ]]
	[[ $(sc-log read t --payload | jq -s '[.. | numbers] | add') == 1200 ]]
}

# bats test_tags=release
@test "log.json stays bounded when every row has a new key" {
	jq -nc 'range(2000) | {"k\(.)": 1, ("o\(. % 5)"): {"k\(.)": 1}}' | sc-log append -q --create --evolve t 2>notes
	(($(stat -c %s t/log.json) < 2000000))
	[[ $(sc-log read t --payload | jq -s '[.. | numbers] | add') == 4000 ]]
}

@test "concurrent appenders evolve one log" {
	local pids=()
	for key in a b c; do
		jq -nc "range(3000) | {n: 1, (\"$key\(. / 300 | floor)\"): 1}" | sc-log append -q --create --evolve t 2>"$key.err" 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	[[ $(sc-log read t --payload | jq -s '[.. | numbers] | add') == 18000 ]]
	[[ $(cat ./?.err | wc -l) == $(($(version) - 1)) ]]
	sc-log verify t
}

# bats test_tags=release
@test "every sample of objects has a schema that stores its values" {
	sampled '{"t":1,"l":[[1,"Buy"]],"n":18446744073709551616,"streamcast_ts":7,"":1}' '{"t":"x"}'
	run -0 sc-log read t --payload --to 1
	[[ $output == '{"t":1,"l":[[1,"Buy"]],"n":18446744073709551616,"":1,"sc_overflow":{"streamcast_ts":7}}' ]]
	sampled "$(jq -nc '{a: (reduce range(30) as $i (1; [.]))}')"
	sampled "$(jq -nc '{a: ([{"k\(range(1025))": 1}] | add)}')"
	[[ $(type_of .a) == json ]]
	sampled "$(jq -nc '[{"k\(range(1100))": 1}] | add')"
	[[ $(sc-log read t --payload | jq '[.. | numbers] | add') == 1100 ]]
}

@test "filters give the same rows before and after the new types are sealed" {
	put '{"properties":{"j":{"x-sc-type":"json"},"d":{"x-sc-type":"decimal(5,2)"},"t":{"x-sc-type":"timestamp"},' \
		'"e":{"x-sc-type":"timestamp(s)"}}}' | sc-log create t --schema -
	put '{"j":{"a":"},"},"d":"9.5","t":"2026-01-01T00:00:00Z","e":5}' '{"j":3,"d":10,"e":7}' | sc-log append t
	for sealed in 0 1; do
		((!sealed)) || sc-seal t --force
		for where in '.j == 3' '.d == 10' '.d == "9.5"' '.t > "2026"' '.e > 6'; do
			[[ $(sc-log read t --where "$where" | wc -l) == 1 ]]
		done
	done
	sc-log verify t
}
