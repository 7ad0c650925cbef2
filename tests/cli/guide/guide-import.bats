#!/usr/bin/env bats
# The steps that the guide's recipes for imports and for several streams advise, but do not show.
# shellcheck disable=SC2016,SC2154 # the commands are expanded by their own shell; common.bash sets port

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	export TZ=America/New_York examples=$SC_ROOT/examples
	mkdir data
}
teardown() { sc_teardown; }

has_rows() { [[ $(sc-log info --json "$1" | jq .rows) -ge $2 ]]; }

@test "a log file's first load keeps the lines' times, and a capture with --log continues it" {
	guide print recipes.md 'Old log files' | sh -e >old
	prints old zcat access.log.1.gz
	echo '::1 - - [03/Jan/2024:09:00:00 +0000] "GET /later HTTP/1.1" 200 9' >>access.log
	guide print recipes.md 'Old log files' | sed -n '/^FILE=/,/--time-from/ { s/--count 2/--count 1/; p }' | sh -e
	prints <(tail -n 1 access.log) sc-log read data/web -r --since 2024-01-03 --until 2024-01-04

	echo 'a live line' >>access.log
	FILE=access.log sc-capture --options-file "$examples/feeds/file.options" --log data/web --count 1 2>err
	[[ ! -s err ]]
	prints <(zcat -f access.log.1.gz access.log) sc-log read data/web -r
	prints <(echo 'a live line') sc-log read data/web -r --since 1h
	sc-log check -q data/web
}

@test "history that overlaps a live log is joined to it, and the capture continues in the joined log" {
	record() { start capture sc-capture -q --source-cmd 'cat feed' --log "$1"; }
	local began

	mkfifo feed
	exec {feed}<>feed
	record data/live
	echo '{"price":3}' >&"$feed"
	wait_for has_rows data/live 1
	began=$(sc-log read data/live --times | cut -d, -f2)
	printf '[null,%s,{"price":%s}]\n' 1700000000 1 $((began - 40000)) 2 $((began - 20000)) 3 | sc-log append -q --create --mirror data/old
	guide print recipes.md 'Join history to a live log' | grep join-history >join.sh
	sh -e join.sh

	echo '{"price":4}' >&"$feed"
	wait_for has_rows data/live 2
	stop capture
	sh -e join.sh
	record data/all
	echo '{"price":5}' >&"$feed"
	wait_for has_rows data/all 5
	prints <(seq 5) sc-log read -q data/all --payload --filter .price
	prints <(sc-log read -q data/live --from 2 --times | cut -d, -f2-) eval 'sc-log read -q data/all --from 4 --to 4 --times | cut -d, -f2-'
	# The change of logs is an outage.
	[[ $(sc-log read data/all --from 4 --outages | cut -c 1 | paste -s -d '') == '['+('{')'[' ]]
	sc-log check -q data/all
}

@test "two subscribers feed one slow script with whole lines, by the recipe that the refusal names" {
	for name in quotes trades; do
		seq 20000 | sed 's/.*/{"n":&}/' | sc-log append -q --create data/$name
	done
	serve server --dir data
	run -64 sc-sub "$url/quotes" "$url/trades"
	heading=$(cut -d '"' -f 2 <<<"$output")
	guide print recipes.md "$heading" 2 | sed -n "s/8766/$port/; /^follow()/,/^}/p" >both.sh
	echo 'follow quotes & follow trades & wait' >>both.sh
	# Small reads keep the pipe full, which is when writes are torn.
	sh both.sh | dd bs=512 status=none >both
	for name in quotes trades; do
		prints <(seq 20000 | sed "s/.*/{\"$name\":{\"n\":&}}/") grep "$name" both
	done
}
