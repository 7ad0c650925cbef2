#!/usr/bin/env bats
# The guide's strategy script, live, through sc-sub, from cron and in a replay. SC_FEEDS adds the real recordings.
# The script resets once for each connection, and at every hole.
# shellcheck disable=SC2154,SC2016 # the library sets url; the commands are expanded by their own shell

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	guide print 04-scripts.md 'Reset state after an outage' | sed -n '/^cat >strategy.sh/,/^END/p' | sh
}
teardown() { sc_teardown; }

resets_once() { python3 -B "$SC_TESTS/books/strategy.py" "$PWD/strategy.sh" "$@" 3>&-; }

@test "it resets once for each connection, in every mode" { resets_once; }

# bats test_tags=release
@test "so it does on the real recordings" {
	[[ -n ${SC_FEEDS-} ]] || skip 'SC_FEEDS is not set'
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	resets_once "$PWD"/recorded/*.ws.*
}

@test "on a numbered feed, it never keeps its price across a missing number" {
	# Each feed replays the last row. The holes are in a connection, across a restart, and after a replay that was confirmed.
	feeds=('1:1 2:2 3:4' '3:4 4:5' '9:9 10:10' '10:10 11: 12: 20:14 21:15')
	job=(-q --outages --payload --where .p --exec 'sh ../strategy.sh >>said')
	sc-log create -q t
	serve server t
	mkdir live sub cron sub-cron replay
	mkfifo messages
	start live env -C live sc-log read ../t --follow --cursor c "${job[@]}"
	start sub env -C sub sc-sub "$url/t" --start earliest --cursor c "${job[@]}"
	for feed in "${feeds[@]}"; do
		start capture sc-capture -q --log t --resume .n --sequence '.p // empty' --source-cmd 'exec cat messages'
		exec 5>messages
		for message in $feed; do
			number=${message#*:}
			echo "{\"n\":${message%:*},\"p\":${number:-null}}" >&5
			wait_for eval 'sc-log tail t -n 1 | grep "\"n\":${message%:*},"'
			env -C cron sc-log read ../t --cursor c "${job[@]}"
			env -C sub-cron sc-sub "$url/t" --start earliest --until-end --cursor c "${job[@]}"
		done
		stop capture
		exec 5>&-
	done
	env -C replay sc-catchup ../t "${job[@]}"
	for mode in live sub cron sub-cron replay; do
		wait_for grep -x 15 "$mode/last"
		echo "$mode" && cat "$mode/said"
		[[ $(sed -n 's/^first price at row //p' "$mode/said" | xargs) =~ ^1\ 3\ 5\ (6\ )?9(\ 10)?$ ]] # a job in doubt resets again
	done
}
