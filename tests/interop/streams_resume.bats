#!/usr/bin/env bats
# With default settings on both sides, third-party readers get every message of sc-streams once.
# setup: durable
# shellcheck disable=SC2154 # common.bash sets port and ended

load ../lib/common

BACKLOG=200000 # more than one response holds

setup() {
	sc_setup
	port=$(free_port)
	stream=http://127.0.0.1:$port/v1/stream/s
	restart
	publish 1 $BACKLOG
}

teardown() { sc_teardown; }

restart() { ready server sc-streams data --listen "127.0.0.1:$port"; }
publish() { seq "$1" "$2" | sc-pub -q --create application/json "$stream"; }
received() { wait_for grep -qx "$1" reader.out; }

follow() { # MODE [OFFSET]
	start reader node --experimental-eventsource "$SC_INTEROP/durable/follow.mjs" "$1" "$stream" "${@:2}"
}

ends_with_messages() { # FIRST LAST
	received "$2"
	curl -fsS -X POST -H 'Stream-Closed: true' "$stream"
	await reader
	[[ $ended -eq 0 ]]
	seq "$1" "$2" | cmp - reader.out
}

follows_a_restart() { # MODE
	follow "$1"
	received $BACKLOG
	publish $((BACKLOG + 1)) $((BACKLOG + 100))
	received $((BACKLOG + 100))
	restart
	publish $((BACKLOG + 101)) $((BACKLOG + 200))
	ends_with_messages 1 $((BACKLOG + 200))
}

@test "the official client reads a backlog and continues after a clean restart" {
	follows_a_restart default
}

# bats test_tags=release
@test "the official client does so with server-sent events" {
	follows_a_restart sse
}

@test "an EventSource repeats no message when it reconnects" {
	follows_a_restart EventSource
}

@test "the official client resumes from its saved offset" {
	follow default
	received $BACKLOG
	stop reader KILL
	publish $((BACKLOG + 1)) $((BACKLOG + 100))
	restart
	follow default "$(<offset)"
	ends_with_messages $((BACKLOG + 1)) $((BACKLOG + 100))
}
