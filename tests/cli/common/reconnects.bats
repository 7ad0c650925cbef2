#!/usr/bin/env bats
# No client's descriptors or memory grow with its connections, and a capture that has no descriptors left exits.
# shellcheck disable=SC2154 # common.bash sets port, pid and ended
# bats file_tags=quick, asan:never

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

stays_level() { python3 "$SC_TESTS/cli/common/reconnects.py" "$port" "$@" -q; }

serve_log() {
	sc-log append -q --create t <<<1
	serve server t --publish
}

@test "sc-capture holds no more after 5,000 connections" {
	serve_log
	stays_level sc-capture ws://127.0.0.1:PORT/t
}

@test "sc-sub holds no more after 5,000 connections" {
	serve_log
	stays_level sc-sub --retry -1 ws://127.0.0.1:PORT/t
}

# bats test_tags=release
@test "sc-pub holds no more after 5,000 connections" {
	serve_log
	stays_level sc-pub --retry -1 ws://127.0.0.1:PORT/t
}

# bats test_tags=release
@test "sc-node holds no more after 5,000 connections" {
	ready broker sc-broker --listen 127.0.0.1:0 --no-state
	stays_level sc-node sub c --retry --url ws://127.0.0.1:PORT
}

@test "a capture that cannot open descriptors exits, and a restart records again" {
	feed text 1 cut
	for source in "$url" "${url/127.0.0.1/localhost}" "--url-cmd=echo $url"; do
		start capture sc-capture "$source" --retry-wait 10ms
		wait_for lines capture.out 2
		prlimit --pid "$pid" --nofile=4
		await capture
		[[ $ended -eq 69 ]]
		tail -n 1 capture.err | grep -i 'too many open files; restart the capture; .* ulimit -n'
	done
}

@test "under every limit on descriptors, a capture records or exits" {
	feed text 1
	for limit in {8..30}; do
		run timeout 60 prlimit --nofile="$limit" sc-capture "${url/127.0.0.1/localhost}" -n 1 --retry-wait 10ms
		[[ $status -ne 124 ]]
		[[ $status -eq 0 || $output == *'oo many open files'* ]]
	done
	[[ $output == 1 ]]
}
