#!/usr/bin/env bats
# The error for a key that begins with a dollar, as in an event stream's rows, shows a spelling that works.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; the dollars are part of the keys

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
	echo '{"$event":"open","$text":"hello"}' | sc-log append -q --create t
}

teardown() { sc_teardown; }

@test "a key that DuckDB takes for a JSON path is shown as a pointer" {
	for pair in event:open text:hello; do
		run -65 --separate-stderr sc-sql t "SELECT '\$other' FROM log LIMIT 0; SELECT msg->>'\$${pair%:*}' FROM log"
		[[ $stderr =~ as\ in\ (msg[^[:space:]]*) ]]
		[[ $(sc-sql t "SELECT ${BASH_REMATCH[1]} v FROM log") == "{\"v\":\"${pair#*:}\"}" ]]
	done
	run -65 --separate-stderr sc-sql t "SELECT '\$other' = 'x' OR msg->>'\$event' = 'x' FROM log"
	[[ $stderr == *"msg->>'/\$event'"* ]]
}

@test "a column that DuckDB takes for a parameter is shown in quotes" {
	run -65 --separate-stderr sc-sql t --infer 'SELECT $event FROM log'
	[[ $stderr =~ write\ (\"[^[:space:]]*) ]]
	[[ $(sc-sql t --infer "SELECT ${BASH_REMATCH[1]} v FROM log") == '{"v":"open"}' ]]
}
