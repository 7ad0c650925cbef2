#!/usr/bin/env bats
# sc-log with an archive in place of a log.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	seq -f '{"n":%g}' 5 | sc-log append -q --create t
}
teardown() { sc_teardown; }

facts() { sc-log info --json "$1" | jq -c '{name, stream_id, first, last, next, rows, first_us, last_us, schema}'; }

@test "info and verify agree with the log, for shipped and sealed rows" {
	mkdir ar
	for how in --ship --force --ship; do
		seq 3 | sc-log append -q t
		sc-seal t --archive ar $how
		for place in ar/t/ "file://$PWD/ar/t"; do
			[[ $(facts "$place") == "$(facts t)" ]]
			[[ $(sc-log verify "$place") == "$(sc-log verify t)" ]]
		done
	done
	[[ $(sc-log verify ar/t --from 2 --to 12) == "$(sc-log verify t --from 2 --to 12)" ]]
	run -79 sc-log verify ar/t --from 99
	run -66 sc-log info "file://$PWD/ar/none"
}

@test "info counts neither expired rows nor those of an empty archive" {
	mkdir ar
	sc-log create empty
	sc-seal empty t --archive ar --force
	[[ $(facts ar/empty) == "$(facts empty)" ]]
	seq 3 | sc-log append -q t
	sc-seal t --archive ar --force --keep-local 1B --keep-archive 1B
	[[ $(facts ar/t | jq -c '[.first, .rows]') == '[6,3]' ]]
}

@test "damage fails verify, and is a warning of info" {
	mkdir ar
	sc-seal t --archive ar --force
	truncate -s 50 ar/t/sealed/*
	run -65 sc-log verify ar/t
	run -0 sc-log info ar/t
	[[ $output == *warning*'5 at an unknown time'* ]]
	rm ar/t/sealed/*
	run -65 sc-log verify ar/t
}

@test "other commands name the archive and leave it unchanged" {
	mkdir ar
	sc-seal t --archive ar --force
	cp -r ar before
	for command in 'append --create' reindex 'trim --before 2' retire; do
		# shellcheck disable=SC2086 # a subcommand with its options
		run ! sc-log $command ar/t <<<1
		[[ $output == *'it is an archive, not a log'*'sc-catchup ar/t' ]]
	done
	diff -r before ar
}

@test "a stray list.json or a colon does not make a log an archive" {
	touch t/list.json
	sc-log info t | grep '^log '
	mv t a:b
	sc-log info a:b | grep '^log '
}

@test "info and restore name the first row of a log that begins with an offset gap" {
	mkdir ar
	sc-log append -q --create --mirror --sparse sparse <<<$'[2,{}]\n[51,{}]'
	for how in ship force; do
		sc-seal sparse --archive ar --$how
		[[ $(facts ar/sparse) == "$(facts sparse)" ]]
		run -0 sc-log restore "copy-$how" --copy --archive ar/sparse
		[[ $output == '2 rows, 2 to 51;'* ]]
	done
}
