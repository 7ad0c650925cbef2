#!/usr/bin/env bats
# sc-serve, sc-sub and sc-capture report a failure with its reason, never as an absence.
# shellcheck disable=SC2154 # common.bash sets port and url

load ../../lib/common

setup() {
	sc_setup
	mkdir data
	seq 5 | sc-log append -q --create data/a
}

teardown() { sc_teardown; }

get() { curl -fsS "http://127.0.0.1:$port/$1"; }
stats() { get stats | jq -e "$1"; }

feed() {
	start feed "$SC_TESTS/lib/peer.py" "$@"
	wait_for test -s feed.out
	url=ws://127.0.0.1:$(head -n 1 feed.out)
}

@test "an invalid --archive stops the server, also with --dir" {
	for archive in s3:/bucket/logs gs://b/x file://backup; do
		run -64 timeout 20 sc-serve --listen 127.0.0.1:0 --dir data --maintain --archive "$archive"
		[[ $output == *'cannot use archive'* && $output != *rename* ]]
	done
}

@test "rows are unarchived until they are uploaded, and a failing upload has its reason" {
	mkdir backup
	sc-seal data/a -A backup --force
	rm -r data/a
	seq 5 | sc-log append -q --create data/a
	echo '--interval 100ms --age 100ms' >fast
	serve server --dir data --maintain -A backup --seal-options fast
	wait_for stats '.streams[0] | .unarchived_rows == 5 and any(.problems[]; .kind == "maintenance")'
	get metrics | grep -Fx 'sc_stream_unarchived_rows{stream="a"} 5'
	rm -r backup/a
	wait_for stats '.streams[0] | .unarchived_rows == 0 and all(.problems[]; .kind == "disk")'
}

@test "an unavailable log or directory is named, with the reason" {
	mkdir data/b
	echo '{' >data/b/log.json
	serve server --dir data
	stats '.unavailable_logs | length == 1 and .[0].name == "b" and (.[0].reason | contains("log.json"))'
	mv data gone
	wait_for stats '.unavailable == 1 and .unavailable_logs[0].name == "."'
	rm -r gone/b
	mv gone data
	wait_for stats '.unavailable == 0 and .unavailable_logs == [] and (.streams | length) == 1'
}

@test "a log without its log.json, or behind a dangling link, is unavailable until it is back" {
	sc-log create volume/b
	ln -s ../volume/b data/b
	serve server --dir data
	mv volume unmounted
	mv data/a/log.json saved
	wait_for stats '.unavailable_logs | map(.name) | sort == ["a", "b"]'
	has server.err 'dangling link; mount its disk'
	mv unmounted volume
	mv saved data/a/log.json
	wait_for stats '.unavailable == 0 and (.streams | length) == 2'
}

@test "a 200 response to the upgrade points to the proxy" {
	feed http $'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'
	run -76 sc-sub "$url/a"
	[[ $output == *'200 OK'*'forward the Upgrade and Connection headers'* ]]
}

@test "a refused Origin has advice that works" {
	serve server data/a --publish
	run -77 sc-pub --origin https://app.example "$url/a" <<<1
	[[ $output == *"add it to the server's --origin')"* ]]
	sc-pub --origin https://app.example -H 'Host: app.example' "$url/a" <<<1
	serve server data/a --publish --origin https://app.example
	sc-pub --origin https://app.example "$url/a" <<<1
	run -77 sc-sub --origin https://other.example "$url/a"
	[[ $output == *"add it to the server's --origin"* ]]
}

@test "sc-capture explains an empty output" {
	feed want 1 text '{"a":1}'
	start capture sc-capture -v "$url"
	wait_for has capture.err 'connected to'
	stop capture
	grep 'no message has arrived.*--send' capture.err
	run -0 sc-capture "$url" --send hello --map 'select(.b)' --count 1
	[[ $output == *'1 message arrived, but no row was produced'* ]]
	run -0 sc-capture "$url" --send hello --count 1
	[ "$output" = '{"a":1}' ]
}

@test "sc-capture reports a silent feed while it runs, once" {
	feed want 1
	start capture sc-capture "$url"
	wait_for has capture.err 'no message has arrived'
	stop capture
	[ "$(grep -c 'no message' capture.err)" = 1 ]
}
