# What the option files of examples/feeds record, against what their mocks (feeds/) and a real Socket.IO server have sent.
# setup: socketio

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

scenario() { PYTHONPATH=$SC_INTEROP/socketio "${python_new[@]}" -B "$SC_TESTS/interop/feeds/counts.py" "$@" 3>&-; }

# bats test_tags=release
@test "every recipe accounts for each message through a burst, repeated stops and a binary payload" {
	scenario delivery
}

@test "a repeated subscription keeps the connection" {
	scenario repeat
}

@test "Socket.IO: an event is kept, and its attachment can be recovered or dropped" {
	scenario attachments
}

@test "STOMP: a message with several frames gives a row for each" {
	scenario batches
}

@test "Polymarket: unknown text is set aside, and the recording continues" {
	scenario unknown-text
}

@test "the README's table has every recipe, and one without a real program has a mock" {
	scenario listed
}
