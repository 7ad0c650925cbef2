#!/usr/bin/env bats
# Argument checks that all programs share: URLs in place of local paths, and repeated options.

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

refuses_url() {
	local status=0

	timeout "$SC_WAIT_S" "$@" </dev/null 2>err || status=$?
	[[ $status -eq 64 ]]
	has err 'takes a local path, not the URL'
	[[ ! -e s3: && ! -e file: ]]
}

# The usage line of every program and subcommand.
synopses() {
	local program

	for program in "$SC_BUILD"/bin/sc-*; do
		"$program" --help | sed -nE '1,/^$/ s/^([Uu]sage:)? +(sc-.*)/\2/p'
	done
}

@test "every FILE option refuses a URL" {
	local command option checked=0

	for command in sc-{broker,capture,catchup,pub,seal,serve,sub} 'sc-log '{create,append,migrate} \
		'sc-node pub' 'sc-streams serve'; do
		read -ra words <<<"$command"
		for option in $("${words[@]}" --help | grep -oP '^ +(-., )?\K--[a-z-]+(?= FILE)'); do
			refuses_url "${words[@]}" "$option" s3://bucket/c --version
			checked=$((checked + 1))
		done
	done
	[[ $checked -ge 40 ]]
}

@test "log and directory arguments refuse a URL" {
	sc-log create t
	refuses_url sc-log create s3://bucket/t
	refuses_url sc-log append file:/t
	refuses_url sc-log source s3://bucket/t name
	refuses_url sc-seal t s3://bucket/t
	refuses_url sc-serve -l 127.0.0.1:0 t name=s3://bucket/t
	refuses_url sc-streams -l 127.0.0.1:0 s3://bucket/d
	refuses_url sc-streams -l 127.0.0.1:0 d --log name=s3://bucket/t
	SC_LOG_OPTIONS='--skip-bad s3://bucket/bad' refuses_url sc-log append t
}

@test "a refused URL is shown without its secrets" {
	refuses_url sc-log create s3://key:secret@bucket/t
	run -1 has err secret
	refuses_url sc-log create 's3://bucket/t?token=secret'
	run -1 has err secret
}

@test "paths with colons and URLs as names are accepted" {
	mkdir s3:
	sc-log create ./s3://t
	sc-log create 09:30
	echo '[7,{}]' | sc-log append -q 09:30 --source ws://host/t
	run -0 sc-log source 09:30 ws://host/t
	[[ $output == 7 ]]
}

@test "a repeated option uses its last value and is reported" {
	sc-log create t
	seq 3 | sc-log append -q t
	sc-log read t --where '. == 1' --where '. == 2' >out 2>err
	[[ $(<out) == '[2,2]' && $(wc -l <err) -eq 1 ]]
	has err 'warning: the command line repeats --where: only the last value is used'
	echo '--where false --where true' >options
	sc-log read t --options-file options 2>err
	has err 'the options file repeats --where'
	sc-log read t -v --count 1 --count 2 2>err
	has err 'repeats --count'
}

@test "overriding a default or repeating the same value is not reported" {
	sc-log create t
	SC_LOG_OPTIONS='--where false' sc-log read t --where true --where=true 2>err
	[[ ! -s err ]]
}
