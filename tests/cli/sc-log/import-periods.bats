#!/usr/bin/env bats
# Rows that bring their own times are committed period by period, so that an age limit can part them.

load ../../lib/common

setup() {
	sc_setup
	set -o pipefail
	now=$(date +%s)
}
teardown() { sc_teardown; }

# Prints a message for each age in days.
messages() { printf '%s\n' "$@" | awk -v now="$now" '{ printf "{\"t\":%d}\n", now - $1 * 86400 }'; }

# Appends standard input to a new log, and prints the number of commits.
commits() { sc-log append --create -v "$@" 2>&1 >/dev/null | sed -n 's/.* rows\? in \([0-9]*\) commit.*/\1/p'; }

@test "an import and each kind of copy end a commit where a period ends, and keep every row and time" {
	messages 900 900 300 300 20 20 0 >old
	sed -E 's/.*:(.*)./[null,\1,&]/' old >timed
	[[ $(commits --time-from .t dated <old) == 4 ]]
	prints old sc-log read dated --payload
	sc-log read dated --times >rows
	[[ $(commits --mirror imported <timed) == 4 ]]
	[[ $(commits --mirror mirrored <rows) == 4 ]]
	[[ $(commits --source s derived <rows) == 4 ]]
	for log in imported mirrored derived; do
		prints rows sc-log read $log --times
	done
	sc-log read dated --times --filter '[., .]' >arrays
	[[ $(commits --source s --unnest unnested <arrays) == 4 ]]
	prints <(sed p old) sc-log read unnested --payload
}

@test "an import's first commit has two rows even across a period, but a copy's need not" {
	messages 900 300 20 0 >old
	[[ $(commits --time-from .t dated <old) == 3 ]]
	sed -E 's/.*:(.*)./[null,\1,&]/' old >timed
	[[ $(commits --mirror imported <timed) == 3 ]]
	sc-log read dated --times >rows
	[[ $(commits --mirror mirrored <rows) == 4 ]]
}

@test "a line that adds no row does not move the row before it into another commit" {
	messages 900 300 20 | sed G >old
	[[ $(commits --time-from .t dated <old) == 2 ]]
	prints <(messages 900 300 20) sc-log read dated --payload
}
