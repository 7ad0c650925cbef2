#!/usr/bin/env bats
# What pages of other origins can do in Chromium.
# setup: node
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../lib/common
load ../lib/network

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

browser=(node "$SC_TESTS/interop/browser-access.js")

@test "a page presents a token to sc-serve and sc-broker, by subprotocol and by fetch" {
	echo 'a/b+c-of-the-test=' >tokens
	serve server --publish --token-file tokens t
	ready broker sc-broker -l :0 --token-file tokens
	"${browser[@]}" tokens "${url#ws://}" "127.0.0.1:$port"
}

# The servers, with default options and on their default ports, in a network that has only loopback.
# Each has something to lose: the rows of t, a stream, and a queued job.
start_defaults() {
	isolate_network || skip "cannot create a network namespace"
	ready server "${in_network[@]}" sc-serve --publish trades=t
	ready broker "${in_network[@]}" sc-broker --no-state
	ready streams "${in_network[@]}" sc-streams d
	stream text -X PUT -H 'Content-Type: text/plain' -d kept
	stream script -X PUT -H 'Content-Type: text/javascript' -d 'window.secret = 1'
	stream html -X PUT -H 'Content-Type: text/html' -d '<title>stored</title><script>document.title="ran"</script>'
	"${in_network[@]}" sc-node ctl subscribe worker jobs
	"${in_network[@]}" sc-node pub jobs submitted '"job"'
}

stream() { "${in_network[@]}" curl -fsS "${@:2}" "http://127.0.0.1:4437/v1/stream/$1"; }

@test "by default, another site, a sandboxed frame and a name that points at the server get nothing" {
	start_defaults
	"${in_network[@]}" "${browser[@]}" strangers
	[[ $(stream text) == kept ]]
	[[ $("${in_network[@]}" timeout "$SC_WAIT_S" sc-node sub jobs submitted --endpoint worker --count 1) == *'"job"'* ]]
}

@test "by default, the status page, the dashboard and a page on another port work, and stored HTML runs no script" {
	local command

	start_defaults
	command=$(grep -o 'python3 -m http.server [^`]*DIRECTORY' "$SC_ROOT/examples/dashboard.html")
	start pages "${in_network[@]}" sh -c "exec ${command/DIRECTORY/\"\$0\"}" "$SC_ROOT/examples"
	wait_for "${in_network[@]}" curl -fso /dev/null http://127.0.0.1:8000/
	"${in_network[@]}" "${browser[@]}" neighbours "$(grep -o 'http://127.0.0.1:8000/[^ ]*' "$SC_ROOT/examples/dashboard.html")"
	[[ $(stream text) == keptmore ]]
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
	echo 'a/b+c-of-the-test=' >tokens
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

# bats test_tags=release
@test "event-source-polyfill resumes across a restart of sc-streams" {
	polyfill_across_restart '/v1/stream/t?offset=-1&live=sse' data sc-streams d --log t=t
	[[ $(jq -cs add page.out) == '[1,2,3,4,5]' ]]
}

@test "the example dashboard shows that it has caught up" {
	echo 'a/b+c-of-the-test=' >tokens
	hold server
	serve server --wire 5 --token-file tokens t input=-
	"${browser[@]}" dashboard "127.0.0.1:$port"
}
