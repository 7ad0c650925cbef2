#!/usr/bin/env bats
# examples/feeds/file.options records the access log of a real nginx, which the real logrotate rotates.
# setup: proxies
# shellcheck disable=SC2154 # follow-file.bash sets record, and common.bash pid
# bats file_tags=release

load ../lib/common
load ../lib/follow-file

export PATH=$PATH:/usr/sbin:/sbin

setup() {
	sc_setup
	port=$(free_port) requests=0 day=10
	cat >nginx.conf <<-END
		daemon off; master_process off; pid nginx.pid; events {}
		http {
			client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
			access_log app.log;
			server { listen 127.0.0.1:$port; location / { return 204; } location /ready { access_log off; return 204; } }
		}
	END
	start nginx "$SC_INTEROP/proxies/usr/sbin/nginx" -p . -e stderr -c nginx.conf
	nginx=$pid
	wait_for curl -fs "http://127.0.0.1:$port/ready"
}

teardown() { sc_teardown; }

request() { # COUNT
	curl -fsS "http://127.0.0.1:$port/[$((requests + 1))-$((requests + $1))]"
	requests=$((requests + $1))
	wait_for has_logged "$requests"
}

has_logged() { zcat -f app.log* | grep -F "GET /$1 "; }

# Each rotation has the next day's date. It also waits until nginx has reopened its file, as compress needs.
rotate() { # DIRECTIVE...
	local reopen=(postrotate "kill -USR1 $nginx; until readlink /proc/$nginx/fd/* | grep -qxF '$PWD/app.log'; do sleep 0.01; done" endscript)

	[[ $1 != copytruncate ]] || reopen=()
	printf '%s\n' "\"$PWD/app.log\" {" 'rotate 20' "dateformat -%Y%m$((++day))" "$@" "${reopen[@]}" '}' >logrotate.conf
	logrotate --force --state logrotate.state logrotate.conf
}

# Oldest first, by name.
files() {
	printf '%s\n' app.log.* | sort -t . -k 3nr
	printf '%s\n' app.log-* app.log
}

await_files() {
	(
		shopt -s nullglob
		files | grep . | xargs zcat -f >expected
	)
	await_text expected
}

has_rows() { [[ $(sc-log read -q t --from "$1" --count 1) ]]; }

# Rotations while the capture runs, two while it is down, and kills while it catches up.
survives() { # DIRECTIVE...
	request 100
	start capture "${record[@]}"
	await_files
	request 500
	rotate "$@"
	request 500
	await_files
	request 500
	stop capture KILL
	for _ in 1 2; do
		request 2000
		rotate "$@"
	done
	request 100
	for offset in 1700 3700; do
		start capture "${record[@]}"
		wait_for has_rows $offset
		stop capture KILL
		request 100
	done
	start capture "${record[@]}"
	await_files
	[[ $(wc -l <expected) -eq $requests && -z $(losses) && ! -s capture.err ]]
}

@test "create" { survives create; }
@test "copytruncate" { survives copytruncate; }
@test "compress" { survives create compress; }
# bats test_tags=long
@test "compress, as Debian configures it for nginx" { survives create compress delaycompress notifempty; }
@test "copytruncate and compress" { survives copytruncate compress; }
@test "dateext" { survives create dateext; }
@test "dateext and compress" { survives create dateext compress; }

# copytruncate drops some of these requests, so the files decide.
under_load() { # DIRECTIVE...
	start load curl -fsS --rate 500/s "http://127.0.0.1:$port/[1-100000000]"
	for _ in 1 2 3 4; do
		start capture "${record[@]}"
		wait_for lines app.log 300
		rotate "$@"
		wait_for lines app.log 300
		rotate "$@"
		stop capture KILL
	done
	start capture "${record[@]}"
	stop load
	stop nginx
	await_files
	[[ -z $(losses) ]]
}

@test "create, while requests arrive" { under_load create compress delaycompress; }
# bats test_tags=long
@test "copytruncate, while requests arrive" { under_load copytruncate compress; }

@test "a file that logrotate has deleted while the capture was down leaves an outage" {
	request 10
	record_rows 5
	head -n 5 app.log >expected
	for _ in 1 2; do
		rotate create 'rotate 1'
		request 10
	done
	cat app.log.1 app.log >>expected
	record_rows 20
	has_text expected
	[[ $(losses) == 6 ]]
}
