#!/usr/bin/env bats
# Message size limits: the defaults of all programs fit together, and a limit can be raised.

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() {
	sc_teardown
}

# message BYTES: an object of that length.
message() {
	python3 -c 'import sys; print("{\"a\":\"" + "x" * (int(sys.argv[1]) - 8) + "\"}")' "$1"
}

# start_feed FILE: serve its lines as messages. Sets feed.
start_feed() {
	start feed "$SC_TESTS/lib/peer.py" file "$1"
	wait_for test -s feed.out
	feed=ws://127.0.0.1:$(<feed.out)/
}

@test "the longest message that sc-capture accepts passes every program with its defaults" {
	{ message $((16 << 20)) && message 10; } >want
	start_feed want
	sc-capture "$feed" --count 2 | sc-log append -q t
	sc-seal --force t
	same want <(sc-catchup t --payload)
	sc-log create copy
	serve server --publish t copy
	sc-sub "$url/t" --offset 1 --until-end --retry 0 >rows
	same rows <(sc-log read t)
	sc-pub --retry 0 "$url/copy" <want >/dev/null
	same want <(sc-log read copy --payload)
}

@test "a row above 1 MiB is stored, with one warning" {
	{ message 5000000 && message 2000000; } | sc-log append t >out 2>err
	[[ $(wc -l <out) == 2 && $(wc -l <err) == 1 ]]
	has err "line 1: the row exceeds 1 MiB"
}

@test "a running appender uses a raised limit" {
	sc-log create small --max-message 100
	hold appender
	start appender sc-log append small
	row=0
	for size in 100 200 1000000; do
		sc-log migrate small --max-message "$size"
		message "$size" >appender.in
		wait_for lines appender.out $((++row))
	done
	sc-log reindex small
	sc-log info --json small | jq -e '.message_max == 1000000 and .schema_version == 1'
}

@test "a dry run, a lower limit and an invalid schema leave the limit unchanged" {
	cp t/log.json before
	run -0 sc-log migrate t --max-message 32M --dry-run --json
	jq -e '.changed and .message_max == 33554432' <<<"$output"
	run -78 sc-log migrate t --max-message 1M
	run -78 sc-log migrate t --max-message 32M --schema - <<<'{}'
	same before t/log.json
}
