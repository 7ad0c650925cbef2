#!/usr/bin/env bats
# A row to which --filter gives several lines is finished only with all of them.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	printf '{"data":%s}\n' '[1,2,3]' '[4,5,6]' '[]' | sc-log append -q --create t
	serve server t
	mkfifo acks
}
teardown() { sc_teardown; }

sub() { sc-sub "$url/t" --start earliest --until-end --filter '.data[]' --cursor c "$@"; }
# shellcheck disable=SC2094 # a FIFO
acknowledged_by() { sub --ack-fd 4 4<acks | "$@" >acks; }

each_line() { # [LINE at which it fails]
	while read -r line && [[ $line != "${1-}" ]]; do
		echo "$line" | tee -a got | cut -c 2
	done
}

@test "a command that reads one of the lines fails, and the advice works" {
	run -1 --separate-stderr sub -q -p --exec 'read -r n; echo $n'
	[[ $output == 1 && $(<c) == 0 && ${#stderr_lines[@]} == 1 && $stderr == *'only some of its lines'*'while read'* ]]
	run -0 sub -p --exec 'while read -r n; do echo $n; done'
	[[ $output == "$(seq 6)" ]]
}

@test "a command that ignores its input succeeds" {
	run -0 sub --exec true
	[[ -z $output && $(<c) == 3 ]]
}

@test "a consumer that acknowledges each line gets a row again if it fails in that row" {
	acknowledged_by each_line '[2,5]'
	[[ $(<c) == 1 ]]
	acknowledged_by each_line '[2,5]'
	[[ $(<c) == 1 ]]
	rm got
	acknowledged_by each_line
	[[ $(<c) == 3 && $(xargs <got) == '[2,4] [2,5] [2,6]' ]]
}

@test "so does one that was silent for a while in an earlier row" {
	slow() {
		head -n 6 >/dev/null
		echo 1
		wait_for grep -qx 1 c
		printf '%s\n' 1 1 2
	}
	run -0 acknowledged_by slow
	[[ -z $output && $(<c) == 1 ]]
}

@test "a consumer that closes its acknowledgements just before its input has left, which is no error" {
	set -o pipefail
	run -0 acknowledged_by sh -c 'head -n 6 >/dev/null; printf "1\n1\n1\n"; exec >&-; exec sleep 0.05'
	[[ -z $output && $(<c) == 1 ]]
}

@test "one acknowledgement for a whole row finishes it" {
	each_row() { while read -r line && read -r line && read -r line; do echo "${line:1:1}"; done; }
	run -0 acknowledged_by each_row
	[[ -z $output && $(<c) == 3 ]]
}

@test "so does one before an exit, with a warning whose advice works" {
	one_row() { head -n "$1" | tail -n 1 | cut -c 2; }
	run -0 acknowledged_by one_row 3
	[[ $output == *'one acknowledgement for the 3 lines of offset 1'* && $(<c) == 1 ]]
	sub() { sc-sub "$url/t" --until-end --filter .data --cursor c "$@"; }
	run -0 acknowledged_by one_row 1
	[[ -z $output && $(<c) == 2 ]]
}
