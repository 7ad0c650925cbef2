#!/usr/bin/env bats
# sc-capture --source-cmd: a command's lines are the messages, and its end is a disconnect.
# shellcheck disable=SC2154,SC2016 # bats and the library set the variables; the command's shell expands $

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

record() { sc-capture --retry-wait 10ms --for 60s --source-cmd "$@"; }

@test "each line is a message, whatever its encoding and end" {
	run -0 --separate-stderr record 'printf "\357\273\277{\"a\": 0.10}\r\n\n  at main\n\377\n{\n22" >/dev/stdout' --exit-on-close 1000
	[[ ${lines[*]} == '{"a": 0.10} {"$text":"  at main"} {"$base64":"/w=="} {"$text":"{"} 22' ]]
}

@test "a failed command is restarted, its cut line is no row, and the pause is an outage" {
	run -0 record 'echo >>runs; echo "{\"n\":$(wc -l <runs)}"; printf 12; exit 3' --map .n --log t --count 3
	[[ $output == *'ended inside a line'* ]]
	prints <(seq 3) sc-log read t --payload
	run -0 jq -c '.outages[] | select(.kind == "disconnect") | [.next_offset, .reason]' <(sc-log info --json t)
	[[ ${lines[*]} == '[2,"it ended with status 3"] [3,"it ended with status 3"]' ]]
}

@test "without retries, the error has the command's status and fails the check" {
	run -69 record 'exit 3' --retry 1 --log t
	[[ ${lines[-1]} == *'status 3; check the command'* ]]
	run -2 sc-log check --levels t
	run -69 record 'echo 1' --retry 0 --log t
	[[ $output == *'to run it once, add --exit-on-close 1000' ]]
	record 'echo 1' --retry 0 --log t --exit-on-close 1000
	sc-log check t
}

@test "at the time limit, the advice for a command that never worked names no login" {
	run -69 record 'exit 3' --for 1s
	[[ ${lines[-1]} == *'status 3; no run lasted or gave a row: check the command' ]]
}

@test "a command that does not exist ends the capture, and works once it does" {
	run -78 record ./feed
	[[ $output == *'install the program, or correct its name' ]]
	ln -s /bin/echo feed
	prints <(echo 1) record './feed 1' --count 1
}

@test "--idle and a stop end the whole process group, even if it ignores SIGTERM" {
	start capture sc-capture --idle 200ms --retry-wait 10ms --source-cmd 'trap "" TERM; echo $$; sleep 600 | cat'
	wait_for lines capture.out 2
	stop capture
	[[ $ended -eq 143 ]]
	while read -r group; do
		wait_for group_gone "$group"
	done <capture.out
}

@test "a hangup ends the process group too, except under nohup" {
	start capture env --default-signal=HUP sc-capture --source-cmd 'echo $$; sleep 600 | cat'
	wait_for lines capture.out 1
	stop capture HUP
	[[ $ended -eq 129 ]]
	wait_for group_gone "$(<capture.out)"
	run -0 nohup sc-capture --source-cmd 'kill -HUP $PPID; echo 1' --retry-wait 10ms --count 2 --log t
	prints <(printf '1\n1\n') sc-log read t --payload
}

@test "the process group ends even if the capture is killed" {
	start capture sc-capture --source-cmd 'echo $$; sleep 600 | cat'
	wait_for lines capture.out 1
	stop capture KILL
	wait_for group_gone "$(<capture.out)"
}

@test "a pipeline that hides its failure is reported, with advice that reveals it" {
	run -0 record './typo | cat' --exit-on-close 1000
	[[ $output == *'printed no line'*'bash -o pipefail -c'* ]]
	run -78 record "bash -o pipefail -c './typo | cat'"
}

@test "what a command leaves running ends with it" {
	group=$(record 'sleep 600 & echo $$' --exit-on-close 1000)
	wait_for group_gone "$group"
}

@test "a blocked output holds the command back and loses nothing" {
	record 'seq 1000000; touch finished' --exit-on-close 1000 --read-ahead 64K --metrics-file m.prom --metrics-interval 10ms | {
		wait_for grep 'output_blocked.* 1$' m.prom
		[[ ! -e finished ]]
		cmp - <(seq 1000000)
	}
}

@test "the command gets the cursor, and its replay is dropped" {
	record 'seq "${SC_CURSOR:-1}" $((${SC_CURSOR:-1} + 2))' --resume . --count 7 --log t
	prints <(seq 7) sc-log read t --payload
}

@test "options of a connection are refused, and other protocols are referred here" {
	for option in ws://127.0.0.1:1/ --url-cmd=true --send=x --header=A:b --decode=gzip --standby; do
		run -64 record true "$option"
		[[ $output == *--source-cmd* ]]
	done
	run -64 record ' '
	run -64 sc-capture tcp://127.0.0.1:1
	[[ $output == *--source-cmd* ]]
}
