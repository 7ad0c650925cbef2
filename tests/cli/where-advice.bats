#!/usr/bin/env bats
# Every reader explains the common mistakes in --where, and its advice works.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

add() { printf '%s\n' "$@" | sc-log append -q --create t; }
by_log() { sc-log read t --payload --where "$1"; }
by_catchup() { sc-catchup t --payload --where "$1"; }
by_sub() { sc-sub "$url/t" --from 1 --until-end --payload --where "$1"; }

@test "a row of another shape stops the reader, and the error shows how to skip it" {
	local row='{"subject":{"uri":"x"},"s":"btc","n":3}'

	add '{"subject":"y"}' "$row"
	serve server t
	for reader in by_log by_catchup by_sub; do
		for advised in '.subject.uri? == "x"' '.s | startswith("b")?' '(.n * 2 > 5)?'; do
			run -65 "$reader" "${advised/\?/}"
			[[ $output == *"on row '1'"*"'$advised'"* ]]
			run -0 --separate-stderr "$reader" "$advised"
			[[ $output == "$row" ]]
		done
	done
}

@test "comparing a quoted number with a number warns once" {
	add '{"price":"99"}' '{"price":"101"}'
	serve server t
	for reader in by_log by_catchup by_sub; do
		run -0 --separate-stderr "$reader" '.price > 100'
		[[ ${#lines[@]} -eq 2 && $(grep -cF "'(.price | tonumber?) > 100'" <<<"$stderr") -eq 1 ]]
		run -0 --separate-stderr "$reader" '(.price | tonumber?) > 100'
		[[ $output == '{"price":"101"}' && $stderr != *tonumber* ]]
	done
	run -0 --separate-stderr by_log '.price == 99'
	[[ -z $output && $stderr == *tonumber* ]]
	run -0 by_log '.price == 5 or .price == "5" or .absent > 1'
	[[ -z $output ]]
}

@test "the warning covers rows that are tested ahead, but only within the range" {
	seq 9000 | sed "s/.*/{\"p\":&,\"pad\":\"$(printf '%0200d' 0)\"}/; s/:8000/:\"8000\"/" | sc-log append -q --create t
	sc-seal -q t --force
	run -0 --separate-stderr by_catchup '.p < 0'
	[[ -z $output && $stderr == *tonumber* ]]
	run -0 sc-catchup t --to 7999 --where '.p < 0'
	[[ -z $output ]]
}

@test "the warning covers segments that the statistics exclude" {
	echo '{"type":"object","properties":{"p":{"type":["string","null"]}}}' >schema.json
	sc-log create t --schema schema.json
	add '{"p":"99"}'
	sc-seal -q t --force
	run -0 --separate-stderr by_catchup '.p < 100'
	[[ -z $output && $stderr == *tonumber* ]]
}

@test "a row that matches only by the order of types warns, and the advice skips it" {
	local filter

	add '{"p":99,"d":"2026"}' '{"ping":1}' '{"p":99,"d":"2026","v":[1],"w":"n/a","b":true}'
	sc-seal -q t --force
	for filter in '.p <= 100' '100 > .p' 'select(.x.y < 0)' '.v > 5' '.w > 5' '.b < 5' '.d < "2027"'; do
		run -0 --separate-stderr by_catchup "$filter"
		[[ $(grep -c 'missing or mistyped' <<<"$stderr") -eq 1 ]]
	done
	for filter in '(.p | tonumber?) < 100' '(.d | strings) < "2027"' '.p < 100 and .p != null' '.p > 0.5'; do
		run -0 --separate-stderr by_catchup "$filter"
		[[ ${#lines[@]} -eq 2 && -z $stderr ]]
	done
}

@test "sc-capture's programs get the same warnings" {
	capture() { sc-capture --source-cmd 'cat feed' --count 2 "$@"; }

	printf '%s\n' '{"ping":1}' '{"p":99}' '{"p":98}' >feed
	run -0 capture --map 'select(.p < 100)'
	[[ $output == *'missing or mistyped'* ]]
	run -76 capture --exit-on '.p < 0'
	[[ $output == *'missing or mistyped'* ]]
	run -76 capture --exit-on '.p = 0'
	[[ $output == *'has an assignment'* ]]
	run -0 capture --exit-on '(.p | tonumber?) < 0'
	[[ $output != *'the filter'* ]]
}
