# How sc-sub retries, and what it reports when it ends without every row. Most servers here are scripted.
# shellcheck disable=SC2154 # common.bash and `run` set url, ended and stderr
# shellcheck disable=SC2030,SC2031 # each test sets its own stream

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

replay='{"streamcast":1,"stream":"t","end_offset":10,"replay":[1,10],"durable":true}'

scripted() {
	start peer "$SC_TESTS/lib/peer.py" "$@"
	wait_for lines peer.out 1
	stream=ws://127.0.0.1:$(head -n 1 peer.out)/t
}

sub() { timeout "$SC_WAIT_S" sc-sub "$stream" --retry-wait 10ms "$@"; }

@test "a greeting does not reset the retry count; a row does" {
	scripted text "$replay" text '[1,1]' cut next text "$replay" text '[2,2]' cut next \
		text "$replay" text '[3,3]' cut next text "$replay" cut
	run -69 --separate-stderr sub --offset 1 --retry 1 --json
	[[ ${#lines[@]} -eq 3 ]]
	jq -e '.tries == 2 and .resume == 4' <<<"${stderr_lines[-1]}"
}

@test "Durable Streams: neither response headers nor time-outs reset the retry count" {
	scripted http $'HTTP/1.1 200 OK\r\nStream-Next-Offset: a\r\nContent-Length: 9\r\n\r\n['
	run -69 sub --protocol durable --retry 2
	stop peer STOP
	run -69 sub --protocol durable --retry 2 --upgrade-timeout 20ms
}

@test "a hole in the middle of a replay is refused, after the rows before it" {
	scripted text "$replay" text '[1,1]' close 4416 '{"error":"not_replayable","why":"evicted","offset":2,"earliest":5}'
	run -79 --separate-stderr sub --offset 1 --until-end --json
	[[ $output == '[1,1]' ]]
	jq -e '.offset == 2 and .earliest == 5' <<<"$stderr"
}

@test "dropped as too slow with no retry left: 75 and one resume field" {
	scripted text "$replay" text '[1,1]' close 4429 '{"error":"too_slow","backlog":100,"resume":2}'
	run -75 --separate-stderr sub --offset 1 --retry 0 --json
	jq -e '.error == "busy" and .resume == 2' <<<"$stderr"
	[[ $stderr != *'"resume"'*'"resume"'* ]]
}

@test "a chunked response to the upgrade gives a clean message" {
	scripted http $'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n'
	for program in sc-capture sc-sub; do
		run -76 "$program" "$stream"
		[[ $output == *': the server responded with 200 OK; check the URL; '* ]]
	done
}

@test "--until-idle fails if the server was never reached" {
	stream=ws+unix:$PWD/nobody:/t
	for protocol in streamcast durable; do
		run -69 sub -q --until-idle 50ms --protocol "$protocol"
		[[ $output == *'No such file or directory'* ]]
	done
	scripted cut
	run -69 sub -q --until-idle 50ms
	[[ $output == *'sent no greeting'* ]]
	scripted http $'HTTP/1.1 503 Busy\r\nContent-Length: 0\r\nConnection: close\r\n\r\n'
	run -75 sub -q --until-idle 50ms --protocol durable
}

@test "a gap is reported at the end of a range and before a row that the filter fails on" {
	scripted text "$replay" text '[1,1]' text '[7,"x"]' close 1000 ''
	run -0 sub --offset 1 --to 5
	[[ $output == *'offsets 2 to 5 '* ]]
	run -76 sub --offset 1 --to 5 --contiguous
	run -65 sub --offset 1 --filter '. + 1'
	[[ $output == *'offsets 2 to 6 '*"row '7'"* ]]
	run -0 sub --offset 1 --until-end
	[[ $output == *'offsets 8 to 9 '* ]]
}

@test "an interrupted stream without a log ends with status 1" {
	local live='{"streamcast":1,"stream":"t","end_offset":null,"durable":false}'

	scripted text "$live" text '[null,1]' cut
	run -1 --separate-stderr sub -q --count 2
	[[ ${#lines[@]} -eq 2 && $stderr == *'rows may be missing'* ]]
}

@test "rows that a signal or a full disk leaves undelivered are reported" {
	scripted text "$replay" text '[1,1]'
	mkfifo pipe
	exec 5<>pipe
	start sub sh -c 'exec "$@" >pipe' sh sc-sub -q "$stream" --offset 1 --filter 'range(2000) | "x" * 1000'
	read -r -n 1 -t "$SC_WAIT_S" <&5
	stop sub TERM
	[[ $ended -eq 143 ]]
	has sub.err 'received rows were not delivered; the first unfinished offset is 1'
	run -74 sh -c 'exec "$@" >/dev/full' sh sc-sub "$stream" --offset 1
	[[ $output == *'at least 1 received row was not delivered'* ]]
}

@test "an option that is overridden or has no effect is reported" {
	scripted text "$replay" text '[1,1]'
	echo secret >token
	run -0 sub --offset 1 --count 1 -H 'Authorization: Bearer x' --token-file token \
		-H 'Origin: null' --origin http://localhost --exec-rows 2
	[[ $output == *'--exec-rows has no effect'*'overrides --token-file'*'overrides --origin'* ]]
	[[ $output != *secret* ]]
}

# The sleep is the stall: it outlasts the 5 seconds after which missing offsets count as a gap.
@test "--until-end waits for a stalled server, and reports a gap of a responsive one" {
	scripted text "$replay" text '[1,1]' run 'sleep 6' text '[2,2]'
	run -76 --separate-stderr sub --offset 1 --until-end --contiguous
	[[ $output == $'[1,1]\n[2,2]' && $stderr == *'offsets 3 to 9 '* ]]
}

@test "--until-end waits for a row that the server has promised" {
	scripted text "${replay%?},\"sc_last\":9}" text '[1,1]'
	run -69 sub --offset 1 --until-end --idle 6s --retry 0
}

@test "--until-idle fails before a row that the server has promised, and succeeds after it" {
	local promise="${replay%?},\"sc_last\":2}"

	scripted text "$promise" text '[1,1]' next text "$promise" text '[2,2]'
	run -69 --separate-stderr sub --cursor c --start 1 --until-idle 2s
	[[ $output == '[1,1]' && $stderr == *'cannot complete the replay'*'retry'* ]]
	run -0 --separate-stderr sub --cursor c --start 1 --until-idle 2s
	[[ $output == '[2,2]' ]]
}
