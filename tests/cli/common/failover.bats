#!/usr/bin/env bats
# sc-sub and sc-pub with several URLs. The nodes are real servers that share one log or store, on Unix sockets so that a
# node can be absent and come back; peer.py plays the nodes that respond with 503 or fail at a chosen moment.
# Across a failover, a subscriber gets each row once, and a producer stores each row once.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	use_path /t
}

use_path() { path=$1 a=ws+unix:a.sock:$1 b=ws+unix:b.sock:$1 c=ws+unix:c.sock:$1; }

teardown() { sc_teardown; }

sub() { timeout 60 sc-sub "$@"; }
pub() { timeout 60 sc-pub "$@"; }
durable() { timeout 60 "$1" --protocol durable "${@:2}"; }

# log NAME ROW...
log() {
	sc-log create "$1"
	printf '%s\n' "${@:2}" | sc-log append -q "$1"
}

node() { ready "$1" sc-serve --listen "unix:$1.sock" "${@:3}" "t=$2"; } # node NAME LOG OPTION...
store() { ready "$1" sc-streams --listen "unix:$1.sock" "$2"; }         # store NAME DIRECTORY

# mock NAME STEP...: sets port and url.
mock() {
	start "$1" python3 "$SC_TESTS/lib/peer.py" "${@:2}"
	wait_for lines "$1.out" 1
	port=$(head -1 "$1.out")
	url=ws://127.0.0.1:$port$path
}

# A client that waited for this Retry-After would exceed every time limit here.
unavailable=$'HTTP/1.1 503 Service Unavailable\r\nRetry-After: 3600\r\nContent-Length: 0\r\n\r\n'

attempts() { jq -r 'select(.event == "failed") | .where' "$1" | xargs; }
rounds() { [[ $(grep -c 'trying again' "$1") -ge $2 ]]; }
count() { grep -cF -- "$2" "$1"; }

@test "a list that contradicts itself is refused" {
	for program in sc-sub sc-pub; do
		run -64 "$program" "$a" http://127.0.0.1:1/v1/stream/t
		[[ $output == "$program: cannot use URL 2: it is a Durable Streams URL, but URL 1 is a streamcast URL;"* ]]
		run -64 "$program" "$a" "$b" "$c?offset=5"
		[[ $output == *'URL 3: its query differs from that of URL 1; give every URL the same query' ]]
		run -64 "$program" "$a" rows.ndjson
		[[ $output == *"unexpected argument 'rows.ndjson'"* ]]
	done
}

@test "sc-sub resumes on the next node, stays there, and wraps around" {
	log rows 1 2
	node a rows
	node b rows
	start sub sc-sub --events 8 --cursor cursor --start earliest --count 5 "$a" "$b" 8>events
	wait_for lines sub.out 2
	stop a KILL
	sc-log append -q rows <<<3
	wait_for lines sub.out 3
	node a rows
	sc-log append -q rows <<<4
	wait_for lines sub.out 4
	stop b
	sc-log append -q rows <<<5
	await sub
	[[ $ended -eq 0 ]]
	same sub.out <(sc-log read rows)
	[[ $(jq -r 'select(.event == "connected") | .where' events | xargs) == 'unix:a.sock unix:b.sock unix:a.sock' ]]
	[[ $(jq -r 'select(.next) | "\(.next) \(.retry_ms)"' events | xargs) == 'unix:b.sock 0 unix:a.sock 0' ]]
	grep -q "'unix:a.sock'.*; trying 'unix:b.sock' next" sub.err
	has sub.err 'connected to unix:b.sock after'
	sc-log append -q rows <<<6
	run -0 sub -q --cursor cursor --until-end "$c" "$b" "$a"
	[[ $output == '[6,6]' ]]
}

@test "the query, --last and each URL's own credentials apply after a failover" {
	log rows '{"k":1}' '{"k":2}' '{"k":1}' '{"k":1}'
	node b rows
	query='?wire=2&offset=2&where=%7B%22k%22:1%7D'
	run -0 sub -q --count 2 "$a$query" "$b$query"
	[[ $output == $'[3,{"k":1}]\n[4,{"k":1}]' ]]
	run -0 sub -q --last 1 --until-end "$a" "$b"
	[[ $output == '[4,{"k":1}]' ]]
	mock one http "$unavailable"
	first=$port
	mock two http "$unavailable"
	run -69 sub --retry 0 "ws://u:secret@127.0.0.1:$first/t" "$url"
	[[ $output != *secret* ]]
	has one.out 'Authorization: Basic'
	has two.out "Host: 127.0.0.1:$port"
	run ! has two.out Authorization
}

@test "a standby's 503 causes no delay and no message" {
	log rows 1
	node b rows --publish
	mock standby http "$unavailable"
	run -0 pub "$url" "$b" <<<2
	[[ $output == '[2,2]' ]]
	run -0 sub --from 2 --until-end "$url" "$b"
	[[ $output == '[2,2]' ]]
	[[ $(count standby.out 'request GET') -eq 2 ]]
}

@test "--retry counts rounds, Retry-After skips one node, and warnings are not repeated" {
	run -69 sub --retry 0 --events 8 "$a" "$b" 8>events
	[[ $(attempts events) == 'unix:a.sock unix:b.sock' ]]
	[[ ${lines[-1]} == *"'unix:b.sock'"*'; all 2 URLs failed; start the server, or correct the address' ]]
	mock standby http "$unavailable"
	run -69 pub --retry 3 --retry-wait 10ms --events 8 "$url" "$a" "$b" 8>events <<<1
	[[ $(attempts events) == "127.0.0.1:$port$(printf ' unix:a.sock unix:b.sock%.0s' 1 2 3 4)" ]]
	[[ $output == *'all 3 URLs failed in 4 rounds'* ]]
	[[ $output == *"trying 'unix:b.sock' next (repeated 3 times)"* ]]
	run -69 sub --retry-for 50ms "$a" "$b"
}

@test "a paused node is left, when connected and when connecting" {
	log rows 1
	node a rows
	node b rows
	start sub sc-sub --from 1 --count 2 --ping 100ms --pong-timeout 300ms --upgrade-timeout 300ms "$a" "$b"
	wait_for lines sub.out 1
	stop a STOP
	sc-log append -q rows <<<2
	await sub
	[[ $ended -eq 0 ]]
	same sub.out <(sc-log read rows)
	# --until-idle does not expire while the first node is awaited.
	run sub --from 1 --until-idle 1ms --upgrade-timeout 300ms --events 8 "$a" "$b" 8>events
	[[ $(jq -r .where events | head -2 | xargs) == 'unix:a.sock unix:b.sock' ]]
}

@test "a refusal ends the program only when every node has refused" {
	log rows 1
	echo 'right-0123456789abcdef' >right
	echo 'wrong-0123456789abcdef' >wrong
	node a rows --token-file wrong
	node b rows --token-file right
	run -0 --separate-stderr sub -T right --from 1 --until-end "$a" "$b"
	[[ $output == '[1,1]' && $stderr == *"'unix:a.sock'"*401* ]]
	run -77 sub "$a" "$b"
	run -77 pub "$a" "$b" <<<2
	run -69 sub --retry 0 "$a" "$c"
	run -69 sub --retry 0 "$c" "$a"
	[[ $output == *401* ]]
	start sub sc-sub --from 1 --count 1 --retry-wait 20ms "$a" "$c"
	wait_for rounds sub.err 1
	node c rows
	await sub
	[[ $ended -eq 0 && $(<sub.out) == '[1,1]' ]]
}

@test "each node's certificate is verified, and each is reached through the proxy" {
	log rows 1
	self_signed good
	self_signed bad
	serve bad --tls-cert bad.pem --tls-key bad.key t=rows
	bad=$port
	serve good --tls-cert good.pem --tls-key good.key t=rows
	urls=("wss://127.0.0.1:$bad/t" "wss://localhost:$port/t")
	run -0 --separate-stderr sub --ca good.pem --from 1 --until-end "${urls[@]}"
	[[ $output == '[1,1]' && $stderr == *certificate*"127.0.0.1:$bad"* ]]
	run -69 sub --ca good.pem --server-name elsewhere.example "${urls[@]}"
	[[ ${lines[-1]} == *certificate*localhost* ]]
	good=$port
	mock proxy http "$unavailable"
	run -69 sub --retry 0 --proxy "http://127.0.0.1:$port" "${urls[@]}"
	[[ $(awk '$2 == "CONNECT" { print $3 }' proxy.out | xargs) == "127.0.0.1:$bad localhost:$good" ]]
}

@test "an offset that one node refuses is read from another, or from the archive" {
	log rows 1 2 3 4
	mkdir archive
	sc-seal -q --force --archive "file://$PWD/archive" rows
	node a rows --max-replay 1
	node b rows
	node c rows --max-replay 2
	run -0 --separate-stderr sub --from 1 --until-end "$a" "$b"
	[[ $output == "$(sc-log read rows)" && $stderr == *a.sock*too_old* ]]
	run -79 sub --from 1 "$a" "$c"
	[[ ${lines[-1]} == *c.sock*too_old* ]]
	stop b
	run -0 --separate-stderr sub --from 1 --until-end --catch-up "$b" "$a"
	[[ $output == "$(sc-log read rows)" && $stderr == *'from the archive'* ]]
}

@test "sc-sub delivers no row of a node with another log" {
	log rows 1 2
	log other 91 92 93 94 95 96
	node a rows
	node b other
	node c rows
	start sub sc-sub --cursor cursor --start earliest --count 3 "$a" "$b" "$c"
	start plain sc-sub --from 1 --count 3 "$a" "$b" "$c"
	wait_for lines sub.out 2
	wait_for lines plain.out 2
	stop a KILL
	sc-log append -q rows <<<3
	for name in sub plain; do
		await "$name"
		same "$name.out" <(sc-log read rows)
		grep -q "warning: .*b.sock.*trying 'unix:c.sock' next" "$name.err"
	done
	# Its refusal of the offset does not start a catch-up either.
	node b other --max-replay 1
	sc-log append -q rows <<<4
	run -0 sub -q --cursor cursor --until-end --catch-up "$b" "$c"
	[[ $output == '[4,4]' ]]
	node c other
	run -79 sub --cursor cursor "$b" "$c"
	[[ $(<cursor) == 4 ]]
}

@test "a producer stores each row once across a failover, and only in its own stream" {
	sc-log create rows
	sc-log create other
	node a rows --publish
	node b other --publish
	node c rows --publish
	node reader rows
	hold pub
	start pub sc-pub -P p --numbered --batch 7 ws+unix:reader.sock:/t "$a" "$b" "$c"
	say pub {1..500}
	wait_for lines pub.out 1
	stop a STOP
	say pub {501..1000}
	stop a KILL
	close_input pub
	await pub
	[[ $ended -eq 0 ]]
	same <(sc-log read --payload rows) <(seq 1000)
	[[ -z $(sc-log read other) ]]
	has pub.err 'does not accept publishers'
	grep -q 'b.sock.*it is another stream' pub.err
	run -0 pub -q -P p --last "$a" "$c"
	[[ $output == 1000 ]]
}

@test "rows in doubt after a leader's 1013 follow the rules for a lost connection" {
	sc-log create rows
	node b rows --publish
	mock leader text '{"streamcast":1,"stream":"t","end_offset":1,"durable":true,"producer":null}' want 1 close 1013 ''
	run -69 pub "$url" "$b" <<<'{"n":1}'
	[[ $output == *'line 1 was sent and not acknowledged'* ]]
	[[ -z $(sc-log read rows) ]]
	pub -q --at-least-once "$url" "$b" <<<'{"n":1}'
	pub -q -P p --bare "$url" "$b" <<<'{"n":2}'
	[[ $(sc-log read rows) == $'[1,{"n":1}]\n[2,{"n":2}]' ]]
	[[ $(count leader.out got) -eq 3 ]]
}

@test "a producer leaves a node that cannot store rows" {
	sc-log create rows
	node b rows --publish
	mock full text '{"streamcast":1,"stream":"t","end_offset":1,"durable":true,"producer":null}' \
		want 1 text '{"error":"commit_failed"}'
	run -0 --separate-stderr pub -P p --bare "$url" "$b" <<<1
	[[ $output == '[1,1]' && $stderr == *"cannot store rows now; trying 'unix:b.sock' next"* ]]
}

# bats test_tags=release
@test "Durable Streams: clients follow a store to its next node, past a node with another stream" {
	use_path /v1/stream/t
	store a data
	store b other
	durable sc-pub -q --create application/json "$b" <<<'"another stream, which is longer"'
	durable sc-pub -q --create application/json -P p --numbered --state state "$a" <<<1
	options=(--protocol durable --retry-wait 20ms "$a" "$b" "$c")
	start poll sc-sub --cursor cursor --start earliest --payload --count 4 "${options[@]}"
	start sse sc-sub --live sse --from earliest --payload --count 4 "${options[@]}"
	hold pub
	start pub sc-pub -P p --numbered --state state "${options[@]}"
	say pub 1 2
	wait_for lines poll.out 2
	wait_for lines sse.out 2
	stop a KILL
	say pub 3 4
	close_input pub
	for name in pub poll sse; do
		wait_for has "$name.err" "trying 'unix:c.sock' next"
	done
	store c data
	for name in pub poll sse; do
		await "$name"
		[[ $ended -eq 0 ]]
	done
	same poll.out <(seq 4)
	same sse.out <(seq 4)
	seq 5 | durable sc-pub -q -P p --numbered --state state "$b" "$c" "$a"
	run -0 durable sc-sub -q --cursor cursor --until-end --payload "$b" "$c"
	[[ $output == 5 ]]
	run -0 durable sc-sub --from earliest --until-end --payload "$b"
	[[ $output == '"another stream, which is longer"' ]]
}

@test "Durable Streams: 503, 404 and silence lead to the next node" {
	use_path /v1/stream/t
	store a empty
	store b data
	durable sc-pub -q --create application/json "$b" <<<1
	mock busy http "$unavailable"
	run -0 --separate-stderr durable sc-pub "$url" "$a" "$b" <<<2
	[[ $output == '[10,2]' && $stderr == *503*404* ]]
	run -0 --separate-stderr durable sc-sub --from earliest --until-end --payload "$url" "$a" "$b"
	[[ $output == $'1\n2' && $stderr == *503*404* ]]
	run -66 durable sc-sub "${a}x" "${b}x"
	run -66 durable sc-pub "${a}x" "${b}x" <<<3
	run -75 durable sc-sub --retry 0 "$url" "$a"
	stop a STOP
	run -0 --separate-stderr durable sc-pub --upgrade-timeout 300ms "$a" "$b" <<<3
	[[ $output == '[15,3]' && $stderr == *'did not respond within 300 ms'* ]]
}

@test "Durable Streams: an append is repeated on the next node only if that is safe" {
	use_path /v1/stream/t
	store b data
	durable sc-pub -q --create application/json "$b" </dev/null
	found=$'HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nStream-Next-Offset: 0\r\nConnection: close\r\n\r\n'
	in_doubt=$'HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n'
	mock lost http "$found" next http "$in_doubt" next http "$found" next http "$in_doubt" \
		next http "$found" next http "$unavailable"
	run -69 durable sc-pub "$url" "$b" <<<1
	durable sc-pub -q -P p --bare "$url" "$b" <<<2
	durable sc-pub -q "$url" "$b" <<<3
	[[ $(count lost.out 'request POST') -eq 3 ]]
	run -0 durable sc-sub --from earliest --until-end --payload "$b"
	[[ $output == $'2\n3' ]]
}
