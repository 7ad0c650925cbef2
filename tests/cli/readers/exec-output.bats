#!/usr/bin/env bats
# The file to which a job's commands print is deleted while it runs. fault/consumer_promise uses the real logrotate.
# shellcheck disable=SC2154,SC2016 # common.bash sets url and ended; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
}
teardown() { sc_teardown; }

cursor_is() { [[ -e c && $(<c) == "$1" ]]; }

# job COMMAND [OPTION...]: runs COMMAND before it prints row 2.
job() { sc-log read t --payload --cursor c --exec "[ \$SC_OFFSET != 2 ] || { $1; }; cat" "${@:2}"; }

@test "after its notes were compressed, a restart repeats no work" {
	serve server t
	set -- sc-sub "$url/t" --cursor c --start earliest --exec 'cat >>orders; echo sent'
	start job "$@"
	wait_for cursor_is 3
	gzip job.out
	seq 4 100 | sc-log append -q t
	wait_for cursor_is 100
	stop job
	"$@" --until-end >>job.out
	same orders <(sc-log read t)
	[[ $(zcat -f job.out.gz job.out | wc -l) == 100 ]]
	[[ $(grep -c "reopened '$(pwd -P)/job.out'" job.err) == 1 ]]
}

@test "the new file has the mode and the owner of the deleted one, and -q hides the notice" {
	install -m 640 /dev/null out
	[[ $EUID != 0 ]] || chown 65534:65533 out 2>/dev/null || :
	before=$(stat -c '%a %u %g' out)
	umask 077
	job 'rm out' -q >>out 2>errors
	[[ $(stat -c '%a %u %g' out) == "$before" && $(xargs <out) == '2 3' && ! -s errors ]]
}

@test "an existing file is appended to, and gets standard error if that was the same file" {
	job 'rm out; echo old >out' -q >out 2>errors
	[[ $(xargs <out) == 'old 2 3' ]]
	sc-log read -q t --payload --cursor d --exec '[ $SC_OFFSET != 2 ] || rm out; cat >&2' >>out 2>&1
	[[ $(xargs <out) == '2 3' ]]
}

@test "only the lines of the run are copied, although another job has printed since the last one" {
	echo 3 >c
	exec 5>>shared
	start job sh -c 'exec sc-log read -q t --payload --follow --cursor c --exec cat >&5'
	echo 4 | sc-log append -q t
	wait_for cursor_is 4
	echo other >&5
	gzip shared
	echo 5 | sc-log append -q t
	wait_for cursor_is 5
	[[ $(zcat -f shared.gz shared | xargs) == '4 other 5' ]]
}

@test "a large output is copied whole, as is that of a run that fails" {
	job 'rm out; seq 200000; head -c 600000 /dev/zero' -q >>out
	same out <(seq 200000 && head -c 600000 /dev/zero && seq 2 3)
	rm c
	job 'rm out; echo reason; exit 1' -q >>out 2>errors || status=$?
	[[ $status == 1 && $(<out) == reason ]]
	cursor_is 1
}

@test "a child that a command leaves running delays nothing, and its late lines reveal the deletion" {
	mkfifo go
	start job sc-log read -q t --payload --follow --cursor c --exec '[ $SC_OFFSET != 3 ] || { cat go; touch over; } &'
	wait_for cursor_is 3
	rm job.out
	echo late >go
	wait_for test -e over
	echo 4 | sc-log append -q t
	wait_for cursor_is 4
	[[ -f job.out ]]
}

@test "a path that cannot be used keeps the cursor, and the warning gives the offset of the restart" {
	changes=('ln -sf ../other d/out' 'rm d/out; mkfifo d/out' 'rm -r d' 'rm -r d; ln -s . d')
	if touch probe && chown 65534 probe 2>/dev/null && [[ $EUID == 0 ]]; then
		changes+=('rm d/out; install -o 65534 /dev/null d/out')
	fi
	touch other
	for change in "${changes[@]}"; do
		rm -rf c d
		mkdir d
		job "$change" -q >>d/out 2>errors
		cursor_is 1
		has errors 'a restart repeats the work from offset 2;'
		[[ $(wc -l <errors) == 1 && ! -s other && ! -e out && ! -s d/out ]]
		[[ $(job true | xargs) == '2 3' ]]
	done
}

@test "such a path does not stop the cursor of a job whose errors go there too" {
	job 'ln -sf other out' >>out 2>&1
	cursor_is 3
	[[ ! -e other ]]
}

@test "no file is created without a cursor, or for a command that prints nothing" {
	sc-log read t --exec 'rm -f out; cat' >>out 2>errors
	has errors 'standard output was deleted'
	[[ ! -e out ]]
	sc-log read t --cursor c --exec 'rm -f out' >>out
	[[ ! -e out ]]
}
