#!/usr/bin/env bats
# The recipes that record a command, and what the guide and sc-s3(7) say about cryptofeed's files, protobuf and rclone.
# All use the real programs.
# setup: journal mosquitto postgresql rclone

load ../lib/common
load ../lib/guide

setup() {
	sc_setup
	export SC_INTEROP
	export PATH=$SC_INTEROP/rclone/bin:$PATH RCLONE_CONFIG=$PWD/rclone.conf
}

teardown() { sc_teardown; }

use_mosquitto() {
	PATH=$SC_INTEROP/mosquitto/usr/sbin:$SC_INTEROP/mosquitto/usr/bin:$PATH:$SC_ROOT/examples
	LD_LIBRARY_PATH=$SC_INTEROP/mosquitto/usr/lib/$(uname -m)-linux-gnu${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
	export LD_LIBRARY_PATH
}

has_row() { sc-log read --payload t >rows && has rows "$1"; }

# outage_precedes TEXT: the log t has a disconnect just before the first row with TEXT.
outage_precedes() {
	local offset

	wait_for has_row "$1"
	offset=$(grep -nFm1 "$1" rows | cut -d: -f1)
	wait_for jq -se "any(.kind == \"disconnect\" and .next_offset == $offset)" t/outages.jsonl
}

@test "a polled document is one row, and a failed poll is an outage" {
	follow_guide recipes.md 'Poll a URL'
	start site python3 -u -m http.server -b 127.0.0.1 -d site 0
	wait_for has site.out http://
	start capture sc-capture --source-cmd "sh poll $(grep -o 'http://[0-9.:]*' site.out)/now.json" --retry-wait 50ms --log t
	wait_for has_row aircraft
	rm site/now.json
	wait_for has capture.err 'error: 404'
	printf '{"price":\r\n0.10}' >next
	mv next site/now.json
	outage_precedes '{"price":0.10}'
	run -1 grep -vE 'aircraft|price' rows
}

@test "MQTT messages are recorded, and a restart of the broker is an outage" {
	use_mosquitto
	follow_guide recipes.md 'MQTT'
	start capture sc-capture --source-cmd 'mqtt-subscribe --unix socket -t news' --retry-wait 50ms --log t
	printf '%s\n' 'listener 0 socket' 'allow_anonymous true' 'user root' >socket.conf
	for word in before after; do
		start broker mosquitto -c socket.conf
		wait_for mosquitto_pub --unix socket -t news -r -m "$word"$'\nrestart'
		wait_for has_row "$word"
	done
	outage_precedes '"after\nrestart"'
}

# scenario CASE [WRAPPER]...: see commands.py
scenario() { "${@:2}" python3 -B "$SC_TESTS/interop/commands.py" "$1" 3>&-; }

guide_scenario() { # HEADING CASE
	follow_guide recipes.md "$1"
	guide print recipes.md "$1" >section
	scenario "$2"
}

# In these namespaces, neither journald nor journalctl can see the system's journal.
journal_scenario() {
	local root=$SC_INTEROP/journal isolated=(unshare --map-root-user --mount --net) libraries

	"${isolated[@]}" true || skip "cannot create namespaces"
	libraries=$root/usr/lib/$(uname -m)-linux-gnu
	mkdir bin
	find "$root" -type f -executable \( -name journalctl -o -name systemd-journald \) -exec ln -s {} bin \;
	printf '%032d\n' 1 >machine-id
	PATH=$PWD/bin:$PATH LD_LIBRARY_PATH=$libraries/systemd:$libraries scenario "$1" "${isolated[@]}" sh -ec '
		mount -t tmpfs none /run
		mount -t tmpfs none /var/log
		mount --bind machine-id /etc/machine-id
		ip link set lo up
		exec "$@"' sh
}

# PostgreSQL refuses to run as root.
postgresql_scenario() {
	unshare --map-user=1 true || skip "cannot create a user namespace"
	unset "${!PG@}"
	scenario "$1" unshare --map-user=1
}

# bats test_tags=release
@test "MQTT: JSON is missing only in reported outages" {
	use_mosquitto
	guide_scenario MQTT Mqtt
}

@test "MQTT: binary payloads are missing only in reported outages" {
	use_mosquitto
	guide_scenario MQTT MqttHex
}

# bats test_tags=release
@test "MQTT: a stop during a burst garbles nothing, and loses at most one message" {
	use_mosquitto
	guide_scenario MQTT mqtt_stops
}

# bats test_tags=release
@test "MQTT: --sequence reveals what the broker drops from a full queue" {
	use_mosquitto
	guide_scenario MQTT mqtt_drops 2>errors
	grep -E "^sc-capture: .* warning: .*gap" errors
}

# bats test_tags=release
@test "MQTT: a missing or wrong password fails the capture and its check" {
	use_mosquitto
	guide_scenario MQTT mqtt_logins
}

@test "TCP lines are missing only in reported outages" {
	guide_scenario "TCP lines" TcpLines
}

@test "a Python script's lines are missing only in reported outages" {
	scenario PythonScript
}

# bats test_tags=release
@test "every polled response is stored" {
	guide_scenario 'Poll a URL' polls
}

@test "an application's long, binary and last lines are stored unchanged" {
	guide print recipes.md "Record an application's output" 2 >section
	scenario application
}

@test "journal: every entry is stored once" {
	journal_scenario Journal
}

# bats test_tags=release
@test "journal: the capture follows a new journald, and its replay is confirmed" {
	journal_scenario journal_replays
}

@test "journal: the entries between a stop and a reboot are stored" {
	journal_scenario journal_reboot
}

# bats test_tags=release
@test "journal: a missing permission fails the capture and its check" {
	journal_scenario journal_access
}

@test "journal: the capture continues after two expiries of its cursor" {
	journal_scenario journal_expiries
}

# bats test_tags=release
@test "PostgreSQL: every change is stored once" {
	postgresql_scenario Postgresql
}

# bats test_tags=release
@test "PostgreSQL: equal changes are not taken for a replay, and keep their line breaks" {
	postgresql_scenario equal_changes
}

# bats test_tags=release
@test "PostgreSQL: a missing or wrong password fails the capture and its check" {
	postgresql_scenario postgresql_logins
}

# bats test_tags=release
@test "PostgreSQL: the capture continues after two expiries of its cursor, once the slot is replaced" {
	postgresql_scenario postgresql_expiries
}

@test "cryptofeed's files give a Binance book" {
	heading='Import Binance books from cryptofeed'
	follow_guide recipes.md "$heading"
	[[ -n ${SC_FEEDS-} ]] || return 0
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	cd recorded
	sh -ec "$(guide print recipes.md "$heading" 2)"
	XDG_CACHE_HOME=$PWD/cache "$SC_ROOT/examples/books/book-top" binance data/binance NKNUSDT -n 1 >top
	jq -c '.bids[0] + .asks[0]' top >best
	sc-log read data/binance --payload | jq -c 'select(.stream == "nknusdt@bookTicker").data | [.b, .B, .a, .A]' >tickers
	grep -Fxf best tickers
}

@test "protobuf feeds; a second run decodes only new binary messages" {
	mkdir debian # generated code must match the library
	ln -s /usr/bin/protoc /usr/bin/python3 debian
	PATH=$PWD/debian:$PATH
	follow_guide recipes.md 'Decode a protobuf feed'
	printf '%s\n' '{"subscribed":true}' '{"$base64":"CGY="}' | sc-log append data/binary
	prints <(echo '[2,{"price": 102}]') sh -ec "$(guide print recipes.md 'Decode a protobuf feed' | sed -n '/^id=/,$p')"
}

@test "an encrypted copy shows no names or rows, and restores the log after an update" {
	follow_guide recipes.md 'More recipes' 'Copy an archive to B2 or Google'
	rclone config create vault crypt remote="$PWD/offsite" password=test --obscure
	"$SC_ROOT/examples/copy-archive" backup/trades vault:trades
	run -1 grep -rE 'price|stream_id' offsite
	[[ ! -e offsite/trades ]]
	echo '{"price":104}' | sc-log append data/trades
	sc-seal data/trades --archive backup --force
	"$SC_ROOT/examples/copy-archive" backup/trades vault:trades
	rclone copy vault: fetched
	sc-log restore trades --archive fetched --copy
	prints <(sc-log read data/trades) sc-catchup trades
}

@test "rclone serve s3 is refused, because it ignores If-None-Match" {
	mkdir -p served/bucket
	unset "${!AWS_@}" "${!SC_S3_@}"
	start s3 rclone serve s3 served --addr 127.0.0.1:0 --auth-key TEST,secret
	wait_for has s3.err http://127.0.0.1:
	AWS_ENDPOINT_URL=$(grep -om1 'http://127.0.0.1:[0-9]*' s3.err)
	export AWS_ENDPOINT_URL AWS_ACCESS_KEY_ID=TEST AWS_SECRET_ACCESS_KEY=secret
	export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
	echo 1 | sc-log append --create t
	run ! sc-seal t --archive s3://bucket --force
	[[ $output == *If-None-Match* ]]
}
