#!/usr/bin/env bats
# A cursor never passes the row on which its consumer died if standard output is a Unix socket, as for a child of Node.
# shellcheck disable=SC2154,SC2086 # common.bash sets url; a reader is a list of words

load ../../lib/common

setup() {
	sc_setup
	seq -f '{"n":%.0f}' 3000 | sc-log append -q --create t
}
teardown() { sc_teardown; }

on_socket() { python3 "$SC_TESTS/cli/readers/socket_consumer.py" "$@"; }
long_rows() { for n in {1..20}; do printf '"%0*d"\n' "$1" "$n"; done | sc-log append -q --create long; }

# node_dies_at ROW READER...: Node works on that row for a while, during which the reader could write ahead.
# The reader outlives Node, and the pipe of its standard error shows when it has ended.
node_dies_at() {
	rm -f c
	node -e 'const [row, program, ...args] = process.argv.slice(1);
	const child = require("child_process").spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
	require("readline").createInterface({ input: child.stdout }).on("line", (line) => {
		if (JSON.parse(line)[0] != row) return;
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
		process.exit(1);
	});' "$@" --cursor c 2>&1 | cat
	echo "${*:2}: Node died on row $1, and the cursor holds $(<c)"
}

@test "Node gets the row on which it died again, and few before it" {
	command -v node >/dev/null || skip 'needs node'
	serve server t
	for job in '3 sc-log read t' '1500 sc-catchup t' "2999 sc-sub -q $url/t --start earliest --until-end"; do
		node_dies_at $job
		(($(<c) < ${job%% *} && $(<c) > ${job%% *} - 300))
	done
	long_rows 9000
	node_dies_at 5 sc-log read long
	(($(<c) >= 3 && $(<c) < 5))
}

@test "a socket gets short rows in small pieces, and has its former buffer afterwards" {
	on_socket copy sc-log read t --cursor c >got 2>report
	same got <(sc-log read t)
	[[ $(<c) == 3000 ]]
	jq -e '.largest_read <= 2048 and .buffer_after == .buffer_before' report
}

@test "a long row is sent whole, so a stop does not tear it" {
	long_rows 9000
	on_socket stop sc-log read long --cursor c >got
	same got <(sc-log read long --to 1)
	[[ $(<c) == 0 ]]
}

@test "a reader whose short piece is unread waits instead of spinning, at first only briefly" {
	ASAN_OPTIONS=detect_leaks=0 start job python3 "$SC_TESTS/cli/readers/socket_consumer.py" hold \
		strace -o calls -e trace=clock_nanosleep sc-log read t --count 2 --cursor c
	wait_for has calls 'tv_nsec=10000000}'
	grep -m 1 nanosleep calls | grep 'tv_nsec=20000}'
	touch released
	await job
	same job.out <(sc-log read t --to 2)
}

@test "TCP, and a socket without a cursor, keep their buffer" {
	on_socket tcp sc-log read t --cursor c >got 2>report
	same got <(sc-log read t)
	jq -e '.buffer_during >= .buffer_before' report
	on_socket copy sc-log read t >got 2>report
	jq -e '.buffer_during == .buffer_before and .largest_read > 2048' report
}
