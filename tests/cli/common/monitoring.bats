#!/usr/bin/env bats
# sd_notify, sc-log check, and the metrics files of sc-capture and sc-seal.
# shellcheck disable=SC2154,SC2030,SC2031 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	mkdir archive
}

teardown() {
	chmod -R u+w .
	sc_teardown
}

manager() {
	start manager "$SC_TESTS/lib/manager.py" "$1"
	wait_for has manager.out bound
}

feed() {
	start feed "$SC_TESTS/lib/peer.py" "$@"
	wait_for test -s feed.out
	url=ws://127.0.0.1:$(head -n 1 feed.out)/feed
}

# life_cycle SOCKET COMMAND...
life_cycle() {
	manager "$1"
	start service env NOTIFY_SOCKET="$1" WATCHDOG_USEC=200000 "${@:2}"
	wait_for lines manager.out 5
	stop service
	((ended == 0))
	wait_for has manager.out STOPPING
	[[ $(uniq manager.out | xargs) == 'bound READY=1 WATCHDOG=1 STOPPING=1' ]]
}

# The log t, with one row from two hours ago.
old_log() { echo "[1,$((EPOCHSECONDS - 7200))000000,{}]" | sc-log append -q --create --mirror t; }

# metric FILE NAME VALUE
metric() { grep -qs "^$2{.*} $3\$" "$1"; }
differs() { ! cmp -s "$1" "$2"; }

@test "notify: every service reports ready, alive and stopping" {
	sc-log create t
	life_cycle "$PWD/a" sc-serve --listen 127.0.0.1:0 t
	life_cycle "@sc-test-$SRANDOM" sc-broker --listen 127.0.0.1:0
	life_cycle "$PWD/b" sc-streams --listen 127.0.0.1:0 data
	life_cycle "@sc-test-$SRANDOM" sc-seal --watch --interval 1h t
}

@test "notify: nothing for a failed start, a single run, or another process's watchdog" {
	manager "$PWD/a"
	sc-log create t
	NOTIFY_SOCKET=$PWD/a run -66 sc-seal --watch missing
	NOTIFY_SOCKET=$PWD/a run -66 sc-serve --listen 127.0.0.1:0 missing
	NOTIFY_SOCKET=$PWD/a sc-seal t
	start seal env NOTIFY_SOCKET="$PWD/a" WATCHDOG_USEC=1000 WATCHDOG_PID=$$ sc-seal --watch t
	wait_for has manager.out READY
	stop seal
	wait_for has manager.out STOPPING
	[[ $(xargs <manager.out) == 'bound READY=1 STOPPING=1' ]]
}

@test "notify: a missing socket causes one warning" {
	sc-log create t
	start seal env NOTIFY_SOCKET="$PWD/none" WATCHDOG_USEC=1000 sc-seal --watch t
	wait_for has seal.err 'check NOTIFY_SOCKET'
	stop seal
	[[ $ended == 0 && $(wc -l <seal.err) == 1 ]]
}

@test "check: the age of the last row, also once it is deleted or the log is retired" {
	old_log
	run -2 sc-log check -q t --max-age 90s
	[[ $output == 'CRITICAL: t: last row is 2h old (limit 1m30s) | age=72'*'s;;90.000' ]]
	run -0 sc-log check -q t --max-age 3h
	[[ -z $output ]]
	sc-log trim t --before 2
	run -2 sc-log check t --max-age 1h --max-unarchived 1h --json
	jq -e '.status == "critical" and .failed == ["max-age"] and .age_ms >= 7200000' <<<"$output"
	sc-log retire t
	run -0 sc-log check t --max-age 1m
	[[ $output == 'OK: t: retired; '* ]]
}

@test "check: missing and empty logs" {
	run -3 --separate-stderr sc-log check $'a|\nb'
	[[ $output == 'UNKNOWN: a??b: '* && ${#lines[@]} == 1 && -z $stderr ]]
	run -3 sc-log check t --json
	jq -e '.status == "unknown"' <<<"$output"
	sc-log create t
	run -0 sc-log check t --max-age 1h --max-unarchived 1ms
	[[ $output == 'OK: t: no rows since its creation '* ]]
	wait_for run -2 sc-log check t --max-age 1ms
}

@test "check: a log that is gone is to be restored, not created" {
	seq 3 | sc-log append -q --create t
	sc-seal t --archive archive --force
	for leftover in : 'mkdir t'; do # a mount point is an empty directory
		rm -r t
		$leftover
		run -3 sc-log check --levels t
		[[ $output == *'; check the path and the mount; if the log had an archive, run: '* && $output != *create* ]]
		advised=${output##*run: }
		${advised/URL/archive}
		prints <(seq 3) sc-catchup t --payload
		sc-seal t
		sc-log check --levels t
	done
	run -66 sc-log read other
	[[ $output == *'create it with: sc-log create other' ]]
}

@test "check: shipped and uploaded rows count as archived" {
	old_log
	run -2 sc-log check t --max-unarchived 10m
	[[ $output == *'1 row unarchived for up to 2h (limit 10m); no archive yet'* ]]
	sc-seal t --archive archive --age none --ship none
	run -2 sc-log check t --max-unarchived 10m
	sc-seal t --archive archive --age none --ship
	run -0 sc-log check t --max-unarchived 10m
	[[ $output == *'all rows are archived'* ]]
	seq 2 | sc-log append -q t
	sc-log check t --max-unarchived 10m --json | jq -e '.status == "ok" and .unarchived_rows == 2'
	# Another archive has none of them.
	mkdir other
	cp t/archive.state saved
	sc-seal t --archive other --age none --new-archive
	cp saved t/archive.state
	sc-seal t --force --archive none
	run -2 sc-log check t --max-unarchived 10m
	sc-seal t --archive other
	rm t/archive.state
	run -0 sc-log check t --max-unarchived 1ms
	echo x >t/archive.json
	run -3 sc-log check t
}

@test "check: a loss in the archive is critical until it is accepted" {
	old_log
	sc-seal t --archive archive --keep-local 1h
	rm archive/t/sealed/*
	run -65 sc-seal t --archive archive --check-archive
	run -2 sc-log check t
	[[ $output == *'the archive has lost rows'* ]]
	sc-seal t --archive archive --accept-loss
	sc-log check t
}

@test "check: needs no write access, and only warns without the archive" {
	local reader=()

	((EUID != 0)) || reader=(setpriv --bounding-set -dac_override)
	old_log
	sc-seal t --archive archive --age none --ship
	echo 2 | sc-log append -q t
	rm -r archive
	chmod -R a-w t
	run ! "${reader[@]}" touch t/probe
	"${reader[@]}" sc-log check t --max-unarchived 1h --json | jq -e '.status == "warning" and .unarchived_rows == 1'
}

@test "info warns about unsealed data until it is sealed" {
	yes "\"$(printf '%01000d' 0)\"" | head -n 70000 | sc-log append -q --create t
	run -0 --separate-stderr sc-log info t
	[[ $stderr == *'unsealed data'* ]]
	sc-seal t
	run -0 --separate-stderr sc-log info t
	[[ -z $stderr ]]
}

@test "sc-capture: metrics are updated while the feed is silent, and hold no secret" {
	feed text 1 text 2
	start capture sc-capture "$url?key=secret" --map 'select(. == 1)' --metrics-file a.prom --metrics-interval 20ms
	wait_for metric a.prom sc_capture_messages_total 2
	cp a.prom before
	has before 'sc_capture_rows_total{name="a"} 1'
	metric before sc_capture_connected 1
	metric before sc_capture_last_row_timestamp_seconds '[0-9]\{10\}\....'
	wait_for differs before a.prom
	run -1 grep secret a.prom
	run -75 sc-capture "$url" --metrics-file a.prom
	stop capture
	metric a.prom sc_capture_running 0
	metric a.prom sc_capture_failed 0
	run ! sc-capture "$url" --map '(' --metrics-file a.prom
	metric a.prom sc_capture_failed 1
}

@test "sc-capture: metrics are updated while the output is blocked, and survive a missing directory" {
	local pipe

	mkdir m
	mkfifo full
	exec {pipe}<>full
	feed text 1
	start capture sh -c 'exec "$@" >full' - sc-capture "$url" --map 'range(200) | "x" * 50000' \
		--metrics-file m/a.prom --metrics-interval 20ms
	wait_for metric m/a.prom sc_capture_output_blocked 1
	mv m gone
	wait_for has capture.err "cannot write metrics file 'm/a.prom'"
	mkdir m
	wait_for metric m/a.prom sc_capture_output_blocked 1
	stop capture KILL
	exec {pipe}>&-
}

@test "sc-seal: metrics show each log's result" {
	old_log
	sc-seal t --dry-run --metrics-file s.prom
	[[ ! -e s.prom ]]
	run -78 sc-seal t --metrics-file none/s.prom
	run -78 sc-seal t --metrics-file archive
	run -66 sc-seal missing t --metrics-file s.prom
	has s.prom 'sc_seal_failed{name="s",log="missing"} 1'
	has s.prom 'sc_seal_failed{name="s",log="t"} 0'
	run -1 grep archive s.prom
	SC_DUCKDB=$PWD/none.so run ! sc-seal t --table --metrics-file s.prom
	metric s.prom sc_seal_table_failed 1
	metric s.prom sc_seal_failed 0
}

@test "sc-seal --watch: metrics follow a failure and the recovery" {
	old_log
	start seal sc-seal t --watch --interval 20ms --archive "file://$PWD/later" --metrics-file s.prom
	wait_for metric s.prom sc_seal_failed 1
	metric s.prom sc_seal_unarchived_rows 1
	mkdir later
	wait_for metric s.prom sc_seal_failed 0
	metric s.prom sc_seal_unarchived_rows 0
}
