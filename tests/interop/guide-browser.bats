#!/usr/bin/env bats
# The guide's web page, in a real browser.
# setup: node
# shellcheck disable=SC2154 # common.bash sets port

load ../lib/common
load ../lib/guide

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "the page shows each row once, across a restart of the server" {
	echo '{"side":"buy","price":101}' | sc-log append -q --create trades
	serve server trades
	guide print recipes.md 'Follow a log in a browser' | sed "s/:8765/:$port/" | sh -e
	start site python3 -u -m http.server --bind 127.0.0.1 0
	wait_for has site.out '/)'
	start browser node -e 'require(process.argv[1]).withPage(async (page) => {
		await page.goto(process.argv[2]);
		for (const text of ["1: buy at 101\n", "1: buy at 101\n2: sell at 99\n"]) {
			await page.waitForFunction((wanted) => rows.textContent === wanted, text);
			console.log("shown");
		}
	})' "$SC_TESTS/interop/chromium.js" "$(grep -o 'http://127.0.0.1:[0-9]*' site.out)/trades.html"
	wait_for lines browser.out 1
	stop server
	echo '{"side":"sell","price":99}' | sc-log append -q trades
	ready server sc-serve -l "127.0.0.1:$port" trades
	wait_for lines browser.out 2
	await browser
}
