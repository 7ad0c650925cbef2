#!/usr/bin/env bats
# What the status page and the example dashboard show when something is wrong, in Chromium, on a phone and on a desktop.
# Everything runs in a network that has only loopback. page-states.js has the steps.
# setup: node proxies minio
# shellcheck disable=SC2154 # common.bash and network.bash set the variables

load ../lib/common
load ../lib/guide
load ../lib/network
load ../lib/users

setup() {
	sc_setup
	isolate_network || skip "cannot create a network namespace"
	mkdir data
}

teardown() { teardown_users; }

create() { echo "${2:-1}" | sc-log append -q --create "data/$1"; }
is_listening() { sc-log info --json "$1" | jq -e '.rows > 0 and all(.outages[]; .kind != "open")'; }
serve_data() { ready server "${in_network[@]}" sc-serve --dir data "$@"; }

# page-states.js expects these lines.
record_file() {
	printf '%b\n' 'GET /<b>bold</b>  "quoted"' '{"id":18446744073709551615}' 'caf\xe9' '{"$text":1}' >access.log
	FILE=access.log sc-capture --options-file "$SC_ROOT/examples/feeds/file.options" --log "$1" --count 4
}

# browse SCENARIO NAME: the scenario may signal what was started as NAME.
browse() { "${in_network[@]}" node "$SC_TESTS/interop/page-states.js" "$1" "${sc_pids[$2]}"; }

# The guide's configuration, with its port.
start_nginx() {
	{
		echo 'daemon off; master_process off; pid nginx.pid; events {} http { access_log off;'
		printf '%s_temp_path temporary;\n' client_body proxy fastcgi uwsgi scgi
		guide print service-tasks.md 'Serve through a proxy' 1 | sed "1,/<<'END'/d; /^END/,\$d"
		echo '}'
	} >nginx.conf
	start proxy "${in_network[@]}" "$SC_INTEROP/proxies/usr/sbin/nginx" -p . -e stderr -c nginx.conf
	wait_for "${in_network[@]}" curl -fsS http://127.0.0.1/healthz
}

# Its bucket is named "bucket".
start_minio() {
	unset "${!AWS_@}"
	export AWS_ENDPOINT_URL=http://127.0.0.1:9000 AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy-secret HOME=$PWD
	start s3 "${in_network[@]}" env MINIO_ROOT_USER=dummy MINIO_ROOT_PASSWORD=dummy-secret MINIO_BROWSER=off MINIO_UPDATE=off \
		"$SC_INTEROP/minio/bin/minio" server --quiet --address 127.0.0.1:9000 minio
	wait_for "${in_network[@]}" curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user dummy:dummy-secret \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$AWS_ENDPOINT_URL/bucket"
}

@test "behind the guide's nginx, the page gives the reason for a refused token, and its links and commands use the token" {
	create 'café[<b>]'
	echo 'read first' >tokens
	serve_data --token-file tokens
	start_nginx
	"${in_network[@]}" sc-sub 'ws://127.0.0.1/café[<b>]' -H 'Authorization: Bearer first' --name '<b>job' --from 1 --count 1
	browse tokens server
}

@test "the page tells another user why it shows no rows, until that user joins the server's group" {
	setup_users sc-log sc-serve
	install -d -m 700 -o 4201 private
	owned_log private/j '{"secret":1}'
	owned_log open '{"public":1}'
	ready server "${in_network[@]}" "${serving[@]}" sc-serve open private/j
	"${in_network[@]}" "${outsider[@]}" "${with_tools[@]}" node "$SC_TESTS/interop/page-states.js" outsider
}

@test "the page shows whole names, a deleted backup and a stopped capture" {
	for name in binance-btcusdt-{trades,depth} "<b>$(printf %060d 0)"; do
		create "$name"
	done
	mkdir backup kept
	sc-seal data/{binance-btcusdt-depth,'<b>'*} --archive backup --force
	create behind
	sc-seal data/behind --archive kept --force
	create behind 2
	start feed "${in_network[@]}" "$SC_TESTS/lib/peer.py" run 'until [ -e send ] || [ ! -e feed.out ]; do sleep 0.02; done' text 1
	wait_for test -s feed.out
	start capture "${in_network[@]}" sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --log data/feed
	wait_for test -s data/feed/.status/capture
	rm -r backup
	ready server "${in_network[@]}" sc-serve data/{feed,behind,binance-*,'<b>'*} more-{1..35}=data/binance-btcusdt-trades
	browse states capture
	sc-log check data/feed
}

# bats test_tags=release
@test "the overview counts a capture that has died and lists it first, and its outage is an upper bound" {
	for n in {1..30}; do
		sc-log create -q "data/log$n"
	done
	start feed "${in_network[@]}" "$SC_TESTS/lib/peer.py" text 1 next text 2
	wait_for test -s feed.out
	echo "exec sc-capture -q ws://127.0.0.1:$(head -n 1 feed.out)/ --log data/log27" >capture.sh
	start capture "${in_network[@]}" sh capture.sh
	wait_for is_listening data/log27
	sed -i 's/$/ --count 1/' capture.sh
	serve_data
	browse overview capture
	sc-log check data/log27
}

# bats test_tags=release
@test "a missing backup has no size, and the page's command replaces it" {
	create t
	mkdir -p 'my <b>disk/backup'
	sc-seal data/t --archive 'my <b>disk/backup' --force
	rm -r 'my <b>disk'
	serve_data
	browse backup server
	[[ $(sc-catchup 'my <b>disk/backup/t') == '[1,1]' ]]
}

# bats test_tags=release
@test "over TLS, the page follows a replica, gives a working command, and shows when the replica is stale" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	sc-log create --store "file://$PWD/bucket" leader/t
	echo '"<b>old"' | sc-log append -q --store "file://$PWD/bucket" leader/t
	sc-log replicate --once --store "file://$PWD/bucket" data/t
	start follower sc-log replicate --store "file://$PWD/bucket" --poll 100ms --max-lag 5s data/t
	self_signed server
	echo 'read first' >tokens
	serve_data --cert server.pem --key server.key --token-file tokens
	browse replica follower
}

# bats test_tags=release
@test "the dashboard waits for its log, shows a recorded file as text, and follows a recreated log" {
	record_file access
	serve_data
	browse text server
}

@test "the page shows recorded text, no early rate and whole options, and survives a 404; the dashboard shows what is replayed" {
	record_file data/access
	create $'Ba\xe9z' '"singer"'
	create many "$(seq 200)"
	create archived '"old"'
	mkdir backup
	sc-seal data/archived --archive backup --force --keep-local 1B
	create archived '"local"'
	for n in 1 2 3; do
		create damaged "$n"
		sc-seal data/damaged --force
	done
	rm data/damaged/sealed/*02-*02.*
	ready anonymous "${in_network[@]}" sc-serve --no-auth --listen :8766 data/archived
	serve_data --max-replay 10
	start browser "${in_network[@]}" node "$SC_TESTS/interop/page-states.js" partial
	wait_for -t 300 grep -q . browser.out browser.err
	diff /dev/null browser.err
	stop server
	create many 201
	serve_data --max-replay 10
	await browser
	[[ $ended -eq 0 ]]
}

# bats test_tags=release
@test "the page follows an archive on MinIO" {
	start_minio
	create t
	serve_data --archive s3://bucket/logs
	browse s3 s3
}

@test "the dashboard reads an encoded name, and shows a wrong address, a frozen server and a removed token" {
	create 'café<b>' "\"<b>$(printf %0300d 0)\""
	printf '%s\n' 'prefix café read first' 'read other' >tokens
	serve_data --token-file tokens
	browse dashboard server
}

@test "the pages show archived rows, the check's verdict on a consumer, one notice for equal problems, and a name with a percent sign" {
	for name in archived daily late; do
		printf '[null,%d,1]\n' $((EPOCHSECONDS - 1810)){,} | append_whole -q --create --mirror "data/$name"
	done
	sc-log read data/daily --name report-daily --cursor daily.cursor --from 1 --count 1
	sc-log read data/late --name report --cursor late.cursor --from 1 --count 1
	create 'a%41' '"percent"'
	create aA '"letter"'
	for name in log{1..20} z{1..8}; do
		create "$name"
	done
	mkdir kept backup
	sc-seal data/archived --archive kept --force
	sc-log trim data/archived --before 3
	sc-seal data/z? --archive backup --force --keep-local 1B
	rm -r backup/z?
	run -66 sc-seal data/z? --archive backup
	serve_data --no-auth
	browse meanings server
}
