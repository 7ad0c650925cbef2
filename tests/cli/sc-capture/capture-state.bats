#!/usr/bin/env bats
# What sc-capture --log keeps beside the rows: its cursor and numbers, its outages, and what it set aside.
# shellcheck disable=SC2154 # bats sets stderr, and the library url and ended
# bats file_tags=quick

load ../../lib/common
load ../../lib/capture
load ../../lib/replication

setup() { sc_setup; }
teardown() { sc_teardown; }

numbers() { seq -f '{"n":%g}' "$@"; }
stored() { sc-catchup "$1" --payload | same - "$2"; }
outages() { sc-log info --json "$1" | jq -c "[.outages[] | $2]"; }
fails() { [[ $(sc-log check --json "$1" | jq -r '.failed | join(" ")') == "$2" ]]; }

# Leaves the log without a row, and its archive out of reach.
expire() {
	mkdir -p A
	sc-seal t --archive A --force --keep-local 1ms
	wait_for eval 'sc-seal t --keep-local 1ms && sc-log info --json t | jq -e ".rows == 0"'
	mv A away
}

@test "the cursor and its row outlive retention, without the archive" {
	numbers 3 >first
	numbers 3 5 >second
	feed file first next file second
	set -- "$url/?c={cursor}" --resume .n --log t
	capture "$@" -n 3
	expire
	rm t/index.mdb
	run -0 capture "$@" -n 2
	[[ -z $output ]]
	mv away A
	stored t <(numbers 5)
	saw asked / '/?c=3'
}

@test "the state comes back with a restore" {
	numbers 3 >first
	feed file first next text '{"n":9}'
	set -- "$url/?c={cursor}" --resume .n --sequence .n --log t
	capture "$@" -n 3
	mkdir A
	sc-seal t --archive A --force
	rm -r t
	sc-log restore t --archive A
	run -1 capture "$@" -n 1
	[[ $output == *'9 follows 3, across a restart'* ]]
	saw asked / '/?c=3'
	[[ $(outages t .kind) == '["start","start","gap","open"]' ]]
}

@test "another node takes over the cursor, the numbers and the outages" {
	replication_setup
	printf '{"n":%s}\n' 1 2 4 >first
	feed file first next text '{"n":7}'
	set -- "$url/?c={cursor}" --map '{id: .n}' --resume .id --sequence .n --store "$store"
	run -1 capture "$@" --log a/t -n 3
	run -1 capture "$@" --log b/t -n 1
	[[ $output == *'7 follows 4'* ]]
	saw asked / '/?c=4'
	[[ $(outages b/t 'select(.kind == "gap") | .next_offset') == '[3,4]' ]]
}

@test "gaps stay in order when a leader stops after its last commit" {
	replication_setup
	feed text 1 want 1 text 2 text 4 next text 7
	start a sc-capture --url "$url" --reply 'select(. == 1)' --sequence . --store "$store" --log a/t
	wait_for eval 'sc-log info --json a/t | jq -en "input.rows == 3"'
	stop a
	run -1 capture --sequence . --store "$store" --log b/t -n 1
	[[ $(outages b/t 'select(.kind == "gap") | .next_offset') == '[3,4]' ]]
}

@test "replicas get the outages of a run that stored no row" {
	replication_setup
	set -- --log a/t --store "$store" --sequence . --map 'select(. != 5)' --exit-on-close 1000
	sc-capture "$@" --source-cmd 'echo 1'
	run -1 sc-capture "$@" --source-cmd 'echo 5'
	sc-capture "${@:1:4}" --source-cmd 'echo 6' --count 1
	update b
	has b/t/outages.jsonl '5 follows 1'
}

# bats test_tags=release
@test "replicas get more gaps than fit in a commit as merged ones" {
	replication_setup
	run -1 sc-capture -q --log a/t --store "$store" --sequence . --map 'select(. == 1 or . == 60001)' \
		--source-cmd 'seq 1 2 60001' --count 30001
	update b
	has b/t/outages.jsonl '60001 follows 59999'
	has b/t/outages.jsonl merged
}

@test "a restart is a gap only if numbers are missing, also when the rows lack them" {
	feed text 1 next text 2 next text 9
	set -- --sequence . --map '"x"' --log t -n 1
	capture "$@"
	capture "$@"
	sc-log check t
	expire
	run -1 capture "$@"
	[[ $output == *'9 follows 2'* ]]
	mv away A
	fails t gap
}

@test "the rows of another writer are no gap, and a gap after them is found" {
	feed text '{"n":1}' next text '{"n":4}' next text '{"n":7}'
	set -- --sequence .n --log t -n 1
	capture "$@"
	numbers 2 3 | sc-log append -q t
	run -0 capture "$@"
	[[ -z $output ]]
	sc-log check t
	numbers 5 5 | sc-log append -q t
	run -1 capture "$@"
	[[ $output == *'7 follows 5'* ]]
}

@test "mapped rows of another writer reset the numbers of every key" {
	feed text '["a",1]' text '["b",1]' next text '["a",3]' next text '["b",3]' text '["a",5]'
	set -- --sequence '{key: .[0], last: .[1]}' --map '"x"' --log t
	capture "$@" -n 2
	printf '"x"\n"x"\n' | sc-log append -q t
	run -0 capture "$@" -n 1
	[[ $output == *'not checked for a gap'* ]]
	rm t/.status/sequence # as after a kill
	run -1 capture "$@" -n 2
	[[ $(outages t 'select(.kind == "gap") | .key') == '["a"]' ]]
}

@test "a last row without a number hides no gap" {
	feed text '{"n":1}' next text '{}' next text '{"n":3}'
	set -- --sequence .n --map '"x"' --log t -n 1
	capture "$@"
	capture "$@"
	run -1 capture "$@"
	[[ $output == *'3 follows 1'* ]]
}

@test "a repeated message is no gap, and a count that starts again is still checked" {
	printf '%s\n' 1 2 3 4 2 5 1 2 4 >messages
	feed file messages
	run -0 capture --sequence . --on-gap exit -n 8
	run -76 --separate-stderr capture --sequence . --on-gap exit -n 9
	[[ $stderr == *'4 follows 2'* && ${#lines[@]} == 9 ]]
}

@test "a --sequence that never finds a number fails the capture and the check" {
	seq -f '"0x%g"' 10 >messages
	feed file messages
	run -1 capture --sequence 'tonumber' --log t -n 10
	[[ $output == *'found no number'* ]]
	fails t gap
}

@test "--on-gap reconnect asks again from before the hole" {
	printf '{"n":%s}\n' 1 2 4 >first
	numbers 2 5 >second
	feed file first next file second
	run -1 capture "$url/?c={cursor}" --resume .n --sequence .n --on-gap reconnect --log t -n 5
	saw asked / '/?c=2'
	stored t <(printf '{"n":%s}\n' 1 2 4 3 5)
}

@test "outages have times and offsets, in info, SQL and the archive, and a reconnect fails nothing" {
	feed text 1 text 2 cut next text 3
	capture --log t -n 3
	[[ $(outages t '[.kind, .next_offset]') == '[["start",1],["disconnect",3],["open",4]]' ]]
	sc-log info t | grep 'disconnect at .* before offset 3: .*close frame'
	sc-log check t
	mkdir A
	sc-seal t --archive A --force
	query='SELECT kind, next_offset FROM log_outages WHERE began <= ended ORDER BY began'
	for place in t A/t; do
		prints <(printf '{"kind":"%s","next_offset":%s}\n' start 1 disconnect 3) sc-sql "$place" "$query"
	done
	prints <(echo '{"n":2}') sc-sql t 'SELECT count(*) n FROM log, log_outages
		WHERE kind = '"'disconnect'"' AND sc_offset < next_offset AND sc_time < now()'
	prints <(echo '{"a":1}') sc-sql t 'CREATE TABLE log_outages AS SELECT 1 a; FROM log_outages'
	sc-log backup t copy
	cmp t/outages.jsonl copy/outages.jsonl
}

@test "each copy of the outages repairs the other" {
	feed text 1
	capture --log t -n 1
	mkdir A
	sc-seal t --archive A --force
	cp t/outages.jsonl intact
	for place in t A/t; do
		sed -i 's/"next_offset":1/"next_offset":7/' "$place/outages.jsonl"
		run -65 sc-sql "$place" 'FROM log_outages'
		[[ $output == *'--scrub 0'* ]]
		sc-seal t --scrub 0
		cmp intact "$place/outages.jsonl"
	done
}

# bats test_tags=long
@test "a flood of gaps is merged within the bound, and hides none" {
	seq 1 2 80000 >messages
	feed file messages
	run -1 capture --sequence . --log t -n 40000
	(($(stat -c %s t/outages.jsonl) <= 4 << 20))
	prints <(echo '{"n":39999}') sc-sql t "SELECT count(DISTINCT o) n FROM (SELECT
		unnest(range(next_offset::BIGINT, coalesce(last_offset, next_offset)::BIGINT + 1)) o
		FROM log_outages WHERE kind IN ('gap', 'merged')) WHERE o > 1"
}

@test "unmapped messages and refused rows are recovered once, with their digits, and the cursor stays" {
	echo '{"n":1,"id":"a","big":1}' | sc-log schema >s
	printf '%s\n' '{"old":{"n":1,"id":"a","big":1}}' '{"new":{"n":2,"id":"b","big":9007199254740993}}' \
		'{"old":{"n":3.5,"id":"c","big":9007199254740995}}' '{"old":{"n":4,"id":"d","big":4}}' >messages
	feed file messages next text '{"old":{"n":5,"id":"e","big":5}}'
	set -- --url "$url/?c={cursor}" --resume .id --log t
	run -1 sc-capture "$@" --schema s --map '.old // error("shape")' -n 4
	fails t refused
	run -2 sc-log check t
	[[ $output == *'1 refused rows and 1 unmapped messages'*'t/refused.jsonl'* ]]

	run -65 sc-log append --evolve t <t/refused.jsonl
	[[ $output == *'sc-capture --log LOG FILE'* ]]
	run -1 sc-capture "$@" --map '.old // error("shape")' t/refused.jsonl
	[[ $(jq -r 'keys_unsorted[2]' t/refused.jsonl | sort | xargs) == 'message row' ]]
	cp t/refused.jsonl saved
	sc-capture "$@" --evolve --map '.old // .new' t/refused.jsonl
	sc-capture "$@" --evolve --map '.old // .new' saved
	sc-log check t
	sc-log read t --from 3 --payload | sort | same - <(sed 's/^{"...":\(.*\)}$/\1/' messages | sed -n 2,3p)

	sc-capture "$@" --map .old -n 1
	saw asked / '/?c=d'
}

@test "a message that is no JSON or cannot be decoded is kept whole" {
	feed text 'pong "1"' hex "$(printf '{"n":1}' | gzip | od -An -tx1 | tr -d ' \n')"
	run -1 capture --log t --map . --decode zstd --stamp at -n 2
	sc-capture --log t --map . --text --decode gzip --stamp at t/refused.jsonl
	sc-log read t --payload | jq -c 'del(.at)' | same - <(printf '%s\n' '{"message":"pong \"1\""}' '{"n":1}')
}

@test "an interrupted recovery is finished first" {
	feed text 1 text 2
	run -1 capture --log t --map 'error' -n 2
	head -n 1 t/refused.jsonl >t/refused.recovering.jsonl
	sed -i 1d t/refused.jsonl
	sc-capture --log t t/refused.jsonl
	stored t <(seq 2)
	run -0 sc-capture --log t t/refused.jsonl
	run -65 sc-capture --log t t/log.json
}

@test "--reply-stored acknowledges only what a kill cannot lose" {
	run -64 sc-capture ws://127.0.0.1:1 --reply-stored .
	steps=()
	for n in $(seq 20); do
		steps+=(text "$n" want "$n" run "sc-log tail -p -n 1 t >>seen")
	done
	feed "${steps[@]}" text 21
	capture --log t --reply-stored . -n 21
	same seen <(seq 20)
	wait_for has feed.out 'got 21'
}

@test "a fixed schema takes the message of a pair, as the first unit did" {
	echo '{"n":1}' | sc-log schema >s
	feed text '[7,{"n":1}]'
	capture --log t --schema s -n 1
	stored t <(numbers 1)
}

@test "--evolve keeps a row that is no object, and recognizes its replay" {
	printf '%s\n' '{"b":"7.6"}' '{"b":[[1,2]]}' '[42, 1.5]' >first
	feed file first next text '[42, 1.5]' text '[43,2]'
	set -- --evolve --resume 'arrays[0]' --log t
	capture "$url/?c={cursor}" "$@" -n 3
	capture "$url/?c={cursor}" "$@" -n 1
	sc-log read t --payload | jq -c '.sc_message // del(.sc_message)' | same - <(jq -c . first && echo '[43,2]')
}

@test "a recovery that stores some messages, or none, loses no other" {
	numbers 4 >messages
	feed file messages
	run -1 capture --log t --map 'error' -n 4
	run -1 sc-capture --log t --map 'if .n == 2 then . else error end' t/refused.jsonl
	run -1 sc-capture --log t --map 'select(.typo)' t/refused.jsonl
	[[ $output == *'gives no row'* ]]
	echo '{"time":"20' >>t/refused.jsonl
	run -65 sc-capture --log t --map 'error' t/refused.jsonl
	sed -i '$d' t/refused.recovering.jsonl
	sc-capture --log t --map . t/refused.jsonl
	stored t <(printf '{"n":%s}\n' 2 1 3 4)
}

@test "a recovery stores no row that a resumed feed has sent again, and keeps rows without a cursor" {
	printf '%s\n' '{"n":1}' '{"n":2}' '{"n":3}' '"beat"' >first
	feed file first next file first next text '{"n":2}'
	set -- --url "$url/?c={cursor}" --resume 'objects.n' --stamp at --log t
	run -76 sc-capture "$@" --map 'select(objects.n == 1) // error' --exit-on strings
	run -76 sc-capture "$@" --map 'select(objects.n == 1) // error' --exit-on strings
	sc-capture "$@" --map . -n 1
	sc-capture "$@" --map 'objects // {beat: 1}' t/refused.jsonl
	[[ $(sc-log read t --payload | jq '.n // "beat"' | xargs) == '1 2 3 beat beat' ]]
}

@test "a restart after messages that gave no row is no gap" {
	feed text '{"s":1,"r":1}' run 'until sc-log tail -n 1 t | grep -q r; do sleep 0.05; done' text '{"s":2}' text '{"s":3}' \
		next text '{"s":4,"r":1}' next text '{"s":6,"r":1}'
	set -- --map 'select(.r)' --sequence .s --log t
	capture "$@" -n 3
	capture "$@" -n 1
	sc-log check t
	run -1 capture "$@" -n 1
	[[ $output == *'6 follows 4'* ]]
}

@test "a refused pair is recovered as its message" {
	echo '{"n":1}' | sc-log schema >s
	feed text '[7,{"n":"x"}]'
	run -1 capture --log t --schema s -n 1
	sc-capture --log t --evolve t/refused.jsonl
	stored t <(echo '{"n":"x"}')
}

@test "a replicated log is recovered once its capture has stopped" {
	replication_setup
	feed text 1
	set -- --log t --store "$store"
	start capture sc-capture "$url" "$@" --map error
	wait_for test -s t/refused.jsonl
	run -75 sc-capture "$@" t/refused.jsonl
	[[ $output == *'stop the capture'* ]]
	stop capture
	sc-capture "$@" t/refused.jsonl
	stored t <(echo 1)
}

# bats test_tags=long
@test "a very large text message is recovered as text" {
	jq -nc '{s: ("x" * 17000000)}' >large
	feed file large
	set -- --log t --max-message 32M
	run -1 capture "$@" --map 'error("x")' -n 1
	sc-capture "$@" --map '.s | length' t/refused.jsonl
	stored t <(echo 17000000)
}

@test "a recovery keeps equal messages, drops a replayed one, and causes no gap" {
	printf '{"n":%s}\n' 2 3 3 3 4 >second
	feed text '{"n":1}' text '{"n":2}' next file second next text '{"n":5}'
	set -- --url "$url/?c={cursor}" --resume .n --sequence .n --log t
	sc-capture "$@" -n 2
	run -1 sc-capture "$@" --map 'error' -n 5
	sc-capture "$@" t/refused.jsonl
	sc-capture "$@" -n 1
	stored t <(printf '{"n":%s}\n' 1 2 3 3 3 4 5)
}

@test "an edited side file is no source that the log knows" {
	feed text 1 text 2 next text 3
	run -1 capture --log t --map 'error' -n 2
	cp t/refused.jsonl saved
	sc-capture --log t saved
	sed -i 2d t/refused.jsonl
	run -1 capture --log t --map 'error' -n 1
	sc-capture --log t t/refused.jsonl
	sc-log read t --payload | grep -x 3
}

@test "a recovery with --resume says what to do without the archive" {
	feed text 1 text 2
	set -- --url "$url/?c={cursor}" --log t
	run -1 sc-capture "$@" --resume . --map 'select(. == 2) // error' -n 2
	expire
	run -66 sc-capture "$@" --resume . t/refused.jsonl
	[[ $output == *'omit --resume'* ]]
	sc-capture "$@" t/refused.jsonl
	prints <(echo 1) sc-log read --archive none -q t --payload
}

@test "a recovery tells two connections apart although an outage outlasts the first messages" {
	feed text '{"n":1}' text '{"bad":2}' cut next text '{"bad":2}' run 'sleep 0.05' text '{"n":3}'
	set -- --url "$url/?c={cursor}" --resume .n --log t
	run -1 sc-capture "$@" --map 'if .bad then error else . end' --retry-wait 10ms -n 4
	jq -se 'any(.connected < .ended and .connected != null)' t/outages.jsonl
	sc-capture "$@" --map '{n: .bad}' t/refused.jsonl
	stored t <(printf '{"n":%s}\n' 1 3 2)
}
