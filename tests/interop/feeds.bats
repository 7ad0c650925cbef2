# The option files of examples/feeds and examples/books against strict mocks (feeds/), with only the address and the timers overridden.
# setup: socketio

load ../lib/common

setup() {
	sc_setup
	PATH=$PATH:$SC_ROOT/examples/books
}

teardown() { sc_teardown; }

play() { PYTHONPATH=$SC_INTEROP/socketio "${python_new[@]}" -B "$SC_TESTS/interop/feeds/$1.py" "${@:2}" 3>&-; }

scenario() { play scenarios "$@"; }

@test "every feed is captured byte for byte through three forced disconnects" {
	scenario disconnects
}

# bats test_tags=release
@test "resumable feeds have no gap or duplicate across kill -9 of the pipeline" {
	scenario kills
}

@test "the same holds with --log" {
	scenario direct
}

@test "Discord's mock fails at the expected step when a required option is omitted" {
	scenario omissions discord
}

# bats test_tags=release
@test "so does every mock" {
	scenario omissions
}

@test "a rejection ends the capture with status 76 and the feed's reason" {
	scenario rejection
}

@test "a temporary error causes a reconnect that shows its cause, and no row" {
	scenario interruptions
}

@test "numbered feeds report missing messages" {
	scenario gaps
}

@test "Discord: a new session follows close codes 4007 and 4009, and a gateway that is gone" {
	scenario dead-sessions
}

@test "a feed that sends nothing, or only heartbeats, is reconnected" {
	scenario silence
}

@test "Discord: a session survives SIGTERM; an invalid one is replaced; a heartbeat is sent on request" {
	scenario sessions
}

@test "week: data that stops while heartbeats continue causes a reconnect and an outage" {
	play week stall
}

@test "week: a refused symbol is reported, and the recording continues through a restart of the server" {
	play week restart
}

@test "week: a service stays down if every symbol is refused, but not if a quiet one is accepted" {
	play week refusal
}
