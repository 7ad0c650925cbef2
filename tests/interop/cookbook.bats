#!/usr/bin/env bats
# What sc-cookbook(7) and sc-s3(7) say about protobuf and rclone, with the real programs.

load ../lib/common
load ../lib/guide

setup() {
	sc_setup
	export PATH=$SC_INTEROP/rclone/bin:$PATH RCLONE_CONFIG=$PWD/rclone.conf
}

teardown() { sc_teardown; }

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
