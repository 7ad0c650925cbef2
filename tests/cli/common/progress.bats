#!/usr/bin/env bats
# The progress line appears only on a terminal, and is erased before other output.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	seq -f '{"n":%g}' 5 | sc-log append -q --create t
}
teardown() { sc_teardown; }

on_terminal() { TERM=xterm script -qefc "$1" /dev/null </dev/null >screen; }

@test "append counts its rows, and erases the line before a warning and at the end" {
	cat >feed <<-'END'
		seq 2
		until grep -q 'append: 2 rows' screen; do sleep 0.05; done
		printf 3 # a number without a newline gets a warning
	END
	on_terminal "timeout --foreground $SC_WAIT_S sh feed | sc-log append -q t"
	grep -F $'elapsed\r\e[Ksc-log: ' screen
	[[ $(tail -c 7 screen) != elapsed ]]
}

@test "schema counts its rows, and erases the line before its result" {
	echo "echo '{\"n\":1}'; until grep -q 'schema: 1 row' screen; do sleep 0.05; done" >feed
	on_terminal "timeout --foreground $SC_WAIT_S sh feed | sc-log schema"
	grep -F $'elapsed\r\e[K' screen
	grep -E $'(^|\e\\[K)\\{.*"properties"' screen
}

@test "a command that waits for an archive shows that it is running" {
	start silent python3 -uc 'import signal, socket
s = socket.create_server(("127.0.0.1", 0))
print(s.getsockname()[1])
signal.pause()'
	wait_for test -s silent.out
	local endpoint
	endpoint=http://127.0.0.1:$(<silent.out)
	export AWS_ENDPOINT_URL=$endpoint AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_REGION=us-east-1
	for command in 'sc-log verify' 'sc-catchup >rows' 'sc-log restore copy --copy --archive' 'sc-seal t --archive' \
		'sc-log migrate replica --max-message 1M --store' 'sc-streams verify' 'sc-streams reset-ids'; do
		start job env TERM=xterm script -qefc "echo \$\$ >pid; exec $command s3://bucket/t" /dev/null
		wait_for grep -q elapsed job.out
		kill -KILL "$(<pid)"
		await job
	done
}

@test "there is no line without a terminal, with --json, or beside rows" {
	# The pause is the input: it exceeds the time after which a line would appear.
	on_terminal 'sleep 0.6 | sc-log append -q t 2>errors | sc-log append -q --json t | sc-log append t | sc-log append t'
	[[ ! -s screen && ! -s errors ]]
}
