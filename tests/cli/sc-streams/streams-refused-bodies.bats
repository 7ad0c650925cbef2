#!/usr/bin/env bats
# sc-streams refuses a compressed body, and its refusals give their limits.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	ready server sc-streams st --listen 127.0.0.1:0
	streams=http://127.0.0.1:$port/v1/stream
}

teardown() { sc_teardown; }

send() { # METHOD NAME TYPE [OPTION...]: the body is standard input
	curl -sS -w ' %{http_code}' -X "$1" "$streams/$2" -H "Content-Type: $3" --data-binary @- "${@:4}"
}

@test "a body with a Content-Encoding gets 415, and is stored without that header" {
	printf hello | gzip >body
	for type in text/plain application/json; do
		run -0 send PUT new "$type" -H 'Content-Encoding: gzip' <body
		[[ $output == *Content-Encoding*' 415' ]]
	done
	run -22 curl -fsS "$streams/new"
	send PUT a text/plain </dev/null
	run -0 send POST a text/plain -H 'Content-Encoding: identity' -H 'content-encoding: gzip' -i <body
	[[ $output == 'HTTP/1.1 415 Unsupported Media Type'* ]]
	printf hello | send POST a text/plain -H 'Content-Encoding: Identity'
	[[ $(curl -fsS "$streams/a" -H 'Content-Encoding: gzip') == hello ]]
	send PUT b application/gzip <body
	curl -fsS "$streams/b" | cmp - body
}

@test "the refusals of deep JSON and of too many messages give the limit" {
	run -0 send PUT a application/json < <(python3 -c 'print("[" * 513 + "]" * 513)')
	[[ $output == *'512 levels'*' 400' ]]
	run -0 send PUT a application/json < <(python3 -c 'print("[" * 512 + "]" * 512)')
	[[ $output == *' 201' ]]
	run -0 send POST a application/json < <(python3 -c 'print("[" + "1," * 4000000 + "1]")')
	[[ $output == *'limit is 4000000'*' 413' ]]
}
