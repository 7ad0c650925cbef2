#!/usr/bin/env bats
# sc-capture --split: several messages in one frame.
# shellcheck disable=SC2154,SC2016 # bats and the library set the variables; $ is for jq

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

hex() { od -An -v -tx1 | tr -d ' \n'; }
ids() { sc-log read t --payload | jq .i | xargs; }

@test "each nonempty part is a message, for the rules and --count too" {
	feed text $'\r\n1\r\n\r\n[2,\n2]\r\n' text $'\r\n' want 2 text $'a\rb\r\n4'
	run -0 capture --split '\r\n' --text --reply '"seen \(type)"' --map . --count 3
	[[ ${lines[*]//[ ]/} == '1 [2,2] "a\rb"' ]]
	wait_for has feed.out 'seen string'
	saw 'got seen' number array string
}

@test "it follows --decode and --binary text, and leaves opaque frames whole" {
	feed hex "$(printf '1\0362\036' | gzip | hex)" next hex 310032
	prints <(seq 2) capture --decode gzip --split '\x1e' --count 2
	prints <(seq 2) capture --binary text --split '\0' --count 2
	prints <(echo '{"$base64":"MQAy"}') capture --split '\0' --count 1
	run -1 capture --decode gzip --split '\0' --count 1 --log t
	lines t/refused.jsonl 1
	has t/refused.jsonl MQAy
}

@test "the warnings name the separator, which also recovers frames that were set aside" {
	for separator in '\n' '\r\n' '\x1e'; do
		rm -rf t
		feed text "$(printf '{"i":1}%b{"i":2}' "$separator")"
		run -0 capture --count 1
		[[ $output == *"add --split '$separator'"* ]]
		run -1 capture --count 1 --map '{i}' --log t
		[[ $output == *"add --split '$separator'"* ]]
		run -1 sc-capture --split "$separator" --map 'select(.i == 1) // error' --log t t/refused.jsonl
		sc-capture --split "$separator" --map '{i}' --log t t/refused.jsonl
		[[ $(ids) == '1 2' ]]
		stop feed
	done
}

@test "an empty, invalid or unquoted separator is refused" {
	for separator in '' '\q' '\x1' n rn x1e; do
		run -64 sc-capture --source-cmd 'echo 1' --split "$separator"
		[[ $output == *--split* ]]
	done
	prints <(seq 2) sc-capture --source-cmd 'echo 1n2' --split '\x6e' --count 2
	run -64 sc-capture http://127.0.0.1:1/ --envelope --split ,
}

# The second frame needs several commits. Its parts share a cursor, and the last gives no row.
frames() {
	printf '{"n":2,"i":%s,"pad":300000}|' 2 3 4 5 6 7 >large
	echo '{}' >>large
	feed text '{"n":1,"i":1,"pad":1}' next file large next file large next text '{"n":3,"i":8,"pad":1}'
	record --count 1
}

record() {
	"${faulty[@]}" sc-capture "$url/?after={cursor}" --log t --for 30s --resume .n --sequence .i --split '|' \
		--map 'select(.n) | .pad *= "x"' "$@"
}

resumes_before_the_frame() {
	[[ $(ids) == '1 2'* && $(ids) != *7 ]]
	run -0 record --exit-on '. == {}' --exit-status 0 "$@"
	record --count 1
	saw asked / '/?after=1' '/?after=1' '/?after=2'
	[[ -z $output && $(ids) == '1 2 3 4 5 6 7 8' ]]
}

@test "a kill between the parts leaves the cursor before the frame" {
	frames
	faulty=(env "SC_FAIL=sync:1:0:$PWD/t/journal:$PWD/fired" "LD_PRELOAD=$SC_BUILD/fault/fail.so"
		"ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0")
	run -137 record
	faulty=()
	sc-log append t </dev/null
	resumes_before_the_frame --resume-ordered
}

@test "so does --count" {
	frames
	record --count 1
	resumes_before_the_frame
}
