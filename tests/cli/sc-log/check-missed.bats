#!/usr/bin/env bats
# sc-log check --max-missed, on real captures and on outages that are written into the past. healthy-jobs has the look-alikes.
# It fails a feed that keeps failing, but not a reboot, an upgrade, regular reconnects or a requested replay.
# shellcheck disable=SC2154 # bats and the library set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/clock

setup() { sc_setup; }
teardown() { sc_teardown; }

# A capture that stays connected.
record() {
	start capture sc-capture -q --log "${1:-t}" --source-cmd 'echo {}; exec sleep 999'
	wait_for info "${1:-t}" '.rows == 1 and .recorded != null and all(.outages[]; .kind != "open")'
}

outage() { python3 -B "$SC_TESTS/lib/outages.py" add t "$@"; }
info() { sc-log info "$1" --json | jq -en "input | $2"; }
check() { "${with_clock[@]}" sc-log check t --max-missed 10m "$@"; }
says() { echo "$output" && [[ $output == *"$1"* ]]; }
reports() { echo "$output" && jq -e "$1" <<<"$output"; }
missed_s() { check --json | jq '.missed_ms / 1000 | floor'; }

@test "a feed that freezes after its snapshot fails only with the limit, and the advised command gives the reason" {
	start capture sc-capture -q --log 'a log' --source-cmd 'echo {}; exec sleep 999' --idle 200ms --idle-rows --retry-wait 10ms
	wait_for info 'a log' '.rows >= 4'
	run -0 sc-log check --levels 'a log' --max-age 1m
	run -2 sc-log check --no-levels 'a log' --max-age 1m --max-missed 300ms --json
	reports '.failed == ["max-missed"] and .problems[0].kind == "max-missed" and .missed_ms > 300'
	run -0 eval "$(jq -r '.problems[0].reason | sub(".*run: "; "")' <<<"$output")"
	says ' missed'
	says 'disconnect'
}

@test "it is critical while outages cover most of the last ten minutes, then a warning, and over within the hour" {
	record
	outage disconnect 930 0
	run -2 check --levels
	says 'CRITICAL: t: outages cover 15m30s of the last hour (limit 10m), and most of the last ten minutes; '
	says "run: sc-log info $PWD/t; last row is "
	shift_clock 200
	run -2 check --levels
	shift_clock 400
	run -1 check --levels
	says 'WARNING: t: outages cover 15m30s of the last hour (limit 10m); '
	run -2 check --no-levels
	shift_clock 2900
	run -1 check --levels
	shift_clock 3100
	run -0 check --levels -q
	[[ -z $output ]]
}

@test "the missed time is that of sc-log info: overlaps count once, and a requested replay does not count" {
	record
	outage disconnect 3000 2900
	outage gap 2950 2850
	outage disconnect 2800 2000 resumed
	outage disconnect 1900 10 resumed confirmed
	run -0 check --levels --json
	info t ".recorded.last_day | .outage_ms == $(jq .missed_ms <<<"$output") and .unconfirmed_ms > 0"
	[[ $(missed_s) -ge 150 && $(missed_s) -lt 250 ]]
}

@test "only the part of an outage within the last hour counts, also if shorter ones follow its beginning" {
	record
	outage disconnect 90000 80000
	outage disconnect 9000 3200
	outage gap 8000 7000
	run -0 check --levels
	[[ $(missed_s) -gt 300 && $(missed_s) -lt 500 ]]
}

@test "an open outage counts, until the log is retired" {
	record
	stop capture
	shift_clock 660
	run -0 "${with_clock[@]}" sc-log check --levels t
	run -2 check --levels
	says 'outages cover 11m'
	sc-log retire t
	run -0 check --json
	reports 'has("missed_ms") and .missed_ms == null and (.message | contains("outages") | not)'
}

@test "a log whose outages are unknown passes, and the message says so" {
	echo '[1,1704099590000000,1]' | sc-log append -q --create --mirror t
	run -0 check
	says '; the outages of the last hour are unknown | age='
	[[ $output != *missed=* ]]
	outage disconnect 3000 0 copied
	run -0 check --json
	reports 'has("missed_ms") and .missed_ms == null and (.message | endswith("are unknown"))'
	TERM=xterm NO_COLOR=1 run -0 python3 -B "$SC_TESTS/lib/terminal.py" 80 sc-log check t --max-missed 10m
	says 'missed       unknown'
}

@test "damaged outages do not pass as none" {
	record
	outage disconnect 900 0
	sed -i '$s/disconnect/disconnecT/' t/outages.jsonl
	run -2 check --levels
	says 'line 2 is damaged'
}

@test "the figure is in the performance data, in JSON and at a terminal, but only with the option" {
	record
	outage disconnect 2000 1870
	run -0 check
	[[ $output =~ \ missed=1[3-9][0-9]\.[0-9]{3}s\;600\.000$ ]]
	run -0 check --levels
	[[ $output =~ \ missed=1[3-9][0-9]\.[0-9]{3}s\;600\.000$ ]]
	TERM=xterm NO_COLOR=1 run -0 python3 -B "$SC_TESTS/lib/terminal.py" 80 sc-log check t --max-missed 10m
	[[ $output =~ missed\ +[23]m[0-9]+s\ in\ the\ last\ hour ]]
	outage disconnect 1800 0
	for options in '' --json '--max-missed none'; do
		# shellcheck disable=SC2086 # it has several words
		run -0 sc-log check t $options
		[[ $output != *missed* && $output != *outages* ]]
	done
}

@test "sc-log info and sc-serve have no such limit" {
	record
	outage disconnect 1800 0
	run -2 check --levels
	info t '.health == "ok"'
	serve server t
	curl -fsS "http://127.0.0.1:$port/metrics" >metrics
	has metrics 'sc_stream_health{stream="t"}'
	run -1 has metrics max-missed
}

@test "in a directory, the limit applies to each log that has a capture" {
	record data/t
	echo 1 | sc-log append -q --create data/other
	(cd data && outage disconnect 1800 0)
	run -2 sc-log check --levels data --max-missed 10m
	says '1 of 2 logs healthy; the worst is t'
}

@test "a limit of an hour or more is refused, and any shorter one works" {
	record
	outage disconnect 4000 0
	for limit in 1h 1d; do
		run -64 sc-log check t --max-missed $limit
		says 'could never be exceeded'
	done
	for limit in "${output##*such as }" 3599s 0; do
		run -2 sc-log check t --max-missed "$limit"
	done
}
