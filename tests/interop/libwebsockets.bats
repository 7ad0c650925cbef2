# The self-test of libwebsockets chooses a parser that works, or refuses to run. tests/fault/lws_preload.c gives the
# installed library the faults of other releases.
# setup: venv

load ../lib/common

setup() {
	sc_setup
	printf '{"n":%d,"s":"some text, some text"}\n' 1 2 3 4 >rows
}

teardown() { sc_teardown; }

faulty() { # FAULTS COMMAND...
	timeout 60 env "LD_PRELOAD=$SC_BUILD/fault/lws.so" "SC_LWS_FAULTS=$1" SC_LWS_LOG=handshakes \
		"ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0" "${@:2}"
}

feed() { # SCRIPT...
	peer feed "${python_new[@]}" "$SC_TESTS/interop/feedserver.py" --report report.json --feed rows "$@"
}

# A probe needs one handshake, and so does each connection.
captures_twice() { # FAULTS HANDSHAKES
	feed 'style split; play 2; sync; close 4123 again' 'play rest'
	run -0 --separate-stderr faulty "$1" sc-capture "$url/feed" --retry-wait 10ms --count 4
	[ "$output" = "$(<rows)" ]
	[[ $stderr == *4123* ]]
	wait_for jq -e '.connections[0].pongs > 0' report.json
	[ "$(wc -c <handshakes)" = "$2" ]
}

@test "a client whose own parser delivers control frames uses the server's, after one probe" {
	captures_twice control 3
}

@test "a client uses its own parser if the server's refuses unmasked frames, after two probes" {
	captures_twice unmasked 4
}

@test "a client with no working parser names the version and the remedy, and does not retry" {
	feed 'play rest'
	run -78 --separate-stderr faulty 'control unmasked' sc-capture "$url/feed"
	[ -z "$output" ]
	[[ $stderr == *"libwebsockets "[0-9].[0-9]*" mishandles a pong in a self-test; install another version"* ]]
}

@test "a server does not start if the library checks compressed text for UTF-8" {
	sc-log create log
	run -78 --separate-stderr faulty utf8 sc-serve log --listen 127.0.0.1:0
	[[ $stderr == *"libwebsockets "[0-9].[0-9]*" mishandles a compressed message in a self-test; install"* ]]
}
