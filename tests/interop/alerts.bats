#!/usr/bin/env bats
# promtool checks examples/alerts.yml and the metrics that the programs really export.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=long

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

promtool() { "$SC_INTEROP/promtool/promtool" "$@"; }
scrape() { curl -fsS --noproxy '*' "http://127.0.0.1:$port/metrics" >"$1.prom"; }
exported() { scrape serve && grep -q "^$1[{ ]" ./*.prom; }

@test "the rules are valid, and fire and end when they should" {
	promtool check rules "$SC_ROOT/examples/alerts.yml"
	promtool test rules "$SC_TESTS/interop/alerts_test.yml"
}

@test "real output is valid and has every metric that the rules use" {
	local name names file

	start feed "$SC_TESTS/cli/peer.py" text 1
	wait_for test -s feed.out
	sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" -n 1 --metrics-file 'a "feed".prom' | sc-log append --create t
	sc-log create u
	mkdir archive
	sc-seal t u --archive archive --metrics-file seal.prom
	ready broker sc-broker --listen 127.0.0.1:0
	scrape broker
	ready streams sc-streams --listen 127.0.0.1:0 data
	scrape streams
	mkdir shards replicated
	ready node sc-streams --listen 127.0.0.1:0 --store "file://$PWD/shards" --shards 2 --advertise http://127.0.0.1:1 cache
	scrape node
	sc-log create --store "file://$PWD/replicated" replica
	serve server t replica
	names=$(grep -o '\bsc_[a-z_]*' "$SC_ROOT/examples/alerts.yml")
	for name in $names; do
		wait_for exported "$name"
	done
	for file in ./*.prom; do
		promtool check metrics <"$file"
	done
}
