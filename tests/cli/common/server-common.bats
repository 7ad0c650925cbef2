#!/usr/bin/env bats
# sc-serve, sc-broker and sc-streams have the same health routes, TLS flags and handling of a crowd.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common
load ../../lib/http
load ../../interop/clock

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

check_health() {
	echo a-secret-of-the-test >tokens
	ready server "$@" -l :0 --token-file tokens
	request 200 /health
	mv body first
	request 200 /healthz
	same first body
	has body ok
	for path in /health /healthz; do
		request 200 "$path?probe=1" --head
	done
	request 401 /metrics
}

check_caching() {
	local path

	echo a-secret-of-the-test >tokens
	ready server "$@" -l :0 --token-file tokens
	for path in /healthz /metrics; do
		request 200 "$path" -H 'Authorization: Bearer a-secret-of-the-test'
		[[ $(header Cache-Control) == no-store ]]
	done
}

probe_tls() {
	curl -fsS -m "$SC_WAIT_S" --cacert server.pem "$@" "https://127.0.0.1:$port/healthz"
}

check_tls() {
	for prefix in -- --tls-; do
		ready server "$@" -l :0 "${prefix}cert" server.pem "${prefix}key" server.key "${prefix}client-ca" client.pem
		probe_tls --cert client.pem --key client.key
		run ! probe_tls
		run -64 "$@" -l :0 "${prefix}cert" server.pem
		[[ $output == *'key is missing'* ]]
	done
}

# suspended LIMIT COMMAND...: a suspended server with that handshake time limit. Its clock stands still, so that the
# limit applies only to the wait in the kernel's queue.
suspended() {
	local option=--handshake-timeout

	[[ $2 != sc-streams ]] || option=--head-timeout
	stop_clock
	ready server "${with_clock[@]}" "${@:2}" -l 127.0.0.1:0 "$option" "$1"
	stop server STOP
}

crowd() { SC_WAIT_S=$SC_WAIT_S python3 "$BATS_TEST_DIRNAME/crowd.py" "${sc_pids[server]}" "$port" "$@"; }

has_shed() {
	curl -fsS -m "$SC_WAIT_S" --cacert server.pem -o metrics "https://127.0.0.1:$port/metrics"
	grep -x "sc_[a-z_]*connections_shed_total $1" metrics
}

check_crowd() {
	suspended 100ms "$@" --cert server.pem --key server.key
	run -0 crowd 132 --wait 0.1
	[[ $output == '[0, 1, 2]' ]]
	has_shed 3
	stop server
}

@test "TLS clients that have waited long are closed and counted, but only while more than 128 others wait" {
	self_signed server
	each_server check_crowd
}

@test "sc-sub connects again after it was closed in a crowd" {
	self_signed server
	sc-log append t <<<'{"n":1}'
	suspended 100ms sc-serve t --cert server.pem --key server.key
	start sub sc-sub --ca server.pem --connect-timeout none --from 1 --count 1 "wss://127.0.0.1:$port/t"
	crowd 129 --others 1 --wait 0.1
	await sub
	[[ $ended == 0 ]]
	has sub.out '{"n":1}'
	has_shed '[12]' # its retry may lengthen the queue once more
	stop server
}

# bats test_tags=release
@test "a TLS crowd that has not waited long is served, except for the clients that have left" {
	self_signed server
	suspended 1h sc-serve t --cert server.pem --key server.key
	run -0 crowd 135 --leave 2
	[[ $output == '[]' ]]
	has_shed 2
	stop server
}

# bats test_tags=release
@test "a crowd without TLS is served however long it has waited" {
	self_signed server
	suspended 100ms sc-serve t
	run -0 crowd 132 --wait 0.1 --plain
	[[ $output == '[]' ]]
	stop server
}

@test "/health and /healthz give the same response and need no token" {
	each_server check_health
}

@test "no cache may store a health check, or metrics that need a token" {
	each_server check_caching
}

@test "--cert, --key and --client-ca also work with the prefix --tls-" {
	self_signed server
	self_signed client
	each_server check_tls
}

@test "sc-serve: a stream named health keeps its path and needs its token" {
	echo a-secret-of-the-test >tokens
	serve server --token-file tokens health=t healthz=t
	request 401 /health
	request 200 /health --head -H 'Authorization: Bearer a-secret-of-the-test'
	[[ $(header content-type) == text/event-stream ]]
	request 200 /healthz
	has body ok
	handshake 401 /healthz
	handshake 101 /healthz 'Authorization: Bearer a-secret-of-the-test'
}

@test "sc-broker: endpoints named health and healthz need their token" {
	echo a-secret-of-the-test >tokens
	ready server sc-broker -l :0 --token-file tokens
	for path in /health /healthz; do
		handshake 401 "$path"
		handshake 101 "$path" 'Authorization: Bearer a-secret-of-the-test'
	done
}

@test "sc-streams: with --prefix /, a stream named healthz keeps its path" {
	ready server sc-streams d -l :0 --prefix /
	request 201 /healthz -X PUT -H 'Content-Type: text/plain' -d data
	request 200 /healthz
	[[ $(<body) == data ]]
	request 200 /health
	has body ok
}
