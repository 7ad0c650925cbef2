#!/usr/bin/env bats
# The programs that read lines on the event loop accept every kind of standard input, including those that epoll refuses.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

with_input() { timeout "$SC_WAIT_S" python3 "$SC_TESTS/cli/common/stdin_as.py" "$1" input "${@:2}"; }

# check_kinds TEXT COMMAND...: COMMAND prints TEXT when it has read both lines.
check_kinds() {
	local kind

	printf '["c","s",%d]\n' 1 2 >input
	for kind in file pipe fifo socket terminal; do
		echo "$kind"
		run -0 with_input "$kind" "${@:2}"
		[[ $output == *"$1"* ]]
	done
	run -0 with_input null "${@:2}"
	[[ $output != *"$1"* ]]
	for kind in closed directory; do
		run -74 with_input "$kind" "${@:2}"
		[[ $output == *"cannot read input 'standard input'"* ]]
	done
}

@test "sc-pub" {
	sc-log create t
	serve server --publish t
	check_kinds '2 rows of 2 lines stored' sc-pub -v "$url/t"
}

@test "sc-serve" {
	check_kinds '2 messages' sc-serve --listen 127.0.0.1:0 t=-
}

@test "sc-node" {
	ready server sc-broker --listen 127.0.0.1:0 --no-state
	check_kinds '2 messages, 2 acknowledged' sc-node pub -v --url "ws://127.0.0.1:$port"
}
