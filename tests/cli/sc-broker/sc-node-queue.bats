#!/usr/bin/env bats
# sc-node sub takes from a shared queue only as fast as the reader of its pipe, and reports what that reader leaves.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	unset SC_TOKEN
	ready broker sc-broker --listen 127.0.0.1:0 --no-state
	export SC_BROKER_URL=ws://127.0.0.1:$port
	sc-node ctl subscribe w jobs
}

teardown() { sc_teardown; }

submit() { seq "$1" | sed 's/.*/["jobs","x",&]/' | sc-node pub; }

queued() { curl -fsS "http://127.0.0.1:$port/stats" | jq .per_endpoint.w.queued; }

has_at_most() { [[ $(queued) -le $1 ]]; }

# start_sub OPTION...: the test reads its output from $reader.
start_sub() {
	mkfifo pipe
	start sub sh -c 'exec "$@" >pipe' - sc-node sub jobs --endpoint w --format data "$@"
	exec {reader}<pipe
}

read_rest() { timeout "$SC_WAIT_S" cat <&"$reader"; }

leave() {
	exec {reader}<&-
	await sub
}

@test "the jobs that head does not read stay queued, except two, which are reported" {
	submit 100
	start_sub --json
	wait_for has_at_most 98
	same <(seq 3) <(timeout "$SC_WAIT_S" head -n 3 <&"$reader")
	wait_for has_at_most 95
	leave
	[[ $ended -eq 1 && $(queued) -eq 95 ]]
	jq -e '.lost == 2' sub.err
	same <(seq 6 100) <(sc-node sub jobs --endpoint w --format data --count 95)
}

@test "the only job is reported if it is left in the pipe" {
	submit 1
	start_sub
	wait_for read -r -t 0 -u "$reader"
	leave
	[[ $ended -eq 1 ]]
	has sub.err '1 message was received'
}

@test "a reader that leaves after the last job ends the run quietly" {
	submit 3
	start_sub
	same <(seq 3) <(timeout "$SC_WAIT_S" head -n 3 <&"$reader")
	leave
	[[ $ended -eq 0 && ! -s sub.err ]]
}

@test "a command's unread output is not a lost job" {
	submit 1
	start_sub --exec cat
	wait_for read -r -t 0 -u "$reader"
	leave
	[[ $ended -eq 0 && ! -s sub.err ]]
}

@test "with --count, sc-node ends before its output is read" {
	submit 10
	start_sub --count 6
	await sub
	[[ $ended -eq 0 && $(queued) -eq 4 ]]
	same <(seq 6) <(read_rest)
}

# bats test_tags=release
@test "--idle does not expire while a job waits for a slow worker" {
	submit 6
	start_sub --idle 3s
	wait_for has_at_most 4
	sleep 3.5 # the worker is busy for longer than --idle
	same <(seq 6) <(read_rest)
	await sub
	[[ $ended -eq 0 && ! -s sub.err ]]
}

@test "after a signal, a busy worker still gets every job that has left the queue" {
	submit 6
	start_sub
	wait_for has_at_most 4
	stop sub
	[[ $ended -eq 143 && ! -s sub.err ]]
	same <(seq $((6 - $(queued)))) <(read_rest)
}

@test "a queue is copied whole to a log" {
	submit 50
	start_sub
	start append sh -c 'exec sc-log append -q --create t <pipe'
	wait_for has_at_most 0
	stop sub
	await append
	same <(seq 50) <(sc-log read -p t)
}
