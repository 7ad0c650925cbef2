#!/usr/bin/env bats
# sc-sub reports the rows that it has finished, and sc-serve shows the lag.
# shellcheck disable=SC2154,SC2016 # common.bash sets port and url; commands are for another shell

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() {
	touch go
	sc_teardown
}

add() { seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append -q t; }
get() { curl -fsS "http://127.0.0.1:$port/$1"; }
stream() { get stats | jq -e ".streams[0] | $1"; }
consumer() { stream ".consumers[] | select(.name == \"$1\") | [.connections, .finished_offset, .lag_rows] == $2"; }
delete() { curl -sS -X DELETE -w '%{http_code}' "127.0.0.1:$port/$1" "${@:2}" | tr '\n' ' '; }
retire() { delete "t/consumers/$1" "${@:2}"; }
# Sends a report with these members. The server has read it once it has seen the valid one after it.
report() {
	local id

	id=$(sc-log info t --json | jq .stream_id)
	start reporter sc-capture "$url/t?sc_progress" --send "{${1/ID/$id}}" \
		--send "{\"stream_id\":$id,\"finished\":0,\"name\":\"valid\"}"
	wait_for consumer valid '[1,0,0]'
	stop reporter
	wait_for consumer valid '[0,0,0]'
	retire valid
}
# A script that finishes the rows before offset $1, and then waits for the file "go".
stuck_at() { echo "if grep -q '^.$1,'; then until [ -e go ]; do sleep 0.1; done; fi"; }

@test "a cron job's final report stays, and its lag grows" {
	add 1 3
	serve server t
	sc-sub "$url/t" --name job -c cursor --start earliest --until-end --exec true
	wait_for consumer job '[0,3,0]'
	add 4 10
	wait_for consumer job '[0,3,7]'
	stream '.consumers[0].lag_s > 0'
	run -1 sc-sub "$url/t" --name job -c cursor --until-end --exec '! grep -q "^.6,"'
	wait_for consumer job '[0,5,5]'
	run -0 get metrics
	[[ $output == *'sc_consumer_lag_rows{stream="t",consumer="job"} 5'* ]]
	sc-sub "$url/t" --name job -c cursor --until-end | cat >rows
	wait_for consumer job '[0,10,0]'
	[ "$(sc-sub "$url/t" --name job --from 1 -n 1)" = '[1,{"n":1}]' ]
}

@test "an unnamed subscriber's lag counts from its start until it finishes a row" {
	add 1 500
	serve server t
	start script sc-sub "$url/t" --from 101 --exec "$(stuck_at 101)"
	wait_for stream '.messages_out == 400 and .subscriber_lag_rows == 400 and .consumers == []'
}

@test "of two clients with one name, the slower counts" {
	add 1 9
	serve server t
	start fast sc-sub "$url/t" --name both --from 1
	start slow sc-sub "$url/t" --name both --from 3 --exec "$(stuck_at 3)"
	wait_for consumer both '[2,2,7]'
}

@test "an offset gap is not lag" {
	printf '[%s,0]\n' 1 2 2000000 | sc-log append -q --mirror t
	serve server t
	sc-sub "$url/t" --name job --from 1 -n 1
	wait_for consumer job '[0,1,2]'
}

# bats test_tags=release
@test "an offset gap is not lag for a subscriber that is still replaying" {
	seq -f '"%01000g"' 20000 | sc-log append -q t
	echo '[2000000,0]' | sc-log append -q --mirror t
	serve server t
	start script sc-sub "$url/t" --from 1 --exec "$(stuck_at 3)"
	wait_for stream '.subscriber_lag_rows == 19999'
}

@test "names are text in JSON and in metrics, and are limited" {
	serve server t
	sc-sub "$url/t" --name '<b>"\é' --until-end
	stream '.consumers[0].name == "<b>\"\\é"'
	get metrics | grep -F 'sc_consumer_lag_rows{stream="t",consumer="<b>\"\\é"} 0'
	sc-sub "$url/t" --name "$(printf '%064d' 0)" --until-end
	for name in '' $'a\nb' $'\xff' "$(printf '%065d' 0)"; do
		run -64 sc-sub "$url/t" --name "$name" --until-end
		[[ $output == *'use 1 to 64 bytes'* ]]
	done
	report '"stream_id":ID,"finished":1,"name":"a\nb"'
	stream '.consumers | length == 2'
	for name in '' a%0Ab a%00b %ff % "$(printf '%065d' 0)" "$(printf '%0999d' 0)"; do
		[[ $(retire "$name") == *'percent-encoded 400' ]]
	done
	[ "$(retire '%3Cb%3E%22%5C%C3%A9')" = 'retired 200' ]
}

@test "a stopped consumer can be retired, and a report for another log is ignored" {
	serve server t
	start script sc-sub "$url/t" --name old
	wait_for consumer old '[1,0,0]'
	[[ $(retire old) == *'stop it first 409' ]]
	stop script
	wait_for consumer old '[0,0,0]'
	[ "$(retire old)" = 'retired 200' ]
	report '"stream_id":"other","finished":9,"name":"x"'
	stream '.consumers == []'
	[ "$(get metrics | grep '^sc_consumer.*old')" = 'sc_consumer_retired{stream="t",consumer="old"} 1' ]
	sc-sub "$url/t" --name old --until-end
	wait_for consumer old '[0,0,0]'
}

@test "retiring needs a token if reading does, and reports a mistyped stream or name" {
	local token=(-H 'Authorization: Bearer 0123456789abcdef')

	echo 'read 0123456789abcdef' >tokens
	serve server t --token-file tokens
	[[ $(retire job) == *401 ]]
	[ "$(retire job "${token[@]}")" = 'retired, but this name was not listed 200' ]
	[[ $(delete u/consumers/job "${token[@]}") == *404 ]]
	for path in '' t healthz stats; do
		[[ $(delete "$path" "${token[@]}") == *405 ]]
	done
}

@test "a final report that cannot be sent gives the reason" {
	add 1 1
	echo 0123456789abcdef >token
	serve server t
	run -0 sc-sub "$url/t" --name job --token-file token --from 1 --until-end --exec 'rm token'
	[[ $output == *'final progress report was not sent'*"file 'token'"* ]]
}

@test "beyond 100 names, retired ones are evicted first, and then the longest absent" {
	serve server t
	start script sc-sub "$url/t" --name connected
	wait_for consumer connected '[1,0,0]'
	sc-sub "$url/t" --name absent --until-end
	curl -fsS -X DELETE "127.0.0.1:$port/t/consumers/r[1-150]" >replies
	[ "$(get metrics | grep -c '^sc_consumer_retired')" = 100 ]
	stream '[.consumers[].name] | sort == ["absent", "connected"]'
	seq -f 'n%g' 99 | xargs -I{} sc-sub "$url/t" --name {} --until-end
	stream '[.consumers[].name] | length == 100 and index("connected") and (index("absent") | not)'
	has server.err 'more than 100 consumer names'
}

@test "a server that makes no offer gets no report, and other clients get no offer" {
	start peer "$SC_TESTS/lib/peer.py" text '{"streamcast":1,"stream":"t","end_offset":1,"durable":true}' text '[1,1]'
	wait_for test -s peer.out
	run -0 sc-sub "ws://127.0.0.1:$(head -n 1 peer.out)/t" --name job --until-idle 1200ms
	[[ $output == *'--name has no effect here'* ]]
	run ! grep -E 'got|progress' peer.out
	[ "$(grep -c asked peer.out)" = 1 ]
	serve server t
	run -0 sc-sub "$url/t" --name job --until-end --user-agent websockets/15
	[[ $output == *'--name has no effect here'* ]]
	stream '.consumers == []'
}

@test "rows that a filter drops are not lag" {
	local where='?wire=5&where=%7B%22n%22%3A5%7D'

	add 1 3
	serve server t
	start client sc-sub "$url/t" --name client --from 1 --where '.n < 0' --exec false
	start none sc-sub "$url/t${where/5%7D/0%7D}" --name none --from 1
	start stuck sc-sub "$url/t$where" --name stuck --from 1 --exec "$(stuck_at 5)"
	wait_for stream '.consumers | length == 3'
	add 4 2000
	wait_for consumer client '[1,2000,0]'
	wait_for consumer none '[1,2000,0]'
	wait_for consumer stuck '[1,4,1996]'
	touch go
	wait_for consumer stuck '[1,2000,0]'
	stop stuck
	wait_for consumer stuck '[0,2000,0]'
}

@test "a script that works after --until-end has closed its connection still reports" {
	add 1 9
	serve server t
	start script sc-sub "$url/t" --name job --from 1 --until-end --exec "$(stuck_at 5)"
	wait_for stream '.subscribers == 0 and (.consumers[0] | .connections == 1 and .finished_offset == 4)'
	touch go
	await script
	wait_for consumer job '[0,9,0]'
}

@test "a client that has stopped reading is kept, and reports to a restarted server" {
	seq -f '"%01000g"' 20000 | sc-log append -q t
	serve server t --ping 1s --pong-timeout 5s
	start script sc-sub "$url/t" --name slow --from 1 --exec "$(stuck_at 3)"
	wait_for consumer slow '[1,2,19998]'
	wait_for stream ".uptime_s > $(stream .uptime_s) + 8"
	stream '.subscribers == 1 and .subscriber_lag_rows == 19998'
	stop server KILL
	ready server sc-serve --listen "127.0.0.1:$port" t
	wait_for consumer slow '[1,2,19998]'
}

# bats test_tags=release
@test "reports follow a failover" {
	local first

	add 1 3
	serve a t
	first=$url
	serve b t
	start script sc-sub "$first/t" "$url/t" --name job --from 1
	wait_for lines script.out 3
	stream '.consumers == []'
	stop a
	add 4 5
	wait_for consumer job '[1,5,0]'
	stop script
	wait_for consumer job '[0,5,0]'
	run ! has script.err 'final progress report'
}
