#!/usr/bin/env bats
# The mark at the end of a replay, as third-party clients receive it. replay-mark.js explains the words.
# setup: node
# shellcheck disable=SC2154 # common.bash sets port and url

load ../lib/common
load s3mock

setup() {
	sc_setup
	printf '{"p":%d}\n' 1 2 3 | sc-log append -q --create a
}

teardown() { sc_teardown; }

add() { printf '{"p":%d}\n' "$@" | sc-log append -q a; }
# More than the buffers of a connection hold.
add_large() { printf '"%032000d"\n' {4..1000} | sc-log append -q a; }

# subscribe NAME PATH [OPTION...]: returns once the server has responded.
subscribe() {
	start "$1" node "$SC_TESTS/interop/replay-mark.js" "$url$2" "${@:3}"
	wait_for lines "$1.out" 1
}

words() { paste -sd ' ' "$1.out"; }

# gets NAME WORD...: these are all its words so far.
gets() {
	wait_for lines "$1.out" $(($# - 1)) || :
	same <(words "$1") <(echo "${*:2}")
}

# is_cut_off NAME CODE: it gets some of the large rows in their order, and no mark.
is_cut_off() {
	local last

	touch resume
	await "$1"
	last=$(tail -n 2 "$1.out" | head -n 1)
	((last < 1000))
	gets "$1" control G $(seq "$last") "close($2)"
}

@test "the mark follows the selected rows without waiting for a new one, and comes once" {
	serve server a
	subscribe replay '/a?offset=2' --builtin
	subscribe next '/a?offset=4'
	subscribe live /a
	subscribe first '/a?offset=1&where={"p":1}'
	subscribe nothing '/a?offset=1&where={"p":9}'
	gets replay control G 2 3 'M(4)'
	gets next control G 'M(4)'
	gets live control G 'M(4)'
	gets first control G 1 'M(4)'
	gets nothing control G 'M(4)'
	add 9
	gets replay control G 2 3 'M(4)' 4
	gets next control G 'M(4)' 4
	gets live control G 'M(4)' 4
	gets nothing control G 'M(4)' 4
	[[ $(curl -fsS "http://127.0.0.1:$port/stats" | jq '.streams[0].messages_out') == 7 ]]
}

@test "rows that are appended before the client reads come after the mark" {
	serve server a
	subscribe short '/a?offset=2' --pause
	add 4 5
	touch resume
	gets short control G 2 3 'M(4)' 4 5
	stop short
	rm resume

	add_large
	subscribe long '/a?offset=1' --pause
	add 1003 1004
	touch resume
	gets long control G {1..1002} 'M(1003)' 1003 1004
}

@test "after a take-over, the mark has the next offset, although no row leads up to it" {
	mkdir backup
	cp -a a copy
	sc-seal a --archive backup --force
	sc-log restore -q new/a --archive backup
	serve server --replay-archive --archive backup new/a
	subscribe all '/a?offset=1'
	subscribe gap '/a?offset=900'
	gets all control G 1 2 3 'M(1048580)'
	gets gap control G 'M(1048580)'

	sc-log restore -q whole/a --backup copy --archive none
	serve server whole/a
	subscribe all '/a?offset=1'
	subscribe gap '/a?offset=900'
	gets all control G 1 2 3 'M(1048580)'
	gets gap control G 'M(1048580)'
}

@test "without a log, the mark has no offset" {
	hold server
	serve server input=-
	subscribe client /input
	gets client control G 'M(null)'
	say server 1
	gets client control G 'M(null)' null
}

@test "a refused subscriber and a lookup get the subprotocol but no mark" {
	serve server a
	subscribe ahead '/a?offset=9'
	subscribe missing /other
	subscribe lookup '/a?sc_tail=2'
	gets ahead control 'close(4416)'
	gets missing control 'close(4404)'
	gets lookup control g 'close(1000)'
}

@test "a replay that retention overtakes is closed without a mark" {
	add_large
	serve server a
	subscribe client '/a?offset=1' --pause
	sc-log trim -q a --before 1000
	is_cut_off client 4416
}

@test "a subscriber that is dropped during its replay gets no mark" {
	serve server --max-backlog 1000 --ring 64MiB a
	add_large
	subscribe client '/a?offset=1' --pause
	add {1001..3000}
	wait_for bash -c "curl -fsS http://127.0.0.1:$port/metrics | grep -qF 'reason=\"too_slow\"} 1'"
	is_cut_off client 4429
}

@test "publishers, reporters, clients of blocks and other names do not get the subprotocol" {
	serve server --publish a
	subscribe publisher '/a?publish'
	subscribe reporter '/a?sc_progress=1'
	subscribe blocks '/a?offset=1' --header 'User-Agent=sc/0.2 blocks/1'
	subscribe longer '/a?offset=1' --offer streamcast.control.10
	for name in publisher reporter blocks longer; do
		gets $name none 'close(1006)'
	done
	subscribe last '/a?offset=3' --offer streamcast.control.10,other,streamcast.control.1
	gets last control G 3 'M(4)'
	subscribe plain '/a?offset=3' --offer ''
	add 4
	gets plain none g 3 4

	# With its own header, the client accepts a response without a selection.
	subscribe publisher '/a?publish' --offer '' --header Sec-WebSocket-Protocol=streamcast.control.1
	gets publisher none g
}

@test "over TLS and compressed, a token in the same offer authorizes, and is selected only alone" {
	self_signed server
	echo 'read secret' >tokens
	serve server --cert server.pem --key server.key --compress --token-file tokens a
	url=wss://127.0.0.1:$port
	add 4 # in the ring, which a compressed connection reads directly
	subscribe both '/a?offset=2' --ca server.pem --offer sc.bearer.secret,streamcast.control.1
	subscribe token '/a?offset=2' --ca server.pem --offer sc.bearer.secret
	subscribe wrong '/a?offset=2' --ca server.pem --offer streamcast.control.1,sc.bearer.wrong
	gets both control+deflate G 2 3 4 'M(5)'
	add 5
	gets both control+deflate G 2 3 4 'M(5)' 5
	gets token sc.bearer.secret+deflate g 2 3 4 5
	has wrong.out 401
}

@test "the mark works in every protocol, with times and with outages" {
	serve server a
	for query in wire={1,2,4,5} sc_times=1; do
		subscribe client "/a?offset=3&$query"
		gets client control G 3 'M(4)'
	done
	subscribe client '/a?offset=3' --header Sc-Outages=1
	gets client control O G 3 'M(4)'
}

@test "a replay from an archive on S3 ends with the mark, and a refusal by the archive has none" {
	s3_mock
	sc-seal a --force --archive s3://bucket/logs
	add 4 5
	sc-seal a --force --archive s3://bucket/logs --keep-local 1B
	[[ $(sc-log info --json a | jq .rows) == 0 ]]
	serve server --replay-archive a
	subscribe archived '/a?offset=2'
	subscribe filtered '/a?offset=0&where={"p":1}'
	gets archived control G 2 3 4 5 'M(6)'
	gets filtered control G 1 'M(6)'
	add 6
	gets archived control G 2 3 4 5 'M(6)' 6
	subscribe joined '/a?offset=5'
	gets joined control G 5 6 'M(7)'

	serve server --replay-archive --max-replay 2 a
	subscribe refused '/a?offset=0'
	gets refused control 'close(4416)'
}

@test "a subscriber that waits for its replica gets the mark" {
	local store=file://$PWD/bucket

	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	sc-log create --store "$store" leader/t
	sc-log replicate --once --store "$store" --max-lag 1h replica/t
	seq 3 | sc-log append -q --store "$store" leader/t
	serve server replica/t
	subscribe client '/t?offset=3'
	gets client control
	sc-log replicate --once --store "$store" --max-lag 1h replica/t
	gets client control G 3 'M(4)'
}
