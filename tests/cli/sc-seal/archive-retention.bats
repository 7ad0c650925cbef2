#!/usr/bin/env bats
# The last copy of a row is deleted only on request, and every reader reports rows that are lost.
# shellcheck disable=SC2154 # common.bash and bats set url, port, pid, ended and stderr

load ../../lib/common

setup() {
	sc_setup
	mkdir 'my archive'
	archive=file://$PWD/my%20archive
	sc-log create t
}

teardown() { sc_teardown; }

add() { seq 100 | sc-log append -q t; }

# seal N OPTION...: N more segments of 100 rows each.
seal() {
	for _ in $(seq "$1"); do
		add
		sc-seal t --force "${@:2}"
	done
}

# object FIRST: the path of the archived segment that starts at that offset.
object() { printf 'my archive/t/sealed/%020d-%020d.ndjson.zst' "$1" $(($1 + 99)); }

starts_at() { [[ $(sc-log read --archive none t | head -n 1) == "[$1,"* ]]; }

archived() { [[ $(sc-catchup "$archive/t" --verify) == *" 1-$1 $1 rows "* ]]; }

# reports FIRST LAST: the last JSON message names these offsets.
reports() { jq -se ".[-1] | .first == $1 and .last == $2" <<<"$stderr"; }

@test "retention without --archive uploads to the recorded archive first" {
	seal 1 -A "$archive"
	seal 2 --archive none
	run -0 sc-seal t --keep-rows 1 --dry-run
	[[ $output == *'would upload segment 101-200'*'would remove segment 101-200'* ]]
	archived 100
	run -0 sc-seal t --keep-rows 1
	[[ -z $output ]]
	starts_at 201
	archived 300
}

@test "nothing is deleted while the recorded archive is absent, empty or unknown" {
	refused() { # STATUS [STATUS_IF_NOTHING_IS_DUE]
		run "-$1" sc-seal t --keep-rows 1 --dry-run
		[[ $output != *'would remove'* ]]
		run "-$1" sc-seal t --keep-rows 1
		[[ $output == *--drop-unarchived* ]]
		run "-$1" sc-log trim t --before 50
		starts_at 1
		run "-${2:-0}" sc-seal t --keep-local 7d # nothing is due, so only an unknown archive is a failure
	}
	seal 2 -A "$archive"
	mv 'my archive' away
	refused 66
	mkdir 'my archive'
	refused 66
	rmdir 'my archive'
	echo garbage >t/archive.json
	refused 65 65
}

@test "--drop-unarchived names what it drops, and so does the next upload" {
	seal 1 -A "$archive"
	seal 2 --archive none
	run -0 sc-seal t --archive none --drop-unarchived # the log records no limit
	[[ -z $output ]]
	run -0 sc-seal t --archive none --keep-rows 1 --drop-unarchived --dry-run
	[[ ${lines[0]} != *'not archived' && ${lines[1]} == *101-200*'not archived' ]]
	run -0 --separate-stderr sc-seal t --archive none --keep-rows 1 --drop-unarchived --json
	[[ $stderr == *'dropped rows 101 to 200'* ]]
	jq -e '[.removed[].unarchived] == [null, true]' <<<"$output"
	run -0 --separate-stderr sc-seal t -A "$archive" --json
	[[ $stderr == *'rows 101 to 200'* ]]
	jq -e '.gaps == [{first: 101, last: 200}]' <<<"$output"
}

@test "trim removes archived and shipped rows, and others only on request" {
	seal 2 -A "$archive"
	add
	sc-seal t -A "$archive" --ship --age none
	add
	mv "$(object 1)" saved
	run -79 --separate-stderr sc-log trim t --before 150 --json
	reports 1 100
	mv saved "$(object 1)"
	run -79 --separate-stderr sc-log trim t --before 350 --json
	reports 301 349
	starts_at 1
	sc-log trim t --before 301
	sc-log trim t --before 350 --drop-unarchived
	starts_at 350
}

@test "--watch uploads a deleted object again before it removes the local copy" {
	seal 1
	start watch sc-seal t --watch --interval 1h --age none --keep-rows 100 -A "$archive" --json
	wait_for lines watch.out 1
	rm "$(object 1)"
	add
	kill -HUP "$pid"
	wait_for starts_at 101
	archived 200
}

@test "a truncated object does not count as a copy of a compacted segment" {
	seal 2 -A "$archive"
	sc-seal t --archive none --compact
	truncate -s 10 "$(object 1)"
	run -79 sc-log trim t --before 201
	sc-seal t --keep-local 1B
	archived 200
}

@test "a replay is refused at a hole, before and after the archive continues" {
	seal 1 -A "$archive"
	seal 2 --archive none
	sc-seal t --archive none --keep-rows 1 --drop-unarchived
	for _ in before after; do
		serve server t --replay-archive
		for from in 1 earliest; do
			run -79 --separate-stderr sc-sub "$url/t" --offset "$from" --until-end --retry 0 --json
			[[ ${#lines[@]} -eq 100 ]]
			reports 101 200
		done
		run -79 --separate-stderr sc-sub "$url/t" --offset 150 --until-end --retry 0 --json
		reports 150 200
		run -0 curl -sN -H 'Accept: text/event-stream' "http://127.0.0.1:$port/t?offset=1"
		jq -e '.code == 4416 and (.reason | fromjson | .lost and .offset == 101 and .earliest == 201)' <<<"${lines[-1]#data: }"
		[[ $output == *'"sc_last":300'* ]]
		# an EventSource stops reconnecting only on an error status
		run -0 curl -s -w '%{http_code}' -H 'Accept: text/event-stream' -H 'Last-Event-ID: 100' "http://127.0.0.1:$port/t"
		[[ ${lines[0]} == *'"offset":101,"earliest":201'* && ${lines[1]} -eq 416 ]]
		[[ $(sc-sub "$url/t" --offset 201 --until-end | wc -l) -eq 100 ]]
		sc-seal t -A "$archive"
	done
}

@test "a start time inside a hole does not skip the hole" {
	seal 1 -A "$archive"
	seal 2 --archive none
	time=$(sc-log read t --times --from 150 --count 1 | jq '.[1]')
	sc-seal t --archive none --keep-rows 1 --drop-unarchived
	sc-seal t -A "$archive"
	for place in t "$archive/t"; do
		run -65 --separate-stderr sc-catchup "$place" --since "$time" --json
		reports 101 200
	done
}

# every_reader_misses FIRST: of three archived segments, the one that starts there is deleted.
every_reader_misses() {
	local last=$(($1 + 99))

	seal 3 -A "$archive" --keep-local 1B
	mv "$(object "$1")" saved
	for _ in 1 2; do
		run -65 --separate-stderr sc-seal t -A "$archive" --json
		reports "$1" "$last"
	done
	for reader in "sc-catchup $archive/t" 'sc-catchup t' 'sc-catchup t --verify' 'sc-catchup t --since 1d' \
		"sc-log read t --archive $archive" "sc-log read t --archive $archive --last 250"; do
		# shellcheck disable=SC2086 # a command with its arguments
		run -65 --separate-stderr $reader --json
		reports "$1" "$last"
	done
	run -65 sc-log restore new/t --archive "$archive"
	serve server t --replay-archive
	run -79 --separate-stderr sc-sub "$url/t" --offset earliest --until-end --retry 0 --json
	reports "$1" "$last"
	serve server --no-replay-archive t
	run -79 --separate-stderr sc-sub "$url/t" --offset 1 --catch-up --until-end --json
	reports "$1" "$last"
	[[ ${#lines[@]} -eq $(($1 - 1)) ]]
	mv saved "$(object "$1")"
	sc-seal t -A "$archive"
	archived 300
}

# bats test_tags=release
@test "every reader reports a lost first segment" { every_reader_misses 1; }
@test "every reader reports a lost middle segment" { every_reader_misses 101; }
# bats test_tags=release
@test "every reader reports a lost last segment" { every_reader_misses 201; }

@test "a lost first segment of the log itself is not taken for retention" {
	seal 2
	rm t/sealed/*01-*100.ndjson.zst
	run -1 sc-log reindex t
	run -65 sc-catchup t
	serve server t
	run -79 --separate-stderr sc-sub "$url/t" --offset earliest --until-end --retry 0 --json
	reports 1 100
}

@test "a missing object is no loss while the log has its rows" {
	seal 3 -A "$archive" --keep-rows 200
	rm "$(object 101)"
	[[ $(sc-catchup t | wc -l) -eq 300 ]]
	serve server t --replay-archive
	[[ $(sc-sub "$url/t" --offset 1 --until-end --retry 0 | wc -l) -eq 300 ]]
	serve server --no-replay-archive t
	[[ $(sc-sub "$url/t" --offset 1 --until-end --catch-up | wc -l) -eq 300 ]]
	sc-seal t -A "$archive" --dry-run
}

@test "a loss holds up no work and stays on record until it is accepted" {
	seal 2 -A "$archive" --keep-rows 1
	rm "$(object 1)" 'my archive/t/list.json'
	add
	run -65 sc-seal t -A "$archive" --force --keep-rows 1
	starts_at 201
	run -0 sc-seal t -A "$archive" --accept-loss --dry-run
	[[ $output == *'rows 1 to 100 '*'would accept the loss' ]]
	run -65 sc-catchup t --verify
	run -0 sc-seal t -A "$archive" --accept-loss
	[[ $output == *'rows 1 to 100 '* ]]
	run -0 sc-seal t -A "$archive"
	[[ -z $output ]]
	[[ $(sc-catchup t --verify) == *' 101-300 200 rows '* ]]
	sc-log restore new/t --archive "$archive"
}

@test "new rows are shipped although an old segment cannot be read" {
	shipped() { [[ $(sc-catchup "$archive/t" --from "$1") == "[$1,100]" ]]; }
	seal 2 -A "$archive" --keep-rows 1
	echo garbage >"$(object 1)"
	add
	run -65 sc-seal t -A "$archive" --age none --keep-archive 365d --ship
	shipped 300
	start watch sc-seal t -A "$archive" --age none --keep-archive 365d --ship 50ms --watch --interval 1h
	wait_for has watch.err 'next round'
	add
	wait_for shipped 400
}

@test "archive.json takes the log's mode, whatever the umask" {
	chmod 640 t/log.json
	umask 077
	seal 1 -A "$archive"
	[[ $(stat -c %a t/archive.json) == 640 ]]
}

@test "a log that root restores into a user's directory belongs to that user" {
	install -d -o 4201 -g 4201 home 2>/dev/null || skip "changing owners needs root"
	seal 1 -A "$archive"
	add
	sc-seal t -A "$archive" --age none --ship
	sc-log restore home/t --archive "$archive"
	[[ $(find home -printf '%U:%G\n' | sort -u) == 4201:4201 ]]
}

@test "sc-catchup warns of offsets that have no row" {
	printf '[1,0]\n[5,0]\n' | sc-log append -q --mirror t
	sc-seal t --force -A "$archive"
	for place in t "$archive/t"; do
		run -0 --separate-stderr sc-catchup "$place"
		[[ $stderr == *'2 to 4'* ]]
	done
}

@test "--watch raises its descriptor limit" {
	for i in {1..12}; do
		sc-log create "log$i"
	done
	start watch bash -c 'ulimit -Sn 32 && exec sc-seal --watch -v log*'
	wait_for lines watch.err 1
	has watch.err 'watching 12 logs'
}
