#!/usr/bin/env bats
# A worker of the published wsmsg client gets every queued job. Apart from the port, both sides have their defaults.
# setup: wsmsg
# shellcheck disable=SC2154 # common.bash sets the variables

load ../lib/common
load interop

setup() {
	sc_setup
	port=$(free_port)
	export XDG_STATE_HOME=$PWD/state SC_BROKER_URL=ws://127.0.0.1:$port
	worker=(env "PYTHONPATH=$SC_INTEROP/wsmsg" "$SC_INTEROP/venv/bin/python" "$SC_TESTS/interop/wsmsg_client.py"
		localhost "$port" worker)
	restart
	sc-node ctl subscribe w jobs
	publish 1 200
}

teardown() { sc_teardown; }

restart() { ready broker sc-broker --listen ":$port"; }
publish() { seq -f '["jobs","x",%g]' "$1" "$2" | sc-node pub; }

@test "a backlog, and another when the worker resumes" {
	"${worker[@]}" 200 >got
	publish 201 400
	"${worker[@]}" 200 >>got
	seq 400 | same - got
	sc-node ctl stats | jq -e '.acked == 400 and .lost_unacked == 0'
}

@test "a clean restart before the worker starts, and one while it is connected" {
	restart
	start worker "${worker[@]}" 400
	wait_for lines worker.out 200
	sc-node ctl pause
	publish 201 400
	# Otherwise it would find the port closed, and back off for several seconds.
	stop worker STOP
	restart
	kill -CONT "${sc_pids[worker]}"
	await worker
	seq 400 | same - worker.out
}
