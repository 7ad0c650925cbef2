#!/usr/bin/env bats
# The guide's sections on proxies, tokens and certificates, with this test's paths and addresses, and without systemd.
# setup: proxies
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../lib/common
load ../lib/guide

setup() {
	sc_setup
	sc-log create t
	sc-log append -q t <<<1
	programs=$SC_INTEROP/proxies/usr
}

teardown() { sc_teardown; }

# configuration N: the here-document of that block.
configuration() {
	guide print service-tasks.md 'Serve through a proxy' "$1" |
		sed -E "1,/<<'END'/d; /^END/,\$d; s/:8765/:$port/; s/(listen |bind ):?(80)+/\1 127.0.0.1:$front/"
}

responds() { [[ $(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$front/healthz") == "$1" ]]; }

# check_proxy STATUS: rows pass at once, the proxy gives STATUS while the server is down, and sc-sub resumes.
check_proxy() {
	wait_for responds 200
	start events curl -sN "http://127.0.0.1:$front/t?offset=1"
	start subscriber sc-sub "ws://127.0.0.1:$front/t" --from 1
	sc-pub "ws://127.0.0.1:$front/t" <<<'{"n":2}'
	wait_for has events.out '{"n":2}'
	wait_for lines subscriber.out 2
	stop server
	wait_for responds "$1"
	sc-log append -q t <<<3
	ready server sc-serve -l ":$port" t
	wait_for lines subscriber.out 3
	prints subscriber.out sc-log read t
}

@test "through nginx" {
	serve server --publish t
	front=$(free_port)
	{
		echo 'daemon off; master_process off; pid nginx.pid; events {} http { access_log off;'
		printf '%s_temp_path temporary;\n' client_body proxy fastcgi uwsgi scgi
		configuration 1
		echo '}'
	} >nginx.conf
	start proxy "$programs/sbin/nginx" -p . -e stderr -c nginx.conf
	wait_for responds 200
	# On port 80, clients send the site's name without a port.
	curl -fsS -H 'Host: sc.example.com' "http://127.0.0.1:$front/stats"
	sc-sub -H 'Host: sc.example.com' --origin http://sc.example.com "ws://127.0.0.1:$front/t" --from 1 --count 1
	run -77 sc-sub -H 'Host: sc.example.com' --origin http://other.test "ws://127.0.0.1:$front/t" --from 1 --count 1
	check_proxy 502
}

@test "through HAProxy, whose health check passes" {
	local libraries=("$programs"/lib/*-linux-*)

	serve server --publish t
	front=$(free_port)
	{
		printf '%s\n' global 'maxconn 100' defaults 'option log-health-checks' 'timeout connect 5s' 'retries 0'
		configuration 3
	} >haproxy.cfg
	LD_LIBRARY_PATH=${libraries[0]} start proxy "$programs/sbin/haproxy" -db -f haproxy.cfg
	wait_for has proxy.err 'Layer7 check passed'
	check_proxy 503
	run -0 curl -sS -H 'Host: sc.example.com:8080' "http://127.0.0.1:$front/stats"
	[[ $output == *--host ]]
	ready server sc-serve -l ":$port" t --host sc.example.com
	wait_for curl -fsS -H 'Host: sc.example.com:8080' "http://127.0.0.1:$front/stats"
}

# step N: run that block, and then restart or reload the server if the block does.
step() {
	guide print service-tasks.md 'Manage tokens and certificates' "$1" >block
	sed "/^systemctl/d; s|/etc/sc|$PWD/etc|g; s/-g sc/-g $(id -g)/" block | bash -e
	if has block 'systemctl restart'; then
		ready server bash -ac '. etc/serve && exec sc-serve -l :0 t "$@"' bash
	elif has block 'systemctl reload'; then
		kill -HUP "$pid"
	fi
}

subscribe() { sc-sub "$1://127.0.0.1:$port/t" --from 1 --count 1 --retry 0 "${@:2}"; } # SCHEME OPTION...

@test "tokens and certificates are created, rotated and revoked" {
	mkdir etc
	echo "SC_SERVE_OPTIONS='--no-auth --publish'" >etc/serve
	step 1
	run ! grep warning server.err
	run -77 subscribe ws
	subscribe ws -T first.token
	step 2
	subscribe ws -T second.token
	start subscriber sc-sub "ws://127.0.0.1:$port/t" --from 1 -T first.token
	wait_for lines subscriber.out 1
	step 3
	await subscriber
	[[ $ended -eq 77 && $(stat -c %a etc/tokens) == 640 ]]
	run -77 subscribe ws -T first.token
	subscribe ws -T second.token

	secure=(wss -T second.token --server-name sc.example.com --ca cert.pem)
	step 4
	subscribe "${secure[@]}"
	sed '/^install/,$d' block | bash -e # another certificate
	run -69 subscribe "${secure[@]}"
	step 5
	wait_for subscribe "${secure[@]}"
}
