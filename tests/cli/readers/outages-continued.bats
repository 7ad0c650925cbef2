#!/usr/bin/env bats
# Which lines of --outages have "continued": those that add no hole to what the consumer knows. A + shows the mark.
# shellcheck disable=SC2154,SC2016 # the library sets url; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	sc-log create -q t
	serve server t
}
teardown() { sc_teardown; }

record() { # ARGUMENTS...: each for outage_line(kind, began, ended, next_offset, ...)
	PYTHONPATH=$SC_TESTS/books python3 -B -c 'import sys, recorders
for arguments in sys.argv[1:]:
    line = f"recorders.outage_line({arguments})".replace("EXTENDED", "connected=recorders.time_text(20), last_offset=3")
    sys.stdout.buffer.write(eval(line))' "$@" >>t/outages.jsonl
}
rows() { seq "$@" | sc-log append -q t; }
brief() { jq -r 'if type == "array" then .[0] else .sc_outage | .kind + (if .continued then "+" else "" end) end' "$@" | xargs; }
is() { echo "$2" && [[ $2 == "$1" ]]; } # EXPECTED ACTUAL
read_log() { sc-log read -q t --outages "$@"; }
sub() { sc-sub -q "$url/t" --until-end --outages "$@"; }
both_give() { is "$1" "$(read_log "${@:2}" | brief)" && is "$1" "$(sub "${@:2}" | brief)"; }

follow() {
	start local sc-log read -q t --follow --outages
	start remote sc-sub -q "$url/t" --from 1 --outages
}
# more ROW: appends it, and waits until both followers have it.
more() {
	rows "$1" "$1"
	wait_for has local.out "[$1,"
	wait_for has remote.out "[$1,"
}
followers_got() { is "$1" "$(brief local.out)" && is "$1" "$(brief remote.out)"; }

@test "followers get the mark on an extension and on a gap across the outage, but not on a later gap" {
	rows 2
	follow
	record '"disconnect", 10, 20, 3' && more 3
	record '"disconnect", 10, 22, 3, revised_offset=4, EXTENDED' && more 4
	record '"gap", 9, 23, 5, key="A"' && more 5
	record '"gap", 21, 24, 6, key="A"' && more 6
	record '"reset", 9, 25, 7' && more 7
	followers_got '1 2 disconnect 3 disconnect+ 4 gap+ 5 gap 6 reset 7'
	both_give '1 2 disconnect 3 4 gap+ 5 gap 6 reset 7' --from 1
	is 'disconnect+ 4 gap+ 5' "$(read_log --from 4 --to 5 | brief)"
	both_give 'disconnect 3' --from 3 --to 3
}

@test "a command gets the mark, and a mirror does not store it" {
	rows 4
	record '"start", 10, 20, 3' '"gap", 9, 23, 4'
	is 'null true' "$(read_log --exec 'echo "$SC_OUTAGE" | jq .continued' | xargs)"
	read_log | sc-log append -q --create --mirror copy
	run -1 grep continued copy/outages.jsonl
	is '1 2 start 3 gap+ 4' "$(sc-log read copy --outages | brief)"
}

@test "of an outage and its gaps before one row, only the outage has no mark" {
	rows 3
	record '"disconnect", 10, 20, 3' '"gap", 8, 20, 3, key="A"' '"gap", 9, 20, 3, key="B"'
	both_give '2 gap+ gap+ disconnect 3' --from 2
}

@test "another outage with the same beginning has no mark, nor has a gap after the clock went back" {
	rows 5
	record '"disconnect", 10, 20, 3' '"disconnect", 10, 30, 4' '"gap", 5, 6, 5'
	both_give 'disconnect 3 disconnect 4 gap 5' --from 3
	both_give 'disconnect 4' --from 4 --to 4
}

@test "a replay's extension has the mark, but not a change of its verdict or a gap across it" {
	rows 2
	follow
	record '"disconnect", 10, 20, 3, resumed=True' && more 3
	record '"disconnect", 10, 22, 3, revised_offset=4, EXTENDED, resumed=True' && more 4
	record '"disconnect", 10, 23, 3, revised_offset=5, EXTENDED, resumed=True, confirmed=True' && more 5
	record '"disconnect", 10, 24, 3, revised_offset=6, EXTENDED, resumed=True' && more 6
	record '"gap", 9, 25, 7' && more 7
	followers_got '1 2 disconnect 3 disconnect+ 4 5 disconnect 6 gap 7'
	both_give 'disconnect 6 gap 7' --from 6
}

@test "a later run marks a gap across an outage only if it has read that outage" {
	rows 5
	record '"disconnect", 10, 20, 3' '"gap", 9, 23, 5'
	is '4 gap+ 5' "$(read_log --from 4 | brief)"
	is '4 gap 5' "$(sub --from 4 | brief)"
}

@test "a record that has only the last revision gives the mark, unless a gap may have refuted a replay" {
	rows 5
	record '"start", 10, 22, 3, revised_offset=5, EXTENDED'
	both_give 'start+ 4 5' --from 4
	record '"gap", 9, 23, 5'
	both_give 'start 4 gap+ 5' --from 4
}

@test "a gap that refutes a confirmed replay resets a follower, and each job whose runs meet before it" {
	capture() { sc-capture -q --log t --resume .n --sequence '.book // empty' --count 3 --source-cmd "$1; exec sleep 60"; }
	resets_before_6() { echo "$1" && [[ $1 =~ start\ (gap\+?\ )?6 ]]; }
	follow
	capture 'for i in 1 2 3; do echo "{\"n\":$i,\"book\":$i}"; done'
	mkfifo go
	start second bash -c "$(declare -f capture)"'; capture "$1"' - \
		'printf "%s\n" "{\"n\":3,\"book\":3}" "{\"n\":4}" "{\"n\":5}"; cat go; echo "{\"n\":9,\"book\":7}"'
	wait_for has local.out '[5,'
	wait_for has remote.out '[5,'
	is '1 2 3 4 5' "$(read_log --cursor c | brief)"
	: >go
	await second
	for name in local remote; do
		wait_for has "$name.out" '[6,'
		resets_before_6 "$(brief "$name.out")"
	done
	mkdir A
	for step in true 'sc-seal t --ship --archive A'; do
		$step
		for reader in read_log sub; do
			echo 5 >c
			resets_before_6 "$("$reader" --cursor c | brief)"
		done
	done
}
