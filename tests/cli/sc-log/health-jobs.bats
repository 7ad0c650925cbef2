#!/usr/bin/env bats
# sc-log check and info judge sealing, archiving and consumers by their present state, at two levels.
# A killed or failing job is critical within two minutes, and until it succeeds.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../interop/clock

setup() {
	sc_setup
	mkdir A
	rows
}

teardown() { sc_teardown; }

rows() { seq 5 | sc-log append -q --create t; }

# verdict SECONDS LEVEL KINDS: that much later, the status and the problems.
verdict() {
	shift_clock "$1"
	run "-$2" "${with_clock[@]}" sc-log check t --levels --json
	echo "$output"
	"${with_clock[@]}" sc-log info t --json | jq -e --argjson check "$output" --arg kinds "$3" \
		'.health == $check.status and .problems == $check.problems and ($check.failed | join(" ")) == $kinds'
}

follow_advice() { eval "$(jq -r '.problems[0].reason | sub(".*run: "; "")' <<<"$output")"; }
consumer() { sc-log info t --json | jq -e ".consumers[0] | $1"; }

kill_at_rename() { run -137 env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="rename:1:0:$PWD/$1:killed" \
	ASAN_OPTIONS=verify_asan_link_order=0 "${@:2}"; }

shipped_rows() { sc-catchup A/t | wc -l; }

@test "after a failed shipment, the advised command ships" {
	sc-seal t -A A --ship
	rows
	run -74 env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="sync:1+:5:$PWD/A:failed" \
		ASAN_OPTIONS=verify_asan_link_order=0 sc-seal t -A A --ship
	verdict 0 2 maintenance
	follow_advice
	verdict 0 0 ''
	[[ $(shipped_rows) == 10 ]]
}

# bats test_tags=release
@test "so does the one after a shipment that was killed" {
	sc-seal t -A A --ship
	rows
	run -137 env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="sync:1:0:$PWD/A:killed" \
		ASAN_OPTIONS=verify_asan_link_order=0 sc-seal t -A A --ship
	verdict 120 2 maintenance
	follow_advice
	[[ $(shipped_rows) == 10 ]]
}

# bats test_tags=release
@test "so does the one after a shipment that failed at its start" {
	local wrong=(sc-seal t -A A --ship --metrics-file missing/metrics)

	sc-seal t -A A --ship
	rows
	run ! "${wrong[@]}"
	shift_clock 700
	run ! "${with_clock[@]}" "${wrong[@]}"
	verdict 700 2 maintenance
	follow_advice
	[[ $(shipped_rows) == 10 ]]
}

# bats test_tags=release
@test "after a run has failed at its table, the advised command ships and builds it" {
	sc-seal t -A A --ship --force
	SC_DUCKDB=/missing run ! sc-seal t -A A --ship --table
	shift_clock 700
	SC_DUCKDB=/missing run ! "${with_clock[@]}" sc-seal t -A A --ship --table
	rows
	verdict 700 2 maintenance
	follow_advice
	[[ $(shipped_rows) == 10 && -e t/table.json ]]
}

@test "after the death of a server's sc-seal, the first advice repeats all its jobs" {
	mkdir own
	cp "$SC_BUILD"/bin/sc-{serve,seal} own
	PATH=$PWD/own:$PATH serve server t --maintain --archive A --ship
	wait_for test -d A/t/journal
	# Its next sc-seal must not succeed, and so clear the failure.
	rm own/sc-seal
	ln -s "$(type -P false)" own/sc-seal
	pkill -KILL -P "$pid" -x sc-seal
	wait_for jq -e '.failing > 0' t/.status/maintenance
	stop server KILL
	run -2 sc-log check t --levels --json
	[[ $output == *'--archive '* && $output != *'--ship none'* ]]
}

@test "the advice does not ship for a job with --ship none, even after an earlier shipment has failed" {
	local failing=(env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="sync:1+:5:$PWD/A:failed" ASAN_OPTIONS=verify_asan_link_order=0)

	sc-seal t -A A --ship
	rows
	run -74 "${failing[@]}" sc-seal t -A A --ship
	sc-seal t -A A --ship
	rows
	run -74 "${failing[@]}" sc-seal t -A A --force --ship none
	verdict 0 2 maintenance
	[[ $output == *'--archive '*' --ship none'* ]]
}

@test "only a run that uses the archive clears its failure" {
	sc-seal t --force -A A
	rows
	run -74 env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="rename:1+:5:$PWD/A:failed" \
		ASAN_OPTIONS=verify_asan_link_order=0 sc-seal t --force -A A
	sc-seal t --archive none
	verdict 0 2 maintenance
	follow_advice
	verdict 0 0 ''
	[[ ! -e t/.status/maintenance ]]
}

@test "a killed sc-seal is a failure of its jobs, unless a reboot has cut it off" {
	sc-seal t --force -A A
	rows
	kill_at_rename A sc-seal t --force -A A
	verdict 90 2 maintenance
	sc-seal t --archive none
	verdict 0 2 maintenance
	follow_advice
	rows
	SC_BOOT_ID=earlier kill_at_rename A sc-seal t --force -A A
	verdict 90 0 ''
}

@test "a run that skips the table does not clear its failure" {
	sc-seal t --force --table || skip 'needs DuckDB'
	rows
	SC_DUCKDB=/missing run ! sc-seal t --force --table
	shift_clock 700
	SC_DUCKDB=/missing run ! "${with_clock[@]}" sc-seal t --table
	sc-seal t --no-table
	verdict 0 2 maintenance
	follow_advice
	verdict 0 0 ''
}

# bats test_tags=release
@test "a table's failure is cleared although the archive's table was completed before it" {
	sc-seal t --force -A A --table || skip 'needs DuckDB'
	rows
	run -74 env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="write:1+:28:$PWD/t/metadata:failed" \
		ASAN_OPTIONS=verify_asan_link_order=0 sc-seal t --force -A A
	[[ $(jq -c '[.local.rows, .archive.rows]' t/table.json) == '[5,10]' ]]
	verdict 0 2 maintenance
	follow_advice
	verdict 0 0 ''
}

@test "a run that has to restore log.json also clears the failure of a killed one" {
	sc-seal t --force -A A
	rows
	kill_at_rename A sc-seal t --force -A A
	rm t/log.json
	sc-seal t -A A --scrub 0
	verdict 90 0 ''
}

@test "an archive that is a day behind is a warning, and sc-seal says what waits" {
	run -0 sc-seal t -A A --ship none -d
	[[ $output == *'5 rows wait to be sealed'*'5m old'*--force* ]]
	run -0 sc-seal t -A A
	[[ -z $output ]]
	sc-seal t -A A --force
	rows
	TERM=dumb script -qec 'sc-seal t --force --archive none' /dev/null </dev/null | grep '5 rows wait to be archived'
	sc-seal t --archive none -v 2>&1 | grep '5 rows wait to be archived'
	verdict $((25 * 3600)) 0 ''
	verdict $((27 * 3600)) 1 max-unarchived
	follow_advice
	verdict $((27 * 3600)) 0 ''
}

@test "a failed consumer is critical until it makes progress or is retired" {
	run -1 sc-log read t -c c --name "o'clock job" --exec 'false secret'
	verdict 0 2 consumer
	[[ $output == *'status 1'* && $output != *secret* ]]
	follow_advice
	verdict 9999 0 ''
	run -1 sc-catchup t -c c --name job --exec false
	sc-log info t | grep '^consumer  *job: failed, at offset 0, 5 rows'
	start job sc-log read t -f -c c --name job --exec 'touch began; until [ -e go ]; do sleep 0.02; done'
	wait_for test -e began
	run -2 sc-log check t
	run -75 sc-log retire t --consumer job
	touch go
	wait_for consumer '.state == "running" and .lag_rows == 0'
	stop job
	verdict 9999 0 ''
	run -66 sc-log retire t --consumer other
	run -64 sc-log retire t --consumer ''
	sc-log retire t --consumer job --json | jq -e .changed
	rows
}

@test "a consumer that cannot resume, or is killed at every start, has failed" {
	echo 99 >c
	run -79 sc-log read t -c c --name job
	consumer '.state == "failed"'
	echo 0 >c
	sc-log read t -c c --name job -n 1 >/dev/null
	sc-log check t
	for _ in 1 2 3; do
		run -137 sc-log read t -c c --name job --exec 'kill -9 $PPID'
	done
	verdict 0 2 consumer
}

@test "lag is a warning, by the limit that the name selects" {
	for limit in job:300 job-hourly:5400 job-daily:93600; do
		sc-log read t -c "$limit" --name "${limit%:*}" -n 1 >/dev/null
		verdict $((${limit#*:} - 120)) 0 ''
		verdict $((${limit#*:} + 1)) 1 consumer
		follow_advice
	done
}

@test "set-aside data is critical until its file is empty" {
	echo '{"time":"2026-01-01T00:00:00Z","reason":"x","message":1}' >t/refused.jsonl
	verdict 99999 2 refused
	: >t/refused.jsonl
	run -1 sc-log read t -c c --name job --exec false --exec-skip skipped
	sc-log read t -c c --name job --exec true
	verdict 99999 2 set-aside
	mv skipped handled
	verdict 0 1 set-aside
	verdict 3700 0 ''
	sc-log create u
	run -1 sc-log check . --levels
	[[ ${lines[0]} == 'WARNING: '*'the worst is t | ok=1 critical=0 unknown=0 warning=1' ]]
}

@test "the disk of a directory archive needs space and inodes" {
	local mounts=$SC_TESTS/lib/own-mounts.sh

	[[ $("$mounts" readlink /proc/self/ns/mnt) != "$(readlink /proc/self/ns/mnt)" ]] ||
		skip "cannot create a mount namespace"
	# shellcheck disable=SC2016 # for the shell in the namespace
	run -0 "$mounts" sh -c 'mount -t tmpfs -o size=20m,nr_inodes=100 sc-test A
		sc-seal t --force -A A
		fallocate -l 19600K A/x
		sc-log check t
		rm A/x
		touch $(seq -f A/x%.0f 100) 2>/dev/null
		sc-log check t
		rm A/x*
		sc-log check t'
	[[ ${lines[0]} == CRITICAL*"archive's disk is nearly full"* && ${lines[1]} == CRITICAL*inodes* ]]
}

start_on_hung_mount() { # NAME PATTERN ARGUMENT...
	stop_clock
	start "$1" "${with_clock[@]}" "LD_PRELOAD=$SC_BUILD/fault/clock.so $SC_BUILD/fault/hang.so" "SC_HANG=$2" sc-log "${@:3}"
}

# on_hung_mount PATTERN ARGUMENT...: sc-log while these paths hang. Sets ended; the output is in hung.out and hung.err.
on_hung_mount() {
	rm -f hung.out
	start_on_hung_mount hung "$@"
	wait_for ticking 21 test -s hung.out
	ended=0
	wait "${sc_pids[hung]}" || ended=$?
}

@test "check and info report an archive that hangs, at its top or further down" {
	echo 1 | sc-log append -q --create u
	sc-seal t u --force -A A
	touch hang
	for paths in "$PWD/A*" "$PWD/A/t/*"; do
		on_hung_mount "$paths" info t --json
		[[ $ended == 0 ]]
		jq -e '.rows == 5 and .health == "unknown"' hung.out
		has hung.err 'check its mount'
		on_hung_mount "$paths" check t --levels
		[[ $ended == 3 ]]
		has hung.out 'UNKNOWN: t: the archive does not respond, check its mount'
	done
	run -1 sc-catchup u -c c --name job --exec false
	on_hung_mount "$PWD/A*" check . --levels --json
	[[ $ended == 2 ]]
	jq -se 'map(.status) == ["unknown", "critical"] and all(.message | test("does not respond"))' hung.out
}

# seal_fails SECONDS ARGUMENT...: that much later.
seal_fails() {
	shift_clock "$1"
	run ! "${with_clock[@]}" sc-seal "${@:2}"
}

@test "an sc-seal that cannot start is critical after a minute" {
	sc-seal t --force -A A
	for arguments in 't -A s3:bucket' 't --jump 1' '. --keep-local 7x' 't -A A --metrics-file none/s.prom' 't ./t'; do
		read -ra words <<<"$arguments"
		seal_fails 0 "${words[@]}"
		verdict 0 0 ''
		verdict 61 2 maintenance
		seal_fails 90 "${words[@]}"
		verdict 9999 2 maintenance
		seal_fails 700 "${words[@]}"
		verdict 9999 2 maintenance
		follow_advice
		[[ ! -e t/.status/maintenance ]]
	done
	seal_fails 0 t --jump 1 --dry-run
	[[ ! -e t/.status/maintenance ]]
	seal_fails 0 --watch t missing
	verdict 9999 2 maintenance
	seal_fails 90 --watch t missing
	verdict 90 2 maintenance
}

@test "wrong arguments raise no alarm at a terminal, but do from cron until the same job succeeds" {
	sc-seal t --force -A A
	for typo in 'sc-seal t --jump 1' 'sc-seal t -A B 2>errors' 'sc-seal t -A B </dev/null'; do
		TERM=dumb run ! script -qec "$typo" /dev/null </dev/null
		verdict 9999 0 ''
	done
	seal_fails 0 t -A B
	sc-seal t --archive none
	verdict 61 2 maintenance
	follow_advice
	verdict 9999 0 ''
}

@test "a backup that a job has tried to archive can become healthy without taking the archive over" {
	sc-seal t --force -A A
	mv t original
	sc-log backup original t
	seal_fails 0 t -A A
	seal_fails 700 t -A A
	verdict 700 2 maintenance
	follow_advice
	verdict 700 0 ''
}

# retries_in_vain COMMAND...: a job that is still retrying after a minute has failed, until it finishes a row.
retries_in_vain() {
	stop_clock
	start job "${with_clock[@]}" "$@" --from 1 --name job --exec 'test -e go' --exec-retries 9999
	wait_for ticking 1 has job.err 'retry 3 of'
	sc-log check t --levels
	wait_for ticking 10 consumer '.state == "failed"'
	run -2 sc-log check t --levels
	[[ $output == *'its command keeps failing'* ]]
	touch go
	wait_for ticking 10 consumer '.state == "running" and .lag_rows == 0'
	sc-log check t --levels
}

@test "a local consumer whose retries keep failing is critical" {
	retries_in_vain sc-log read t -f
}

# bats test_tags=release
@test "an sc-sub whose retries keep failing is critical" {
	serve server t
	retries_in_vain sc-sub "ws://127.0.0.1:$port/t"
}

@test "a command that hangs is a delay, and with --exec-timeout a failure" {
	start job sc-log read t --name job --exec 'touch began; until [ -e go ]; do sleep 0.1; done'
	wait_for test -e began
	verdict 400 1 consumer
	[[ $output == *--exec-timeout* ]]
	touch go
	await job
	run -1 sc-log read t --name job --exec 'exec sleep 999' --exec-timeout 50ms
	verdict 0 2 consumer
}

# bats test_tags=release
@test "an sc-seal that cannot start does not hide one that was killed" {
	sc-seal t --force -A A
	rows
	kill_at_rename A sc-seal t --force -A A
	seal_fails 90 t --jump 1
	verdict 90 2 maintenance
}

# suspend_job NAME KIND: it is a critical problem of this kind until it continues.
suspend_job() {
	is_reported() { [[ $(sc-log check t) == *'is suspended; continue it'* ]]; }
	kill -STOP "${sc_pids[$1]}"
	wait_for is_reported
	verdict 0 2 "$2"
	kill -CONT "${sc_pids[$1]}"
	verdict 0 0 ''
}

@test "a suspended watcher, consumer or server of a consumer is critical until it continues" {
	start watcher sc-seal t --watch --interval 1h --metrics-file s.prom
	wait_for grep -qs '^sc_' s.prom
	suspend_job watcher maintenance
	start job sc-log read t -f -c c --start earliest --name job
	wait_for consumer '.state == "running" and .lag_rows == 0'
	suspend_job job consumer
	stop job
	serve server t
	start job sc-sub "ws://127.0.0.1:$port/t" --from 1 --name job
	wait_for consumer '.state == "running" and .lag_rows == 0'
	suspend_job server consumer
}

# fails_to_start COMMAND...: the job fails with a cursor that cannot be opened or is refused, but not with a busy one.
fails_to_start() {
	mkdir -p directory
	echo x >invalid
	echo 99 >ahead
	"$@" --name job -c c --start earliest
	for cursor in directory invalid ahead; do
		run ! "$@" --name job -c "$cursor"
		wait_for consumer '.state == "failed" and .finished_offset == 5'
		run -2 sc-log check t --levels
		"$@" --name job -c c
		wait_for consumer '.state == "stopped"'
	done
	run -75 flock c.lock "$@" --name job -c c
	sc-log check t --levels
}

@test "a local consumer that cannot start has failed" {
	fails_to_start sc-log read t
	fails_to_start sc-catchup t
}

# bats test_tags=release
@test "an sc-sub that cannot start has failed" {
	serve server t
	fails_to_start sc-sub "ws://127.0.0.1:$port/t" --until-end
}

@test "a run that cannot start leaves the report of a working one alone" {
	serve server t
	start job sc-log read t -f -c c --start earliest --name job
	wait_for consumer '.finished_offset == 5'
	echo 99 >ahead
	run -79 sc-log read t -c ahead --name job
	run -79 sc-sub "ws://127.0.0.1:$port/t" -c ahead --name job
	consumer '.state == "running"'
}

@test "a server's death is a failure although its last thread outlives its sc-seal" {
	start server python3 -c 'if True:
		import ctypes, os, subprocess, threading, time
		child = subprocess.Popen(["sc-seal", "t", "--watch", f"--supervisor={os.getpid()}"])
		threading.Thread(target=lambda: os._exit(child.wait())).start()
		while child.returncode is None and not os.path.exists("t/.status/maintenance"):
			time.sleep(0.02)
		ctypes.CDLL(None).pthread_exit(None)'
	wait "${sc_pids[server]}" || :
	verdict 90 2 maintenance
}
