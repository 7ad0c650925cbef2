# The guide's nightly job for sc-catchup --fill. guide.bats runs the recipes around it.
# The job extends a complete log exactly once, wherever it is killed.

load ../../lib/common
load ../../lib/guide

# rows TIME FROM TO: lines to import, which share one time. Some messages recur.
rows() { seq "$2" "$3" | awk -v time="$(date -d "$1" +%s)" '{ printf "[null,%s000000,[%d,\"%0200d\"]]\n", time, $1 / 2, 0 }'; }

record() {
	start "$1" sc-capture "$(<feed.out)" --send '{"event":"bts:subscribe"}' --log "$1/btc"
	receive "$1"
}

receive() { timeout "$SC_WAIT_S" sc-log read "$1/btc" --since now --follow --count 100 >/dev/null; }

# A fill can omit rows from the first ten seconds of the other log's connection, and this test is over sooner.
# So the record of SIDE is changed to say that it connected a minute earlier, to a feed that was quiet at first.
backdate_connection() { # SIDE
	PYTHONPATH=$SC_TESTS/books python3 -B - "$1/btc/outages.jsonl" <<-'END'
		import datetime, json, pathlib, sys
		from recorders import EPOCH, outage_line
		record = pathlib.Path(sys.argv[1])
		lines = record.read_bytes().splitlines(keepends=True)
		start = json.loads(lines[0])
		began = datetime.datetime.strptime(start["began"], "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()
		connected = datetime.datetime.strptime(start["ended"], "%Y-%m-%dT%H:%M:%S.%f%z").timestamp() - 60
		later = [line for line in lines if json.loads(line)["next_offset"] > start["next_offset"]]
		record.write_bytes(outage_line("start", began - EPOCH, connected - EPOCH, start["next_offset"]) + b"".join(later))
	END
}

# Both logs have the same rows on earlier days. Today, paris has an outage that contains the time $inside, and ends before $after.
setup() {
	sc_setup
	guide print recipes.md 'Extend a complete log every night' | examples=$SC_ROOT/examples sh -e
	cp "$SC_ROOT/examples/extend-log" .
	{ rows '3 days ago' 1 700 && rows '2 days ago' 701 1400 && rows yesterday 1401 2100; } >earlier
	rows '5 minutes ago' 2101 2110 | cat earlier - >imported
	start feed python3 "$SC_ROOT/examples/feed.py" 0 200
	wait_for has feed.out ws:
	for side in tokyo paris; do
		sc-log append -q --create --mirror "$side/btc" <imported
		record "$side"
	done
	stop paris KILL
	receive tokyo
	inside=${EPOCHREALTIME/./}
	receive tokyo
	record paris
	after=${EPOCHREALTIME/./}
	receive paris
	stop paris
	stop tokyo
	stop feed
	backdate_connection tokyo
	sc-catchup paris/btc --fill tokyo/btc --until "$after" --times >whole
	jq -se 'map(.[2] | objects | .data.id // empty) | . == [range(first; last + 1)]' whole
	[[ $(wc -l <whole) -gt $(sc-catchup paris/btc --until "$after" | wc -l) ]]
}

teardown() { sc_teardown; }

# extend UNTIL [FIRST OTHER [OPTION]...]
extend() { flock extend.lock bash -c "$(sed "s/^UNTIL=.*/UNTIL=$1/" extend-log)" - "${2:-paris/btc}" "${3:-tokyo/btc}" complete/btc "${@:4}"; }

stored() { sc-catchup complete/btc --times | sed 's/^\[[0-9]*/[null/'; }

nightly() { monitor='' cron_jobs '20 0 * * *' TZ=JST-9; }

@test "the crontab is silent on its first run, on a repeat and after a missed night" {
	for _ in first repeat; do
		run -0 nightly
		[[ -z $output ]]
		prints earlier stored
	done
	rm -r complete
	extend 60h
	prints <(head -n 700 earlier) stored
	run -0 nightly
	[[ -z $output ]]
	prints earlier stored
}

@test "the job stores nothing while an archive lags, and a run may end inside an outage" {
	sc-log append -q --create --mirror late <earlier
	run -75 extend 20m paris/btc late
	run -75 extend 20m late tokyo/btc
	[[ $output == "extend-log: 'late' has no row from the last 15m"* && ! -e complete ]]

	for side in paris tokyo; do
		mkdir -p "backup/$side"
		sc-seal "$side/btc" --archive "backup/$side" --ship
	done
	extend "$inside" backup/{paris,tokyo}/btc
	extend "$after" backup/{paris,tokyo}/btc
	prints whole stored
}

@test "the job passes a key on, and stores a period that remains once, wherever it resumes" {
	sc-catchup tokyo/btc --times | sed 's/}]$/,"via":1}]/' | sc-log append -q --create --mirror import
	options=(--fill-key '.data.id')
	sc-catchup paris/btc --fill import "${options[@]}" --until "$after" --times --outages >lines
	line=$(grep -n sc_outage lines | tail -n 1 | cut -d: -f1)
	for count in $((line - 1)) "$line" $((line + 1)); do
		rm -rf complete
		head -n "$count" lines | sc-log append -q --create --mirror complete/btc
		extend "$after" paris/btc import "${options[@]}"
		sc-catchup complete/btc --times --outages | sed 's/^\[[0-9]*/[null/; s/,"next_offset":[0-9]*//' >got
		same lines got
	done
	has got '"via"'
}

# bats test_tags=release
@test "the job resumes after input that ends anywhere, even within a line" {
	local size

	size=$(wc -c <whole)
	for bytes in 1 $(seq 1000 99991 "$size") $(seq "$(wc -c <imported)" 7001 "$size"); do
		rm -rf complete
		head -c "$bytes" whole | sc-log append -q --create --mirror complete/btc || [[ $? -eq 65 ]]
		extend "$after"
		prints whole stored
	done
}

# bats test_tags=release
@test "the job resumes after each of its programs is killed at its writes and syncs" {
	local program call n partial=0

	strace -o /dev/null true || skip "cannot trace processes"
	sed -i 's/--mirror/& --batch-rows 450/' extend-log
	for victim in sc-catchup:write,writev awk:write sc-log:{fsync,fdatasync,/^pwrite,/^rename}; do
		program=${victim%:*} call=${victim#*:}
		for n in 1 2 3 4 6 50 120; do
			rm -rf complete killer
			install -D /dev/stdin "killer/$program" <<-END
				#!/bin/sh
				exec strace -f -o /dev/null -e 'inject=$call:signal=KILL:when=$n' '$(command -v "$program")' "\$@"
			END
			if PATH=$PWD/killer:$PATH extend "$after"; then
				break # it has fewer such calls
			fi
			if stored >part && [[ -s part ]] && ! cmp -s part whole; then
				partial=$((partial + 1))
			fi
			extend "$after"
			prints whole stored
		done
		echo "$victim: up to call $n; $partial partial logs so far"
		[[ $n -gt 1 ]]
	done
	[[ $partial -ge 5 ]]
}
