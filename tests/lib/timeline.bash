# shellcheck shell=bash
# A log with a known history, for the tests of the status page's timeline.
# shellcheck disable=SC2154 # clock.bash sets with_clock

load "$SC_TESTS/interop/clock"

# The time since boot advances too, and first, or a capture would see a correction of the wall clock.
skip_hours() {
	PYTHONPATH=$SC_TESTS/fault python3 -B -c "from clock import BOOTTIME, WALL, Clock
for which in BOOTTIME, WALL: Clock('.', which).advance($1 * 3600)"
}

has_row() { [[ $(sc-log tail -n 1 month) == *"\"n\":$1}"* ]]; }

# receive HOURS N: that much later, the capture receives the message N.
receive() {
	skip_hours "$1"
	touch "send$2"
	wait_for has_row "$2"
}

seal_month() { "${with_clock[@]}" sc-seal month --force "$@"; }

# It allows a moment for the messages of other channels that are still under way.
has_heard_last_row() {
	local heard_us

	heard_us=$(grep -aoP '"heard_us":\K\d+' month/.status/capture) || return
	((heard_us > $(od -An -td8 -N8 clock) - 1000000))
}

# A capture that stopped normally would count the last skipped hours as a suspension.
kill_capture() {
	wait_for has_heard_last_row
	stop capture KILL
}

# record_month [SEAL_OPTION...]: the log "month", whose capture is left running.
#     20 days ago           the first capture starts
#     15 to 14 days ago     the rows around offset 3, which has a segment of its own
#     10 to 8 days ago      an outage
#     12 to 9 hours ago     an outage
#     3 hours ago           a gap
record_month() {
	local steps=() capture n

	for n in 1 2 3 4 5 next 6 7 next 8 9 20; do
		if [[ $n == next ]]; then
			steps+=(next)
		else
			steps+=(run "until [ -e send$n ] || [ ! -e feed.out ]; do sleep 0.02; done" text "{\"n\":$n}")
		fi
	done
	start feed "$SC_TESTS/lib/peer.py" "${steps[@]}"
	wait_for test -s feed.out
	shift_clock $((-20 * 86400))
	# A timer that fired between a skip and its message would extend the first outage, or take that message's report.
	stop_clock
	# No ping is answered in the skipped hours, so with pings they would be part of the next outage.
	capture=("${with_clock[@]}" sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --log month --sequence .n --ping none)
	start capture "${capture[@]}"
	receive 0 1
	receive 120 2
	seal_month "$@"
	receive 12 3
	seal_month "$@"
	receive 12 4
	seal_month "$@"
	receive 96 5
	kill_capture
	skip_hours 48
	start capture "${capture[@]}"
	receive 0 6
	receive 180 7
	kill_capture
	skip_hours 3
	start capture "${capture[@]}"
	receive 0 8
	receive 6 9
	receive 0 20
}
