#!/usr/bin/env bats
# Ctrl-Z suspends a program only once it holds no lock that a writer needs.

load ../../lib/common

setup() {
	sc_setup
	export ASAN_OPTIONS=detect_leaks=0
	sc-log append -q --create t <<<1
}

teardown() { sc_teardown; }

# In its own process group, as at a terminal: the kernel ignores SIGTSTP in an orphaned one.
start_job() {
	set -m
	start job env --default-signal=TSTP "$@"
	set +m
}

can_append() { timeout "$SC_WAIT_S" sc-log append -q t <<<2; }

finish_job() {
	stop job CONT
	await job
	cat job.err
	[[ $ended -eq 0 ]]
}

suspend_at_each() { # SYSCALL COMMAND...
	local call=$1 count n
	local trace=(strace -e "trace=$call" -P "$PWD/t" -P "$PWD/t/index.mdb" -P "$PWD/t/index.mdb-lock")

	shift
	echo 3 >job.in
	"${trace[@]}" -o calls "$@" <job.in
	count=$(grep -c "^$call" calls)
	for ((n = 1; n <= count; n++)); do
		rm -f trace
		start_job "${trace[@]}" -DD -o trace -e "inject=$call:signal=TSTP:when=$n" "$@"
		wait_for has trace 'stopped by SIGTSTP'
		can_append
		finish_job
	done
}

waits_for_lock() { grep -E -- "-> FLOCK .* ${sc_pids[job]} " /proc/locks; }
has_no_pending_signal() { grep -E '^ShdPnd:\s+0+$' "/proc/${sc_pids[job]}/status"; }

# The test holds the log's lock on descriptor 7.
suspend_while_waiting() {
	wait_for waits_for_lock
	kill -TSTP "${sc_pids[job]}"
	wait_for has_no_pending_signal
	wait_for waits_for_lock
}

@test "appends continue wherever a reader is suspended" {
	suspend_at_each flock sc-log info t
	suspend_at_each flock sc-log check t
	suspend_at_each fcntl sc-log read t
}

@test "appends continue wherever another writer is suspended" {
	suspend_at_each flock sc-log append t
	suspend_at_each fcntl sc-log append t
}

@test "a capture is suspended after the commit of its writer thread, each time" {
	touch feed
	start_job sc-capture --source-cmd 'tail -f feed' --log t
	start reader sc-log tail -f t
	echo '"first"' >>feed
	wait_for has reader.out first
	exec 7<t
	for row in second third; do
		flock 7
		echo "\"$row\"" >>feed
		suspend_while_waiting
		flock -u 7
		wait_for sc_stopped "${sc_pids[job]}"
		can_append
		stop job CONT
		wait_for has reader.out "$row"
	done
	stop job
}

@test "fg cancels a suspension that is still deferred" {
	exec 7<t
	flock 7
	start_job sc-log read t
	suspend_while_waiting
	stop job CONT
	flock -u 7
	await job
	[[ $ended -eq 0 && $(<job.out) == '[1,1]' ]]
}
