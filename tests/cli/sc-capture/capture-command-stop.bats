#!/usr/bin/env bats
# How sc ends a command: its last output is stored, and none of its processes remains.
# shellcheck disable=SC2154,SC2016 # bats and the library set the variables; the command's shell expands $

load ../../lib/common

setup() {
	sc_setup
	unset PYTHONUNBUFFERED
	echo 'trap "seq 2 $1; exit" TERM; sleep 600 & echo 1; wait' >flush
	echo 'cut -d " " -f 5 /proc/$$/stat >>groups; echo 1; exec sleep 600' >linger
}
teardown() { sc_teardown; }

groups_end() {
	[[ -s groups ]]
	while read -r group; do
		wait_for group_gone "$group"
	done <groups
}

@test "a signal stores what the command flushes, even if that exceeds the pipe" {
	start capture sc-capture --source-cmd 'sh flush 20000' --log t
	wait_for eval 'sc-log read t | grep .'
	stop capture
	[[ $ended -eq 143 ]]
	prints <(seq 20000) sc-log read t --payload
}

@test "so does every other end and restart, but --count stays exact" {
	prints <(seq 3) sc-capture --source-cmd 'sh flush 3' --until-idle 2s
	prints <(seq 3) sc-capture --source-cmd 'sh flush 3' --exit-on '. == 1' --exit-status 0
	prints <(seq 1) sc-capture --source-cmd 'sh flush 3' --count 1
	prints <(seq 3 && seq 2) sc-capture -q --source-cmd 'sh flush 3' --reconnect-on '. == 1' --retry-wait 10ms --count 5
}

@test "last words do not shorten the outage of a silent command" {
	sc-capture --source-cmd 'sh flush 4' --idle 2s --retry-wait 10ms --count 5 --log t
	prints <(seq 4 && seq 1) sc-log read t --payload
	began=$(jq -r 'select(.kind == "disconnect").began' t/outages.jsonl)
	(($(date -d "$began" +%s%6N) <= $(sc-log read t --times --to 1 | cut -d, -f2)))
}

@test "a restart and a stop end a command under timeout" {
	sc-capture --source-cmd 'timeout 1h sh linger; :' --reconnect-on true --retry-wait 10ms --count 3
	lines groups 3
	groups_end
}

@test "a command under timeout also ends with a killed capture" {
	start capture sc-capture --source-cmd 'timeout 1h sh linger; :'
	wait_for lines capture.out 1
	stop capture KILL
	groups_end
}

# The pipes by which the death of process $1 signals a group: those with O_ASYNC.
has_lifelines() { [[ $(cat "/proc/$1"/fdinfo/* | grep -c '^flags:.*20001$') -eq $2 ]]; }

@test "so does one that starts late, after other groups have ended" {
	mkfifo first second
	start capture sc-capture --source-cmd 'timeout 1h sh -c "echo 0; cat first"; cat second; timeout 1h sh linger; :'
	wait_for has_lifelines "$pid" 2
	: >first
	wait_for has_lifelines "$pid" 1
	: >second
	wait_for lines capture.out 2
	wait_for has_lifelines "$pid" 2
	stop capture KILL
	groups_end
}

@test "the leader of another process group forwards the signal, so its child gets no second one" {
	cat >leader.py <<-'END'
		import os, signal
		os.setpgid(0, 0)
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM, signal.SIGUSR1])
		if child := os.fork():
		    print(1)
		    signal.sigwait([signal.SIGTERM])
		    os.kill(child, signal.SIGUSR1)
		else:
		    signal.sigwait([signal.SIGUSR1])
		    print(2 + len(signal.sigpending()))
	END
	prints <(seq 2) sc-capture -q --source-cmd 'python3 leader.py; :' --exit-on '. == 1' --exit-status 0
}

@test "a command that must be killed is reported" {
	run -0 sc-capture --source-cmd 'trap "" TERM; echo 1; sleep 600' --exit-on true --exit-status 0
	[[ $output == *'was killed; lines that it had not printed are lost'* ]]
}

@test "--split needs whole lines, and its notice says how to get them" {
	command='(printf "1\0002\0"; sleep 600)'
	run -0 sc-capture --source-cmd "$command" --split '\0' --until-idle 100ms
	prints <(seq 2) sc-capture --source-cmd "$command | ${output##*pipe it through }" --count 2 --for 60s
}

@test "the time limits of other commands end their whole sessions" {
	run -69 sc-capture --url-cmd 'timeout 1h sh linger; :' --cmd-timeout 2s --retry 0
	echo 1 | sc-log append --create t
	run -1 sc-log read t --exec 'timeout 1h sh linger; :' --exec-timeout 2s
	lines groups 2
	groups_end
}

@test "Python prints each line at once, unless its variable is set" {
	prints <(echo 1) sc-capture --source-cmd 'python3 -c "import time; print(1); time.sleep(600)"' --count 1 --for 60s
	PYTHONUNBUFFERED='' prints <(echo '[]') sc-capture --source-cmd 'echo "[$PYTHONUNBUFFERED]"' --count 1
}

@test "each line of two Python writers is one message; plain text needs an empty PYTHONUNBUFFERED" {
	echo 'import sys; [print(sys.argv[1] % n, flush=True) for n in range(5000)]' >feed.py
	set -- sc-capture --exit-on-close 1000 --source-cmd 'python3 feed.py "$A" & python3 feed.py "$B"; wait'
	A='{"a":%d}' B='[%d]' "$@" >rows
	same <(printf '{"a":%d}\n[%d]\n' {0..4999}{,} | sort) <(sort rows)
	A=a%d B=b%d PYTHONUNBUFFERED='' "$@" >rows
	same <(printf '{"$text":"%s"}\n' {a,b}{0..4999} | sort) <(sort rows)
}

@test "a line is divided only if it is all objects and arrays, and sc has set Python's variable" {
	set -- sc-capture -q --exit-on-close 1000 --source-cmd 'cat input'
	printf '%s\n' '{"a": "}{"}' '[0.10]' '{}' >messages
	tr -d '\n' <messages >input
	prints messages "$@"
	prints <(head -n 2 messages) "$@" --count 2
	prints <(printf '%s\n' 1 1 0) "$@" --envelope --map '.data | length'
	PYTHONUNBUFFERED='' prints <(jq -Rc '{"$text": .}' input) "$@"
	printf '%s\n' '[1][2] done' '[1] [2]' '{}{' '{}1' '"a""b"' >input
	prints <(jq -Rc '{"$text": .}' input) "$@"
}

@test "lines that are nearly JSON give one warning, whose advice works" {
	for command in 'jq -n "{a:[1,2]}"' 'printf "{\"iv\":%s}\n" 1 NaN NaN' 'echo "{} {}"'; do
		run -0 sc-capture --exit-on-close 1000 --log t --source-cmd "$command"
		[[ ${#lines[@]} -eq 1 && $output == *'wrapped as text: '*'`jq -c .`'* ]]
		run -0 sc-capture --exit-on-close 1000 --source-cmd "$command | jq -c ."
		[[ $output == '{'* && $output != *text* ]]
	done
	printf '%s\n' pong a,b '[INFO] got {a: 1}' '[1] Done' '[    0.000000] Linux' '{"$text":"a"}' >text
	run -0 sc-capture --exit-on-close 1000 --log t --source-cmd 'cat text'
	[[ -z $output ]]
}
