#!/usr/bin/env bats
# sc-capture neither repeats nor misses a row in silence: replays, dead sessions and sequence gaps.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; jq programs contain $

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

numbered() { # FIRST LAST [FORMAT]
	seq -f "${3:-{\"n\":%.0f\}}" "$1" "$2"
}

@test "unknown rows do not end the overlap" {
	feed text 1 text 2 text 5 cut next text 2 text 3 text 4 text 6 text 5 text 1 text 7
	run -0 --separate-stderr capture "$url/?c={cursor}" -n 7 --resume '. - 3' --events 3 3>events
	[[ ${lines[*]} == '1 2 5 3 4 6 7' && -z $(events rewind .) ]]
}

@test "a replay is recognized whatever a schema did to the stored copy, at any depth" {
	jq -n '{type: "object", required: ["n"], properties: {n: {type: "integer"}, "\u00e9": {type: "string", contentEncoding: "base16"},
		l: {type: "array", items: {type: "object", properties: {a: {type: "integer"}, b: {type: "integer"}, c: {type: "integer"}}}}}}' >schema
	row='{"l":[ {"b":2, "a":1}, {} ],"\u00e9":"AB","n":1}'
	sc-log append -q --create --schema schema log <<<"$row"
	feed text "$row" text '{"l":[{"b":1,"a":2},{}],"\u00e9":"AB","n":1}'
	run -0 --separate-stderr capture "$url/{cursor}" -n 1 --resume .n --resume-from log
	[[ $output == '{"l":[{"b":1,'* ]]
}

# bats test_tags=release
@test "the cursor and a replay are recognized in the overflow column" {
	sc-log append --create --evolve log <<<'{"litelink_offset":1}'
	feed text '{"n":1}' next text '{"n":1}' text '{"n":2}'
	sc-log append log <<<'{"n":0}'
	for _ in 1 2; do
		capture -q "$url/?c={cursor}" -n 1 --resume .n --log log --evolve
	done
	[[ $(sc-log read --payload log | jq -cs 'map(.sc_overflow.n)') == '[null,0,1,2]' ]]
	saw asked '/?c=0' '/?c=1'
}

# bats test_tags=release
@test "an overflow column may have any name, which the feed may use too" {
	echo '{"properties":{"n":{"type":"integer"},"rest":{"x-sc-type":"overflow"}}}' >schema
	printf '%s\n' '{"n":1,"x":1}' '{"n":2,"rest":{"x":1}}' '{"n":3}' >replay
	head -n 2 replay | sc-log append -q --create --schema schema log
	feed file replay
	run -0 capture -q "$url/?c={cursor}" -n 1 --resume .n --resume-from log
	[[ $output == '{"n":3}' ]]
}

@test "a replay longer than the window is reported, and --resume-ordered drops all of it" {
	for format in '{"n":%.0f}' '{"n":"%.0f.5"}'; do
		rm -rf log
		numbered 1 20000 "$format" | sc-log append -q --create log
		numbered 1 20001 "$format" >replay
		feed file replay
		set -- -q "$url/?c={cursor}" --resume .n --resume-from log --exit-on ". == $(tail -n 1 replay)" --exit-status 0 --events 3
		capture "$@" >rows 2>errors 3>events
		same rows <(head -n 3616 replay && tail -n 1 replay)
		has errors 'add --resume-ordered'
		[[ $(events rewind 1) == 1 ]]
		run -0 capture "$@" --resume-ordered 3>events
		[[ $output == "$(tail -n 1 replay)" ]]
	done
}

# bats test_tags=release
@test "a long replay of opaque cursors is reported when it reaches known rows" {
	numbered 1 17000 '"t%.0f"' | sc-log append -q --create log
	numbered 616 17001 '"t%.0f"' >replay
	feed text '"t17000"' file replay
	run -0 capture -q "$url/?c={cursor}" -n 2 --resume . --resume-from log
	[[ $output == *'may be repeated'* && $output != *--resume-ordered* ]]
}

@test "--resume-ordered continues a log whose last rows came from a rewind" {
	{ numbered 1 17000 && numbered 1 100; } | sc-log append -q --create log
	numbered 1 17001 >replay
	feed file replay
	run -0 capture -q "$url/?c={cursor}" -n 1 --resume .n --resume-from log --resume-ordered
	[[ $output == '{"n":17001}' ]]
	saw asked '/?c=17000'
}

@test "--resume-ordered compares times across zones, and never other strings" {
	feed text '"2026-01-01T10:00:00+02:00"' cut next text '"2026-01-01T07:00:00Z"' text '"2026-01-01T09:00:01+01:00"'
	run -0 capture -q "$url/?c={cursor}" -n 2 --resume . --resume-ordered
	[[ ${lines[1]} == *+01:00* ]]
	feed text '"9-10"' cut next text '"10-0"' text 999 text 2
	run -0 --separate-stderr capture "$url/?c={cursor}" -n 4 --resume . --resume-ordered
	[[ ${#lines[@]} == 4 && $stderr == *'has no effect'* ]]
}

@test "rows that differ only in case are different rows" {
	feed text '{"t":1,"side":"A"}' cut next text '{"t":1,"side":"a"}' text '{"t":2}'
	run -0 capture -q "$url/?c={cursor}" -n 2 --resume .t
	[[ ${lines[1]} == *'"a"'* ]]
}

# bats test_tags=release
@test "late rows within the window of a long log are no rewind" {
	numbered 1 20000 | grep -v 19990 | sc-log append -q --create log
	numbered 19990 20001 >replay
	feed file replay
	run -0 capture -q "$url/?c={cursor}" -n 2 --resume .n --resume-from log
	[[ ${lines[*]} == '{"n":19990} {"n":20001}' ]]
}

@test "--resume warns if nothing can send the cursor" {
	feed text 1
	run -0 capture -n 1 --resume .
	[[ $output == *'cannot send its cursor'* ]]
	for option in --send='{cursor}' --heartbeat='{cursor}' --reply='$cursor' --send-cmd='echo x'; do
		run -0 capture -n 1 --resume . "$option"
		[[ $output == 1 ]]
	done
}

@test "a listed close code resets the cursor, which is a possible gap" {
	feed text 5 close 4000 again next close 4007 dead next text 5 text 6
	run -1 --separate-stderr capture -q "$url/?c={cursor}" -n 3 --resume . --resume-start 0 --resume-reset-on 4007,4009 \
		--events 3 3>events
	[[ ${lines[*]} == '5 5 6' && $stderr == *'reset after close code 4007'* && $(events resume_reset .code) == 4007 ]]
	saw asked '/?c=0' '/?c=5' '/?c=0'
}

@test "attempts without a new row reset the cursor, also the one from a log" {
	sc-log append -q --create log <<<5
	feed cut next text 6 cut next text 6 cut next cut next text 1
	run -1 capture "$url/?c={cursor}" --resume . --resume-from log -n 2 --resume-reset-after 2 --events 3 3>events
	saw asked '/?c=5' '/?c=5' '/?c=6' '/?c=6' /
	[[ $(events resume_reset .attempts) == 2 ]]
}

interleaved() { # three keys, with numbers above 2^53
	for i in {10..29}; do
		for key in a b c; do
			echo "{\"s\":\"$key\",\"U\":90071992547409${i}1,\"u\":\"90071992547409$((i + 1))0\"}"
		done
	done
}

@test "--sequence reports each gap with its exact numbers" {
	set -- -q --sequence '{key: .s, first: .U, last: .u}' --events 3 --metrics-file m.prom
	interleaved >whole
	feed file whole
	capture "$@" -n 60 3>events | same - whole
	[[ -z $(events feed_gap .) ]]
	grep -v -e '"a","U":90071992547409121' -e '"c","U":900719925474092[01]1' whole >holed
	feed file holed
	run -1 --separate-stderr capture "$@" -n 57 3>events
	[[ $output == "$(<holed)" && $stderr == *'gap in "a": 90071992547409131 follows 90071992547409120'*'2 gaps'* ]]
	same <(grep -o '"key.*' events) - <<-'EOF'
		"key":"a","after":90071992547409120,"next":90071992547409131,"reconnected":false}
		"key":"c","after":90071992547409200,"next":90071992547409221,"reconnected":false}
	EOF
	has m.prom 'sc_capture_feed_gaps_total{name="m"} 2'
}

@test "--sequence follows prev, restarts at a lower number, and ignores null" {
	printf '%s\n' '{"last":10,"prev":-1}' '{"last":20,"prev":10}' '{"last":null}' null '{"last":3,"prev":20}' '{"last":9,"prev":3}' \
		'{"last":18446744073709551615,"prev":8}' '{"last":1.5}' >rows
	feed file rows
	run -1 capture -n 8 --sequence . --events 3 3>events
	[[ $(events feed_gap .after) == 9 && $output == *'--sequence failed on a message: the result is not a 64-bit integer'* ]]
}

@test "--on-gap acts on a gap within a connection, and only reports one across connections" {
	feed text 1 text 3 next text 7 text 8
	run -1 capture -n 4 --sequence . --on-gap reconnect --events 3 3>events
	saw asked / /
	[[ $(events feed_gap '[.after, .next, .reconnected]') == $'[1,3,false]\n[3,7,true]' ]]
	feed text 1 text 3
	run -76 --separate-stderr capture --sequence . --on-gap exit
	[[ ${lines[*]} == '1 3' ]]
}

@test "each --sequence has its own baselines" {
	feed text '[1,100]' text '[2,101]' text '[3,103]'
	run -1 capture -n 3 --sequence '.[0]' --sequence '.[1]' --events 3 3>events
	[[ $(events feed_gap .after) == 101 ]]
}

@test "a replay that --resume drops is no gap" {
	feed text 1 text 2 text 3 cut next text 1 text 3 text 4
	run -0 capture "$url/?c={cursor}" -n 4 --sequence . --resume .
}

# bats test_tags=release
@test "--sequence tracks 100,000 keys, and warns once of more" {
	seq 100002 >keys
	feed file keys
	capture -q -n 100002 --sequence '{key: ., last: 1}' >/dev/null 2>errors
	[[ $(<errors) == *'100000 keys'* && $(wc -l <errors) == 1 ]]
}

@test "--sequence warns once before it runs out of keys" {
	set -- --source-cmd 'seq 80002' --exit-on-close 1000 --sequence
	sc-capture "$@" '{key: ., last: 1}' >/dev/null 2>errors
	[[ $(<errors) == *'80000 of the 100000 keys'*null* && $(wc -l <errors) == 1 ]]
	sc-capture "$@" 'if . > 9 then null else {key: ., last: 1} end' >/dev/null 2>errors
	[[ ! -s errors ]]
}

@test "the first reconnect after a connection of 5 seconds is immediate, and the next is not" {
	feed text 1 run 'sleep 5.1' cut next cut next text 2
	sc-capture -q "$url" -n 2 --events 3 3>events
	[[ $(events lost '.retry_ms // empty | . > 0') == $'false\ntrue' ]]
}

@test "a handover is an outage, which a second capture covers" {
	local options=(--reconnect-on .reconnect --map 'select(.n)' -n 3)

	feed text '{"n":1}' text '{"reconnect":true}' next text '{"n":3}' \
		next text '{"n":1}' text '{"n":2}' text '{"n":3}'
	capture "${options[@]}" --log t
	has t/outages.jsonl disconnect
	capture "${options[@]}" | sc-log append t
	same <(numbered 1 3) <(sc-log read t --unique .n --payload | sort)
}

@test "a cursor skips the rest of a newest-first backlog, and a fixed start does not" {
	feed want 1 text 3 cut next want 1 text 4 text 3 \
		next want 1 text 3 cut next want 1 text 4 text 3 text 2 text 1
	capture --send 'since {cursor}' --resume . --resume-start 1 -n 2
	capture --send 'since 1' --log t -n 5
	saw 'got since' 1 3 1 1
	same <(seq 4) <(sc-log read t --unique . --unique-within 365d --payload | sort)
}
