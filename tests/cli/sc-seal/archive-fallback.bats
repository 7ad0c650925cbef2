#!/usr/bin/env bats
# The copies that remain usable when another one is damaged, missing or outdated.
# shellcheck disable=SC2154 # bats and the helpers set the variables

load ../../lib/common
load ../../lib/damage
load ../../lib/replication

teardown() { sc_teardown; }

@test "smaller objects stand in for a damaged compacted one on both sides of an offset gap" {
	damage_setup
	add 1 3
	add 4 6
	rm -r t
	sc-log restore t -A A
	add 7 9
	sc-seal t --archive none --compact
	flip "$(segment A/t 1)"
	add 10 12 --keep-rows 1 # the repair uploads the compacted segment
	compacted=$(segment A/t 1)
	[[ $compacted == *$((9 + 2 ** 20)).* ]]
	flip "$compacted"
	for log in t A/t; do
		run -0 --separate-stderr sc-catchup "$log" --from 4 --payload
		equal "$output" "$(seq 4 12)"
		[[ $stderr == *'from another object'* ]]
	done
}

@test "a follower is advised to scrub only if the owner of an older archive accepts a loss" {
	replication_setup
	mkdir A
	rows 1 3 | lead a --create
	sc-seal a/t -A A --force
	cp -a A older
	rows 4 6 | lead a
	update b
	sc-seal a/t -A A --force
	sc-seal b/t -A A --force --keep-local 1B
	rm -r A
	mv older A
	run -65 sc-seal b/t -A A
	[[ $output == *"on the archive's owner; if that accepts a loss, then"*'--scrub 0 here'* ]]
	sc-seal a/t -A A
	sc-seal b/t -A A
}

@test "an object that is put back after its loss was accepted expires only once the log is repaired" {
	damage_setup
	three
	object=$(segment A/t 1001)
	mv "$object" intact
	rm "$(segment t 1001)"
	run -1 sc-log reindex t
	sc-seal t -A A --accept-loss
	mv intact "$object"
	sc-seal t -A A --keep-archive 1B --scrub none
	[[ -e $object ]]
	sc-seal t -A A --scrub 0
	sc-seal t -A A --keep-archive 1B
	[[ ! -e $object ]]
	has_rows t 3000
}

@test "a time beside a segment that the log has lost excludes the neighbours that the archive has lost" {
	damage_setup
	for day in 1 2 3 4 5; do
		printf '[null,"2020-01-0%sT%s:00:00Z",%s]\n' $day 10 ${day}1 $day 12 ${day}2 | sc-log append -q --create --mirror t
		sc-seal t --force -A A
	done
	rm "$(segment A/t 3)" "$(segment t 5)" "$(segment A/t 7)"
	rm t/index.mdb # which has the lost segment's times
	set -- t 'SELECT count(*) n FROM log'
	prints <(echo '{"n":2}') sc-sql "$@" --since 2020-01-03 --until 2020-01-04
	prints <(echo '{"n":4}') sc-sql "$@" --since 2020-01-02T11:00Z --until 2020-01-04T11:00Z
}
