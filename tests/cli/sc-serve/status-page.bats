#!/usr/bin/env bats
# The data behind the status page of sc-serve, and its metrics. The browser tests are in tests/interop.
# shellcheck disable=SC2154,SC2016 # common.bash sets port and url; $text is a key

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
	seq 30 | sc-log append -q t
}

teardown() { sc_teardown; }

get() { curl -sS "http://127.0.0.1:$port$1" "${@:2}"; }
holds() { [[ $(get "/stats?$1" | jq "$2") == true ]]; }
has_metric() { get /metrics >metrics && grep -qx "sc_stream_$1" metrics; }

@test "the tail has the last 20 rows, also from before the server started" {
	serve server --wire 5 t
	holds detail=t '[.rows[].text | tonumber] == [range(11; 31)] and .end_offset == "31" and .age_ms >= 0'
	seq 31 35 | sc-log append -q t
	wait_for holds detail=t '[.rows[].text | tonumber] == [range(16; 36)]'
	holds 'detail=t&after=33' '[.rows[].position] == ["34", "35"]'
	holds 'detail=t&after=18446744073709551615' '.rows == [] and .subscribers == 0'
	holds 'detail=t&after=x' '.error == "bad_request"'
	holds detail=%zz '.error == "no_such_stream"'
}

@test "the tail of an unnamed stream without a log truncates a long row" {
	hold server
	serve server =-
	holds detail= '.rows == [] and .age_ms == null and .journal_bytes == null'
	say server "$(printf '"%01998d"' 0)"
	wait_for holds detail= '.rows[0] | .position == "1" and .omitted_bytes == 974'
}

@test "the tail decodes recorded text before it truncates it" {
	printf '{"sc_at":[0,1,2],%s}\n' "$(printf '"$text":"%02000d"' 0)" '"$base64":"Y2Fm6Q=="' '"id":1' | sc-log append -q t
	serve server t
	holds 'detail=t&after=30' '[.rows[] | .text, .omitted_bytes] == ["0" * 1024, 976, "caf\\xe9", 0, "{\"id\":1}", 0]'
}

@test "sizes and archive state come from local records" {
	mkdir archive
	sc-seal --force --archive "file://$PWD/archive" t
	rm -r archive
	seq 2 | sc-log append -q t
	serve server t
	wait_for holds overview '.streams[0] | .unarchived_rows == 2 and .segment_bytes > 0 and .archive_bytes == .segment_bytes'
	has_metric 'unarchived_rows{stream="t"} 2'
	has_metric 'unarchived_age_seconds{stream="t"} [0-9.]*'
	has_metric 'last_row_age_seconds{stream="t"} [0-9.]*'
	has_metric 'subscriber_lag_rows{stream="t"} 0'
	has_metric 'size_bytes{stream="t",tier="archive"} [1-9][0-9]*'
}

@test "a stalled replay is listed with its lag" {
	printf '"%032000d"\n' {1..1000} | sc-log append -q t
	serve server t
	exec {socket}<>"/dev/tcp/127.0.0.1/$port"
	printf 'GET /t?offset=0 HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"$socket"
	wait_for holds detail=t '.lag_rows > 0 and .lag_rows == .slowest[0].lag_rows and .slowest[0].reading == "log"'
	has_metric 'subscriber_lag_rows{stream="t"} [1-9][0-9]*'
	exec {socket}>&-
}

@test "without a token, a browser gets the sign-in form and no data" {
	printf '%s\n' 'read reader' 'publish writer' >tokens
	serve server --token-file tokens private=t
	run -0 get / -i -H 'Accept: text/html'
	[[ ${lines[0]} == *401* && $output == *"default-src 'none'"*'Access token'* ]]
	[[ $output != *private* && $output != *'Basic realm'* && $output != *unsafe-inline* ]]
	for query in overview detail=private; do
		[[ $(get "/stats?$query" -i) == 'HTTP/1.1 401'* ]]
		[[ $(get "/stats?$query" -i -H 'Authorization: Bearer writer') == 'HTTP/1.1 403'* ]]
		[[ $(get "/stats?$query" -H 'Authorization: Bearer reader') == *private* ]]
	done
}

@test "a new log's wait for its first row is no outage, but the end of its capture is" {
	start feed "$SC_TESTS/lib/peer.py" run 'until [ -e send ] || [ ! -e feed.out ]; do sleep 0.02; done' text 1
	wait_for test -s feed.out
	start capture sc-capture "ws://127.0.0.1:$(head -n 1 feed.out)/" --log new
	wait_for test -s new/.status/capture
	serve server new
	wait_for holds detail=new '.timeline | .events == [] and .known == null'
	touch send
	wait_for holds detail=new '.timeline | .events == [] and .known != null'
	stop capture KILL
	wait_for holds detail=new '[.timeline.events[].kind] == ["open"]'
}
