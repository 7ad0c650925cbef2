#!/usr/bin/env bats
# --source and --producer skip a line of the same run only if it can be a repeat.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# Sets writers to two commands that store in t, and take a name as their last word.
writers() {
	sc-log create t
	serve server --publish t
	writers=('sc-log append -q t --source' "sc-pub -q $url/t --producer")
}

stored() { sc-log read "$1" --payload | paste -sd ' '; }

# shellcheck disable=SC2086 # a command with its options
@test "a row's second line stops every run, and --unnest stores all of them" {
	echo '{"data":[97,96]}' | sc-log append -q --create m
	writers
	for writer in "${writers[@]}" "${writers[@]}"; do
		run -65 $writer m < <(sc-log read m --filter '.data[]')
		[[ $output == *"line 2"*'first line is stored'*"'[.data[]]'"*'new log'*--unnest* ]]
	done
	[[ $(stored t) == '97 97' ]]
	sc-log read m --filter '[.data[]]' | sc-log append -q --create --source m --unnest items
	[[ $(stored items) == '97 96' ]]
}

# shellcheck disable=SC2086 # a command with its options
@test "another message for an earlier offset is refused too" {
	writers
	for writer in "${writers[@]}"; do
		run -65 $writer m < <(printf '%s\n' '[1,"a"]' '[2,"b"]' '[3,"c"]' '[2,"x"]' '[4,"d"]')
		[[ $output == *'offset 2 came before with another message'* ]]
	done
	[[ $(stored t) == '"a" "b" "c" "a" "b" "c"' ]]
}

# shellcheck disable=SC2086 # a command with its options
@test "an offset that the run has jumped over is refused, and --pairs stores it" {
	writers
	for writer in "${writers[@]}"; do
		run -65 $writer m < <(printf '%s\n' '[1,1]' '[5,5]' '[3,3]')
		[[ $output == *'its offset is 3, and 5 came before it'*--pairs* ]]
		${writer% *} --pairs <<<'[3,3]'
	done
	[[ $(stored t) == '1 5 3 1 5 3' ]]
}

# shellcheck disable=SC2086 # a command with its options
@test "unchanged repeats are skipped without a warning" {
	writers
	for writer in "${writers[@]}"; do
		run -0 $writer m < <(printf '%s\n' '[1,1]' '[2,2]' '[2,2]' '[1,1]' '[2,2]' '[3,3]')
		[[ -z $output ]]
	done
	[[ $(stored t) == '1 2 3 1 2 3' ]]
}

@test "with --unnest, a row's second array asks for one array and a new log" {
	echo '{"data":[[1,2],[3]]}' | sc-log append -q --create m
	run -65 sc-log append -q --create --source m --unnest part < <(sc-log read m --filter '.data[]')
	[[ $output == *'one line for each row'*'new log'* && $output != *--unnest* ]]
	sc-log read m --filter '[.data[][]]' | sc-log append -q --create --source m --unnest items
	[[ $(stored items) == '1 2 3' ]]
}

@test "--skip-bad keeps each further line of a row" {
	run -1 sc-log append -q --create --source m --skip-bad bad t < <(printf '%s\n' '[1,1]' '[1,2]' '[1,2]' '[2,3]')
	[[ $(stored t) == '1 3' && $(<bad) == $'[1,2]\n[1,2]' ]]
}
