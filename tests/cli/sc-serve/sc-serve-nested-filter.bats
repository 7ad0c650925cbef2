# The query key "where" of sc-serve with nested keys.
# shellcheck disable=SC2154 # common.bash sets url and port

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

# selected FILTER [QUERY [OPTION...]]: the rows of t that it selects.
selected() {
	sc-sub -q --from 1 --until-end "$url/t?where=$(jq -rn --arg f "$1" '$f | @uri')${2:-}" "${@:3}"
}

@test "every protocol selects by a nested key, and a dotted key stays a top-level key" {
	printf '%s\n' '{"data":{"s":"ETH"}}' '{"data":{"s":"BTC","p":1}}' '{"data.s":"BTC"}' '[1]' | sc-log append -q --create t
	serve server t
	for query in '' '&wire='{1,2,4,5}; do
		run -0 selected '{"data":{"s":"BTC"}}' "$query"
		[[ $output == '[2,{"data":{"s":"BTC","p":1}}]' ]]
		run -0 selected '{"data.s":"BTC"}' "$query"
		[[ $output == '[3,{"data.s":"BTC"}]' ]]
	done
	start events curl -sNG "http://127.0.0.1:$port/t" -d offset=1 --data-urlencode 'where={"data":{"s":"BTC","p":[1,2]},"x":null}'
	wait_for has events.out '[2,{'
	has events.out '"where":{"data":{"s":"BTC","p":[1,2]},"x":null}'
	run -1 grep ETH events.out
}

@test "a schema decides which nested keys exist" {
	cat >schema <<-'END'
		{"type": "object", "required": ["d", "m"], "properties": {
		 "d": {"type": "object", "required": ["s"], "properties": {"s": {"type": "string"}}},
		 "m": {"type": "object", "additionalProperties": {"type": "integer"}}}}
	END
	printf '{"d":{"s":"a"},"m":{"k":%d}}\n' 1 2 | sc-log append -q --create --schema schema t
	serve server t
	run -0 selected '{"d":{"s":"a"},"m":{"k":2}}'
	[[ $output == '[2,{"d":{"s":"a"},"m":{"k":2}}]' ]]
	run -76 selected '{"d":{"x":1}}'
	[[ $output == *"no column 'x'; columns: s"* ]]
	run -76 selected '{"m":{"k":{"x":1}}}'
	[[ $output == *"'k' has the type"* ]]
}
