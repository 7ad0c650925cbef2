#!/usr/bin/env bats
# Readers refuse a selection that has two meanings, or that would repeat rows. Each case follows the advice.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../lib/common

setup() {
	sc_setup
	printf '{"t":"%s"}\n' match book match book | sc-log append -q --create t
}

teardown() { sc_teardown; }

offsets() { "$@" | jq '.[0]' | xargs; }

@test "--last with --where is refused, and both advised spellings work" {
	serve server t
	for reader in 'sc-catchup t' 'sc-log read t' 'sc-log tail t' "sc-sub --until-end $url/t"; do
		# shellcheck disable=SC2086
		run -64 --separate-stderr $reader -q --last 2 -w '.t == "match"'
		[[ -z $output && $stderr =~ 'replace --where with '(.*)'; for the last matches'.*'run: '(.*) ]]
		among=${BASH_REMATCH[1]} last=${BASH_REMATCH[2]/LOG/t}
		[[ $(offsets eval "$reader --last 2 $among") == 3 ]]
		[[ $(offsets eval "$last") == '3 1' ]]
	done
	run -64 sc-log tail t -w .t
}

@test "the advice keeps --filter and --unique" {
	run -64 sc-catchup t --last 2 -w '.t == "match"' --filter .t
	[[ $output =~ 'replace --where and --filter with '(.*)'; for the last matches, run: '(.*) ]]
	[[ $(eval "sc-catchup t --last 2 ${BASH_REMATCH[1]}") == '[3,"match"]' ]]
	[[ $(eval "${BASH_REMATCH[2]}") == $'[3,"match"]\n[1,"match"]' ]]

	run -64 sc-catchup t --last 1 -w '.t == "match"' --unique .t
	[[ $output == *'omit --last and pipe the output into tail -n 1' ]]
	[[ $(sc-catchup t -w '.t == "match"' --unique .t | tail -n 1) == '[1,{"t":"match"}]' ]]
}

@test "--last stays a start for a follower, a cursor and --latest" {
	local match=(-w '.t == "match"')

	serve server t
	[[ $(offsets sc-log read t -f --last 2 --count 1 "${match[@]}") == 3 ]]
	[[ $(offsets sc-sub -q "$url/t" --last 2 --count 1 "${match[@]}") == 3 ]]
	[[ $(offsets sc-sub -q "$url/t" --last 2 --count 1 --until 2200-01-01T00:00Z "${match[@]}") == 3 ]]
	[[ $(offsets sc-catchup t --last 3 --latest .t "${match[@]}") == 3 ]]
	run -0 sc-log tail t -n 0 "${match[@]}"
	for reader in 'sc-catchup t' 'sc-log read t' "sc-sub --until-end $url/t"; do
		rm -f c c.*
		# shellcheck disable=SC2086
		[[ $(offsets $reader -q -c c --last 2 "${match[@]}") == 3 ]]
		$reader -q -c c --last 2 "${match[@]}"
	done
}

@test "--last with an end is refused, also for a follower" {
	serve server t
	for reader in 'sc-catchup t' 'sc-log read -f t' "sc-sub $url/t"; do
		# shellcheck disable=SC2086
		run -64 --separate-stderr $reader --last 2 --to 3
		[[ -z $output && $stderr == *'give its start with --from'* ]]
		last=${stderr#*run: }
		[[ $(offsets eval "${last/LOG/t}") == '3 2' ]]
		[[ $(offsets eval "$reader -q --from 3 --to 3") == 3 ]]
	done
}

@test "sc-sql refuses --last with an end, and accepts named copies" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	run -64 sc-sql t --last 2 --to 3 'SELECT sc_offset n FROM log'
	[[ $output =~ 'replace --last with '(.*)' in the query' ]]
	[[ $(sc-sql t --to 3 "SELECT sc_offset n FROM log ${BASH_REMATCH[1]}" | jq .n | xargs) == '3 2' ]]
	[[ $(sc-sql a=t b=t 'SELECT count(*) n FROM a, b') == '{"n":16}' ]]
}

@test "a merge refuses copies of one log, unless their offsets are disjoint" {
	mkdir backup
	sc-seal -q t --force --archive backup
	cp -a t copy
	echo 1 | sc-log append -q --create other
	for reader in 'sc-catchup t other backup/t' 'sc-catchup t t' 'sc-log read t copy' 'sc-log tail -f -n 0 t copy'; do
		# shellcheck disable=SC2086
		run -64 --separate-stderr timeout "$SC_WAIT_S" $reader
		[[ -z $output && $stderr == *"'t' and '${reader##* }' are copies of one log"*'only one of them'* ]]
	done
	echo 5 | sc-log append -q t
	sc-log trim -q t --before 5
	[[ $(sc-catchup t other | wc -l) -eq 6 ]]
	[[ $(sc-catchup --archive none copy t | jq '.[1]' | xargs) == '1 2 3 4 5' ]]
}
