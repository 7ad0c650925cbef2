#!/usr/bin/env bats
# A search that would take minutes prints its matches early, shows progress, and ends when its reader has gone.

load ../../lib/common

setup() {
	sc_setup
	seq -f '{"n":%g,"pad":"'"$(printf %08000d 0)"'"}' 4000 | sc-log append -q --create t
	# Only the rows in the middle are slow.
	where='.n < 3 or .n > 3998 or (.n > 9 and .n < 3700 and ([range(50000)] | add) == -.n)'
}
teardown() { sc_teardown; }

ends_with_reader() { # OPTION:STATUS...
	for option in "$@"; do
		timeout "$SC_WAIT_S" sc-catchup t --where "$where" "${option%:*}" | head -2 >rows
		[[ ${PIPESTATUS[0]} == "${option#*:}" && $(wc -l <rows) == 2 ]]
	done
}

@test "the first matches reach a pipe, and the search ends with its reader" { ends_with_reader --payload:0; }

# bats test_tags=release
@test "so it does in reverse, and with a cursor" { ends_with_reader --reverse:0 --cursor=c:1; }

@test "a terminal shows matches and progress, never on one line" {
	start job env TERM=xterm script -qefc "echo \$\$ >pid; exec sc-log read t --where '.n == 40 or $where'" /dev/null
	wait_for grep -qF '[40,' job.out
	wait_for grep -q 'search: .*elapsed' job.out
	kill -KILL "$(<pid)"
	await job
	run -1 grep -F 'elapsed[' job.out
}
