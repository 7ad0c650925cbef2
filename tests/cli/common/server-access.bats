#!/usr/bin/env bats
# Origins, hosts, CORS and browser tokens in sc-serve, sc-broker and sc-streams. access-rule.bats has the rule itself.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

foreign='Origin: http://other.test'
preflight=(-X OPTIONS -H 'Access-Control-Request-Method: GET' -H 'Access-Control-Request-Headers: authorization')

# broker_stop REPLY HEADER...: send the command stop and wait for a reply that contains REPLY.
broker_stop() {
	handshake 101 /e "${@:2}"
	# A binary frame with a zero mask: [uid, "system", "stop", nil, nil].
	printf '\x82\xa1\0\0\0\0\x95\xc4\x100123456789abcdef\xa6system\xa4stop\xc0\xc0' >&"$socket"
	start reply bash -c "exec cat <&$socket"
	wait_for has reply.out "$1"
}

@test "sc-serve: a foreign origin can neither subscribe nor publish" {
	serve server --publish t
	handshake 403 /t 'Origin: '
	run -77 sc-sub --origin http://other.test "$url/t" --from 1 --count 1
	run -77 sc-pub --origin http://other.test "$url/t" <<<'{"n":1}'
	[[ $output == *--origin* && $(sc-log read t | wc -l) -eq 3 ]]
}

# bats test_tags=asan:release
@test "sc-serve: --origin or a token lets a foreign origin publish" {
	echo a-secret-of-the-test >tokens
	for option in --origin=http://other.test '--origin=*' --token-file=tokens; do
		serve server --publish "$option" t
		sc-pub --token-file tokens --origin http://other.test "$url/t" <<<'{"n":1}'
	done
	[[ $(sc-log read t | wc -l) -eq 6 ]]
}

# bats test_tags=asan:release
@test "sc-broker: a foreign origin needs --origin or a token to stop it" {
	ready server sc-broker -l :0
	handshake 403 /e "$foreign"
	request 200 /healthz
	echo a-secret-of-the-test >tokens
	for option in --origin=http://other.test --token-file=tokens; do
		stop server KILL
		ready server sc-broker -l :0 "$option"
		broker_stop stopping "$foreign" 'Sec-WebSocket-Protocol: sc.bearer.a-secret-of-the-test'
	done
}

@test "sc-streams: other origins can neither read nor write" {
	text=(-H 'Content-Type: text/plain' -d x)
	ready server sc-streams d -l :0
	request 201 /v1/stream/a -X PUT "${text[@]}"
	request 204 /v1/stream/a "${preflight[@]}" -H "$foreign"
	request 403 /v1/stream/a -X DELETE -H "$foreign"
	[[ $(header Access-Control-Allow-Origin) == '*' && $(<body) == *--cors ]]
	for cors in none http://app.test; do
		ready server sc-streams d -l :0 --cors "$cors" --subscriptions
		for origin in http://other.test null http://127.0.0.1:1; do
			request 403 /v1/stream/a "${text[@]}" -H "Origin: $origin"
		done
		request 403 /v1/stream/b -X PUT -H "$foreign"
		request 403 /v1/stream/a -X DELETE -H "$foreign"
		request 403 /v1/stream/__ds/subscriptions/s/claim -d '{}' -H "$foreign"
		request 403 /v1/stream/a -H "$foreign"
		request 200 /v1/stream/a
		[[ $(header Vary) == Origin && $(header Cross-Origin-Resource-Policy) == same-origin ]]
		[[ $(<body) == x && $(header Content-Security-Policy) == sandbox ]]
	done
	request 204 /v1/stream/a "${text[@]}"
	request 204 /v1/stream/a "${text[@]}" -H 'Origin: http://app.test'
	request 204 /v1/stream/a "${text[@]}" -H "Origin: http://127.0.0.1:$port"
	request 204 /v1/stream/a "${text[@]}" -H 'Origin: https://front.test' -H 'Sec-Fetch-Site: same-origin'
}

check_hosts() {
	local host

	ready server "$@" -l :0 --host one.test --host two.test:81
	for host in ONE.test:80 two.test:81 localhost '[::1]:80'; do
		request 200 /metrics -H "Host: $host"
	done
	for host in two.test:82 a.one.test; do
		request 403 /metrics -H "Host: $host"
		has body --host
	done
	handshake 403 /t
	start server "$@" -l :0 --host http://one.test
	await server
	[[ $ended -eq 64 ]]
	has server.err 'is not a host name'
}

# bats test_tags=asan:release
@test "--host refuses other names" {
	each_server check_hosts
}

@test "CORS headers go to allowed origins only, also with a refusal" {
	serve server t
	request 403 /t -I -H "$foreign"
	[[ -z $(header Access-Control-Allow-Origin) ]]
	request 403 /t "${preflight[@]}" -H "$foreign"
	request 200 /t -I -H 'Origin: http://localhost:3000'
	[[ $(header Access-Control-Allow-Origin) == http://localhost:3000 ]]
	echo a-secret-of-the-test >tokens
	serve server --origin http://other.test --token-file tokens t
	request 200 /t "${preflight[@]}" -H "$foreign"
	[[ $(header Access-Control-Allow-Headers) == *Authorization* ]]
	request 401 /t -H "$foreign"
	[[ $(header Access-Control-Allow-Origin) == http://other.test && $(header Vary) == Origin ]]
	[[ -z $(header Access-Control-Allow-Credentials) ]]
	request 403 /t "${preflight[@]}" -H 'Origin: http://localhost:3000'
}

@test "a token in a subprotocol has the rights of that token" {
	offer='Sec-WebSocket-Protocol: wsmsg, sc.bearer.'
	echo 'read a/b=' >tokens
	serve server --publish --token-file tokens t
	handshake 101 /t "${offer}a%2Fb%3D" 'Authorization: Basic eDp5'
	[[ $(header Sec-WebSocket-Protocol) == sc.bearer.a%2Fb%3D ]]
	handshake 403 '/t?publish' "${offer}a%2Fb%3D"
	handshake 401 /t "${offer}wrong"
	handshake 401 /t "$offer"
	handshake 400 /t "${offer}%2"
	SC_TOKEN=a-secret-of-the-test ready broker sc-broker -l :0 --no-auth
	has broker.err '--no-auth has no effect'
	handshake 101 /e "${offer}a-secret-of-the-test"
	[[ $(header Sec-WebSocket-Protocol) == wsmsg ]]
	handshake 401 /e "${offer}wrong"
}

@test "subprotocols may be offered in several header lines" {
	offer='Sec-WebSocket-Protocol:'
	echo 'read a-secret-of-the-test' >tokens
	serve server --token-file tokens t
	handshake 101 /t "$offer" "$offer other" "$offer sc.bearer.a-secret-of-the-test"
	[[ $(header Sec-WebSocket-Protocol) == sc.bearer.a-secret-of-the-test ]]
	handshake 101 /t "$offer sc.bearer.a-secret-of-the-test" "$offer streamcast.control.1"
	[[ $(header Sec-WebSocket-Protocol) == streamcast.control.1 ]]
	handshake 401 /t "$offer streamcast.control.1" "$offer sc.bearer.wrong"
	SC_TOKEN=a-secret-of-the-test ready broker sc-broker -l :0
	handshake 101 /e "$offer sc.bearer.a-secret-of-the-test" "$offer wsmsg"
	[[ $(header Sec-WebSocket-Protocol) == wsmsg ]]
}

# events PATH [CURL OPTION...]: read server-sent events into events.out, up to the row 3.
events() {
	stop events
	start events curl -sN "${@:2}" "http://127.0.0.1:$port$1"
	wait_for grep -q '^data:.*3]' events.out
}

@test "lastEventId in the query resumes server-sent events, unless the header is given" {
	serve server t
	events '/t?offset=1&lastEventId=2'
	run -1 has events.out '[2,2]'
	events '/t?lastEventId=2' -H 'Last-Event-ID: 1'
	has events.out '[2,2]'
	request 400 '/t?lastEventId=x'
	handshake 101 '/t?lastEventId=2'
	start reply bash -c "exec cat <&$socket"
	wait_for has reply.out 'unknown query parameters: lastEventId'
	stop server KILL

	ready server sc-streams d -l :0 --log t=t
	request 400 '/v1/stream/t?offset=-1&live=sse&lastEventId=x'
	request 200 '/v1/stream/t?offset=-1&lastEventId=x'
	events '/v1/stream/t?offset=-1&live=sse&lastEventId=x' -H 'Last-Event-ID: -1'
}
