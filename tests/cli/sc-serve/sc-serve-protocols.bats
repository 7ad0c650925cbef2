# Protocols selected per connection with ?wire=N.
# shellcheck disable=SC2154 # url and port come from common.bash

load ../../lib/common

setup() {
	sc_setup
}

teardown() { sc_teardown; }

@test "a stream without a log sends both frame forms at once, whatever the default" {
	for default in 1 5; do
		hold "server$default"
		serve "server$default" --wire "$default" live=-
		for wire in 1 5; do
			start "c$default$wire" curl -sN --noproxy '*' "http://127.0.0.1:$port/live?wire=$wire"
			wait_for has "c$default$wire.out" "\"streamcast\":$wire"
		done
		say "server$default" '{"a":1}'
		wait_for has "c${default}1.out" '[null,{"a":1}]'
		wait_for grep -Eq '\[null,[0-9]{16},\{"a":1\}\]' "c${default}5.out"
	done
}

@test "the selected protocol decides which keys are known" {
	printf '{"a":%d}\n' 1 2 | sc-log append --quiet --create t
	serve server t
	run -0 sc-sub --quiet --from 1 --until-end "$url/t?where=%7B%22a%22:2%7D&wire=5"
	[ "$output" = '[2,{"a":2}]' ]
	run -76 sc-sub "$url/t?wire=3"
	[[ $output == *'wire must be 1, 2, 4 or 5'* ]]
}

# metadata STREAM: that key of its greeting in protocol 5.
metadata() {
	curl -s --noproxy '*' "http://127.0.0.1:$port/$1?wire=5&sc_tail=1" | sed -n 's/^data: *//p' | jq -rs '.[0].metadata'
}

@test "a table is announced only while it exists and has the stream's columns" {
	sc-log append --quiet --create --schema "$SC_DATA/trades.schema.json" t <<<'{"event_ts":1,"price":1}'
	sc-log append --quiet --create untyped <<<'{}'
	serve server t untyped
	[ "$(metadata t)" = null ]
	sc-seal --force --table t untyped
	[ "$(metadata t)" = "file://$(pwd -P)/t/t.metadata/version-hint.text" ]
	[ "$(metadata untyped)" = null ]
	sc-seal --drop-table t
	[ "$(metadata t)" = null ]
	echo corrupt >t/table.json
	sc-sub --from 1 --until-end "$url/t?wire=5"
}
