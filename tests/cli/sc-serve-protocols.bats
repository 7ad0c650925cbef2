# Protocols selected per connection with ?wire=N.
# shellcheck disable=SC2154 # url and port come from common.bash

load ../lib/common

setup() {
	needs sc-log sc-serve sc-sub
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
