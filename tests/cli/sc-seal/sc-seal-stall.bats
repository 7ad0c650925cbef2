#!/usr/bin/env bats
# An archive that hangs is reported, and delays neither other logs nor its own log's sealing.
# shellcheck disable=SC2154

load ../../lib/common
load ../../interop/s3mock
load ../../interop/clock
load seal
setup() { seal_setup; }
teardown() { sc_teardown; }

# bad_link OPTION...: later commands reach S3 through it.
bad_link() {
	peer link python3 "$SC_TESTS/fault/bad_link.py" "$@"
	export AWS_ENDPOINT_URL=http://127.0.0.1:$port
}

# hanging NAME PATTERN OPTION...: starts an sc-seal for which these paths block while ./hang exists.
hanging() { start "$1" env LD_PRELOAD="$SC_BUILD/fault/hang.so" SC_HANG="$2" sc-seal "${@:3}"; }

note() { echo "# $1: $(((${EPOCHREALTIME/./} - begun) / 1000)) ms" >&3; }

# bats test_tags=release
@test "200 logs are sealed and shipped while one archive hangs" {
	all() { [[ $(compgen -G "$1" | wc -l) -eq $2 ]]; }
	s3_mock
	new_logs 0
	sc-seal data/0 -A s3://bucket --ship none
	new_logs {1..199}
	sc-seal data/[1-9]* -A ar --ship none
	bad_link
	begun=${EPOCHREALTIME/./}
	SC_SEAL_OPTIONS='--interval 1h --force' serve server --dir data --maintain --ship
	wait_for all 'ar/*/sealed/*.zst' 199
	note 'sealed and uploaded'
	wait_for failing '["0"]'
	note 'stall reported'
	wait_for sealed 0 3
	get metrics | grep -Fx 'sc_stream_maintenance_failing{stream="0"} 1'
	has server.err "log 'data/0': 's3://bucket' has not responded"
	get stats | grep -F "'s3://bucket' has not responded"
	for name in {1..199}; do sc-log append -q "data/$name" <<<4; done
	begun=${EPOCHREALTIME/./}
	wait_for all 'ar/*/journal/*4.blocks' 199
	note 'shipped after the last append'
	failing '["0"]'

	# The way out of a dead archive works while the watcher waits for it.
	sc-seal data/0 -A ar --new-archive
	wait_for failing '[]'
	add 0 4 4
	wait_for archived 0 4
}

@test "a hung mount: local sealing, metrics, and recovery without a hole" {
	new_logs a b
	hanging w "$PWD/ar/a/*" --watch data -A ar --ship 50ms --interval 1h --metrics-file m.prom
	wait_for archived a 3
	wait_for gauge failed a 0
	touch hang
	add a 4 5
	wait_for gauge stalled a 1
	gauge failed a 1
	gauge failed b 0
	add a 6 6
	add b 4 6
	wait_for archived b 6
	kill -HUP "$pid"
	wait_for sealed a 6
	add a 7 7
	rm hang
	wait_for archived a 7
	wait_for gauge failed a 0
	prints <(sc-log read data/a) sc-catchup ar/a
	[[ $(grep -c warning w.err) -eq 1 ]]
}

@test "a mount that hangs at the sync before a deletion is reported, and delays no other log" {
	new_logs a b
	sc-seal data -A ar --force
	add a 4 4
	sc-seal data -A ar --force
	touch hang
	hanging w "$PWD/ar/a/sealed/" --watch data -A ar --ship 50ms --keep-rows 1 --metrics-file m.prom
	wait_for gauge stalled a 1
	add b 4 6
	wait_for archived b 6
	sealed a 3
	rm hang
	wait_for eval '! sealed a 3'
}

@test "a watcher that hangs on a mount lets go of a log that is borrowed or replaced" {
	new_logs a b
	mkdir new
	sc-seal data -A ar
	touch hang
	hanging w "$PWD/ar*" --watch data/a data/b --supervisor="$BASHPID" --interval 50ms --ship 50ms --age 1ms
	wait_for lines w.err 2
	hanging run "$PWD/ar*" data/a -A new --new-archive
	mv data/b gone
	new_logs b
	await run
	[[ $ended -eq 0 ]]
	add a 4 4
	wait_for archived a 4 new
	wait_for sealed b 3
	run -1 grep 'replaced by another log' w.err
	rm hang
	add a 5 5
	wait_for archived a 5 new
	has data/a/archive.json /new/a
	[[ ! -e data/b/archive.json ]]
	stop w KILL # the abandoned rounds have leaked their buffers
}

@test "a single run finishes the other logs, reports in order, and obeys a limit recorded meanwhile" {
	new_logs a b c
	mkdir ar/b-old
	sc-seal data/a -A ar --force
	add a 4 4
	sc-seal data/b -A ar/b-old
	touch hang
	hanging run "$PWD/ar/[ab]*" data -A ar --force --json --metrics-file m.prom --keep-rows 1 --keep-archive 1B
	wait_for archived c 3
	wait_for gauge failed c 0
	sc-seal data/c
	wait_for gauge stalled a 1
	gives_up sc-seal data/a
	sealed a 4
	wait_for has run.err "/ar/b-old/b' has not responded"
	[[ ! -s run.out ]]
	sc-log migrate data/a --keep-local forever --keep-archive forever
	rm hang
	await run
	[[ $ended -eq 66 ]]
	jq -se 'map([.log, .ok]) == [["data/a", true], ["data/b", false], ["data/c", true]]' run.out
	gauge stalled a 0
	sealed a 3
	archived a 4
}

@test "a single run gives up the order if it lacks descriptors, or is stopped" {
	new_logs {a..h}
	touch hang
	ulimit -n 64
	hanging run "$PWD/ar/a/*" data -A ar --force --json --metrics-file m.prom
	wait_for archived e 3
	# The lock makes the last logs finish after the metrics of the stall were written.
	exec {lock}>ar/.sc-lock
	flock "$lock"
	wait_for gauge stalled a 1
	flock -u "$lock"
	wait_for gauge failed h 0
	stop run
	[[ $ended -eq 143 ]]
	jq -se 'length == 7 and all(.ok)' run.out
}

@test "table updates that hang on their archives delay no other table" {
	new_logs a b c d e f
	touch hang
	hanging w "$PWD/ar/[a-e]/metadata/*" --watch data -A ar --force --table --metrics-file m.prom
	rows() { sc-log info --json "data/$1" | jq -e '.table.archive.rows == 3'; }
	wait_for rows f
	wait_for gauge stalled e 1
	rm hang
	wait_for rows e
	wait_for gauge stalled e 0
}

@test "a slow upload is no stall" {
	s3_mock
	bad_link --to "${AWS_ENDPOINT_URL##*:}" --rate 200000
	sc-log create data/a
	head -c 2000000 /dev/urandom | base64 | sed 's/.*/"&"/' | sc-log append -q data/a
	run -0 sc-seal data/a --force -A s3://bucket
	[[ -z $output ]]
}
