#!/usr/bin/env bats
# The commands of sc-cluster(7) for a capture on two hosts, with a feed that cannot replay. Each host is a directory.
# Both hosts list the same outages, and store no row twice.
# shellcheck disable=SC2154,SC2016 # the library sets ended; the commands are expanded by their own shell

load ../../lib/common
load ../../lib/replication

setup() {
	replication_setup
	mkdir a b archive
	start feed python3 -B "$SC_ROOT/examples/feed.py" 0 20
	wait_for test -s feed.out
	sed -n '/^.Ss A capture on two hosts/,/^.Ed/p' "$SC_ROOT/man/sc-cluster.7" | sed '1,/^.Bd/d; $d; s/\\e$/\\/; s/ &$//' |
		sed "s,wss://ws.example/,$(<feed.out),; s,s3://bucket/trades,$store,; s,s3://bucket/archive,$PWD/archive," |
		sed -z 's/\\\n//g' >commands
	sc-log create -q --store "$store" a/data/trades
	capture a
	wait_for has_rows a 1
	for host in a b; do
		launch "$host" sc-serve --listen 127.0.0.1:0 --poll 100ms
		wait_for has_rows "$host" 1
		launch "$host" sc-seal
	done
}
teardown() { sc_teardown; }

launch() { # HOST PROGRAM OPTION...
	local command

	read -ra command < <(grep "^$2 " commands)
	start "$1-$2" env -C "$1" "${command[@]}" "${@:3}"
}
capture() { launch "$1" sc-capture --send '{"event":"bts:subscribe"}' --map 'select(.event == "trade").data' --lease-ttl 3s "${@:2}"; }
stand_by() {
	capture "$@" -v
	wait_for has "$1-sc-capture.err" standby
}
info() { sc-log info --json "$1/data/trades" | jq -ce "$2"; }
has_rows() { info "$1" ".rows >= $2"; }
records() { wait_for has_rows "$1" $(($(info "$1" .rows) + 25)); }
outages() { info "$1" .outages; }
has_starts() { info "$1" "[.outages[] | select(.kind == \"start\")] | length == $2"; }
list_the_same() { [[ $(outages a) == "$(outages b)" ]]; }
is_open() { info "$1" 'any(.outages[]; .kind == "open")'; }

# The feed numbers its trades, and sends the witness's too, so a missed one has a number and a time.
witness() {
	start witness sc-capture "$(<feed.out)" --send '{"event":"bts:subscribe"}' --map 'select(.event == "trade").data'
	wait_for test -s witness.out
}
is_consistent() {
	wait_for list_the_same
	sc-log read a/data/trades --payload >stored
	jq .id stored | sort -cnu
	outages a >listed
	python3 -B - <<-'END'
		import json
		from datetime import datetime
		stored = {json.loads(line)["id"] for line in open("stored")}
		periods = [[datetime.fromisoformat(outage[key]).timestamp() for key in ("began", "ended")] for outage in json.load(open("listed"))]
		sent = [json.loads(line) for line in open("witness.out") if line.endswith("\n")]
		for trade in sent:
		    is_covered = any(began <= int(trade["microtimestamp"]) / 1e6 <= ended for began, ended in periods)
		    assert trade["id"] in stored or is_covered or trade["id"] > max(stored), (trade, periods)
	END
}

# A commit that is in flight would be in doubt, which ends a capture. The next one is a second away.
pause_after_commit() {
	sc-log tail a/data/trades -n 0 --follow | head -n 1
	stop a-sc-capture STOP
}

@test "after a stop, the former leader lists no open outage while it stands by" {
	witness
	stand_by b
	stop a-sc-capture
	wait_for has_starts b 2
	stand_by a
	run -1 is_open a
	is_consistent
}

# bats test_tags=release
@test "nor after a kill during a disconnect, which the leader itself lists" {
	stand_by b
	stop feed
	wait_for is_open a
	start second env -C a sc-capture ws://127.0.0.1:1/ -v --log data/trades --store "$store"
	wait_for has second.err standby
	is_open a
	stop second
	stop a-sc-capture KILL
	cp feed.out address
	port=$(grep -oP ':\K\d+' address)
	# The feed continues its numbers.
	sed 's/count(643660479)/count(700000000)/' "$SC_ROOT/examples/feed.py" >feed.py
	start feed python3 -B feed.py "$port" 20
	wait_for test -s feed.out
	witness
	wait_for has_starts b 2
	stand_by a
	run -1 is_open a
	is_consistent
}

@test "after a pause, a capture that regains its lease stores no row of the other host again" {
	witness
	stand_by b
	pause_after_commit
	wait_for has_starts b 2
	records b
	stop a-sc-capture CONT
	stop b-sc-capture
	await a-sc-capture
	[[ $ended == 75 ]]
	capture a
	wait_for has_starts a 3
	stand_by b
	is_consistent
}

@test "it continues if only other writers have appended, and misses nothing" {
	witness
	pause_after_commit
	echo '{"other":1}' | sc-log append -q --store "$store" --lease-ttl 3s b/data/trades
	serve publisher --publish --store "$store" --lease-ttl 3s c/data/trades
	echo '{"other":2}' | sc-pub -q "$url/trades"
	stop publisher
	stop a-sc-capture CONT
	wait_for eval 'sc-log read a/data/trades | sed "1,/\"other\":2/d" | grep id'
	running a-sc-capture
	has_starts a 1
	sc-log read a/data/trades --payload | jq '.id // empty' >ids
	same ids <(seq "$(head -n 1 ids)" "$(tail -n 1 ids)")
}
