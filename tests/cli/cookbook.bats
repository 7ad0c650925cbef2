#!/usr/bin/env bats
# Runs each section of sc-cookbook(7), and compares the output with the page's "#>" lines.
# shellcheck disable=SC2154 # url, pid and ended come from common.bash

load ../lib/common
load cookbook

setup() { sc_setup; }

teardown() { sc_teardown; }

@test "shell pipelines" {
	check_section 'SHELL PIPELINES'
}

@test "redundant capture" {
	check_section 'REDUNDANT CAPTURE'
}

@test "sealing from cron" {
	check_section 'SEALING FROM CRON'
	has status.txt data/trades
}

@test "sc-sub in scripts" {
	check_section 'SC-SUB IN SCRIPTS'
}

@test "ad-hoc replays" {
	check_section 'AD-HOC REPLAYS'
}

listens() { ss -Hltnp "sport = :$port" | grep -qF "pid=$pid,"; }

listens_or_ended() { listens || ! running feed; }

@test "a recorded feed for its own client" {
	local recipe command

	blocks DESCRIPTION | sh -e
	recipe=$(blocks 'A RECORDED FEED FOR ITS OWN CLIENT')
	command=${recipe%%' &'*}
	for _ in 1 2 3 4 5; do # websocketd cannot choose a port, and another test may take ours first
		port=$(free_port)
		start feed sh -c "exec ${command/9001/$port}"
		wait_for listens_or_ended
		! listens || break
	done
	listens
	prints <(sed -n 's/^#> //p' <<<"$recipe") sh -ec "$(sed -n "/^sc-capture/s/9001/$port/p" <<<"$recipe")"
	[[ -s got ]]
}

@test "bars from cron" {
	check_section 'BARS FROM CRON'
}

@test "every section with recipes has a test" {
	sed -n 's/^\.Sh //p' "$page" | while IFS= read -r section; do
		[[ $section == DESCRIPTION || -z $(blocks "$section") ]] ||
			grep -qF " '$section'" "$SC_TESTS"/{cli,interop}/cookbook.bats
	done
}
