#!/usr/bin/env bats
# The status page of sc-serve and the example dashboard in Chromium. status-page.js has the steps.
# setup: node
# shellcheck disable=SC2154 # common.bash sets port and url
# bats file_tags=release

load ../lib/common
load ../lib/timeline

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

browse() { node "$SC_TESTS/interop/status-page.js" "$1" "$port"; }

# bats test_tags=long
@test "the page shows exact rows as text, pauses, samples a burst and copies a working command" {
	echo '[9007199254740993,1]' | sc-log append -q --mirror t
	mkdir archive
	sc-seal --force --archive "file://$PWD/archive" t
	sc-log create other
	echo '"quoted"' | sc-log append -q other
	serve server t "it's&<i>\$x=other"
	start subscriber sc-sub "$url/t"
	browse stream
}

@test "behind a proxy prefix, the page asks for a token and recovers from an outage" {
	printf '%s\n' 'read a/b+c=' 'publish writer' >tokens
	serve server --token-file tokens --origin https://app.example t
	browse tokens
}

@test "on a phone, many streams can be sorted, filtered and opened by keyboard" {
	sc-log create wide
	printf '"%05000d"\n' 0 | sc-log append -q wide
	serve server wide s{1..199}=t
	browse many
}

@test "the page follows a directory from empty to a retired log" {
	mkdir data
	serve server --dir data
	browse directory
	run -0 curl -fsS "http://127.0.0.1:$port/metrics"
	[[ $output != *'sc_stream_last_row_age_seconds{'* ]]
}

# bats test_tags=long
@test "the page marks failing logs and stopped consumers, and gives the reasons" {
	mkdir -p data/corrupt backup
	echo '{' >data/corrupt/log.json
	echo 1 | sc-log append -q --create a
	sc-seal a --archive backup --force
	seq 5 | sc-log append -q --create data/a
	echo '--interval 100ms --age 100ms' >fast
	serve server --dir data --maintain --archive backup --seal-options fast
	sc-sub "$url/a" --name '<b>job</b>' --from 1 --count 2
	browse problems
}

@test "the page draws outages, gaps, losses and unknown periods, and gives each problem its level" {
	shift_clock -3600
	seq 2 | "${with_clock[@]}" sc-log append -q --create late
	sc-log read late --name report --cursor c --count 1
	record_month
	rm month/sealed/*03-*03.*
	serve server month late
	sc-sub "$url/month" --name billing --start latest --until-end
	browse timeline
}

@test "an outage shows through the gap that it caused, and is listed once" {
	local capture

	start feed "$SC_TESTS/lib/peer.py" text '{"n":1}' next text '{"n":9}'
	wait_for test -s feed.out
	shift_clock $((-12 * 3600))
	capture=("${with_clock[@]}" sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --log month --sequence .n)
	"${capture[@]}" --count 1
	skip_hours 6
	start capture "${capture[@]}"
	wait_for grep -q '"gap"' month/outages.jsonl
	serve server month
	browse restart
}

@test "a replay is listed as resumed only if it was confirmed" {
	start feed "$SC_TESTS/lib/peer.py" text 1 next text 2 next text 9
	wait_for test -s feed.out
	for _ in 1 2 3; do
		sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/?after={cursor}" --log replayed --resume . --count 1
	done
	serve server replayed
	browse replays
}

@test "the example dashboard receives only the last 50 rows, by WebSocket and by events" {
	printf '[%s,0]\n' 9007199254741{000..998} | sc-log append -q --mirror t
	serve server t
	browse dashboard
	curl -fsS "http://127.0.0.1:$port/stats" | jq -e '.streams[0].messages_out == 100'
}
