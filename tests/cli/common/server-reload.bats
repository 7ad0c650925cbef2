#!/usr/bin/env bats
# In each server, a replaced token file or certificate either takes effect or shows in the metrics.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	old=the-original-token new=the-replacement-token
	# Without its capabilities, root cannot read a file of mode 0 either.
	ordinary=()
	[[ $EUID -ne 0 ]] || ordinary=(setpriv --bounding-set '-dac_override,-dac_read_search')
}

teardown() { sc_teardown; }

scrape() { request "$1" /metrics -H "Authorization: Bearer $2"; } # STATUS TOKEN
unusable() { scrape 200 "$2" && grep -x "sc_token_file_unusable $1" body; } # VALUE TOKEN

with_tokens() {
	rm -f tokens
	echo "$old" >tokens
	ready server "${ordinary[@]}" "$@" -l :0 --token-file tokens
}

check_replacements() {
	local way former=$old token=100000000000000000

	with_tokens "$@"
	for way in 'sed -i "s/.*/$(<new)/" tokens' 'mv tokens tokens~ && cp new tokens' 'cp -p new tokens' \
		'mv new tokens' 'install -p -m 600 new tokens' 'mv new a && ln -sf a tokens' 'mv new b && ln -sf b tokens'; do
		echo $((++token)) >new
		touch -r tokens new # neither the size nor the time shows the change
		bash -c "$way"
		wait_for unusable 0 $token
		scrape 401 "$former"
		former=$token
	done
	has server.err "reloaded the token file 'tokens'"
}

@test "every way of replacing the token file takes effect" {
	each_server check_replacements
}

check_unusable() {
	local mistake

	with_tokens "$@"
	echo 'a mistake' >>tokens
	wait_for unusable 1 "$old"
	for mistake in 'echo raed new >tokens' ': >tokens' 'ln -sf missing tokens'; do
		bash -c "$mistake"
		kill -HUP "$pid"
		wait_for scrape 503 "$old"
		rm tokens
		echo "$old" >tokens
		kill -HUP "$pid"
		wait_for unusable 0 "$old"
	done
	echo "$new" >new
	install -m 0 new tokens
	wait_for has server.err 'Permission denied'
	wait_for scrape 503 "$old"
	request 200 /healthz
	chmod 600 tokens
	wait_for unusable 0 "$new"
	scrape 401 "$old"
}

# bats test_tags=asan:release
@test "an unusable token file shows in the metrics or refuses with 503, until it is repaired" {
	each_server check_unusable
}

check_hangup() {
	with_tokens "$@"
	kill -HUP "$pid"
	wait_for has server.err 'reloaded the token file'
	ready server "$@" -l :0 --token-file <(echo a-token-from-a-pipe) --cert one.pem --key one.key
	kill -HUP "$pid"
	wait_for has server.err 'reloaded the certificate'
	secure_metric 'sc_token_file_unusable 0' --cacert one.pem -H 'Authorization: Bearer a-token-from-a-pipe'
	run -1 has server.err warning
}

secure_metric() { curl -fsS "${@:2}" "https://127.0.0.1:$port/metrics" | grep -xF "$1"; }

# bats test_tags=asan:release
@test "SIGHUP reads an unchanged token file, but not a pipe" {
	self_signed one
	each_server check_hangup
}

# bats test_tags=asan:release
@test "a token file is read again after a failure that left it unchanged" {
	with_tokens sc-serve t
	prlimit --pid "$pid" --nofile=3:
	echo "$new" >new
	mv new tokens
	wait_for has server.err 'Too many open files'
	prlimit --pid "$pid" --nofile=256:
	wait_for unusable 0 "$new"
}

# bats test_tags=asan:release
@test "sc-broker watches its file of admin tokens too" {
	echo admin "$old" >admins
	with_tokens sc-broker --no-state --admin-token-file admins
	handshake 101 /e "Authorization: Bearer $old"
	: >admins
	unusable 1 "$old"
	timeout "$SC_WAIT_S" grep -qa 'the token no longer allows this' <(head -c 35 <&"$socket")
	stop server KILL
}

check_certificates() {
	cp one.pem cert.pem
	cp one.key key.pem
	ready server "$@" -l :0 --cert cert.pem --key key.pem
	cp expired.pem cert.pem
	kill -HUP "$pid"
	wait_for secure_metric 'sc_certificate_unusable 1' --insecure
	has server.err "the certificate 'cert.pem' has expired"
	cp one.pem cert.pem
	kill -HUP "$pid"
	wait_for secure_metric 'sc_certificate_unusable 0' --cacert one.pem
	cp two.pem cert.pem
	kill -HUP "$pid"
	wait_for secure_metric 'sc_certificate_unusable 1' --cacert one.pem
	cp two.key key.pem
	wait_for secure_metric 'sc_certificate_unusable 0' --cacert two.pem
	ready server "$@" -l :0 --cert expired.pem --key one.key
	wait_for has server.err 'has expired'
}

@test "an expired certificate is reported, and a failed reload is retried" {
	self_signed one
	self_signed two
	openssl x509 -in one.pem -signkey one.key -days 0 -out expired.pem
	each_server check_certificates
}
