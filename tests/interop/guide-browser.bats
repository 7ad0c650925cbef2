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

serve_log() { ready server "${in_network[@]}" sc-serve "$1"; }

@test "the page shows new lines and exact messages as text, each once across a restart, and shows a disconnection and a refusal" {
	echo old >app.log
	record() { FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --log trades --count 1; }
	record
	mkdir backup
	sc-seal trades --archive backup --force --keep-local 1B
	echo '"local"' | sc-log append -q trades
	serve_log trades
	guide print recipes.md 'Follow a log in a browser' | sh -e
	start site "${in_network[@]}" python3 -u -m http.server -b 127.0.0.1
	wait_for has site.out '/)'
	printf '%s\n' '3: <b>GET / "quoted"' '4: {"side":"<b>buy","id":18446744073709551615}' '5: null' >wanted
	start browser "${in_network[@]}" node -e 'require(process.argv[1]).withPage(async (page) => {
		const wanted = require("fs").readFileSync("wanted", "utf8").split(/(?<=\n)/);
		await page.goto("http://127.0.0.1:8000/trades.html");
		for (const step of [[/^Connected/, 0], [/^Connected/, 1], [/^Disconnected/, 1], [/^Connected/, 3], [/refused/, 3]]) {
			await page.waitForFunction(([pattern, text]) => pattern.test(state.textContent) && rows.textContent === text,
				[step[0], wanted.slice(0, step[1]).join("")]);
			console.log("shown");
		}
	})' "$SC_TESTS/interop/chromium.js"
	wait_for lines browser.out 1
	echo '<b>GET / "quoted"' >>app.log
	record
	wait_for lines browser.out 2
	stop server
	wait_for lines browser.out 3
	printf '%s\n' '{"side":"<b>buy","id":18446744073709551615}' null | sc-log append -q trades
	serve_log trades
	wait_for lines browser.out 4
	stop server
	serve_log other=trades
	wait_for lines browser.out 5
	await browser
}
