# The official Yjs server on sc-streams, both with default settings.
# Its clients agree on a document across snapshots and a restart of sc-streams.
# setup: yjs
# shellcheck disable=SC2154 # common.bash sets port and ended

load ../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

paused_or_ended() { grep -qx restart editors.out || ! running editors; }

# edit_across_restart SIGNAL [LIVE_MODE]
edit_across_restart() {
	# Node resolves a script's imports relative to the script.
	cp "$SC_TESTS/interop/yjs/editors.mjs" .
	ln -s "$SC_INTEROP/yjs/node_modules" .
	ready server sc-streams --listen 127.0.0.1:0 data
	hold editors
	start editors node editors.mjs "http://127.0.0.1:$port" "${@:2}"
	wait_for -t 200 paused_or_ended
	running editors || { cat editors.err && false; }
	stop server "$1"
	ready server sc-streams --listen "127.0.0.1:$port" data
	say editors restarted
	await editors
	cat editors.err
	[[ $ended -eq 0 ]]
	has editors.out 'agreed on 6553600 bytes'
}

@test "default Yjs clients agree on a document after 5 MiB of edits and a restart of sc-streams" {
	edit_across_restart TERM
}

# With server-sent events, the Yjs server never ends a response whose source has broken off.
# bats test_tags=release
@test "Yjs clients that long-poll also agree after sc-streams is killed" {
	edit_across_restart KILL long-poll
}
