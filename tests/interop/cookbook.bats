#!/usr/bin/env bats
# What sc-cookbook(7) and sc-s3(7) say about curl, mosquitto, journalctl, cryptofeed's files, protobuf and rclone, with the real programs.
# setup: journal mosquitto rclone

load ../lib/common
load ../lib/guide

setup() {
	sc_setup
	export PATH=$SC_INTEROP/rclone/bin:$PATH RCLONE_CONFIG=$PWD/rclone.conf
}

teardown() { sc_teardown; }

use_mosquitto() {
	PATH=$SC_INTEROP/mosquitto/usr/sbin:$SC_INTEROP/mosquitto/usr/bin:$PATH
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
	start capture sc-capture --source-cmd 'sh subscribe --unix socket -t news' --retry-wait 50ms --log t
	printf '%s\n' 'listener 0 socket' 'allow_anonymous true' 'user root' >socket.conf
	for word in before after; do
		start broker mosquitto -c socket.conf
		wait_for mosquitto_pub --unix socket -t news -r -m "$word"$'\nrestart'
		wait_for has_row "$word"
	done
	outage_precedes '"after\nrestart"'
}

# Puts the real programs in PATH, for a journal in the directory `journal` instead of the system's.
use_own_journal() {
	local libraries program

	libraries=$SC_INTEROP/journal/usr/lib/$(uname -m)-linux-gnu
	mkdir bin journal
	for program in 'journalctl --directory journal' 'systemd-journal-remote --output journal/own.journal'; do
		install /dev/stdin "bin/${program%% *}" <<-END
			#!/bin/sh
			export LD_LIBRARY_PATH='$libraries/systemd:$libraries'
			exec '$(find "$SC_INTEROP/journal" -type f -executable -name "${program%% *}")' ${program#* } "\$@"
		END
	done
	PATH=$PWD/bin:$PATH
}

write_journal() { # FIRST LAST
	local n

	for n in $(seq "$1" "$2"); do
		printf '__REALTIME_TIMESTAMP=%s\n__MONOTONIC_TIMESTAMP=%s\n_BOOT_ID=%032d\nMESSAGE=entry %s\n\n' "${EPOCHREALTIME/[.,]/}" "$n" 1 "$n"
	done >entries
	systemd-journal-remote --split-mode none "$PWD/entries"
}

@test "every entry of the journal is stored once across kills" {
	local command last

	use_own_journal
	command=$(guide print recipes.md 'The systemd journal')
	for last in 40 80 120 160; do
		write_journal $((last - 39)) "$last"
		start capture sh -c "exec $command --log t"
		wait_for has_row "entry $last"
		stop capture KILL
	done
	same <(seq -f 'entry %g' 160) <(jq -r .MESSAGE rows)
	sc-catchup t --contiguous 2>&1 >/dev/null | grep '3 outages'

	write_journal 161 200
	start capture sh -c "exec ${command/--after-cursor/--cursor} --log t"
	wait_for has_row 'entry 200'
	same <(seq -f 'entry %g' 200) <(jq -r .MESSAGE rows)
	sc-log info --json t | jq -e '.outages[] | select(.kind == "start" and .next_offset == 161) | .confirmed'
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
	follow_guide recipes.md 'More recipes' 'Keep an encrypted copy of an archive'
	run -1 grep -rE 'price|stream_id' offsite
	[[ ! -e offsite/trades ]]
	echo '{"price":104}' | sc-log append data/trades
	rm -r fetched
	sh -ec "$(guide print recipes.md 'Keep an encrypted copy of an archive' | sed -n '/^sc-seal/,$p')"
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
