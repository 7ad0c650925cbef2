#!/usr/bin/env bats
# Once --wrap has met plain text, append no longer asks why a line is not JSON. A refusal must still have its reason.
# shellcheck disable=SC2154 # common.bash sets ended

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "a line that is too long has its reason after text" {
	for format in '{"a":"%03000d"}' 'text %03000d'; do
		rm -rf t
		# shellcheck disable=SC2059
		printf "started\n$format\n" 0 >in
		run -65 sc-log append -q --create --wrap --max-message 2K t <in
		[[ $output == *'line 2: the message is 30'*' bytes long'* ]]
	done
}

@test "text has its reason once the log has got a schema" {
	hold w
	start w sc-log append --create --wrap t
	say w started
	wait_for lines w.out 1
	sc-log migrate -q t --schema - <<<'{"type":"object","properties":{"$text":{"type":"string"}}}'
	say w stopped
	close_input w
	await w
	[[ $ended == 65 ]]
	has w.err 'line 2: not JSON'
}
