#!/usr/bin/env bats
# LMDB 0.9.31 destroys a file's shared mutexes when its last user closes it, even if others are waiting to open it.
# Each case stops a process at that point, starts the others, and lets it continue.
# setup: lmdb

load ../lib/common

setup() {
	sc_setup
	export LD_LIBRARY_PATH=$SC_INTEROP/lmdb/lib
	ldd "$SC_BUILD/bin/sc-log" | grep -F "$LD_LIBRARY_PATH"
	plain_user=(python3 "$SC_TESTS/interop/lmdb_user.py")
	file=t/index.mdb
	sc-log append -q --create t <<<1
}

teardown() { sc_teardown; }

# The last fcntl on the lock file is LMDB's test for other users.
stop_while_closing() { # COMMAND...
	local trace=(strace -qq -e trace=fcntl -P "$PWD/$file-lock")

	"${trace[@]}" -o calls "$@"
	start closer "${trace[@]}" -D -o trace -e "inject=fcntl:signal=STOP:when=$(grep -c ^fcntl calls)" "$@"
	wait_for has trace 'stopped by SIGSTOP'
}

waits() { grep -E -- "-> POSIX .* ${sc_pids[$1]} " /proc/locks; }

all_succeed_after_close() { # NAME...
	local name

	for name; do
		wait_for waits "$name"
	done
	stop closer CONT
	for name; do
		await "$name"
		cat "$name.err"
		[[ $ended -eq 0 ]]
	done
}

@test "a writer opens a log that an earlier release is closing" {
	stop_while_closing "${plain_user[@]}" "$file"
	echo 2 >append.in
	start append sc-log append t
	all_succeed_after_close append
	[[ $(<append.out) == '[2,2]' ]]
}

@test "several readers open a log that an earlier release is closing" {
	stop_while_closing "${plain_user[@]}" "$file"
	for reader in reader{1..8}; do
		start "$reader" sc-log read t
	done
	all_succeed_after_close reader{1..8}
	[[ $(grep -lxF '[1,1]' reader*.out | wc -l) -eq 8 ]]
}

@test "sc-streams opens a store that an earlier release is closing" {
	ready server sc-streams serve -l 127.0.0.1:0 data
	stop server
	file=data/streams.mdb
	stop_while_closing "${plain_user[@]}" "$file"
	start verify sc-streams verify data
	all_succeed_after_close verify
}

@test "a reader that is closing a log disturbs neither an earlier release nor a writer" {
	stop_while_closing sc-log read t
	timeout "$SC_WAIT_S" "${plain_user[@]}" "$file"
	[[ $(timeout "$SC_WAIT_S" sc-log append t <<<2) == '[2,2]' ]]
}
