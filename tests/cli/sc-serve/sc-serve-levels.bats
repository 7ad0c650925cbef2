#!/usr/bin/env bats
# sc-serve gives the answer of sc-log check --levels, and the history that its status page draws.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/timeline

setup() {
	sc_setup
	mkdir A
	for _ in 1 2 3; do
		seq 1000 | sc-log append -q --create t
		sc-seal t --force --archive A
	done
}

teardown() { sc_teardown; }

get() { curl -fsS "http://127.0.0.1:$port/$1"; }
stream() { get stats | jq -e ".streams[0] | $1"; }
check() { sc-log check --levels "$@"; }

# agree STATUS: the check, /stats and /metrics all give it for the log t, with the same problems.
agree() {
	local status=0 verdict='[.status // .health, (.problems[] | .kind, .level)]'

	check --json t >check.json || status=$?
	get metrics >metrics
	[[ $status == "$1" && $(jq "$verdict" check.json) == "$(stream "$verdict")" ]] &&
		grep -Fx "sc_stream_health{stream=\"t\"} $1" metrics &&
		[[ $(sed -n 's/^sc_stream_finding.*severity="\(.*\)"} 1$/\1/p' metrics) == "$(jq -r '.problems[].level' check.json)" ]]
}

# timeline FILTER: `ago` turns a span into hours ago.
timeline() {
	get 'stats?detail=month' | jq -c .timeline | tee timeline.json
	jq -e ".until_ms as \$now | def ago: map((\$now - .) / 3600000 | round); $1" timeline.json
}

@test "a missing segment is critical from the first known answer, until it is repaired" {
	rm t/sealed/*1001-*
	serve server t -v
	wait_for stream '.health != "unknown"'
	agree 2
	has metrics 'sc_stream_damaged{stream="t"} 1'
	has server.err "health of stream 't': critical"
	get healthz
	sc-seal t --scrub 0
	wait_for agree 0
}

@test "rows that the archive loses while the server runs are noticed" {
	sc-seal t --keep-rows 1
	stop_clock
	ready server "${with_clock[@]}" sc-serve --listen 127.0.0.1:0 t
	wait_for ticking 1 agree 0
	mkdir away
	mv A/t/sealed/*1001-* away
	wait_for ticking 30 agree 2
	has metrics 'sc_stream_archive_failing{stream="t"} 1'
	mv away/* A/t/sealed
	wait_for ticking 30 agree 0
}

@test "an archive that hangs is unknown, and stops neither clients, other logs nor the shutdown" {
	sc-log create u
	touch hang
	stop_clock
	ready server "${with_clock[@]}" "LD_PRELOAD=$SC_BUILD/fault/clock.so $SC_BUILD/fault/hang.so" 'SC_HANG=*/A/*' \
		sc-serve --listen 127.0.0.1:0 t u
	[[ $(sc-sub "ws://127.0.0.1:$port/t" --from 3000 --count 1) == '[3000,1000]' ]]
	only_t_is_unknown() { get stats | jq -e '[.streams[].health] == ["unknown", "ok"]'; }
	wait_for ticking 5 only_t_is_unknown
	stop server
	[[ $ended == 0 ]]
}

@test "a delay is a warning" {
	echo 1 | sc-log append -q t
	shift_clock $((2 * 86400))
	export "${with_clock[@]:1}"
	serve server t
	wait_for agree 1
}

@test "a subscriber that fails or is killed is told from one that stops, also by the next server" {
	shift_clock 0
	export "${with_clock[@]:1}"
	serve server t
	for name in stopped killed; do
		start "$name" sc-sub "$url/t" --name "$name"
	done
	wait_for stream '[.consumers[].state] == ["running", "running"]'
	stop stopped
	skip_hours 1
	wait_for agree 0
	stop killed KILL
	wait_for stream 'all(.consumers[]; .connections == 0)'
	skip_hours 1
	wait_for agree 2
	run -1 sc-sub "$url/t" --name failed --from 3000 --exec false
	serve server t
	stream '.consumers | length == 3 and all(.state == .name)'
	for name in failed killed; do
		sc-sub "$url/t" --name "$name" --from 3000 --until-end
	done
	wait_for agree 0
}

@test "the timeline places outages, gaps and losses, and knows nothing once its record is damaged" {
	record_month
	rm month/sealed/*03-*03.*
	serve server month t
	wait_for timeline '.known | ago == [480, 0]'
	timeline '.windows[0] | [.outage, .gap, .loss | .spans | map(ago)] == [[[12, 9]], [[3, 3]], []]'
	timeline '.windows[1].outage | (.spans | map(ago)) == [[240, 192], [12, 9]] and .ms == 51 * 3600000 + 2 * 250'
	lost='[.events[] | select(.type == "loss") | .offsets, (.span | ago)] == ["3 to 3", [360, 336]]'
	timeline "$lost"
	get 'stats?detail=t' | jq -e '.timeline.known == null'

	kill_capture
	sc-seal month --scrub 0 --accept-loss
	serve server month
	wait_for timeline '.events[] | select(.kind == "open") | .span | ago == [3, 0]'
	timeline "$lost"

	sed -i 's/"gap"/"gbp"/' month/outages.jsonl
	serve server month
	wait_for timeline '.known == null and (.unknown | test("damaged")) and .windows[1].outage.count == 3'
	stream 'any(.problems[]; .reason | test("outages.jsonl"))'
}

@test "rows that only a failing archive has are unknown, until their loss is recorded" {
	record_month --archive A
	sc-log trim month --before 5
	rm A/month/sealed/*03-*03.*
	serve server month
	wait_for timeline '.known | ago == [240, 0]'
	sc-seal month --archive A --accept-loss
	wait_for timeline '(.known | ago) == [480, 0] and (.windows[1].loss.spans | map(ago)) == [[480, 336]]'
}
