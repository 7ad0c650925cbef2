#!/usr/bin/env bats
# Readers refuse a selection that has two meanings, or that would repeat rows. Each case follows the advice.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	printf '{"t":"%s"}\n' match book match book | sc-log append -q --create t
}

teardown() { sc_teardown; }

offsets() { "$@" | jq '.[0]' | xargs; }

@test "sc-sub refuses --last with --where or an end, and both advised ways work" {
	serve server t
	for option in '--where=.t=="match"' --to=3 "--until=$(date -u +%FT%T.%6NZ)"; do
		run -64 --separate-stderr sc-sub --until-end "$url/t" --last 2 "$option"
		[[ -z $output && $stderr == *"${option%%=*} keeps"*--from*sc-catchup ]]
		[[ $(offsets sc-sub -q --until-end "$url/t" --from 1 "$option" | grep -o '. .$') == "$(offsets sc-catchup t --last 2 "$option")" ]]
	done
}

@test "sc-sub reads --until now as --until-end where the server has no other way" {
	serve server t
	[[ $(offsets timeout "$SC_WAIT_S" sc-sub -q "$url/t" --last 2 --until now) == '3 4' ]]
	ready durable sc-streams --listen 127.0.0.1:0 --log log=t data
	[[ $(offsets timeout "$SC_WAIT_S" sc-sub -q "http://127.0.0.1:$port/v1/stream/log" --until now) == '1 2 3 4' ]]
	run -64 sc-sub "http://127.0.0.1:$port/v1/stream/log" --until 1h
}

@test "--last with --where and --unique is refused, and the advice works" {
	for reader in sc-catchup 'sc-log read'; do
		# shellcheck disable=SC2086
		run -64 $reader t --last 1 -w '.t == "match"' --unique .t
		[[ $output == *'omit --last, and pipe the output into tail -n 1' ]]
		[[ $($reader t -w '.t == "match"' --unique .t | tail -n 1) == '[1,{"t":"match"}]' ]]
	done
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

@test "sc-sql accepts named copies" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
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
