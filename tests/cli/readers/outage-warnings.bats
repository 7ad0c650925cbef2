#!/usr/bin/env bats
# Every reader reports a recorded loss once, without a terminal, -v or --contiguous, and even with -q.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../../lib/common

# Messages 3 to 6 are lost, before offset 3.
setup() {
	sc_setup
	run -1 sc-capture -q --source-cmd 'printf "{\"n\":%s}\n" 1 2 7 8; exec sleep 60' --sequence .n --count 4 --log t
	mkdir ar
	sc-seal -q t --archive ar --ship
	serve server t
}

teardown() { sc_teardown; }

# reports COUNT COMMAND...
reports() {
	run -0 --separate-stderr "${@:2}" -q
	[[ -n $output && ${#stderr_lines[@]} -eq $1 ]]
	[[ $1 -eq 0 || $stderr == *'messages may be missing'* ]]
}

@test "a range with a loss gets one warning, and any other none" {
	for reader in 'sc-log read t' 'sc-catchup t' 'sc-catchup ar/t' "sc-sub $url/t --until-end"; do
		read -ra words <<<"$reader"
		reports 1 "${words[@]}" --from 1
		reports 0 "${words[@]}" --from 1 --to 2
		reports 0 "${words[@]}" --from 4
	done
}

@test "a follower warns once" {
	reports 1 sc-log read t --follow --count 4
	reports 1 sc-sub "$url/t" --from 1 --count 4
}

@test "a reader with --outages gets the loss instead of a warning" {
	for reader in 'sc-catchup t' 'sc-log read t --follow --count 4' "sc-sub $url/t --until-end" "sc-sub $url/t --count 4"; do
		read -ra words <<<"$reader"
		reports 0 "${words[@]}" --from 1 --outages --contiguous
		[[ $output == *'"sc_outage":{"kind":"gap"'* ]]
	done
}

@test "a query warns too" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	reports 1 sc-sql t 'SELECT count(*) FROM log'
	reports 1 sc-sql ar/t 'SELECT count(*) FROM log'
	reports 0 sc-sql t --to 2 'SELECT count(*) FROM log'
}
