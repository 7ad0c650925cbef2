#!/usr/bin/env bats
# sc-log reports the offset gaps that it reads or copies.

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() {
	sc_teardown
}

pairs() {
	printf '[%d,0]\n' "$@"
}

@test "--mirror and --source warn of gaps within a run and between runs" {
	for option in --mirror --source=up; do
		run -0 sc-log append "$option" t < <(pairs 3 4 8)
		[[ $output == *"no rows from 5 to 7"* && $output != *"from 1"* ]]
		run -0 sc-log append "$option" t < <(pairs 11)
		[[ $output == *"no rows from 9 to 10"* ]]
	done
}

@test "append --quiet warns of gaps and an unterminated number" {
	run -0 sc-log append --quiet --source up t < <(pairs 1 5)
	[[ $output == *"warning: offset gap: no rows from 2 to 4"* ]]
	run -0 sc-log append --quiet t < <(printf '12345\n123')
	[[ $output == *"warning: line 2: the input ends in a number"* ]]
	run -0 sc-log append --quiet t < <(printf '"%01100000d"\n' 0)
	[[ -z $output ]]
}

@test "append --sparse accepts the gaps of a filtered source in silence" {
	run -0 sc-log append -q --source up --sparse t < <(pairs 1 5 9)
	[[ -z $output ]]
	[[ $(sc-log source t up) == 9 ]]
	run -64 sc-log append --sparse t </dev/null
	run -64 sc-log append --sparse --contiguous --mirror t </dev/null
}

@test "append --contiguous stores the rows before a gap and exits with 79" {
	run -79 sc-log append -q --json --mirror --contiguous t < <(pairs 1 2 5)
	jq -e '.why == "gap" and .first == 3 and .last == 4 and .unstored_first == 3' <<<"$output"
	same <(sc-log read t) <(pairs 1 2)
	run -64 sc-log append --contiguous t </dev/null
}

@test "read warns of the gaps in its range, in journals and in segments" {
	pairs 3 4 9 10 | sc-log append -q --mirror t
	for _ in journal segment; do
		run -0 sc-log read t
		[[ $output == *"no rows from 5 to 8"* && $output != *"from 1"* ]]
		run -0 sc-log read t --from 6 --to 7
		[[ $output == *"no rows from 6 to 7" ]]
		for range in --to=4 --count=2 --from=9 --last=2; do
			sc-log read t --contiguous "$range"
		done
		run -79 --separate-stderr sc-log read t --contiguous
		[[ $output == "$(pairs 3 4)" ]]
		sc-seal --force t
	done
}

@test "read --follow warns when it passes a gap" {
	pairs 1 | sc-log append -q --mirror t
	start reader sc-log read t --follow
	wait_for lines reader.out 1
	pairs 5 | sc-log append -q --mirror t
	wait_for lines reader.out 2
	has reader.err "no rows from 2 to 4"
}

@test "many gaps end in a total" {
	pairs {1..301..3} | sc-log append --mirror t >/dev/null 2>err
	[[ $(wc -l <err) -lt 20 ]]
	has err "100 in total, omitting 200 offsets"
}

@test "read reports a lost first segment" {
	seq 3 | sc-log append -q t
	sc-seal --force t
	seq 3 | sc-log append -q t
	rm t/sealed/*
	run -1 sc-log reindex t
	run -65 sc-log read t
	[[ $output == *"from offset 1 to 3 are missing"* ]]
	sc-log read t --from 4
	sc-log trim t --before 4
	sc-log read t
}

@test "read --since is refused when removed rows match" {
	seq 5 | sc-log append -q t
	sc-log trim t --before 3
	run -79 sc-log read t --since 2001-01-01
	[[ $output == *"reaches back into removed rows"* ]]
}

@test "--quiet hides a gap from no reader" {
	sc-log create sparse
	printf '%s\n' '[1,1]' '[9,9]' | sc-log append -q --mirror sparse
	serve server sparse
	run -0 sc-log read -q sparse
	[[ $output == *' 2 to 8'* ]]
	run -0 sc-catchup -q sparse
	[[ $output == *' 2 to 8'* ]]
	run -0 sc-sub -q "$url/sparse" --offset 1 --until-end
	[[ $output == *' 2 to 8'* ]]
}

@test "--quiet hides only the gaps that --sparse has declared" {
	pairs 1 4 | sc-log append -q --mirror t
	pairs 7 | sc-log append -q --mirror --sparse t
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t --reverse' "sc-sub $url/t --offset 1 --until-end"; do
		[[ $($reader 2>&1) == *' 5 to 6'* ]]
		output=$($reader -q 2>&1)
		[[ $output == *' 2 to 3'* && $output != *' 5 to 6'* ]]
	done
	run -79 sc-log read -q t --from 4 --contiguous
	sc-sub -q "$url/t" --offset 4 --until-end --events 5 5>events
	jq -es 'any(.event == "gap" and .first == 5 and .last == 6)' events
}

@test "a follower notices when --sparse begins and ends" {
	pairs 1 | sc-log append -q --mirror t
	start reader sc-log read -q t --follow
	wait_for lines reader.out 1
	pairs 4 | sc-log append -q --mirror --sparse t
	wait_for lines reader.out 2
	[[ ! -s reader.err ]]
	pairs 7 | sc-log append -q --mirror t
	wait_for has reader.err '5 to 6'
}

@test "--quiet reports the gap of a restore in a sparse copy" {
	mkdir A
	pairs 1 4 | sc-log append -q --mirror --sparse t
	sc-seal -q t --force --archive A
	rm -r t
	sc-log restore -q t --archive A
	pairs 2000000 2000005 | sc-log append -q --mirror --sparse t
	sc-seal -q t --force --archive A
	for copy in t A/t; do
		run -0 sc-catchup -q $copy
		[[ $output == *' 5 to 1999999'* && $output != *2000001* ]]
	done
}

@test "an archive learns when --sparse begins and ends" {
	mkdir A
	pairs 1 | sc-log append -q --mirror t
	start sealer sc-seal t --archive A --watch --ship 100ms
	wait_for sc-catchup A/t
	archived() { sc-catchup -q A/t >out 2>err && has out "[$1,"; }
	pairs 4 | sc-log append -q --mirror --sparse t
	wait_for archived 4
	[[ ! -s err ]]
	pairs 7 | sc-log append -q --mirror t
	wait_for archived 7
	has err '5 to 6'
}
