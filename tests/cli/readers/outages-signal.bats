#!/usr/bin/env bats
# A replay that a signal ends warns of the outages among the rows that it has printed, and of no others.
# shellcheck disable=SC2154,SC2016 # the library sets ended; the commands are expanded by their own shell

load ../../lib/common
load ../../interop/s3mock

# A paced replay prints rows 1 to 4 at once, and then waits for a day. Outages precede rows 3, 5 and 6.
setup() {
	sc_setup
	for row in 1:0 2:1 3:2 4:3 5:86400000 6:86400009; do
		echo "[${row%:*},$((1700000000000000 + 1000 * ${row#*:})),${row%:*}]"
	done | sc-log append -q --create --mirror t
	PYTHONPATH=$SC_TESTS/books python3 -B - <<-'END'
		from recorders import outage_line
		periods = {3: (0.0012, 0.0018), 5: (0.0025, 86399), 6: (86400.002, 86400.008)}
		open("t/outages.jsonl", "wb").writelines(outage_line("disconnect", *times, offset) for offset, times in periods.items())
	END
}
teardown() { sc_teardown; }

interrupt() { # TEXT COMMAND...: once it has printed TEXT
	start replay "${@:2}"
	wait_for has replay.out "$1"
	stop replay
	cat replay.err
	[[ $ended == 143 ]]
}
warns_of() { [[ $(grep -c "0 gaps and $1 in this range" replay.err) == 1 ]]; }

@test "a log and its archive" {
	s3_mock
	mkdir -p s3/bucket
	sc-seal -q t --force --archive s3://bucket/logs
	for source in t s3://bucket/logs/t; do
		interrupt '4]' sc-catchup "$source" --speed 1x
		warns_of '1 outage'
	done
	interrupt '4]' sc-catchup t --speed 1x --from 4 --contiguous
	[[ ! -s replay.err ]]
}

@test "rows that wait for a command do not count, and a follower does not warn again" {
	set -- --contiguous --exec-timeout 1m --exec 'cat; [ $SC_OFFSET != 4 ] || exec sleep 60'
	interrupt '4]' sc-log read t "$@"
	warns_of '1 outage'
	interrupt '6]' sc-log read t --follow --contiguous
	[[ $(grep -c 'before offset' replay.err) == 3 && $(wc -l <replay.err) == 3 ]]
}

@test "--fill counts the periods that it has passed, and the status is the signal's" {
	echo '[1,1600000000000000,0]' | sc-log append -q --create --mirror other
	interrupt '4]' sc-catchup t --fill other --speed 1x --contiguous
	has replay.err 'has 1 missed and 0 unconfirmed'
}
