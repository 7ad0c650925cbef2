#!/usr/bin/env bats
# An option that has no effect without another one gives a warning, and the program still runs.
# shellcheck disable=SC2154 # the library sets url

load ../../lib/common
load ../../lib/capture

setup() {
	sc_setup
	sc-log create t
	store_options=(--lease-ttl 1s --keep-store 0 --poll 2s --max-lag 1s)
}
teardown() { sc_teardown; }

# warned FILE NAME...
warned() { [[ $(sed -n 's/.* --\([a-z-]*\) has no effect without .*/\1/p' "$1" | xargs) == "${*:2}" ]]; }

@test "sc-log append" {
	sc-log append t "${store_options[@]}" --commit-interval 1s <<<1 2>err
	warned err lease-ttl keep-store poll max-lag
	has err '--poll has no effect without --store'
}

@test "sc-capture" {
	feed text 1
	set -- -n 1 --commit-interval 1s --cmd-timeout 7s
	capture "$@" "${store_options[@]}" 2>err
	warned err lease-ttl keep-store poll max-lag commit-interval cmd-timeout
	capture "$@" --log t --send-cmd 'echo hello' 2>err
	warned err
}

@test "sc-serve" {
	serve reader t "${store_options[@]}" --commit-interval 1s --pairs
	warned reader.err lease-ttl keep-store poll max-lag commit-interval pairs
	hold memory
	serve memory feed=- --publish --commit-interval 1s --pairs
	warned memory.err commit-interval
	serve writer t --publish --commit-interval 1s
	warned writer.err
}

@test "sc-streams" {
	set -- --listen 127.0.0.1:0 --commit-interval 1s --webhook-timeout 7s --max-subscriptions 7 --max-links 7
	ready a sc-streams a "$@" --lease-ttl 1s --cache-size 70M --forward-timeout 7s --max-fork-copy 7M
	warned a.err lease-ttl cache-size forward-timeout max-fork-copy webhook-timeout max-subscriptions max-links
	ready b sc-streams b "$@" --subscriptions
	warned b.err
}

@test "sc-seal" {
	sc-seal t --interval 7s 2>err
	warned err interval
}
