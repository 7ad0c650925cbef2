#!/usr/bin/env bats
# Every reader explains the common mistakes in --where, and its advice works.
# shellcheck disable=SC2154,SC2016 # common.bash sets url, bats sets stderr, and keys begin with $

load ../../lib/common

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

@test "a row that matches only by the order of types warns, and the advice skips it" {
	local filter

	add '{"p":99,"d":"2026"}' '{"ping":1}' '{"p":99,"d":"2026","v":[1],"b":true}'
	sc-seal -q t --force
	for filter in '.p <= 100' '100 > .p' 'select(.x.y < 0)' '.v > 5' '.b < 5' '.d < "2027"' \
		'select(.p < 100) | "\(.d)"' 'any(..; . < 0)'; do
		run -0 --separate-stderr by_catchup "$filter"
		[[ $(grep -c 'missing or mistyped' <<<"$stderr") -eq 1 ]]
	done
	for filter in '(.p | tonumber?) < 100' '(.d | strings) < "2027"' '.p < 100 and .p != null' '.p > 0.5' \
		'select((.p | tonumber?) < 100) | "\(.d)"' 'any(.. | numbers; . > 50)'; do
		run -0 --separate-stderr by_catchup "$filter"
		[[ ${#lines[@]} -eq 2 && -z $stderr ]]
	done
	run -0 --separate-stderr by_catchup '.n < 3'
	[[ ${#lines[@]} -eq 3 && $stderr == *"'(.n // 0) < 3'" ]]
	run -0 --separate-stderr by_catchup '(.n // 0) < 3'
	[[ ${#lines[@]} -eq 3 && -z $stderr ]]
}

@test "sc-capture's programs get the same warning" {
	capture() { sc-capture --source-cmd 'cat feed' --count 2 "$@"; }

	printf '%s\n' '{"ping":1}' '{"p":99}' '{"p":98}' >feed
	run -0 capture --map 'select(.p < 100)'
	[[ $output == *'missing or mistyped'* ]]
	run -76 capture --exit-on '.p < 0'
	[[ $output == *'missing or mistyped'* ]]
	run -0 capture --exit-on '(.p | tonumber?) < 0'
	[[ $output != *'the filter'* ]]
}

@test "a key that begins with a dollar sign needs quotes, and the error shows them" {
	local row='{"$event":"a","$text":"a","$ref":"a"}' program

	add '{}' "$row"
	for program in '.$event' '.$text' '.$ref' '$event' '.[$text]'; do
		run -78 by_log "$program == \"a\""
		[[ $output == *"as in '.\"\$${program//[^a-z]/}\"'" ]]
		run -0 by_log "$(cut -d"'" -f2 <<<"${output##*as in }") == \"a\""
		[[ $output == "$row" ]]
	done
	for program in '."$event" ==' '.a as $text | $text ==' '$other'; do
		run -78 by_log "$program"
		[[ $output != *'quote a key'* ]]
	done
}
