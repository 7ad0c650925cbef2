#!/usr/bin/env bats
# Scripts that hang, outlive their reader or leave input unread, and the defaults that omit rows.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	seq 300 | sc-log append -q --create t
}

teardown() {
	touch go
	sc_teardown
}

@test "--exec-timeout kills the command and what it started, and the row counts as failed" {
	hang='read -r row; [ "$SC_OFFSET" != 2 ] || { sleep 300 & echo $! >>pids; wait; }'
	run -1 sc-log read t -c c --to 3 --exec "$hang" --exec-timeout 1s
	[[ $output == *'exceeded --exec-timeout'* && $(<c) == 1 ]]
	run -1 sc-log read t -c c --to 3 --exec "$hang" --exec-timeout 1s --exec-skip skipped
	[[ $(<skipped) == '[2,2]' && $(<c) == 3 ]]
	while read -r id; do wait_for sc_gone "$id"; done <pids
}

@test "a cursor stays in use until its command has ended, even after a kill" {
	job='echo start >>runs; until [ -e go ]; do sleep 0.02; done; echo end >>runs'
	start first sc-log read t -c c -n 1 --exec "$job"
	wait_for test -s runs
	stop first KILL
	run -75 sc-log read t -c c -n 1 --exec "$job"
	[[ $output == *'still running'* ]]
	start second sc-log read t -c c -n 1 --exec "$job"
	touch go
	await second
	[[ $ended == 0 && $(xargs <runs) == 'start end start end' ]]
}

@test "a daemon that the command starts does not keep the cursor" {
	sc-log read t -c c -n 1 --exec '(until [ -e go ]; do sleep 0.02; done) >/dev/null 2>&1 3>&- &'
	prints <(echo '[2,2]') sc-log read t -c c -n 1
}

@test "a command that reads part of its batch fails at once, and the advice works" {
	for recovery in --exec-retries=0 --exec-retries=3 --exec-skip=failed; do
		run -1 --separate-stderr sc-log read t -c c --exec-rows 100 "$recovery" --exec 'read -r row; echo "$row"'
		[[ $output == '[1,1]' && $(<c) == 0 && ! -s failed ]]
		[[ ${#stderr_lines[@]} == 1 && $stderr == *'read only some of its lines'*"'cat >/dev/null'" ]]
	done
	run -0 sc-log read t -c c --exec-rows 100 --exec 'read -r row; cat >/dev/null'
	[[ -z $output && $(<c) == "$(sc-log read t | wc -l)" ]]
}

@test "a local reader finishes only acknowledged rows with --ack-fd" {
	mkfifo acks
	for reader in 'sc-log read' sc-catchup; do
		rm -f c
		$reader t -c c --ack-fd 4 4<acks | { head -n 5 >/dev/null && echo 3; } >acks
		[[ $(<c) == 3 ]]
	done
}

@test "only a cursor promises a retry, and --name warns without one" {
	run -1 sc-log read t --exec false --name job
	[[ $output == *'--name does not make the next run resume'*'with --cursor, the next start would retry'* ]]
	run -1 sc-log read t --exec false -c c
	[[ $output == *'is retried at the next start; '* ]]
}

@test "a cursor that is a symbolic link advances its target, under one lock" {
	mkdir state
	echo 2 >state/c
	ln -s state/c c
	sc-log read t -c c -n 2 >/dev/null
	[[ -L c && $(<state/c) == 4 ]]
	start follower sc-log read t -c state/c --follow
	wait_for lines follower.out 296
	run -75 sc-log read t -c c
	[[ $output == *'earlier run of this job'* ]]
}

@test "a start that omits rows says how to read them" {
	mkdir A
	sc-seal t --archive A --force
	seq 301 310 | sc-log append -q t
	sc-seal t --archive A --force --keep-rows 1
	[[ $(sc-log read t | wc -l) == 310 ]]
	serve server --no-replay-archive t
	run -0 --separate-stderr sc-sub "$url/t" --start earliest --until-end
	[[ $stderr == *'add --catch-up' ]]
	[[ $(sc-sub "$url/t" --start earliest --until-end --catch-up | wc -l) == 310 ]]
}

@test "ordinary mistakes name their remedies" {
	mkdir empty
	says() { run "${@:2}" && [[ $output == *"$1"* ]]; }
	says sc-sub sc-log read ws://127.0.0.1:1/t
	says 'quote the whole command' sc-catchup t --exec python3 job.py
	says 'no logs yet' sc-log info empty
	says 'after --archive' sc-seal empty t
	says 'did you mean SC_LOG_OPTIONS' env SC_LOG_OPTION=-v sc-log info t
	says '{} is not replaced' sc-log read t -n 1 --exec 'echo {}'
	serve server t --archive empty
	has server.err 'add --maintain'
	says --exec-retries sc-sub "$url/t" --until-end --exec true --retry 3
	says sc-serve.socket env INVOCATION_ID=1 sc-serve t --listen "127.0.0.1:$port"
}

@test "a command does not run if its reader is killed before it has lent the cursor" {
	strace -o /dev/null true || skip 'needs strace'
	# With -f, strace also waits for the shell.
	run -137 strace -f -o /dev/null -e inject=pidfd_open:signal=KILL sc-log read t -c c -n 1 --exec 'touch ran'
	[[ ! -s c.lock && ! -e ran ]]
}
