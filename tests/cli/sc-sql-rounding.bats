#!/usr/bin/env bats
# An equality that rounds quoted numbers, and index 0 of a list, get a warning whose advice works.
# shellcheck disable=SC2154 # bats sets stderr

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

add() { tee -a rows | sc-log append -q --create t; }
ask() { run -0 --separate-stderr sc-sql "$@"; }

# EXPRESSION OPERAND...: it is not 0 in two rows, which only the advice finds.
follow_advice() {
	ask "${@:2}" "SELECT count(*) n FROM log WHERE $1 <> 0"
	[[ $output == '{"n":0}' && $stderr == *rounds*"use TRY_CAST($1 AS DOUBLE)" ]]
	ask "${@:2}" "SELECT count(*) n FROM log WHERE ${stderr##*use } <> 0"
	[[ $output == '{"n":2}' && ! $stderr ]]
}

@test "a rounded equality gets a cast, from logs, tables, archives and files" {
	for q in 0.004 0.000 0.4; do
		echo "{\"q\":\"$q\",\"n\":$q,\"changes\":[[\"buy\",\"7\",\"$q\"]]}"
	done | add
	for text in "msg->>'q'" "msg->>'n'" "msg->'changes'->0->>2" "json_extract_string(msg, '\$.changes[0][2]')"; do
		follow_advice "$text" t
		follow_advice "$text" rows
	done
	follow_advice q --infer t
	mkdir archive
	sc-seal -q t --force --table --infer --archive archive
	sc-log append -q --create --evolve typed <rows
	for operand in t archive/t typed rows; do
		follow_advice 'changes[1][3]' --infer "$operand"
	done
	ask t "SELECT msg->>'/q' AS size FROM log WHERE size = 0"
	[[ $stderr == *rounds* ]]
}

@test "every spelling of an equality is found" {
	local n=0 script=''

	for condition in '@ = 0' '-1 != @' '(@) == -1' '@ NOT IN (1, 2)' '@ IS NOT DISTINCT FROM 0' '@ = log.i' \
		'CASE @ WHEN 0 THEN true END' 'nullif(@, 0) IS NULL' '@ = 0.4'; do
		n=$((n + 1))
		script+="FROM log WHERE ${condition//@/f$n};"
	done
	jq -nc "[range(1; $n + 1) | {\"f\(.)\": \"0.44\"}] | add | .i = 0" | add
	ask --infer t "$script"
	diff <(seq "$n") <(grep -oP "f\K\d+(?=' has numbers)" <<<"$stderr")
}

@test "an equality that rounds nothing gets no warning" {
	add <<<'{"q":"0.50","id":"7","whole":"2.00","level":["9.5","3"],"n":0.5}'
	ask --infer t "FROM log WHERE id = 7 AND whole = 2 AND level[2] = 3 AND q = 0.5 AND q = '0.50' AND q = n AND n <> 0
		AND q::DOUBLE <> 0 AND 0 <> q::DOUBLE AND q <> 0::DOUBLE AND q <> 0e0 AND q IN (1, 0.5) AND len(q) = 4"
	[[ $output && ! $stderr ]]
	ask t "FROM log WHERE (msg->>'id') = 7 AND (msg->>'\$.level[1]') = 3 AND (msg->>'q')::DOUBLE <> 0"
	[[ $output && ! $stderr ]]
}

@test "an inference and a table remember a fraction outside the sample" {
	seq 30000 | awk '{printf "{\"id\":\"%d\",\"q\":\"%s\"}\n", $1, $1 == 20000 || $1 == 20001 ? "0.4" : "0"}' | add
	follow_advice q --infer t
	sc-seal -q t --force --table --infer
	follow_advice q --infer t
	ask --infer t 'FROM log WHERE id = 7'
	[[ $output && ! $stderr ]]
}

@test "index 0 of a list gets a warning" {
	add <<<'{"data":[{"px":5}],"book":[[1]],"sizes":{"0":1}}'
	ask --infer t 'SELECT count(data[0].px) n, max(book[1][0]) b FROM log'
	[[ $output == '{"n":0,"b":null}' && $stderr == *"'data' counts from 1; use data[1] "*'use book[1][1] '* ]]
	ask --infer t "SELECT count(data[1].px) n, max(book[1][1]) b, count(data[0:1]) s, max(sizes['0']) m FROM log"
	[[ $output == '{"n":1,"b":1,"s":1,"m":1}' && ! $stderr ]]
}
