# A machine without a clock battery boots with an old time, and its capture connects before the clock is corrected.
# The hours without power must lie inside an outage. The capture's clocks stand still between the test's changes.
# shellcheck disable=SC2154 # clock.bash sets with_clock

load ../../lib/common
load ../../interop/clock

setup() {
	sc_setup
	preload_clock
	now=$(date +%s) row=0
	set_clocks -8 0
	record first-boot
	stop capture
}

teardown() { sc_teardown; }

# set_clocks HOURS UPTIME_S [SECONDS]: the wall clock is that far from the start of the test.
set_clocks() {
	python3 -c 'import os, struct, sys
wall, uptime = (int(word) * 10**6 for word in sys.argv[1:])
os.write(os.open("clock", os.O_WRONLY | os.O_CREAT), struct.pack("4q", wall, 0, 0, uptime + 1))' \
		$((now + $1 * 3600 + ${3:-0})) "$2"
}

# record BOOT_ID [OPTION]...
record() {
	: >feed
	start capture "${with_clock[@]}" SC_BOOT_ID="$1" sc-capture --log t --source-cmd 'exec tail -n +1 -s 0.01 -f feed' "${@:2}"
	receive
}

receive() {
	echo "{\"n\":$((row += 1))}" >>feed
	wait_for has_row
}

has_row() { [[ $(sc-log tail -n 1 t) == "[$row,"* ]]; }

finish() {
	receive
	stop capture
}

# Whether one outage covers the time from seven hours ago to one hour ago.
covers_dark_hours() {
	jq -se --argjson now "$now" 'def seconds: sub("\\.\\d+"; "") | fromdate;
		any(.[]; (.began | seconds) < $now - 7 * 3600 and (.ended | seconds) > $now - 3600)' t/outages.jsonl
}

@test "the hours without power lie inside an outage, at which a script resets only once" {
	start script sc-log read t --from 2 --follow --outages
	set_clocks -8 20 20
	record second-boot
	wait_for has script.out '[2,'
	set_clocks 0 30
	finish
	covers_dark_hours
	[[ $(sc-catchup t --since 6h --until 2h --outages) == *sc_outage* ]]
	sc-log info --json t | jq -e '[.. | objects | select(has("percent")).percent] | length > 0 and all(. < 1)'
	wait_for has script.out '[3,'
	[[ $(jq -c 'objects | .sc_outage.continued // false' script.out | uniq | xargs) == 'false true' ]]
	[[ $(jq -c 'objects | select(.sc_outage.continued | not)' script.out | wc -l) == 1 ]]
	[[ $(sc-log read t --from 2 --outages | grep -c sc_outage) == 1 ]]
}

@test "the old clock is behind the last row" {
	set_clocks -100 20
	record second-boot
	set_clocks 0 30
	finish
	covers_dark_hours
}

@test "the capture has restarted since the boot" {
	set_clocks -8 20 20
	record second-boot
	stop capture
	set_clocks -8 40 40
	record second-boot
	set_clocks 0 50
	finish
	covers_dark_hours
}

@test "the capture is stopped just after the correction" {
	set_clocks -8 20 20
	record second-boot
	stop capture STOP
	set_clocks 0 30
	kill -TERM "${sc_pids[capture]}"
	stop capture CONT
	await capture
	record second-boot
	finish
	covers_dark_hours
}

@test "a virtual machine was paused, and has never rebooted" {
	set_clocks -8 20 20
	record first-boot
	set_clocks 0 30
	finish
	covers_dark_hours
}

@test "a report of an earlier release, which names the first boot, is still read" {
	sed -i 's/"heard_us"/"first_boot":7,&/' t/.status/capture
	has t/.status/capture first_boot
	set_clocks -7 20 20
	record first-boot
	finish
	jq -se --argjson now "$now" 'last.began | sub("\\.\\d+"; "") | fromdate == $now - 8 * 3600' t/outages.jsonl
}

@test "a step after an hour is no outage, nor is a suspension that the connection survives" {
	set_clocks -8 20 20
	record second-boot
	set_clocks -6 $((2 * 3600 + 20)) 20
	receive
	set_clocks 0 $((2 * 3600 + 30))
	finish
	run -1 covers_dark_hours
	jq -se --argjson now "$now" 'all(.[]; (.ended | sub("\\.\\d+"; "") | fromdate) < $now - 7 * 3600)' t/outages.jsonl
}
