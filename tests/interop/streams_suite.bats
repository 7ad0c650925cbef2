# sc-streams and the official Durable Streams packages: their suite, their client, and their reference
# server, on which our own tests of the protocol must find what is known to be at fault there.
# run: limit 600
# setup: durable

load ../lib/common
load ../lib/network

setup() {
	sc_setup
	packages=$SC_INTEROP/durable
	PATH=$packages/bin:$PATH
	in_network=()
}

teardown() { sc_teardown; }

# serve_streams OPTION...: sc-streams on a free port; sets DS_URL.
serve_streams() {
	ready server "${in_network[@]}" sc-streams data/streams --listen 127.0.0.1:0 --long-poll 500ms "$@" || return 1
	DS_URL=http://127.0.0.1:$port
	export DS_URL
}

# suite [OPTION...]: run the suite against DS_URL; its report is report.json, its words suite.log.
suite() {
	(cd "$packages" && DS_SUBSCRIPTIONS=${subscriptions:-1} "${in_network[@]}" timeout 500 node_modules/.bin/vitest run --reporter=dot --reporter=json \
		--outputFile="$BATS_TEST_TMPDIR/report.json" "$@") >suite.log 2>&1 3>&-
}

# What did not pass, and why.
not_passed() {
	jq -r '.testResults[].assertionResults[] | select(.status != "passed") |
		"\(.status): \(.fullName): \(.failureMessages[0] // "" | split("\n")[0])"' report.json
}

@test "the official suite: all 338 cases pass" {
	local omit=() expected="338 338 0 0 0 true"

	# The address that the suite expects the server to reject is a local one in this network.
	if ! isolate_network 'ip address add 10.0.0.1/32 dev lo'; then
		omit=(--testNamePattern '^(?!.*rejects unsafe webhook URLs)') expected="338 337 0 1 0 true"
		echo "# no network namespace: omitting the one case that names an address outside loopback" >&3
	fi
	serve_streams --subscriptions
	if ! suite "${omit[@]}"; then
		if [[ -s report.json ]]; then not_passed; else tail -20 suite.log; fi
	fi
	run jq -r '"\(.numTotalTests) \(.numPassedTests) \(.numFailedTests) \(.numPendingTests) \(.numTodoTests) \(.success)"' report.json
	[ "$output" = "$expected" ]
	stop server
	[ "$ended" -eq 0 ]
}

# bats test_tags=release
@test "without subscriptions, it also passes on a store in memory" {
	isolate_network || :
	ready server "${in_network[@]}" sc-streams --store memory --listen 127.0.0.1:0 --long-poll 500ms
	DS_URL=http://127.0.0.1:$port subscriptions=0 suite || not_passed
	run jq -r '"\(.numPassedTests) \(.numFailedTests) \(.success)"' report.json
	[ "$output" = "332 0 true" ]
}

@test "the official client reads all that is there: JSON, bytes, text" {
	serve_streams
	run env DS_PAGES=3 timeout 60 node "$packages/client.mjs" catch-up
	[ "$status" -eq 0 ]
	[ "$output" = good ]
}

# bats test_tags=release
@test "the official client reads all with live: false if --max-read allows it" {
	serve_streams --max-read 4M
	run -0 env DS_PAGES=1 timeout 60 node "$packages/client.mjs" catch-up
	[ "$output" = good ]
}

# bats test_tags=release
@test "the official client produces, and follows by long-poll to the end of the stream: JSON, bytes" {
	serve_streams
	run timeout 100 node "$packages/client.mjs" long-poll
	[ "$status" -eq 0 ]
	[ "$output" = good ]
}

@test "the official client produces, and follows server-sent events to the end of the stream: JSON, text, bytes" {
	serve_streams
	run timeout 100 node "$packages/client.mjs" sse
	[ "$status" -eq 0 ]
	[ "$output" = good ]
}

@test "the official client's idempotent producer: lost answers, nothing twice; a former one is fenced off" {
	serve_streams
	run timeout 100 node "$packages/client.mjs" produce
	[ "$status" -eq 0 ]
	[ "$output" = good ]
}

# bats test_tags=release
@test "our tests of the protocol fail on the official reference server where it is at fault, and pass elsewhere" {
	run env SC_STREAMS_REFERENCE=1 timeout 500 python3 -B "$SC_TESTS/streams/protocol.py"
	echo "$output" | grep -v '^ok'
	[ "$status" -eq 0 ]
	[ "$(grep -c 'fails as it must' <<<"$output")" -ge 50 ]
}
