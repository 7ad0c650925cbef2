#!/usr/bin/env bats
# sc-pub accounts for all of its input: each row is published, reported as a duplicate, or reported as unpublished.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# Each of these starts a server and sets stream to the URL of an empty stream.
streamcast() {
	sc-log create rows
	serve server --publish rows
	stream=$url/rows
}

durable() {
	ready server sc-streams --listen 127.0.0.1:0 data
	stream=http://127.0.0.1:$port/v1/stream/rows
	sc-pub --create application/json "$stream" </dev/null
}

stored() { sc-sub --offset earliest --until-end --payload "$stream"; }

@test "a stream without a schema accepts any JSON value" {
	printf '%s\n' '[{"T":"t"}]' '{"a":1}' 3 '"x"' '[]' '[7,{"a":1}]' >in
	streamcast
	sc-pub -q --bare "$stream" <in
	sc-pub -q --bare --batch 1 "$stream" <in
	same <(cat in in) <(stored)
}

@test "a final number without a newline is published with a warning" {
	durable
	run -0 --separate-stderr sc-pub "$stream" < <(printf '12345\n123')
	[[ $stderr == *'line 2: the input ends in a number without a newline'* ]]
	run -0 --separate-stderr sc-pub "$stream" < <(printf '1\n"x"')
	[[ -z $stderr && $(stored | wc -l) -eq 4 ]]
}

@test "--quiet still reports a number that may be truncated" {
	durable
	run -0 sc-pub -q "$stream" < <(printf 123)
	[[ $output == *'may be truncated' ]]
	run -0 sc-serve -q --listen 127.0.0.1:0 t=- < <(printf 123)
	[[ $output == *'may be truncated' ]]
}

@test "a header that the protocol also sets causes one warning" {
	durable
	run -0 --separate-stderr sc-pub -H 'producer-id: a' -P b --bare --batch 1 "$stream" < <(seq 3)
	[[ ${#stderr_lines[@]} -eq 1 && $stderr == *'Producer-Id header is sent twice'* ]]
	run -0 --separate-stderr sc-pub -H 'X-Content-Type: a' "$stream" <<<1
	[[ -z $stderr ]]
}

@test "--max-message limits the row, not the pair around it" {
	durable
	run -0 sc-pub -q --pairs --max-message 1000 "$stream" < <(printf '[123456789,"%0998d"]\n' 0)
	run -65 sc-pub -q --pairs --max-message 1000 "$stream" < <(printf '[1,"%0999d"]\n' 0)
	[[ $output == *'longer than 1000 bytes'* ]]
}

@test "the default limits admit the largest message of sc-capture" {
	printf '[1,"%0*d"]\n' $(((16 << 20) - 2)) 0 >in
	streamcast
	sc-pub -q --pairs "$stream" <in
	sc-log read rows | cmp - in
}

@test "closing standard output with input left is a failure" {
	seq 300000 | sed 's/.*/{"n":&}/' >in
	for protocol in streamcast durable; do
		"$protocol"
		run -1 --separate-stderr bash -o pipefail -c "sc-pub '$stream' <in | head -n 1"
		[[ $stderr == *'standard output was closed before line '* ]]
	done
}

@test "a signal reports the rows that were read and never sent, also with --quiet" {
	start peer python3 "$SC_TESTS/lib/peer.py" \
		text '{"streamcast":1,"stream":"s","end_offset":1,"replay":null,"durable":true}' want 1 text '{"ok":[1]}'
	wait_for lines peer.out 1
	printf '{"n":%d}\n' 1 2 3 4 5 >pub.in
	start pub sc-pub -q --json --window 1 --batch 1 "ws://127.0.0.1:$(head -n 1 peer.out)/s"
	wait_for has peer.out '{"n":2}'
	stop pub
	[[ $ended -eq 143 ]]
	jq -se '.[0] | .unpublished == 4 and .first_line == 2' pub.err
}

@test "rows after a refused line are reported" {
	for protocol in streamcast durable; do
		"$protocol"
		run -65 sc-pub -q "$stream" <<<$'{}\n{\n{}\n\n{}'
		[[ $output == *'2 rows were read but not acknowledged, starting at line 3'* ]]
	done
}

@test "duplicates are announced while the input is open, and counted at the end" {
	streamcast
	sc-pub -q -P p "$stream" <<<$'[1,1]\n[2,2]'
	hold pub
	start pub sc-pub -P p "$stream"
	say pub '[1,1]' '[2,2]' '[3,3]'
	wait_for lines pub.out 1
	has pub.err 'line 1: skipping rows'
	close_input pub
	await pub
	[[ $ended -eq 0 ]]
	has pub.err '2 skipped'
	durable
	sc-pub -q --stream-seq skip "$stream" <<<'[1,1]'
	run -0 sc-pub --stream-seq skip "$stream" <<<'[1,1]'
	[[ $output == *'1 skipped'* && $output != *'not acknowledged'* ]]
}

@test "a producer's row that arrives out of order is not taken for a duplicate" {
	streamcast
	run -65 sc-pub -q -P p "$stream" <<<$'[5,1]\n[9,2]\n[5,1]\n[7,3]'
	[[ $output == *"line 4: its offset is 7, and 9 came before it"* ]]
}

@test "new rows that the server ignores as duplicates are an error" {
	for protocol in streamcast durable; do
		"$protocol"
		hold "$protocol"
		start "$protocol" sc-pub -P p --epoch 1 --bare "$stream"
		say "$protocol" 1
		wait_for lines "$protocol.out" 1
		printf '1\n2\n' | sc-pub -q -P p --epoch 1 --numbered --batch 1 "$stream"
		say "$protocol" 3
		close_input "$protocol"
		await "$protocol"
		[[ $ended -eq 79 && $(stored) == $'1\n2' ]]
		has "$protocol.err" 'the server ignored new rows'
	done
}

@test "--window is reported as having no effect on a Durable Streams server" {
	durable
	run -0 sc-pub --window 8 "$stream" </dev/null
	[[ $output == *'--window has no effect'* ]]
}

@test "several lines of one row are refused, and one line for each row or --pairs stores them" {
	printf '%s\n' '{"data":[{"n":1},{"n":2}]}' '{"data":[{"n":3},{"n":4}]}' | sc-log append -q --create t
	serve source t
	sc-sub "$url/t" --from 1 --until-end --filter '.data[]' >in
	sc-sub "$url/t" --from 1 --until-end --filter '[.data[]]' >whole
	for protocol in streamcast durable; do
		"$protocol"
		run -65 sc-pub -q --producer first "$stream" <in
		[[ $output == *'line 2: offset 1 came before with another message'*"'[.data[]]'"* ]]
		[[ -z $(sc-pub -q --producer second "$stream" <whole 2>&1) ]]
		[[ -z $(sc-pub -q --pairs "$stream" <in 2>&1) ]]
		[[ $(stored | tr -dc 0-9) == 112341234 ]]
	done
	run -65 sc-pub -q --stream-seq skip "$stream" <in
	[[ $output == *'one line for each row'* ]]
	run -79 sc-log append -q --create --mirror mirror <in
	run -65 sc-log append -q --create --source t copy <in
	[[ $output == *--unnest* ]]
	[[ $(sc-log append --pairs copy <in | wc -l) -eq 4 ]]
}

@test "every writer recognizes the lines of several logs, and --payload is the remedy" {
	for log in a b; do sc-log append -q --create $log <<<'{"n":1}'; done
	sc-catchup a b >merged
	sc-catchup a b --times >timed
	sc-catchup a b --payload >bare
	streamcast
	for writer in 'sc-log append rows' "sc-pub $stream" 'sc-serve --listen 127.0.0.1:0 t=-'; do
		for form in merged timed; do
			[[ $($writer <$form 2>&1 | grep -c 'may be .*name,offset,msg.*--payload') -eq 1 ]]
		done
		[[ $($writer --bare <merged 2>&1) != *'may be'* && $($writer <bare 2>&1) != *'may be'* ]]
	done
	same <(cat merged bare merged bare) <(stored)
	for writer in 'sc-log append rows --pairs' 'sc-log append rows --mirror' "sc-pub $stream --pairs"; do
		# shellcheck disable=SC2086 # a command with its options
		run -65 $writer <merged
		[[ $output == *'read with --payload'* ]]
	done
}
