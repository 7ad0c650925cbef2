# examples/check-heartbeat: which URL it requests at each status of the check, and that the URLs stay secret.
# shellcheck disable=SC2154 # start_monitor sets monitor
# bats file_tags=quick

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	script=$SC_ROOT/examples/check-heartbeat
	start_monitor
	touch monitor/{any,ok}
	export HEARTBEAT=$monitor/any HEARTBEAT_OK=$monitor/ok
	echo 1 | sc-log append -q --create t
}

teardown() { sc_teardown; }

requested() { sed -n 's|.*"GET /\(.*\) HTTP.*|\1|p' monitor.err | xargs; }

@test "a healthy log requests both URLs, and prints nothing" {
	run -0 "$script" t --max-age 1h
	[[ -z $output && $(requested) == 'any ok' ]]
}

@test "a warning requests only HEARTBEAT, and prints the check's line" {
	run -1 sc-capture -q --source-cmd 'printf "{\"n\":%s}\n" 1 2 4; sleep 60' --sequence .n --log t --count 3
	run -1 "$script" t
	[[ $output == 'WARNING: t: '*missed* && $(requested) == any ]]
}

@test "a critical or missing log, a wrong option and a missing or killed sc-log request nothing" {
	SC_LOG_OPTIONS='--max-age 1ms' run -2 "$script" -- t
	[[ $output == 'CRITICAL: t: last row is '* ]]
	run -3 "$script" missing
	run -64 "$script" t --max-aeg 1h
	run -64 "$script"
	mkdir path
	run -127 env PATH="$PWD/path" "$script" t
	printf '%s\n' '#!/bin/sh' 'kill -KILL $$' | install /dev/stdin path/sc-log
	PATH=$PWD/path:$PATH run -137 "$script" t
	[[ -z $(requested) ]]
}

@test "SC_CHECK_OPTIONS sets limits too, and SC_LOG_OPTIONS overrides it" {
	export SC_CHECK_OPTIONS='--max-age 1ms # a comment must not hide the other variable'
	run -2 "$script" -- t
	SC_LOG_OPTIONS='--max-unarchived 1h' run -2 "$script" -- t
	[[ $output == *'(limit 1ms)'* ]]
	SC_CHECK_OPTIONS='--max-aeg 1h' run -64 "$script" -- t
	[[ $output == *max-aeg*SC_CHECK_OPTIONS* && -z $(requested) ]]
	SC_LOG_OPTIONS='--max-age 1h' run -0 "$script" -- t
	SC_CHECK_OPTIONS='' run -0 "$script" -- t
	[[ -z $output && $(requested) == 'any ok any ok' ]]
}

@test "two lists or programs for the channels stop the heartbeat, in one variable or in both" {
	echo 1 >present
	echo 2 >absent
	export SC_LOG_OPTIONS='--max-age 5000d --channel . --expect present'
	SC_LOG_OPTIONS="--expect absent $SC_LOG_OPTIONS" run -64 sc-log check t
	[[ $output == *'SC_LOG_OPTIONS has two different values for --expect'* ]]
	SC_CHECK_OPTIONS='--expect absent' run -64 "$script" -- t
	[[ $output == *'specify it once'*SC_CHECK_OPTIONS* ]]
	SC_CHECK_OPTIONS='--channel .s' run -64 "$script" -- t
	[[ -z $(requested) ]]
	SC_CHECK_OPTIONS='--max-age 1ms --channel . --expect present' run -0 "$script" -- t
	[[ $(requested) == 'any ok' ]]
}

@test "a request for help is no passed check" {
	for option in -h --help --version; do
		run -0 "$script" t "$option"
		[[ $output == 'Check a log'*'check-heartbeat LOG|DIR'*'Both are optional.' && -z $(requested) ]]
	done
}

@test "each URL is optional" {
	run -0 env -u HEARTBEAT "$script" t
	[[ -z $output && $(requested) == ok ]]
	HEARTBEAT_OK='' run -0 "$script" t
	[[ -z $output && $(requested) == 'ok any' ]]
}

@test "a redirect is followed" {
	mkdir monitor/moved
	HEARTBEAT=$monitor/moved run -0 "$script" t
	[[ -z $output && $(requested) == 'moved moved/ ok' ]]
}

@test "a failed request is logged without its URL, and changes neither the status nor the other request" {
	local url

	echo verbose >.curlrc
	for url in "http://127.0.0.1:$(free_port)/secret" "$monitor/"{secret,'secret[','a secret','a"secret'}; do
		HOME=$PWD HEARTBEAT=$url run -0 "$script" t
		[[ $output == *'cannot request the URL in HEARTBEAT;'* && $output != *secret* ]]
	done
	[[ $(grep -c 'GET /ok ' monitor.err) -eq 5 ]]
}

@test "a missing curl is logged, and the installed copy finds its own sc-log" {
	install -D -t prefix/share/sc "$script"
	ln -s "$SC_BUILD/bin" prefix/bin
	run -0 env PATH=/nowhere "$PWD/prefix/share/sc/check-heartbeat" t
	[[ $output == *'curl: '*'not found'*'cannot request the URL in HEARTBEAT;'* && -z $(requested) ]]
}

@test "no program has a URL in its arguments" {
	strace -o /dev/null true || skip 'cannot trace'
	ASAN_OPTIONS=detect_leaks=0 strace -f -e trace=execve -s 1000 -o calls "$script" t
	[[ $(requested) == 'any ok' && $(<calls) == *'["curl", '* && $(<calls) != *"$monitor"* ]]
}
