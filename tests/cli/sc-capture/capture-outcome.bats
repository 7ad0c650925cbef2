#!/usr/bin/env bats
# When a connection counts, and what sc-log check and the outages make of a capture's present state.
# A dead or rejected capture fails the check, and a second one takes no state from the first.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../interop/clock
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

outages() { sc-log info --json t | jq -c "[.outages[] | $1]"; }
has_outages() { [[ $(outages .kind | jq -r 'join(" ")') == "$*" ]]; }
holds() { [[ $(sc-log read t --payload | xargs) == "$*" ]]; }
asked() { (($(grep -c '^asked\|^request GET' feed.out) >= $1)); }
reported() { jq ".$1" t/.status/capture; }
began_us() { date -d "$(outages "select(.kind == \"$1\") | .began" | jq -r last)" +%s%6N; }
after() { echo "until [ -e $1 ]; do sleep 0.02; done"; }
response() { printf 'HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n%s\r\n\r\n%s ' "$@"; }

check_in() { # SECONDS [OPTION...]
	shift_clock "$1"
	"${with_clock[@]}" sc-log check t "${@:2}"
}

@test "a capture that is thrown out of every connection has one outage, and fails the check" {
	feed text '"hello"' close 4401 Unauthorized
	start capture sc-capture "$url" --log t --map numbers --retry-wait 50ms
	wait_for asked 3
	wait_for has t/.status/capture 4401
	[[ $(reported waiting_us) == "$(reported started_us)" ]]
	run -2 check_in 61
	[[ $output == *'no connection for 1m'*4401*'; check its URL, its login and the network'* ]]
	has_outages open
}

@test "for a command that keeps failing, the check and the server advise reading its errors" {
	local advice="; read the capture's error output"

	start capture sc-capture --source-cmd 'echo no permission >&2; exit 1' --log t --retry-wait 1h
	wait_for has t/.status/capture 'status 1'
	has capture.err 'no permission'
	run -2 check_in 61 --levels
	[[ $output == *"the capture's command has not worked for 1m"*"$advice"* && $output != *@(URL|network)* ]]
	shift_clock 61
	ready server "${with_clock[@]}" sc-serve --listen 127.0.0.1:0 t
	wait_for eval "curl -fsS http://127.0.0.1:$port/stats | grep -F \"\$advice\""

	start capture sc-capture "ws+unix:$PWD/nobody:/" --log t
	wait_for eval 'check_in 61 | grep "check its URL"'
}

@test "such a run has status 69, unless it gave rows or was merely quiet" {
	feed text '"hello"' close 4401 Unauthorized
	run -69 capture --map numbers --for 1s --retry-wait 200ms
	[[ ${lines[-1]} == *4401*'no connection lasted'* ]]
	run -0 capture --until-idle 200ms --retry-wait 30s
	server quiet
	run -0 capture --until-idle 100ms
}

@test "a row before each disconnect is no health, but progress is" {
	feed text '"hello"' cut next text '"hello"' run "$(after go)" text 1
	start capture sc-capture "$url/?c={cursor}" --log t --resume numbers --retry-wait 10ms
	wait_for holds hello hello
	[[ $(reported waiting_us) == "$(reported started_us)" ]]
	touch go
	wait_for check_in 61
}

@test "a quiet connection counts once it has lasted, and its normal end keeps the cursor" {
	feed text 1 cut next run "$(after go)" close 1000 '' next text 2
	stop_clock
	start capture "${with_clock[@]}" sc-capture "$url/?c={cursor}" --log t --resume . --resume-reset-after 1 -n 2 \
		--retry-wait 10ms --ping 1d --connect-timeout 1d --upgrade-timeout 1d
	wait_for ticking 1 asked 2
	wait_for ticking 6 has_outages start disconnect
	touch go
	wait_for ticking 1 sc_gone "${sc_pids[capture]}"
	await capture
	[[ $ended -eq 0 ]]
	saw asked / '/?c=1' '/?c=1'
	run -1 grep 'with 1000' capture.err
}

@test "an empty, complete response is healthy, but does not confirm a cursor" {
	feed http "$(response 'Content-Length: 3' $'1\n')" next http "$(response 'Content-Length: 0' '')"
	start capture sc-capture "$url/?c={cursor}" --sse --log t --resume . --resume-reset-after 2 --retry-wait 100ms
	wait_for has t/outages.jsonl reset
	since=$(date +%s%6N)
	wait_for jq -e ".waiting_us > $since" t/.status/capture
}

@test "--exit-on-close 1000 matches a complete response, and 1006 also one that was cut" {
	feed http "$(response 'Content-Length: 3' $'1\n')"
	run -69 capture --sse --retry 0
	[[ $output == *'add --exit-on-close 1000'* ]]
	capture --sse --retry 0 --exit-on-close 1000 --log t
	holds 1
	sc-log check t
	run -76 capture --sse --exit-on-close 1006
	server other http "$(response 'Connection: close' $'1\n')" next http "$(response 'Connection: close' '{"a')" \
		next http "$(response 'Content-Length: 9' $'1\n')"
	run -0 capture --sse --retry 0 --exit-on-close 1000
	run -69 capture --sse --retry 0 --exit-on-close 1000
	run -69 capture --sse --retry 0 --exit-on-close 1000
	run -76 capture --sse --exit-on-close 1000,1006
}

@test "a capture that ended with an error fails the check until one connects" {
	feed text 1 cut next http $'HTTP/1.1 401 Expired\r\n\r\n' next text 2
	run -77 capture --log t
	run -2 sc-log check t
	[[ $output == *401*'start sc-capture again'* ]]
	run -2 check_in 90000
	since=$(reported waiting_us)
	start capture sc-capture "$url" --log t --url-cmd "touch asking; $(after go); echo $url"
	wait_for test -e asking
	[[ $(reported waiting_us) == "$since" ]]
	touch go
	wait_for holds 1 2
	check_in 90000
	stop capture
	check_in 90000
}

@test "a match of --exit-on is a failure, without the feed's text, unless its status is 0" {
	feed text '"k3y"'
	run -76 capture --log t --map 1 --exit-on .
	run -2 sc-log check t
	[[ $output == *'matched --exit-on'* ]]
	run -1 grep k3y t/.status/capture t/outages.jsonl
	capture --log t --exit-on . --exit-status 0
	sc-log check t
}

@test "a killed capture fails the check after a minute, until its report is removed" {
	feed text 1
	start capture sc-capture "$url" --log t
	wait_for holds 1
	stop capture KILL
	sc-log check t
	run -2 check_in 61
	[[ $output == *'was killed'*"rm $PWD/t/.status/capture"* ]]
	rm t/.status/capture
	check_in 61
}

@test "what a kill loses lies inside the outage, although another writer has appended since" {
	feed text 1 want 2 run 'date +%s%6N >sent' text 2 next text 4
	stop_clock
	start capture "${with_clock[@]}" sc-capture "$url" --log t --commit-interval 1s --reply . --reply-stored .
	wait_for has feed.out 'got 2'
	sc-log append -q t <<<3
	stop capture KILL
	capture --log t -n 1
	holds 1 3 4
	(($(began_us start) < $(<sent)))
}

@test "an outage includes a pause in which the connection ended" {
	feed text 1 run "$(after go)" text 2 close 1001 '' run 'touch closed' cut next text 3
	start capture sc-capture "$url" --log t -n 3 --retry-wait 10ms
	wait_for holds 1
	kill -STOP "${sc_pids[capture]}"
	touch go
	wait_for test -e closed
	closed_us=$(date +%s%6N)
	sleep 2.1 # a shorter pause is not noticed
	kill -CONT "${sc_pids[capture]}"
	await capture
	(($(began_us disconnect) < closed_us))
}

@test "the outages of runs that cannot store a row do not overlap" {
	printf '"%0200000d"\n' 0 >large
	feed text 1 next file large
	capture --log t -n 1
	for _ in 1 2 3; do
		run -74 bash -c 'trap "" XFSZ; ulimit -f 100; exec sc-capture "$@"' - "$url" --log t -n 1
	done
	outages . | jq -e '. as $o | length == 5 and all(range(1; 5); $o[.].began >= $o[. - 1].ended)'
	run -2 sc-log check t
}

@test "a capture with another map warns, and leaves no alarm, outage or gap" {
	feed text 1 next text 7
	start first sc-capture "$url" --log t --sequence .
	wait_for holds 1
	run -0 sc-capture -q "$url" --log t --sequence . --map numbers -n 1
	[[ $output == *'another capture is running'* ]]
	holds 1 7
	check_in 70
	has_outages start
}

@test "a second capture takes over the report once the first has stopped" {
	feed text 1 next text 2 run "$(after go)" close 1000 '' cut next text 3
	start first sc-capture "$url" --log t
	wait_for holds 1
	start second sc-capture "$url/b" --log t --retry-wait 10ms
	wait_for holds 1 2
	stop first
	touch go
	wait_for has_outages start disconnect
	stop second KILL
	run -2 check_in 70
}

@test "two feeds in one log keep their own cursors, numbers and gaps, in any order" {
	feed text 5 next text 900 text 902 next text 903 next text 6 next text 7
	set -- --resume . --sequence . --log t
	start a sc-capture "$url/a?c={cursor}" "$@"
	wait_for holds 5
	run -1 sc-capture "$url/b?c={cursor}" "$@" -n 2
	stop a
	start b sc-capture "$url/b?c={cursor}" "$@"
	wait_for holds 5 900 902 903
	sc-capture "$url/a?c={cursor}" "$@" -n 1
	stop b
	sc-capture "$url/moved?c={cursor}" "$@" -n 1
	saw asked /a /b '/b?c=902' '/a?c=5' '/moved?c=6'
	run -1 sc-log check t
	[[ $output == *'missed messages'*'(1 time so far'* ]]
}

@test "a capture keeps the cursor when it replaces one with another token or password" {
	feed text 5 next text 6
	start old sc-capture "${url/\/\////me:old@}/?token=old&c={cursor}" --resume . --log t
	wait_for holds 5
	set -- "${url/\/\////me:new@}/?token=new&c={cursor}" --resume . --log t -n 1
	run -75 sc-capture "$@"
	stop old
	sc-capture "$@"
	has feed.out 'token=new&c=5'
}

@test "a feed that once overlapped its predecessor keeps its cursor when it moves again" {
	feed text 5 next text 6 next text 7 next text 8
	set -- --resume . --log t
	start old sc-capture "$url/a?c={cursor}" "$@"
	wait_for holds 5
	sc-capture "$url/b?c={cursor}" "$@" -n 1
	stop old
	sc-capture "$url/c?c={cursor}" "$@" -n 1 2>moved
	run -0 sc-capture "$url/c?c={cursor}" "$@" -n 1
	saw asked /a /b '/c?c=6' '/c?c=7'
	has moved 'recorded last'
	[[ $output != *'recorded last'* ]]
}

@test "a capture neither keeps the lock of sc-seal's report, nor mistakes it for another capture" {
	feed text 1 next text 2
	start capture sc-capture "$url/a?c={cursor}" --resume . --log t
	wait_for holds 1
	flock -n t/.status true
	stop capture
	flock t/.status sc-capture "$url/moved?c={cursor}" --resume . --log t -n 1
	saw asked /a '/moved?c=1'
}

@test "a capture that stays suspended fails the check until it continues" {
	feed text 1
	start capture sc-capture "$url" --log t
	wait_for holds 1
	wait_for check_in 61
	kill -STOP "${sc_pids[capture]}"
	wait_for has "/proc/${sc_pids[capture]}/status" stopped
	run check_in 61
	kill -CONT "${sc_pids[capture]}"
	[[ $status == 2 && $output == *'is suspended'* ]]
	check_in 61
}
