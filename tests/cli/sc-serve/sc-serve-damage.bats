#!/usr/bin/env bats
# sc-serve fills the holes of a log from its archive. It calls rows lost only if they have no copy.
# shellcheck disable=SC2154 # bats, common.bash and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() {
	damage_setup
	three
}

teardown() { sc_teardown; }

replay() { sc-sub "$url/t${query:-}" --until-end --payload --retry 0 "$@"; }

replays_from() { # FIRST OPTION...
	replay "${@:2}" >rows
	seq "$1" 3000 | cmp - rows
}

loses() { # FIRST LAST OPTION...
	run -79 --separate-stderr replay --json "${@:3}"
	reported ".first == $1 and .last == $2"
}

@test "damaged and missing segments are replayed from the archive, in every protocol, as blocks and as frames" {
	rm "$(segment t 1)"
	flip "$(segment t 2001)"
	serve server t
	for query in '?wire='{1,2,4,5}; do
		replays_from 1 --from 1
		replays_from 1 --from earliest --user-agent other
	done
	start events curl -sN -H 'Accept: text/event-stream' "http://127.0.0.1:$port/t?offset=1"
	wait_for has events.out ',3000]'
	equal "$(grep -c '^data: \[' events.out)" 3000
}

@test "a log that has lost its first segment is served from where retention left it" {
	sc-seal t --keep-rows 2000
	rm "$(segment t 1001)"
	run -1 sc-log reindex t
	serve server --no-replay-archive t
	replays_from 1001 --from earliest
	replays_from 1001 --last 2000
	replays_from 1501 --last 1500
	replays_from 1 --from earliest --catch-up
	replays_from 501 --last 2500 --catch-up
	run -79 replay --from 1
}

@test "a subscriber retries while the archive is unmounted, and then gets every row" {
	flip "$(segment t 1001)"
	mv A/t unmounted
	serve server t
	start sub sc-sub "$url/t" --from 1 --until-end --payload --retry-wait 50ms
	wait_for has sub.err '"retry":true'
	mv unmounted A/t
	await sub
	equal "$ended" 0
	seq 3000 | cmp - sub.out

	mv A/t unmounted # now the server has it open
	run -69 replay --from 1
}

@test "--catch-up reads a hole from an archive that the server cannot read" {
	flip "$(segment t 1001)"
	mv A elsewhere
	serve server t
	for query in '?wire='{1,5}; do
		replays_from 1 --from 1 --catch-up --archive elsewhere
		replays_from 1501 --last 1500 --catch-up --archive elsewhere
	done

	rm "$(segment t 1)"
	run -1 sc-log reindex t
	serve server t
	replays_from 1 --from earliest --catch-up --archive elsewhere
	run -69 replay --from earliest
	# EventSource reconnects only after status 200.
	run -0 curl -sfN -H 'Accept: text/event-stream' "http://127.0.0.1:$port/t?offset=0"
	[[ $output == *4416*retry* ]]
}

@test "a search by time that meets damage is retried, and succeeds after the next maintenance" {
	local time

	seq 3001 3100 | sc-log append -q t
	add 3101 3200
	time=$(sc-log read t --times --from 3101 --count 1 | jq '.[1]')
	flip "$(segment t 3001)" -100
	serve server t
	run -69 replay --since "$time"
	sc-seal t --scrub none
	prints <(seq 3101 3200) replay --since "$time"
}

@test "rows are lost if the archived copy is damaged or missing too" {
	flip "$(segment t 1001)"
	flip "$(segment A/t 1001)"
	serve server t
	loses 1001 2000 --from 1
	equal "${#lines[@]}" 1000
	rm "$(segment A/t 1001)"
	loses 1001 2000 --from 1
	reported '.next | endswith("--from 2001")'
	replays_from 2001 --from 2001

	rm "$(segment t 1)" "$(segment A/t 1)"
	run -1 sc-log reindex t
	serve server t
	loses 1 1000 --from earliest
	loses 1 1000 --last 3000
}

@test "damaged rows are lost if they were never archived" {
	seq 3001 4000 | sc-log append -q t
	sc-seal t --force --archive none
	flip "$(segment t 3001)"
	serve server t
	loses 3001 4000 --from 1
}

@test "--catch-up does not need a damaged object whose rows the server has" {
	sc-log trim t --before 1001
	flip "$(segment A/t 2001)"
	serve server --no-replay-archive t
	replays_from 1 --from 1 --catch-up 2>warnings
	grep "2001-.*asking the server for the rest" warnings
}

@test "--catch-up crosses an offset gap to the server although the next object is damaged" {
	sc-seal -q t -A A --take-over
	add 3001 4000
	after=$(sc-log read t --from 3001 | jq -s '.[0][0]')
	sc-log trim t --before "$after"
	serve server --no-replay-archive t
	for harm in flip 'truncate -s 100' rm; do
		$harm "$(segment A/t "$after")"
		replay --from 1 --catch-up | cmp - <(seq 4000)
		replay --from earliest --catch-up | cmp - <(seq 4000)
		replay --from 3001 --catch-up | cmp - <(seq 3001 4000)
	done
	sc-log trim t --before $((after + 1)) --drop-unarchived
	run -79 replay --from 3001 --catch-up
}
