#!/usr/bin/env bats
# sc-log append reports the input that it did not store, however it ends.

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() {
	sc_teardown
}

@test "a refused row names the lines that were read after it" {
	printf '1\nbad\n3\n4' >in
	run -65 sc-log append -q t <in
	[[ $output == *"lines 2 to 4 were read but not stored"* ]]
	run -65 sc-log append -q --json t <in
	jq -e '.unstored_first == 2 and .unstored_last == 4 and .rows == 1' <<<"$output"
}

@test "a full disk names the lines to resume from" {
	sc-log info t
	seq 10 >in
	SC_FAULT=fdatasync:2+:ENOSPC run -74 sc-log append -q --batch-rows 3 t <in
	[[ $output == *"lines 4 to 10 were read but not stored"* ]]
	same <(sc-log read t --payload) <(seq 3)
}

# Leaves an appender that has stored line 1 and read half of line 2. Its output is the pipe $echoed.
start_with_half_a_line() {
	hold appender
	mkfifo pipe
	printf '1\n{"a":' >appender.in
	start appender sh -c 'exec sc-log append t >pipe'
	exec {echoed}<pipe
	read -r -u "$echoed"
}

@test "a signal reports an incomplete line" {
	start_with_half_a_line
	stop appender TERM
	[[ $ended == 143 ]]
	has appender.err "line 2"
}

@test "a closed output reports an incomplete line, with status 1" {
	start_with_half_a_line
	exec {echoed}<&-
	await appender
	[[ $ended == 1 ]]
	has appender.err "standard output was closed (line 2 was read but not stored)"
}

@test "a closed output does not cut a file short or hide refused lines" {
	{ echo bad && seq 300000; } >in
	run -1 bash -o pipefail -c 'sc-log append --skip-bad bad t <in | head -n 1'
	same <(sc-log read t --payload) <(seq 300000)
}

@test "a forced exit while the output is blocked reports the first unstored line" {
	printf '"%0200000d"\n2\n3\n' 0 >appender.in
	hold blocked
	start appender sh -c 'exec sc-log append --json --batch-rows 1 t >blocked.in'
	read -r -n 1 <blocked.in
	stop appender TERM
	[[ $ended == 143 ]]
	jq -es '.[0].unstored_first == 2' appender.err
}

@test "--skip-bad reports the first refusal at once with its reason, also with --quiet" {
	sc-log migrate t --schema - <<<'{"type":"object","properties":{"p":{"type":"integer"}},"required":["p"]}'
	hold appender
	start appender sc-log append -q --skip-bad bad t
	say appender '{"p":1,"extra":1}'
	wait_for grep "line 1:.*extra.*'bad'" appender.err
	say appender {1..99}
	close_input appender
	await appender
	[[ $ended == 1 && $(wc -l <appender.err) -lt 10 ]]
	has appender.err "100 of 100 lines were refused"
}

@test "--skip-bad counts an oversized last line without a newline" {
	sc-log create small --max-message 10
	printf '"%010000d"' 0 >in
	run -1 sc-log append --skip-bad bad small <in
	same bad <(cat in && echo)
}

@test "--skip-bad refuses the input file" {
	echo 1 >bad
	ln bad in
	run -64 sc-log append --skip-bad bad t <in
	[[ $output == *"it is also the input"* ]]
}

@test "a source does not advance past refused lines that cannot be synced" {
	sc-log info t
	SC_FAULT=fdatasync:1:EIO run -74 sc-log append --source up --skip-bad bad t <<<$'bad\n[2,2]'
	[[ $output == *"cannot sync file 'bad'"* && $(sc-log source t up) == 0 ]]
}

@test "a bare number without its newline is stored with a warning" {
	run -0 sc-log append t < <(printf '12345\n123')
	[[ $output == *"line 2: the input ends in a number"* && $output == *'[2,123]'* ]]
	for complete in '123 ' '"123"' '[123]' true; do
		run -0 sc-log append t < <(printf %s "$complete")
		[[ $output != *warning* ]]
	done
}

@test "--source reports the lines that it skips" {
	run -0 sc-log append --source up t <<<$'[1,"a"]\n[1,"a"]'
	[[ $output == *"1 skipped"* ]]
}

@test "a pair that is cut at any byte is refused and not stored" {
	local pair='[12,{"w":[1],"pad":"x]"}]' length

	for ((length = 1; length < ${#pair}; length++)); do
		printf %s "${pair:0:length}" >in
		run -65 sc-log append -q --source a t <in
		[[ $output == *"(line 1 was read but not stored)"* ]]
	done
	[[ -z $(sc-log read t) ]]
}
