#!/usr/bin/env bats
# A capture that starts while the previous one of its feed is ending waits for it.
# SC_ROUNDS sets the number of captures that follow each other.
# run: large SC_ROUNDS=50
# shellcheck disable=SC2154,SC2016 # the library sets the variables; sh expands the others

load ../../lib/common
load ../../interop/clock

setup() { sc_setup; }
teardown() { sc_teardown; }

rounds=${SC_ROUNDS:-4}
# It is slow to end, since it has to be killed. It does not outlast a capture that the teardown kills.
counter='trap "" TERM; echo $((${SC_CURSOR:-0} + 1)); exec tail --pid=$PPID -f /dev/null'
counting=(sc-capture --source-cmd "$counter" --resume . --log t)

holds() { [[ $(sc-log read "$BATS_TEST_TMPDIR/t" --payload | xargs) == "$(seq "$1" | xargs)" ]]; }
has_opened_log() { readlink "/proc/${sc_pids[$1]}/fd/"* | grep "^$BATS_TEST_TMPDIR/t/"; }

let_end() { # ROUND
	(cd "$BATS_TEST_TMPDIR/$1" && wait_for ticking 1 sc_gone "${sc_pids[c$1]}")
	await "c$1"
	((ended == 0))
}

@test "captures that follow a signal each resume, and own the report and the metrics file" {
	for ((n = 1; n <= rounds; n++)); do
		((n % 4 < 2)) && options=(--metrics-file t.prom) || options=()
		((n == 1)) || kill "$pid"
		start "c$n" "${counting[@]}" "${options[@]}"
		wait_for holds "$n"
		await "c$((n - 1))"
	done
	sc-log check t
	run ! grep -v 'was killed' c*.err
}

@test "captures that start as the --for of the previous one expires all record" {
	# The command notes the signal, and is killed only when the clock moves again.
	local command='trap "touch ending" TERM; echo $ROUND; while :; do sleep 600 & wait; done'

	for ((n = 1; n <= rounds; n++)); do
		mkdir "$n"
		cd "$n" || return # which has a clock of its own
		stop_clock
		start "c$n" "${with_clock[@]}" ROUND="$n" sc-capture --source-cmd "$command" --log ../t --for 1h
		wait_for has_opened_log "c$n"
		((n == 1)) || let_end $((n - 1))
		wait_for holds "$n"
		advance_clock 3600
		wait_for test -e ending
		cd ..
	done
	let_end "$rounds"
}

@test "--for and a signal end the wait, and other feeds start meanwhile" {
	start first "${counting[@]}" --metrics-file t.prom
	wait_for holds 1
	run -75 "${counting[@]}" --for 10ms
	run -75 "${counting[@]}" --for 10ms --metrics-file t.prom
	start second "${counting[@]}"
	wait_for has_opened_log second
	sc-capture --source-cmd 'echo 2' --log t -n 1
	stop second
	((ended == 75))
	holds 2
}
