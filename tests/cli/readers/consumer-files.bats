#!/usr/bin/env bats
# A consumer's output file is deleted, and its cursor is read, linked, replaced or unwritable, while it runs.
# shellcheck disable=SC2154,SC2016 # common.bash sets url and ended; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
}
teardown() { sc_teardown; }

cursor_is() { [[ -e c && $(<c) == "$1" ]]; }
is_reported() { grep -q 'standard output was deleted' "$1.err"; }

@test "each follower reports once that its output was deleted, also without a cursor" {
	serve server t
	start read sc-log read -q t --follow
	start tail sc-log tail -q t --follow
	start sub sc-sub -q "$url/t" --from 1
	start command sc-sub -q "$url/t" --from 1 --exec cat
	start capture sc-capture -q "$url/t?offset=1"
	for name in read tail sub command capture; do
		wait_for grep -q ',3\]' "$name.out"
		rm "$name.out"
	done
	seq 4 9 | sc-log append -q t
	for name in read tail sub command capture; do
		wait_for is_reported "$name"
		stop "$name"
		[[ $(grep -c deleted "$name.err") == 1 ]]
	done
}

@test "rows in a deleted file count as lag, and a restart delivers them" {
	start job sc-log read t --follow --cursor c --name job
	wait_for cursor_is 3
	gzip job.out
	seq 4 100 | sc-log append -q t
	wait_for is_reported job
	stop job
	sc-log info --json t | jq -e '.consumers[0].lag_rows == 97'
	same <(zcat job.out.gz && sc-log read t --cursor c) <(sc-log read t)
}

@test "so do those of sc-sub, while rows that a filter drops count as finished" {
	finished() { sc-log info --json t | jq -e --arg name "$1" ".consumers[] | select(.name == \$name) | .lag_rows == $2"; }
	serve server t
	start job sc-sub "$url/t" --start earliest --cursor c --name job
	start linked sc-sub "$url/t" --start earliest --cursor d --name linked --exec cat
	start sparse sc-sub "$url/t" --start earliest --cursor e --name sparse --filter 'select(. == 1)'
	for name in job linked sparse; do wait_for finished "$name" 0; done
	rm job.out sparse.out
	ln -sf elsewhere linked.out
	seq 4 100 | sc-log append -q t
	wait_for is_reported job
	wait_for is_reported linked
	for name in job linked; do stop "$name"; done
	wait_for finished sparse 0
	finished job 97
	finished linked 97
}

@test "a deleted file stops no cursor if it is the job's log, gets no output, or never had a name" {
	sc-log read t --cursor c --exec 'rm -f out; cat' >>out 2>&1
	cursor_is 3
	rm c
	sc-log read t --cursor c --exec 'rm -f out' >>out 2>errors
	cursor_is 3
	{ rm c temporary && sc-log read t --cursor c; } >./temporary 2>>errors
	cursor_is 3
	[[ ! -s errors ]]
}

@test "a deleted file of refused lines is created again" {
	feed() { echo first && wait_for test -s bad && gzip bad && echo second; }
	run -1 sc-log append t --skip-bad bad < <(feed)
	[[ $(zcat bad.gz) == first && $(<bad) == second ]]
}

@test "a nameless file of refused lines is not synced for each of them" {
	printf 'line %s\n' {1..50} >in
	exec 5>bad
	rm bad
	SC_FAULT=fdatasync:20:EIO run -1 sc-log append t --skip-bad /dev/fd/5 <in
	cmp in /dev/fd/5
}

@test "a run that cannot write its cursor delivers nothing, and succeeds if it has no rows" {
	serve server t
	unwritable() { ulimit -f 0 && "$@"; }
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end"; do
		read -ra job <<<"$reader --cursor c --start earliest"
		"${job[@]}" >/dev/null
		run -0 unwritable "${job[@]}"
		echo '"new"' | sc-log append -q t
		run -74 unwritable "${job[@]}" --exec 'mkdir ran'
		[[ ! -e ran && $output == *"cursor file 'c'"* && $(echo c.*) == 'c.lock c.stream-id' ]]
		[[ $("${job[@]}" --payload) == '"new"' ]]
	done
}

@test "a service's command is no service" {
	SC_SERVICE=sc-log run -0 sc-log read t -n 1 --exec 'echo "${SC_SERVICE-unset}"'
	[[ $output == unset ]]
}

@test "a failed sync of the cursor is an error, and starts no further run" {
	SC_FAULT=fdatasync:1:EIO run -74 --separate-stderr sc-log read t --cursor c --exec 'echo $SC_OFFSET'
	[[ $output == 1 && $stderr == *"cannot sync cursor file 'c'"* ]]
}

@test "a move leaves a linked copy of the cursor alone, and replaces an edited file" {
	sc-log read t --cursor c --exec 'ln c "copy$SC_OFFSET"'
	[[ $(cat copy1 copy2 copy3 c) == 0123 ]]
	rm c
	sc-log read t --cursor c --exec 'echo 77 >c'
	cursor_is 3
}

@test "a script that reads the cursor at any time sees only rising offsets" {
	seq 4 300 | sc-log append -q t
	sc-log read t --cursor c --to 1
	start job sc-log read t --cursor c --exec true
	timeout 200 python3 -c 'last = 1
while last < 300:
    seen = int(open("c").read())
    assert last <= seen <= 300, (last, seen)
    last = seen'
}
