#!/usr/bin/env bats
# sc-broker and sc-node lose no message without a report, and the advice of each report works.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common
load ../../interop/clock

setup() {
	sc_setup
	unset SC_TOKEN
	with_clock=()
	wrapper=()
}

teardown() { sc_teardown; }

broker() {
	ready broker "${wrapper[@]}" "${with_clock[@]}" sc-broker --listen :0 "$@"
	http=http://127.0.0.1:$port
	export SC_BROKER_URL=ws://127.0.0.1:$port
}

publish() { seq -f '["jobs","x",%g]' "$1" | sc-node pub; }
stats() { curl -fsS "$http/stats" | jq -e "$1"; }
healthy() { stats '.health == "ok" and .problems == []' && curl -fsS "$http/health"; }

queue() { # COUNT
	sc-node ctl subscribe w jobs
	publish "$1"
}

# reports KIND SEVERITY TEXT: the log, /stats, the metrics and /health agree on this one problem.
reports() {
	local code=200

	wait_for stats ".health == \"$2\" and [.problems[].kind] == [\"$1\"] and (.problems[0].reason | contains(\"$3\"))"
	has broker.err "$3"
	curl -fsS "$http/metrics" >metrics
	has metrics "sc_broker_finding{kind=\"$1\",severity=\"$2\"} 1"
	[[ $2 == warning ]] || code=503
	[[ $(curl -s -o health -w '%{http_code}' "$http/health") == "$code" ]]
}

@test "a command that cannot run stops the worker at the first job" {
	broker
	queue 5
	run -1 sc-node sub jobs --endpoint w --exec ./absent --idle 5s
	[[ $output == *'status 127; its message is lost; correct --exec'* ]]
	reports unacked warning "1 message lost since the start, most recently at endpoint 'w'"
	echo cat >work
	run -1 sc-node sub jobs --endpoint w --exec ./work --on-fail 'jobs again' --idle 5s
	[[ $output == *'status 126; correct --exec'* ]]
	chmod +x work
	run -0 sc-node sub jobs --endpoint w --exec ./work --format data --count 4 --timeout 1m
	[[ ${lines[*]} == '3 4 5 2' ]]
}

@test "a syntax error stops the worker, but a command's own status 2 does not" {
	broker
	queue 4
	run -1 sc-node sub jobs --endpoint w --exec 'echo "a' --idle 5s
	[[ $output == *'correct --exec'* ]]
	run -1 --separate-stderr sc-node sub jobs --endpoint w --exec 'cat; exit 2' --format data --count 3 --timeout 1m
	[[ ${lines[*]} == '2 3 4' ]]
}

@test "a failing command names --on-fail once, and counts its losses" {
	broker
	queue 5
	run -1 sc-node sub jobs --endpoint w --exec 'exit 2' --count 3 --timeout 1m
	[[ ${lines[0]} == *'is lost'*'add --on-fail' && ${lines[1]} == *'status 2' && ${lines[-1]} == *'3 messages were lost'* ]]
	sc-node ctl subscribe failures failed
	run -1 sc-node sub jobs --endpoint w --exec 'exit 2' --on-fail 'failed jobs' --count 2 --timeout 1m
	[[ $output != *lost* ]]
	prints <(seq 4 5) sc-node sub failed --endpoint failures --format data --count 2 --timeout 1m
}

@test "a working command survives status 127 for one job, but not for two in a row" {
	broker
	queue 7
	echo 'read -r n; echo "$n"; case $n in 2 | 4 | 5) ./absent ;; esac' >work
	run -1 --separate-stderr sc-node sub jobs --endpoint w --exec 'sh work' --format data --idle 5s
	[[ ${lines[*]} == '1 2 3 4 5' ]]
	stats '.queued == 2'
}

@test "a temporary endpoint ends when its node is killed, or the broker stops" {
	broker --state s --notice 10ms
	ready sub sc-node sub jobs --ack none
	publish 3
	stop sub KILL
	wait_for stats '.endpoints == 0 and .queued == 0'
	healthy
	ready sub sc-node sub jobs
	broker --state s
	stats '.endpoints == 0 and .subscriptions == 0'
}

@test "--keep and --retry preserve the endpoint, but --retry not beyond a clean exit" {
	broker
	ready sub sc-node sub jobs --retry --ack none
	publish 3
	stop sub
	wait_for stats '.endpoints == 0 and .queued == 0'
	for option in --keep --retry; do
		ready sub sc-node sub jobs "$option"
		stop sub KILL
	done
	wait_for stats '.nodes == 0'
	publish 3
	stats '[.per_endpoint[].queued] == [3, 3]'
}

@test "full memory is critical and names the largest endpoint, until that is read" {
	broker --max-memory 200k
	queue 100
	sc-node ctl subscribe dead ticks
	run -1 sc-node pub < <(printf '["ticks","x","%08000d"]\n' {1..30})
	[[ $output == *"endpoint 'dead' has the largest queue"*'(--max-memory) (limit)'*'already published'* ]]
	reports memory critical "endpoint 'dead' has the largest queue"
	run -1 grep dead health # which needs no token
	sc-node ctl unsubscribe dead '*'
	count=$(stats .per_endpoint.dead.queued)
	sc-node node --endpoint dead --count "$count" </dev/null >saved.jsonl
	lines saved.jsonl "$count"
	healthy
	publish 100
}

@test "a full queue is logged unasked, then once a minute, and is a problem for an hour" {
	stop_clock
	broker --queue-size 3
	queue 5
	wait_for ticking 1 has broker.err 'a queue was full'
	reports dropped warning "2 messages lost since the start, most recently at endpoint 'w'"
	publish 1
	stats '.dropped_full == 3'
	run -1 has broker.err '3 messages lost'
	advance_clock 60
	reports dropped warning '3 messages lost'
	sc-node ctl endpoint size w 10
	publish 7
	advance_clock 3600
	wait_for healthy
}

@test "a loss just before the stop is logged" {
	broker --queue-size 1
	queue 2
	reports dropped warning '1 message lost'
	publish 4
	stop broker
	has broker.err '5 messages lost'
}

@test "messages that --max-age and --endpoint-idle delete are reported" {
	stop_clock
	for pair in max-age:expired endpoint-idle:abandoned; do
		broker "--${pair%:*}" 10s
		queue 2
		wait_for ticking 11 stats '.queued == 0'
		reports "${pair#*:}" warning "2 messages lost since the start, most recently at endpoint 'w'"
		stop broker KILL
	done
}

@test "the limit of channels is reported" {
	broker
	seq -f '["c%g","x",1]' 10000 | sc-node pub -q
	reports limit warning 'new channels are refused'
	sc-node pub c1 other null
}

@test "the limit of endpoints is reported, and /stats lists them" {
	broker
	seq -f '["system","endpoint.create",["e%g"]]' 10000 | sc-node pub -q --endpoint e1
	reports limit warning 'new endpoints are refused'
	stats '.per_endpoint | length == 10000'
	sc-node pub -q jobs x null --endpoint e2
}

@test "pub and the broker warn once of messages that reach no endpoint" {
	broker
	run -0 publish 3
	[[ ${#lines[@]} == 1 && $output == *'warning: line 1 reached no endpoint'*'sc-node ctl subscribe'* ]]
	healthy
	run -0 sc-node pub -q jobs x null
	[[ -z $output ]]
	run -0 queue 3
	[[ -z $output ]]
	stop broker
	[[ $(grep -c 'matched no subscription' broker.err) == 1 ]]
}

@test "a flipped or emptied state file is refused, and a removed one or a crash is reported" {
	broker --state s
	queue 3
	broker --state s
	healthy
	stop broker
	python3 - <<-'PY'
		whole = open("s", "rb").read()
		for at in [*range(0, len(whole), 23), len(whole) - 1]:
		    open(f"bad.{at}", "wb").write(whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:])
	PY
	: >bad.empty
	for file in bad.*; do
		run -1 timeout "$SC_WAIT_S" sc-broker --listen :0 --state "$file"
		[[ $output == *"cannot use state file '$file'"* && -e $file ]]
	done
	rm s
	broker --state s
	reports restart warning 'queues and subscriptions are lost'
	stop broker KILL
	broker --state s
	reports restart warning 'queues and subscriptions are lost'
}

@test "a state file that cannot be saved is reported before the stop" {
	broker --state directory/s
	queue 3
	mv directory away
	reports state warning 'its directory is missing'
	mv away directory
	healthy
	broker --state directory/s
	stats '.queued == 3'
}

@test "a full state disk is reported until space is freed" {
	local mounts=$SC_TESTS/lib/own-mounts.sh

	mkdir disk
	"$mounts" mount -t tmpfs sc-test disk || skip 'cannot mount'
	wrapper=("$mounts" sh -c 'mount -t tmpfs -o size=1m sc-test disk && echo $$ >inside && exec "$@"' sh)
	broker --state disk/s
	queue 3
	filler=/proc/$(<inside)/cwd/disk/filler
	run -1 dd if=/dev/zero of="$filler" bs=64k count=17
	reports state warning 'its disk is too full; free some space'
	rm "$filler"
	healthy
	stop broker
	[[ $ended == 0 ]]
}

@test "the unit's command keeps the queues across a restart" {
	read -r -a command < <(sed -n 's|^ExecStart="[^"]*"||; T; s|/var/lib/||p' "$SC_ROOT/examples/systemd/sc-broker.service")
	broker "${command[@]}"
	queue 3
	stop broker
	[[ -s $(sed -n 's/^StateDirectory=//p' "$SC_ROOT/examples/systemd/sc-broker.service")/state ]]
	broker "${command[@]}"
	stats '.queued == 3'
}

@test "the manual's queue example delivers its job, however late the worker starts" {
	cat >example <<-'SH'
		trap 'kill $(jobs -p); wait' EXIT
		sc-node() {
			[[ $1 == sub ]] || { command sc-node "$@"; return; }
			until [[ -e published ]]; do sleep 0.02; done
			exec sc-node "$@" --count 1 --timeout "${SC_WAIT_S}s"
		}
	SH
	sed -n '/^sc-broker &/,/^\.Ed/{/^sc-/p}' "$SC_ROOT/man/sc-broker.1" >>example
	echo 'touch published; wait $!' >>example
	port=$(free_port)
	SC_WAIT_S=$SC_WAIT_S SC_BROKER_OPTIONS="--listen :$port --no-state" SC_BROKER_URL=ws://127.0.0.1:$port bash example >out 3>&-
	jq -se 'map(.data) == [{id: 42}]' out
}
