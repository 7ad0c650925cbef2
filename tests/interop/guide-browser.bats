#!/usr/bin/env bats
# The guide's web page, in a real browser, in a network that has only loopback.
# setup: node
# shellcheck disable=SC2154 # network.bash sets in_network

load ../lib/common
load ../lib/guide
load ../lib/network

setup() {
	sc_setup
	isolate_network || skip "cannot create a network namespace"
}

teardown() { sc_teardown; }

trade() { echo "{\"side\":\"$1\",\"price\":$2}" | sc-log append -q --create trades; }
serve_log() { ready server "${in_network[@]}" sc-serve "$1"; }

@test "the page starts after retention, shows each row once across a restart, and shows a refusal" {
	trade buy 100
	mkdir backup
	sc-seal trades --archive backup --force --keep-local 1B
	trade '<b>buy' 101
	serve_log trades
	guide print recipes.md 'Follow a log in a browser' | sh -e
	start site "${in_network[@]}" python3 -u -m http.server -b 127.0.0.1
	wait_for has site.out '/)'
	start browser "${in_network[@]}" node -e 'require(process.argv[1]).withPage(async (page) => {
		let text = "";
		await page.goto("http://127.0.0.1:8000/trades.html");
		for (const line of ["2: <b>buy at 101", "3: sell at 99", "The server refused the request. Reload to retry."]) {
			await page.waitForFunction((wanted) => rows.textContent === wanted, text += line + "\n");
			console.log("shown");
		}
	})' "$SC_TESTS/interop/chromium.js"
	wait_for lines browser.out 1
	stop server
	trade sell 99
	serve_log trades
	wait_for lines browser.out 2
	serve_log other=trades
	wait_for lines browser.out 3
	await browser
}
