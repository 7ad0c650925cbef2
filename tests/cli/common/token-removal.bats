# A token works only while its line is in the file, also on open connections, in all three servers.
# shellcheck disable=SC2154 # common.bash sets port, url, ended and sc_pids
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	for name in gone kept next; do
		echo "the-token-that-is-$name" >$name
	done
	cat gone kept >tokens
	sc-log create t
	serve serve --publish --token-file tokens t
	log=$url/t ports=("$port")
	ready broker sc-broker -l :0 --no-state --token-file tokens
	broker=ws://127.0.0.1:$port ports+=("$port")
	ready streams sc-streams -l :0 --token-file tokens d
	stream=http://127.0.0.1:$port/v1/stream/s ports+=("$port")
	sc-pub -q -T kept --create application/json "$stream" <<<0
}

teardown() { sc_teardown; }

# readers TOKEN [once]: one on each server. With "once", they do not reconnect.
readers() {
	local sub=() node=(--retry)

	[[ -z ${2-} ]] || sub=(--retry 0) node=()
	start "$1-log" sc-sub -T "$1" "$log" --from 1 "${sub[@]}"
	start "$1-broker" sc-node sub c -T "$1" --url "$broker" "${node[@]}"
	start "$1-stream" sc-sub -T "$1" "$stream" --offset earliest "${sub[@]}"
	wait_for receives "$1" kept "hello-$1"
}

# send TOKEN TEXT: to each server.
send() {
	sc-pub -q -T "$1" "$log" <<<"\"$2\"" && sc-node pub c s "\"$2\"" -T "$1" --url "$broker" && sc-pub -q -T "$1" "$stream" <<<"\"$2\""
}

# receives READERS SENDER TEXT; for wait_for.
receives() { send "$2" "$3" && has "$1-log.out" "$3" && has "$1-broker.out" "$3" && has "$1-stream.out" "$3"; }

all_respond() { # STATUS TOKEN
	local port

	for port in "${ports[@]}"; do
		request "$1" /metrics -H "Authorization: Bearer $(<"$2")" || return
	done
}

# A reader of sc-streams learns of the removal with the next message.
has_ended() { send kept filler && sc_gone "${sc_pids[$1]}"; }

@test "a removed token gets no further row and stores none, and other tokens stay connected" {
	local name

	readers kept once
	readers gone
	start gone-events curl -sN -u ":$(<gone)" "$stream?offset=-1&live=sse"
	mkfifo pub.in node.in
	exec {to_pub}<>pub.in {to_node}<>node.in {upload}<>"/dev/tcp/127.0.0.1/$port"
	printf '%s\r\n' 'POST /v1/stream/s HTTP/1.1' 'Host: localhost' "Authorization: Bearer $(<gone)" \
		'Content-Type: application/json' 'Content-Length: 6' '' >&"$upload"
	start pub sc-pub -T gone "$log"
	start node sc-node pub --retry -T gone --url "$broker"
	publish() { echo "\"$1\"" >&"$to_pub" && echo "{\"channel\":\"c\",\"subject\":\"s\",\"data\":\"$1\"}" >&"$to_node"; }
	publish early
	wait_for has kept-log.out early
	wait_for has kept-broker.out early
	wait_for has gone-events.out hello

	sed -i '/gone/s/^/#/' tokens
	for name in gone-{log,broker,stream,events}; do
		wait_for has_ended "$name"
	done
	all_respond 401 gone
	publish late
	printf '"late"' >&"$upload"
	[[ $(head -n 1 <&"$upload") == 'HTTP/1.1 503 '* ]]
	for name in gone-{log,broker,stream} pub node; do
		await "$name"
		[[ $ended -eq 77 ]]
	done
	wait_for receives kept kept final
	run -1 grep late kept-*.out
}

# bats test_tags=asan:release
@test "without a valid line, a server refuses everyone with 503, and its clients return after the repair" {
	readers gone
	rm tokens
	wait_for all_respond 503 gone
	for port in "${ports[@]}"; do
		request 401 /metrics
	done
	wait_for has gone-log.err 503
	wait_for has gone-broker.err 503
	cat gone kept >tokens
	wait_for all_respond 200 kept
	wait_for receives gone kept repaired
}

# bats test_tags=asan:release
@test "a typo in another line does not keep a removed token alive" {
	readers kept once
	readers gone once
	{ echo 'raed typo' && cat kept; } >tokens
	for name in gone-{log,broker,stream}; do
		wait_for has_ended "$name"
	done
	all_respond 503 gone
	wait_for receives kept kept final
}

@test "rewriting the file disconnects nobody, and a client moves to the new token in its file" {
	readers kept once
	readers gone
	# Each server reads the file while it is empty, and while it is incomplete.
	{
		kill -HUP "${sc_pids[serve]}" "${sc_pids[broker]}" "${sc_pids[streams]}"
		sleep 0.1
		cat gone
		kill -HUP "${sc_pids[serve]}" "${sc_pids[broker]}" "${sc_pids[streams]}"
		sleep 0.1
		cat kept next
	} >tokens
	wait_for all_respond 200 next
	mv gone old
	cp next gone
	sed -i /gone/d tokens
	wait_for all_respond 401 old
	wait_for has gone-log.err 'no longer allows'
	wait_for has gone-broker.err 'no longer allows'
	wait_for receives gone kept rotated
	wait_for receives kept kept final
}
