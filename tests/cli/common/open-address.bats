#!/usr/bin/env bats
# A server that accepts writes needs credentials, or --no-auth, on an address that other machines can reach.
# shellcheck disable=SC2154 # common.bash sets port

load ../../lib/common
load ../../lib/network

setup() {
	sc_setup
	isolate_network || skip "cannot create a network namespace"
	sc-log create t
	echo 0123456789abcdef >tokens
}

teardown() { sc_teardown; }

each_writer() {
	"$1" sc-serve --publish t
	"$1" sc-broker --no-state
	"$1" sc-streams d
}

refused() {
	run -64 timeout "$SC_WAIT_S" "${in_network[@]}" "$@"
	[[ $output == *'a non-loopback address requires a token; specify --token-file, or --no-auth'* ]]
}

starts() { ready server "${in_network[@]}" "$@"; }

healthy() { "${in_network[@]}" curl -fsS "http://127.0.0.1:$port/healthz"; }

check_addresses() {
	refused "$@" -l '*:8000'
	refused "$@" -l :8000 -l 0.0.0.0:8001
	starts "$@" -l '*:8000' --no-auth
	healthy
	run -1 has server.err warning
	starts "$@" -l '*:8000' --token-file tokens
	starts "$@" -l '*:8000' --cert own.pem --key own.key --client-ca own.pem
	starts "$@" -l 127.0.0.2:8000 -l localhost:8001 -l unix:socket
	starts "$@" -l :8000 --no-auth --token-file tokens
	has server.err '--no-auth has no effect'
}

@test "a public address needs tokens, client certificates or --no-auth" {
	self_signed own
	each_writer check_addresses
	refused sc-streams d -l '*:8002' --cert own.pem --key own.key
}

# ADDRESS COMMAND...: run it with a listening socket as descriptor 3, as systemd does.
with_socket=(python3 -c '
import os, socket, sys
listener = socket.create_server((sys.argv[1], 0))
os.dup2(listener.fileno(), 3)
os.set_inheritable(3, True)
os.execvp(sys.argv[2], sys.argv[2:])')
# shellcheck disable=SC2016 # for the inner shell
activated=(sh -c 'LISTEN_PID=$$ LISTEN_FDS=1 exec "$@"' sh)

check_inherited() {
	refused "${with_socket[@]}" 0.0.0.0 "$@" -l fd:3
	refused "${with_socket[@]}" 0.0.0.0 "${activated[@]}" "$@"
	starts "${with_socket[@]}" 127.0.0.1 "$@" -l fd:3
	healthy
	starts "${with_socket[@]}" 127.0.0.1 "${activated[@]}" "$@"
	healthy
}

@test "inherited sockets count" {
	each_writer check_inherited
}

@test "the refusal comes before anything is created, or the bucket is contacted" {
	export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_ENDPOINT_URL=http://127.0.0.1:9
	refused sc-streams -l '*:8000' new
	refused sc-streams -l '*:8000' --store s3://bucket/streams --advertise http://127.0.0.1:8000 --retry-for 0 new
	refused sc-serve -l '*:8000' --publish --store s3://bucket/new new
	[[ ! -e new ]]
}

@test "sc-serve without --publish starts on all addresses, as the image runs it" {
	local command

	command=$(sed -n 's/.*--config.cmd={\(.*\)}.*/\1/p' "$SC_ROOT/examples/packaging/dist/image" | tr , ' ')
	mkdir data
	mv t data
	read -ra command <<<"${command/ \/data/ data}"
	starts "${command[@]}"
	healthy
	"${in_network[@]}" curl -fsS "http://localhost:$port/stats"
	run -22 "${in_network[@]}" curl -fsS -H "Host: other.test:$port" "http://127.0.0.1:$port/stats"
}
