#!/usr/bin/env bats
# A job's output is rotated in a directory that the job cannot write, such as /var/log.
# strace suspends a job at its first pause, so that a file can appear between two attempts without a race.
# shellcheck disable=SC2154,SC2016 # common.bash sets url, pid and ended; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
	umask 022
	mkdir log
	create_file
	unprivileged=()
	# Without its capabilities, root obeys the mode of a directory as any user does.
	[[ $EUID != 0 ]] || unprivileged=(setpriv --bounding-set=-all --inh-caps=-all)
	# The command of row 2 deletes the file, and with `sh rotate create` also creates the next one.
	cat >rotate <<-'END'
		[ "$SC_OFFSET" = 2 ] || exit 0
		chmod 755 log
		cp log/out rotated
		rm log/out
		[ "$1" != create ] || install -m 664 /dev/null log/out
		chmod 555 log
	END
}

teardown() {
	sc_teardown
	chmod 755 log
}

# With a mode that the job's umask would not give it.
create_file() {
	chmod 755 log
	install -m 664 /dev/null log/out
	chmod 555 log
}

cursor_is() { [[ -e c && $(<c) == "$1" ]]; }

notes_are() { [[ $(cat rotated log/out | xargs) == "$1" ]]; }

# start_traced REDIRECTION [STRACE_OPTION]...: a job whose file is deleted and not replaced. Its pauses are in the file trace.
start_traced() {
	strace -o /dev/null true || skip "cannot trace processes"
	rm -f trace
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 start job sh -c "exec \"\$@\" >>log/out $1" sh \
		strace -D -o trace -e trace=/nanosleep "${@:2}" "${unprivileged[@]}" \
		sc-log read -q t --payload --cursor c --exec 'sh rotate; tee -a work'
}

is_suspended_or_gone() { has trace 'stopped by SIGSTOP' || ! running job; }

# start_until_pause [REDIRECTION]
start_until_pause() {
	start_traced "${1-}" -e inject=/nanosleep:signal=STOP:when=1
	wait_for is_suspended_or_gone
	running job
}

finishes_everything() {
	stop job CONT
	await job
	[[ $ended == 0 && ! -s job.err ]]
	cursor_is 3
	notes_are '1 2 3'
	[[ $(xargs <work) == '1 2 3' ]]
}

@test "each reader continues in the file that a rotation created, with or without its errors" {
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --start earliest --until-end"; do
		for errors in 2 1; do
			rm -f c
			create_file
			# shellcheck disable=SC2086 # the reader has several words
			"${unprivileged[@]}" $reader -q --payload --cursor c --exec 'sh rotate create; cat' >>log/out 2>&"$errors"
			cursor_is 3
			notes_are '1 2 3'
		done
	done
}

@test "a file that appears after the job's first attempt is used" {
	start_until_pause
	create_file
	finishes_everything
}

@test "a job whose errors go there too loses no line to a file that appears late" {
	start_until_pause '2>&1'
	create_file
	finishes_everything
}

@test "a new file is used once the rotation has given it to the job's user" {
	[[ $EUID == 0 ]] && install -o 65534 -m 666 /dev/null foreign || skip "cannot give a file to another user"
	sed -i 's|^rm log/out$|&; mv foreign log/out|' rotate
	start_until_pause
	[[ ! -s log/out ]]
	chown 0 log/out
	finishes_everything
}

@test "if no file appears, the job warns and keeps its cursor" {
	start_traced ''
	await job
	cursor_is 1
	has job.err 'Permission denied; further lines are in no file, and a restart repeats the work from offset 2;'
}

@test "a job whose errors go there too waits once for each deletion, not at every run" {
	count_pauses() { # ROWS
		rm -f c
		create_file
		start_traced '2>&1'
		await job
		cursor_is "$1"
		wait_for has trace '+++ exited'
		pauses=$(grep -c nanosleep trace)
	}
	count_pauses 3
	once=$pauses
	seq 4 6 | sc-log append -q t
	count_pauses 6
	[[ $pauses == "$once" ]]

	# Row 4 creates the file, and row 5 deletes it again.
	sed -i '1i case $SC_OFFSET in 4) chmod 755 log; touch log/out ;; 5) SC_OFFSET=2 ;; esac' rotate
	count_pauses 6
	[[ $pauses == $((2 * once)) ]]
}

@test "if the directory of a new output file cannot be read, its file system is synced before the cursor moves" {
	traced() { ASAN_OPTIONS=detect_leaks=0 "${unprivileged[@]}" strace -y -o calls -e trace=syncfs,write,pwrite64 "$@" >>log/out; }

	traced sc-log read t --cursor c --count 1
	run ! grep syncfs calls
	chmod 311 log
	traced sc-log read t --cursor c
	cat calls
	[[ $(grep -m 1 -e '^syncfs' -e '"3\\n"' calls) == syncfs*/log/out* && $(grep -c syncfs calls) == 1 ]]
	cursor_is 3
}
