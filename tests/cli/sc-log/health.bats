#!/usr/bin/env bats
# sc-log check, /stats and /metrics give one verdict, which includes work that was dropped or never started.
# shellcheck disable=SC2154 # bats and the library set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/clock
load ../../lib/capture

setup() {
	sc_setup
	mkdir data
	seq 300 | sc-log append -q --create data/t
}

teardown() { sc_teardown; }

get() { curl -fsS "http://127.0.0.1:$port/$1"; }
consumer() { get stats | jq -e --arg name "$1" ".streams[0].consumers[] | select(.name == \$name) | $2"; }

# agree KINDS: all three list exactly these problems.
agree() {
	[[ $(sc-log check --json data/t | jq -r '.failed | join(" ")') == "$1" ]] &&
		[[ $(get stats | jq -r '[.streams[0].problems[].kind] | join(" ")') == "$1" ]] &&
		[[ $(get metrics | sed -n 's/^sc_stream_finding.*kind="\([^"]*\)".*} 1$/\1/p' | xargs) == "$1" ]]
}

later() { # SECONDS COMMAND...
	shift_clock "$1"
	"${with_clock[@]}" "${@:2}"
}

service() { env URL="$url" SC_CAPTURE_OPTIONS="$1" "$SC_ROOT/examples/systemd/capture-service" "$PWD/data/${2:-t}"; }

@test "unmapped messages and gaps fail everywhere, with their counts" {
	feed text 1 text 3
	run -1 capture --log data/t --sequence . --map 'select(. == 1) // error' -n 2
	serve server --dir data
	agree 'refused gap'
	get metrics | grep -c '^sc_stream_\(unmapped_messages\|feed_gaps\)_total{stream="t"} 1$' | grep -x 2
	run -2 later 3500 sc-log check --json data/t
	jq -e '.failed == ["refused", "gap"]' <<<"$output"
	later 3700 sc-log check --json data/t | jq -e '.failed == ["refused"]'
	: >data/t/refused.jsonl
	later 3700 sc-log check data/t
}

@test "a disk is a problem while less than a twentieth of it is free" {
	local mounts=$SC_TESTS/lib/own-mounts.sh

	[[ $("$mounts" readlink /proc/self/ns/mnt) != "$(readlink /proc/self/ns/mnt)" ]] ||
		skip "cannot create a mount namespace"
	# shellcheck disable=SC2016 # for the shell in the namespace
	run -0 "$mounts" sh -ec 'mount -t tmpfs -o size=20m sc-test data
		sc-log create data/t
		for free_kib in 900 1100; do
			fallocate -l $(($(df -k --output=avail data | tail -n 1) - free_kib))K data/ballast
			sc-log check data/t || echo "status $?"
			rm data/ballast
		done'
	[[ ${lines[0]} == *'the disk is nearly full'* && ${lines[1]} == 'status 2' && ${lines[2]} == *OK* ]]
}

@test "a script that fails on every row is a problem, through the server or without it" {
	serve server --dir data
	run -1 sc-sub "$url/t" -c c --start 291 --name job --until-end --exec false --exec-skip skipped
	wait_for agree set-aside
	consumer job '.set_aside_rows == 10 and .lag_rows == 0'
	later 3700 sc-log check data/t

	rm data/t/.status/set-aside
	run -1 sc-log read data/t -c d --start 296 --name local/job --exec false --exec-skip skipped
	wait_for agree set-aside
	sc-log check data/t | grep "consumer 'local/job' set rows aside"
	wait_for consumer local/job '.set_aside_rows == 5'

	rm data/t/.status/set-aside
	run -1 sc-log read data/t -c e --start 300 --exec false --exec-skip skipped
	wait_for agree set-aside
}

@test "names survive a restart of the server, and a local reader is connected while it runs" {
	serve server --dir data
	sc-sub "$url/t" -c c --start earliest --count 100 --name billing >/dev/null
	start reader sc-log read data/t --follow -c d --name local
	wait_for consumer local '.connections == 1 and .finished_offset == 300'
	run ! curl -fsS -X DELETE "http://127.0.0.1:$port/t/consumers/local"
	stop reader
	curl -fsS -X DELETE "http://127.0.0.1:$port/t/consumers/local"
	serve server --dir data
	consumer billing '.connections == 0 and .lag_rows == 200'
	run ! consumer local true
	get metrics | grep '^sc_consumer_retired.*"local"} 1'
}

@test "failing maintenance is a problem until it succeeds" {
	mkdir A
	sc-seal data/t --archive A --force
	serve server --dir data
	run ! env AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy SC_DUCKDB=/missing sc-seal data/t --table
	wait_for agree maintenance
	sc-seal data/t --archive A --no-table
	wait_for agree ''
}

@test "a wrong --archive is a problem from cron" {
	mkdir A B
	sc-seal data/t --archive A --force
	run -66 sc-seal data/t --archive B
	run -2 later 700 sc-log check data/t
	[[ $output == *--move-archive* ]]
	later 700 sc-seal data/t --archive A
	later 700 sc-log check data/t
}

@test "a capture that never starts is a problem, with or without a log" {
	feed text 1
	run -64 service --mistyped new
	run -3 sc-log check data
	[[ $output == *'data/new'*'capture has never started'* ]]
	serve server --dir data
	wait_for eval 'get metrics | grep -x "sc_logs_unavailable 1"'
	url=http://127.0.0.1:$(head -n 1 feed.out) service '-n 1' new
	wait_for eval 'get metrics | grep -x "sc_logs_unavailable 0"'
	mv data/new removed # the server may still create files in it, which would fail rm

	run -64 service --mistyped
	touch -d '1 minute ago' data/t/.status/service
	wait_for agree capture
	rm data/t/.status/service
	wait_for agree ''
	run -78 capture --log data/t --map '('
	wait_for agree capture
	run -2 later 3700 sc-log check data/t
}

@test "a capture that keeps restarting, or cannot connect for a minute, is a problem" {
	feed text 1
	for n in 1 2 3 4; do
		sc-log check data/t
		start capture sc-capture "$url" --log data/t
		wait_for eval "[[ \$(sc-log info --json data/t | jq .last) == $((300 + n)) ]]"
		stop capture KILL
	done
	sc-log check data/t | grep 'keeps restarting'
	later 700 sc-log check data/t | grep 'was killed'
	start capture sc-capture "$url" --log data/t
	wait_for has feed.out 'asked'
	wait_for eval '[[ $(sc-log info --json data/t | jq .last) == 305 ]]'
	stop feed
	wait_for eval 'sc-log info data/t | grep "open at"'
	later 700 sc-log check data/t | grep 'no connection for 11m'
	stop capture
	sc-log check data/t
}

@test "the unit's command can be restarted after --exit-on" {
	feed text '{"n":1}'
	run -76 service '--exit-on .n'
	run -3 service '--exit-on .n --exit-status 3'
}

@test "timeout ends a check that waits for a writer's lock" {
	sc-log create locked
	run -124 flock locked timeout 0.2 sc-log check locked
	sc-log check locked
}

@test "info and the metrics count the rows that an older copy of the archive lacks" {
	unarchived() { get metrics | grep "^sc_.*unarchived_rows.* $1\$"; }
	mkdir A
	sc-seal data/t --force --archive A
	cp -a A old
	seq 7 | sc-log append -q data/t
	sc-seal data/t --force --archive A
	rm -r A
	mv old A
	sc-log info data/t --json | jq -e '.archive | .last == 300 and .unarchived_rows == 7'
	serve server --dir data
	wait_for unarchived 7
	sc-seal data/t --archive A
	wait_for unarchived 0
}

@test "the check does not ask again for set-aside rows that were replayed" {
	run -1 sc-log read data/t -c c --start 300 --name job --exec false --exec-skip skipped
	mv skipped replayed
	run -1 sc-log check data/t --levels
	[[ $output == *'if you have replayed them, do nothing'* ]]
}
