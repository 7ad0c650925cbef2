#!/usr/bin/env bats
# jq programs compare quoted numbers by value. A placeholder matches no ordering with a number, and other text is refused.
# shellcheck disable=SC2154,SC2016 # common.bash sets url, bats sets stderr, and jq has variables

load ../../lib/common

setup() {
	sc_setup
	cat >feed <<-'END'
		{"p":"99.50","B":"9","A":"10","v":"3.1","id":"5","w":"1,200","e":"","x":"N/A","j":"{\"p\":\"7\"}"}
		{"p":"101.25","B":"30","A":"4","v":"3.10","id":"6","w":"11","e":"1","x":"1","j":"{\"p\":\"70\"}"}
	END
	sc-log append -q --create t <feed
}

teardown() { sc_teardown; }

# selects OFFSETS FILTER: without a message, on the fast path and in libjq.
selects() {
	local program

	for program in "$2" "def f: $2; f"; do
		run -0 --separate-stderr sc-log read t --where "$program"
		[[ $(cut -c2 <<<"$output" | xargs) == "$1" && -z $stderr ]]
	done
}

@test "a quoted number compares with a number by value" {
	selects 2 '.p > 100'
	selects 1 '.id == 5 and (.id | IN(4, 5)) and (.id != 5 | not)'
	selects 2 '(.j | fromjson | .p) > 10 and (.p | split(".")[0]) > 100 and "\(.p)" > 100'
	LIMIT=100 selects 2 '(.p | tonumber) > $ENV.LIMIT'
}

@test "two quoted numbers are ordered by value, but are equal only as text" {
	selects 2 '.B > .A'
	selects 2 '[.B] > [.A] and {a: .B} > {a: .A} and ([.id | numbers == 5] | length) == 0'
	selects 1 '.v == "3.1" and .v >= "3.10"'
}

@test "other builtins keep the equality of jq, also beside a long number" {
	selects '1 2' '([.id] - [5, 6, 9007199254740993] | length) == 1 and ([.id] | index(5)) == null'
}

@test "catch and label still work beside a comparison" {
	selects 1 '.id == 5 and (try error("x") catch true) and ([label $out | 1, break $out] | length) == 1'
}

@test "a string without digits matches no ordering with a number" {
	selects 2 '.e > 0 or .e <= 0 or 0 >= .e or .e == 0'
	selects 2 '.x > 0 or .x <= 0 or 0 >= .x or .x == 0'
	selects 1 '.x > 0 | not'
	rm -r t
	printf '{"p":%s}\n' '"unavailable"' '"-"' '"N\/A"' '"\u2014"' '"NaN"' '"\u0031"' '"7"' | sc-log append -q --create t
	selects '6 7' '.p > 0 or .p <= 0'
}

@test "a string that may spell a number is not skipped in silence" {
	local value program

	for value in 1,200 2027-01-05T00:00:00Z +Inf -infinity '\u0049nf' 'x\u0031'; do
		rm -r t
		echo "{\"at\":\"$value\"}" | sc-log append -q --create t
		for program in '.at > 3600' 'def f: .at > 3600; f'; do
			run -65 sc-log read t --where "$program"
			[[ $output == *'cannot be ordered with a number'* ]]
		done
	done
}

@test "two strings that are not both numbers keep the order of text" {
	selects '1 2' '.id < "M"'
	LIMIT=100 selects 1 '.e < $ENV.LIMIT and .id == 5'
	LIMIT=100 selects 2 '.e < ($ENV.LIMIT | tonumber)'
}

@test "ordering other text with a number fails, and the advice works" {
	serve server t
	run -65 sc-log read t --where 'def f: .w > 10; f'
	[[ $output == *"row '1': the string \"1,200\" cannot be ordered"*"'(.price | tonumber?) > 100'"* ]]
	run -65 sc-sub "$url/t" --from 1 --until-end --filter 'select(.w > 10)'
	[[ $output == *'"1,200" cannot be ordered'* ]]
	selects 2 '(.w | tonumber?) > 10'
	selects 2 '(.w > 10)?'
}

@test "statistics hide neither a match nor an error" {
	echo '{"type":"object","properties":{"p":{"type":"string"},"w":{"type":"string"},"n":{"type":"integer"}}}' >schema.json
	sc-log create s --schema schema.json
	printf '%s\n' '{"p":"10","w":"1,200","n":1}' '{"p":"9","w":"1,200","n":1}' '{"p":"500","w":"1,200","n":1}' | sc-log append -q s
	sc-seal -q s --force
	for program in '.p > 100' '.p > "99"' '.p == 500 and .n == "1"'; do
		run -0 sc-catchup s --where "$program"
		[[ $output == '[3,{"p":"500","w":"1,200","n":1}]' ]]
	done
	for program in '.w < 5' '.n > "a1"' '.w < .n and .n == 2'; do
		run -65 sc-catchup s --where "$program"
	done
}

# bats test_tags=release
@test "statistics do not hide a placeholder from a negated ordering" {
	echo '{"type":"object","properties":{"p":{"type":"string"},"n":{"type":"integer"}}}' >schema.json
	sc-log create s --schema schema.json
	echo '{"p":"N/A","n":1}' | sc-log append -q s
	sc-seal -q s --force
	for program in '.p > 1 | not' '.p <= 1 | not' '.n < "N/A" | not' '.p > .n | not'; do
		run -0 sc-catchup s --where "$program"
		[[ $output == '[1,{"p":"N/A","n":1}]' ]]
	done
}

@test "a capture sets aside only the message whose text it orders, and the check fails" {
	printf '{"p":%s}\n' '"99.5"' '""' '"N/A"' '"007"' '"1,200"' 2 '"1e3"' >feed
	sc-capture --source-cmd 'cat feed' --map 'select(.p > 0) | .p' --log good --count 3
	sc-log check good
	run sc-capture --source-cmd 'cat feed' --map 'select(.p > 0) | .p' --log c --count 7
	[[ $(sc-log read c --payload | paste -s) == $'"99.5"\t"007"\t2\t"1e3"' ]]
	grep -q 1,200 c/refused.jsonl
	run ! sc-log check c
	[[ $output == *aside* ]]
}

@test "a JSON object as a condition is refused, but other programs that begin with a brace are not" {
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --from 1 --until-end"; do
		for object in '{"id":"5"}' ' { } '; do
			# shellcheck disable=SC2086
			run -78 --separate-stderr $reader --where "$object"
			[[ -z $output && $stderr == *'is an object'*'compare each key'* ]]
		done
	done
	selects 1 '.id == "5" and .B == 9'
	selects 1 '{"5": true}[.id]'
	selects 1 '{id} == {id: "5"}'
	selects 2 '{B: (.B | select(. > 10))}'
	[[ $(sc-log read t --payload --filter '{"a":1}' | uniq) == '{"a":1}' ]]
	for option in --exit-on --reconnect-on; do
		run -78 sc-capture --source-cmd 'cat feed' --log c "$option" '{"id":"5"}'
		[[ $output == *"$option"*'is an object'* && ! -e c ]]
	done
}

@test "an assignment as a condition is refused before any row" {
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --from 1 --until-end"; do
		# shellcheck disable=SC2086
		run -78 --separate-stderr $reader --where '.id = "5"'
		[[ -z $output && $stderr == *"write '=='" ]]
	done
	selects 1 '.id == "5"'
	run -0 sc-log read t --where '.time = 0 | length > 1'
	for option in --exit-on --reconnect-on; do
		run -78 sc-capture --source-cmd 'cat feed' --log c "$option" '.id = "5"'
		[[ $output == *"$option"*"write '=='" && ! -e c ]]
	done
}
