#!/usr/bin/env bats
# Each row of the rule for Origin and Host (sc-serve(1), BROWSERS), against all three servers, and the values that --origin accepts.
# shellcheck disable=SC2154 # common.bash sets port and ended
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/network
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	echo 0123456789abcdef >tokens
	in_network=() certificate=() listen=:0
}

teardown() { sc_teardown; }

bearer='Authorization: Bearer 0123456789abcdef'
basic="Authorization: Basic $(printf user:0123456789abcdef | base64)"

# rule OPTION... <TABLE: start each server with these options, where --origin stands for --cors too, and send it the table.
# A row has the result (ok, 401, or the option that the 403 names), the request, Host, Origin, and optionally one more header.
rule() {
	local table

	table=$(cat)
	rows sc-serve --publish t "$@"
	rows sc-broker --no-state "$@"
	rows sc-streams d "${@/--origin/--cors}"
}

rows() {
	ready server "${in_network[@]}" "$@" -l "$listen"
	"${in_network[@]}" python3 -B "$SC_TESTS/cli/common/access_rows.py" "$1" "$port" "${certificate[@]}" <<<"$table"
	stop server KILL
}

# refuses_origin PROGRAM... VALUE
refuses_origin() {
	run -64 timeout "$SC_WAIT_S" "${@:1:$#-1}" "${!#}" -l :0
	[[ $output == *"no browser sends the origin '${!#}'"*'as in https://app.example.com'* ]]
}

@test "by default, only programs and the pages of this host are allowed" {
	rule <<-END
		# No Origin: a WebSocket, a write or the health check.
		ok        socket   other.test:81           -
		ok        write    other.test:81           -
		ok        health   other.test:81           -
		ok        healthz  other.test:81           -
		# No Origin: another read needs the server's own Host.
		--host    get      other.test:81           -
		--host    head     other.test:81           -
		--host    get      other.test.:81          -
		--host    get      localhost.other.test:81 -
		--host    get      127.0.0.1.other.test:81 -
		--host    get      other.notlocal:81       -
		--host    get      other.test:81           -  X-Forwarded-Host: localhost
		--host    get      other.test:81           -  User-Agent: sc/1
		ok        get      192.0.2.1:81            -
		ok        get      [2001:db8::1]:81        -
		ok        get      box:81                  -
		ok        get      app.localhost:81        -
		ok        get      box.LOCAL:81            -
		ok        get      box.corp.internal:81    -
		ok        get      proxied.test            -
		# Origin is the server itself.
		ok        write    box:81          http://box:81
		ok        write    proxied.test    https://proxied.test
		ok        write    127.0.0.1:81    https://proxied.test  Sec-Fetch-Site: same-origin
		--host    write    other.test:81   http://other.test:81
		--host    socket   other.test:81   http://other.test:81
		--host    write    other.test:81   http://other.test:81  Sec-Fetch-Site: same-origin
		# Origin is a loopback host. Go's client adds a path.
		ok        write    box:81          http://localhost:3000
		ok        get      box:81          http://app.localhost
		ok        socket   box:81          http://127.0.0.2
		ok        write    box:81          http://[::1]:82
		ok        write    other.test:81   http://localhost/
		# Origin is another port of the same host.
		ok        write    192.0.2.1:81    http://192.0.2.1:82
		ok        get      box:81          https://BOX
		--host    write    other.test:81   http://other.test:82
		# Any other Origin.
		--origin  get      localhost:81    http://other.test
		--origin  socket   localhost:81    http://other.test
		--origin  write    localhost:81    http://other.test
		--origin  write    localhost:81    http://other.test  $bearer
		--origin  write    localhost:81    http://other.test  Sec-Fetch-Site: same-site
		--origin  socket   localhost:81    null
		--origin  socket   localhost:81    file://
		--origin  socket   localhost:81    http://localhost.other.test
		--origin  socket   localhost:81    http://notlocalhost
		--origin  socket   localhost:81    http://other.test/localhost
		--origin  socket   192.0.2.1:81    http://192.0.2.2:81
	END
}

@test "private domains and the machine's own name are allowed, as whole names" {
	rule <<-END
		ok        get      sc.default.svc:81                 -
		ok        get      sc.default.svc.cluster.local.:81  -
		ok        get      pi.home.arpa:81                   -
		ok        get      pi.LAN:81                         -
		ok        get      sc.service.consul:81              -
		ok        get      localhost.localdomain:81          -
		ok        get      localhost.:81                     -
		ok        write    pi.lan:81                         http://pi.lan:81
		--host    get      pi.plan:81                        -
		--host    get      pi.lan.other.test:81              -
		--host    get      pi.lan..:81                       -
		--host    get      pi.myhome.arpa:81                 -
		--host    get      sc.default:81                     -
		--host    get      test.:81                          -
	END
}

# Sets as_machine, which runs a command on a machine called web01.example.test, where logs.example.test is loopback.
name_machine() {
	echo '127.0.0.1 logs.example.test' >hosts
	as_machine=(unshare -rum sh -c 'hostname web01.example.test && mount --bind hosts /etc/hosts && exec "$@"' -)
	"${as_machine[@]}" true || skip "cannot create namespaces"
}

# bats test_tags=asan:release
@test "the machine's name and the name in --listen are allowed exactly, unless there is --host" {
	name_machine
	for program in 'sc-serve t' 'sc-broker --no-state' 'sc-streams d'; do
		# shellcheck disable=SC2086 # it has arguments
		ready server "${as_machine[@]}" $program -l logs.example.test:0
		for name in web01.example.test WEB01.example.test. logs.example.test logs.example.test.; do
			request 200 /metrics -H "Host: $name:$port"
		done
		for name in example.test web02.example.test a.web01.example.test web01.example a.logs.example.test; do
			request 403 /metrics -H "Host: $name:$port"
		done
	done
	ready server "${as_machine[@]}" sc-serve t -l logs.example.test:0 --host one.test
	request 200 /metrics -H "Host: one.test.:$port"
	for name in web01.example.test logs.example.test pi.lan; do
		request 403 /metrics -H "Host: $name:$port"
	done
}

# bats test_tags=asan:release
@test "a server logs the first name that it refuses, and --host then allows it" {
	ready server sc-serve t -l :0
	request 403 /metrics -H 'Host: localhost:81' -H 'Origin: http://page.test'
	request 403 /metrics -H 'Host: first.test:81'
	request 403 /metrics -H 'Host: second.test:81'
	stop server
	[[ "$(grep -c 'refused a request' server.err)" == 1 ]]
	grep -q "name 'first.test'.*--host" server.err
	ready server sc-serve t -l :0 --host first.test
	request 200 /metrics -H 'Host: first.test:81'
	request 403 /metrics -H $'Host: a\xc2\x9b2J b:81'
	wait_for has server.err "name '...'"
}

# bats test_tags=asan:release
@test "a reader of sc-streams that is refused for the server's name is advised of --host" {
	ready server sc-streams d -l :0 --host one.test
	request 201 /v1/stream/a -X PUT -H 'Content-Type: application/json' -d 1
	name_machine
	run -77 "${as_machine[@]}" sc-sub "http://logs.example.test:$port/v1/stream/a" --offset earliest --until-end
	[[ $output == *403*--host* ]]
}

# bats test_tags=asan:release
@test "--host binds every client, and makes a name the server's own" {
	rule --host one.test --host two.test:81 <<-END
		--host    write    other.test:81   -
		--host    healthz  other.test      -
		--host    get      box:81          -
		--host    get      two.test:82     -
		--host    get      a.one.test      -
		ok        get      ONE.test:82     -
		ok        get      two.test:81     -
		ok        get      localhost:81    -
		ok        get      192.0.2.1:81    -
		ok        write    one.test:81     http://one.test:81
		ok        write    one.test:81     http://one.test:82
		--origin  write    one.test:81     http://other.test
	END
	rule --host one.test --origin '*' <<<'--host get other.test:81 http://other.test'
}

@test "--origin allows what it lists, and otherwise only the server's own pages" {
	rule --origin https://app.test <<-END
		ok        write    other.test:81   https://app.test
		ok        get      localhost:81    https://app.test
		ok        socket   localhost:81    https://app.test/
		ok        write    localhost:81    http://localhost:81
		ok        write    localhost:81    -
		--host    get      other.test:81   -
		--host    write    other.test:81   http://other.test:81
		--origin  get      localhost:81    http://localhost:82
		--origin  socket   localhost:81    http://app.test
		--origin  write    localhost:81    https://app.test:82
	END
	rule --origin '*' <<-END
		ok        get      other.test:81   -
		ok        write    other.test:81   http://other.test:81
		ok        socket   localhost:81    null
	END
	rule --origin https://app.test --token-file tokens <<<"--origin write localhost:81 http://other.test $bearer"
}

@test "with tokens, any name is the server's own, and another site needs a token that is not a Basic login" {
	rule --token-file tokens <<-END
		ok        get      other.test:81   -                     $bearer
		ok        write    other.test:81   http://other.test:81  $bearer
		ok        write    localhost:81    http://other.test     $bearer
		ok        socket   localhost:81    null                  $bearer
		401       socket   localhost:81    http://other.test
		--origin  socket   a.site.test:81  http://b.site.test    $basic
		--origin  get      a.site.test:81  null                  ${basic/Basic/bASIC}
	END
	ready server sc-serve t -l :0 --token-file tokens
	handshake 101 /t 'Origin: http://server.test' "$basic"
}

# bats test_tags=asan:release
@test "with TLS, any name is the server's own" {
	self_signed own
	certificate=(own.pem)
	rule --cert own.pem --key own.key <<-END
		ok        get      other.test:81   -
		ok        write    other.test:81   https://other.test:81
		--origin  write    localhost:81    https://other.test
	END
}

# bats test_tags=asan:release
@test "on port 80 a Host without a port is no sign of a proxy, and neither all addresses nor --no-auth lifts the rule" {
	isolate_network || skip "cannot create a network namespace"
	listen=0.0.0.0:80
	rule --no-auth <<-END
		--host    get      other.test      -
		--host    write    other.test      http://other.test
		--origin  write    box             http://other.test
		ok        get      box             -
	END
}

# bats test_tags=asan:release
@test "a stream at the path of a health check is not exempt" {
	ready server sc-serve -l :0 health=t
	request 403 /health -I -H 'Host: other.test:81'
	request 200 /healthz -H 'Host: other.test:81'
	ready server sc-streams d -l :0 --prefix /
	request 201 /healthz -X PUT -d private
	request 403 /healthz -H 'Host: other.test:81'
	request 200 /health -H 'Host: other.test:81'
}

@test "an origin that no browser sends is refused at the start" {
	local value

	for value in https://app.test/ https://app.test/path app.test app.test:81 https://app.test:443 http://app.test:80 \
		'https://*.app.test' https://app.test: https://app.test:081 https://app.test:65536 https://me@app.test \
		'https://app.test?a' https://a.test,https://b.test ws://app.test https:// ://app.test ' https://app.test' ''; do
		refuses_origin sc-serve t --origin "$value"
	done
	refuses_origin sc-broker --no-state --origin https://app.test/
	refuses_origin sc-streams d --cors https://app.test/
	refuses_origin sc-streams d --cors https://App.test # the browser compares it with its own spelling
	for value in https://app.example.com http://app.test:443 'http://[2001:db8::1]:81' chrome-extension://abcdef; do
		rule --origin "$value" <<<"ok write localhost:81 $value"
	done
}
