#!/usr/bin/env bats
# What a page of a foreign origin can do in Chromium.
# setup: node
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../lib/common

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

browser=(node "$SC_TESTS/interop/browser-access.js")

@test "a page presents a token to sc-serve and sc-broker, by subprotocol and by fetch" {
	echo 'a/b+c=' >tokens
	serve server --publish --token-file tokens t
	ready broker sc-broker -l :0 --token-file tokens
	"${browser[@]}" tokens "${url#ws://}" "127.0.0.1:$port"
}

@test "a page can subscribe but not write, and stored HTML runs no script" {
	serve server --publish t
	ready streams sc-streams d -l :0 --cors none --verbose
	base=http://127.0.0.1:$port/v1/stream
	curl -fsS -X PUT -H 'Content-Type: text/plain' -d kept "$base/text"
	curl -fsS -X PUT -H 'Content-Type: text/html' -d '<title>stored</title><script>document.title="ran"</script>' "$base/html"
	"${browser[@]}" origins "${url#ws://}" "127.0.0.1:$port"
	wait_for has streams.err 'POST /v1/stream/text 403'
	[[ $(curl -fsS "$base/text") == kept ]]
}

@test "an EventSource that reconnects before its first row misses none" {
	serve server --origin '*' t
	start page "${browser[@]}" reconnect "127.0.0.1:$port"
	wait_for has page.out greeted
	stop server
	seq 4 6 | sc-log append -q t
	ready server sc-serve -l ":$port" --origin '*' t
	await page
	[[ $ended -eq 0 && $(tail -n 1 page.out) == '[4,4]' ]]
}

# polyfill_across_restart PATH EVENT_TYPE SERVER...: the data of the events is in page.out.
polyfill_across_restart() {
	echo 'a/b+c=' >tokens
	ready server "${@:3}" --token-file tokens -l :0
	start page "${browser[@]}" polyfill "http://127.0.0.1:$port$1" "$2"
	wait_for has page.out 3
	stop server
	seq 4 5 | sc-log append -q t
	ready server "${@:3}" --token-file tokens -l ":$port"
	await page
	[[ $ended -eq 0 ]]
}

@test "event-source-polyfill resumes across a restart of sc-serve" {
	polyfill_across_restart '/t?offset=1' message sc-serve t
	prints page.out sc-log read t
}

@test "event-source-polyfill resumes across a restart of sc-streams" {
	polyfill_across_restart '/v1/stream/t?offset=-1&live=sse' data sc-streams d --log t=t
	[[ $(jq -cs add page.out) == '[1,2,3,4,5]' ]]
}

@test "the example dashboard shows that it has caught up" {
	echo 'a/b+c=' >tokens
	hold server
	serve server --wire 5 --token-file tokens t input=-
	"${browser[@]}" dashboard "127.0.0.1:$port"
}
