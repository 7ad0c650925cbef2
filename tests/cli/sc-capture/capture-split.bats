#!/usr/bin/env bats
# sc-capture --log is killed between two commits of one message. The next run must ask for that message again.
# shellcheck disable=SC2154 # the library sets url

load ../../lib/common
load ../../lib/capture

setup() {
	sc_setup
	small='{"n":1,"rows":1,"pad":1}'
	large='{"n":2,"rows":6,"pad":300000}' # more than a commit holds
}
teardown() { sc_teardown; }

record() {
	"${faulty[@]}" sc-capture "$url/?after={cursor}" --log t --count 1 --for 30s --resume .n --sequence .n "$@" \
		--map 'range(.rows) as $i | {n, i: $i, pad: ("x" * .pad)}'
}

record_until_first_commit() {
	local faulty=(env "SC_FAIL=sync:1:0:$PWD/t/journal:$PWD/fired" "LD_PRELOAD=$SC_BUILD/fault/fail.so"
		"ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0")

	run -137 record "$@"
	sc-log append t </dev/null
	[[ $(ids) == *20* && $(ids) != *25 ]]
}

ids() { sc-log read t --payload | jq '.n * 10 + .i' | xargs; }

resumes_before_the_message() {
	feed text "$small" next text "$large" next text "$large" next text '{"n":3,"rows":1,"pad":1}'
	record "$@"
	record_until_first_commit "$@"
	run -0 record "$@"
	record "$@"
	saw asked / '/?after=1' '/?after=1' '/?after=2'
	[[ -z $output && $(ids) == '10 20 21 22 23 24 25 30' ]]
}

@test "the cursor and the sequence number stay before a partly stored message" {
	resumes_before_the_message
}

# bats test_tags=release
@test "also with ordered cursors and an interval" {
	resumes_before_the_message --resume-ordered --commit-interval 1s
}

@test "a partly stored first message leaves --resume-start in force" {
	sc-log create t
	sc-log append t </dev/null
	feed text "$large"
	record_until_first_commit --resume-start 1
	record --resume-start 1
	saw asked '/?after=1' '/?after=1'
	[[ $(ids) == '20 21 22 23 24 25' ]]
}
