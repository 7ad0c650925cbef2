#!/usr/bin/env bats
# What readers, sc-log info, the health check and sc-serve report about a capture and its outages.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture
load ../../lib/timeline

setup() { sc_setup; }
teardown() { sc_teardown; }

later() { # SECONDS COMMAND...
	shift_clock "$1"
	"${with_clock[@]}" "${@:2}"
}

# counts TEXT OPTION...: the warning of that replay has these counts, or with '' there is none.
counts() {
	sc-catchup "${@:2}" >rows 2>warnings
	[[ $(sed -n 's/.* recorded \(.*\) in this range.*/\1/p' warnings) == "$1" ]]
}

xxh3() {
	python3 - "$1" <<-'END'
		import ctypes, sys
		text = sys.argv[1].encode()
		xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
		xxh3.restype = ctypes.c_uint64
		print(f"{xxh3(text, ctypes.c_size_t(len(text))):016x}")
	END
}

time_text() { date -ud "@${1:0:-6}.${1: -6}" +%FT%T.%6NZ; }

add_outage() { # LOG KIND BEGAN_US ENDED_US MEMBERS
	local line

	printf -v line '{"kind":"%s","began":"%s","ended":"%s",%s' "$2" "$(time_text "$3")" "$(time_text "$4")" "$5"
	printf '%s,"check":"%s"}\n' "$line" "$(xxh3 "$line" | cut -c 9-)" >>"$1/outages.jsonl"
}

# A capture of t that stays connected, under a clock that stands at now_us.
start_capture() {
	feed text 1
	shift_clock 0
	now_us=$(od -An -td8 -N8 clock | tr -d ' ')
	start capture "${with_clock[@]}" sc-capture "$url" --log t
	wait_for recorded_first_row
}

recorded_first_row() { [[ $(sc-log read t) == '[1,1]' ]]; }
share() { "${with_clock[@]}" sc-log info --json "$1" | jq -e ".recorded | debug | $2"; }

@test "a replay counts the gaps and outages inside its range" {
	feed text 1 text 2 text 40 close 1001 bye next text 41 text 42
	capture --log t --sequence . -n 5 || (($? == 1))
	counts '1 gap and 1 outage' t
	lines rows 5
	has warnings 'sc-log info t'
	sc-log info t | grep 'gap at .* before offset 3'
	counts '' t --to 2
	counts '' t --count 2
	counts '1 gap and 0 outages' t --count 3
	counts '0 gaps and 1 outage' t --from 3 --where false
	counts '' t --from 4
	counts '1 gap and 1 outage' t --reverse
	counts '' t --reverse --to 3 --count 1
	counts '1 gap and 0 outages' t --reverse --to 3 --count 2
	counts '' t --cursor cursor --to 2
	counts '1 gap and 1 outage' t --cursor cursor
	counts '' t --cursor cursor
	counts '1 gap and 2 outages' t --since 1h --until now
	counts '0 gaps and 1 outage' t --since now --until now

	sc-log read t 2>&1 | grep '1 gap and 1 outage'

	mkdir archive
	sc-seal t --force --archive archive
	counts '1 gap and 1 outage' archive/t
	has warnings "'FROM log_outages'"
	sc-sql archive/t 'FROM log_outages' | grep disconnect
	echo damage >>t/outages.jsonl
	counts '1 gap and 1 outage' t
	has warnings 'damaged lines'
}

@test "info gives the length of an outage as an upper bound" {
	seq 4 | sc-log append -q --create t
	add_outage t start 1700000000000000 1700000001500000 '"next_offset":2'
	add_outage t start 1700000100000000 1700000174000000 '"next_offset":3'
	add_outage t start 1700001000000000 1700004600000001 '"next_offset":4'
	[[ $(sc-log info t | grep -o 'for up to [^,]*' | paste -sd ,) == 'for up to 2s,for up to 1m14s,for up to 1h1m' ]]
	script -qec 'sc-log info t' /dev/null </dev/null | grep 'BEGAN.*AT MOST'
}

@test "a resumed outage is listed as such, and causes a warning until it is confirmed" {
	seq 3 | sc-log append -q --create t
	add_outage t disconnect 1700000000000000 1700000001000000 '"next_offset":2,"resumed":true'
	sc-log info t | grep -F 'before offset 2 (resumed), unconfirmed'
	script -qec 'sc-log info t' /dev/null </dev/null | grep 'Outage with an unconfirmed replay'
	counts '0 gaps and 0 outages' t
	has warnings 'and 1 unconfirmed replay;'
	sc-catchup --contiguous --json t 2>&1 >/dev/null | jq -e '.outages == 0 and .unconfirmed == 1'
	add_outage t disconnect 1700000000000000 1700000001000000 '"next_offset":2,"last_offset":2,"resumed":true,"confirmed":true'
	sc-log info t | grep 'before offset 2 (resumed)$'
	counts '' t
	add_outage t reset 1700000000000000 1700000002000000 '"next_offset":2'
	counts '1 gap and 0 outages' t
}

@test "the revisions of an outage read as one in any order, and hide no gap or other outage" {
	local began=1700000000000000 revision='"next_offset":2,"last_offset":2,"resumed":true' order

	seq 3 | sc-log append -q --create t
	add_outage t disconnect $began $((began + 20)) '"next_offset":2,"resumed":true'
	add_outage t gap $began $((began + 10)) '"next_offset":3'
	add_outage t disconnect $began $((began + 30)) "$revision"
	add_outage t gap $((began + 5)) $((began + 25)) '"next_offset":2'
	add_outage t disconnect $began $((began + 31)) "$revision"',"confirmed":true'
	add_outage t disconnect $began $((began + 50)) "$revision"',"confirmed":true'
	add_outage t disconnect $began $((began + 40)) '"next_offset":3'
	add_outage t disconnect $began $((began + 60)) '"next_offset":3,"last_offset":3'
	cp t/outages.jsonl written
	for order in cat tac sort; do
		"$order" written >t/outages.jsonl
		sc-log info --json t | jq -e '[.outages[] | [.kind, .ended[-3:], .confirmed]] | sort | debug ==
			[["disconnect", "50Z", true], ["disconnect", "60Z", null], ["gap", "10Z", null], ["gap", "25Z", null]]'
	done
}

@test "the recorded share counts each missed moment once, and is never rounded up" {
	local hour_us=3600000000

	start_capture
	skip_hours 10
	share t '.last_day == {percent: 100, known_ms: 36000000, outage_ms: 0, resumed_ms: 0, unconfirmed_ms: 0}'
	add_outage t gap $((now_us + hour_us)) $((now_us + hour_us)) '"next_offset":2'
	share t '.last_day.percent == 99.999'
	add_outage t disconnect $((now_us + hour_us)) $((now_us + 3 * hour_us)) '"next_offset":2'
	add_outage t gap $((now_us + 2 * hour_us)) $((now_us + 4 * hour_us)) '"next_offset":2'
	add_outage t disconnect $((now_us + 3 * hour_us)) $((now_us + 5 * hour_us)) '"next_offset":2,"resumed":true'
	"${with_clock[@]}" sc-log info t |
		grep -x 'recorded     last day: 60% of the 10h on record, 3h missed, 1h unconfirmed'
	share t '.last_day | .outage_ms == 10800000 and .resumed_ms == 3600000 and .unconfirmed_ms == 3600000'
	"${with_clock[@]}" sc-log check --levels t
	add_outage t disconnect $((now_us + 3 * hour_us)) $((now_us + 5 * hour_us)) '"next_offset":2,"last_offset":2,"resumed":true,"confirmed":true'
	"${with_clock[@]}" sc-log info t |
		grep -x 'recorded     last day: 70% of the 10h on record, 3h missed, 1h bridged by resuming'
	skip_hours 17
	share t '.last_day.percent == 95.833 and .last_30_days.percent == 88.888'
	stop capture KILL
	skip_hours 24
	share t '.last_day.percent == 0'
	echo damage >>t/outages.jsonl
	share t '. == null'
	echo 1 | sc-log append -q --create uncaptured
	share uncaptured '. == null'
}

@test "a failed start is over once another writer appends, unless a capture has recorded" {
	feed http $'HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n'
	local typo=$url

	run ! capture --log t
	run -2 later 7200 sc-log check --levels t
	echo 1 | sc-log append -q t
	run -1 sc-log check --levels t
	later 7200 sc-log check t
	sc-log info --json t | jq -e '.outages == [] and .recorded == null'

	server good text 2
	capture --log t -n 1
	run ! sc-capture "$typo" --log t
	echo 3 | sc-log append -q t
	run -2 later 7200 sc-log check --levels t
}

# report MEMBERS: replaces the report of the capture, which is suspended so that it writes none itself.
report() {
	local text

	text=$(jq -nc --argjson now "$now_us" "def ago(s): \$now - s * 1e6;
		{updated_us: ago(0), started_us: ago(0), heard_us: ago(0), text: \"\"} + {$1}" | sed 's/}$/,"checksum":/')
	printf '%s"%s"}\n' "$text" "$(xxh3 "$text")" >t/.status/capture
}

check() { "${with_clock[@]}" sc-log check t "$@"; }
serves() { curl -fsS "http://127.0.0.1:$port/$1" | grep -F "$2"; }

@test "a standby connection is shown, and its absence or a refused subscription warns" {
	start_capture
	sc_suspend "$pid"
	sc-log info --json t | jq -e 'has("standby_connection") | not'
	report 'has_standby: 1, switches: 2'
	"${with_clock[@]}" sc-log info t | grep 'standby connection ready, 2 switches'
	ready server "${with_clock[@]}" sc-serve --listen 127.0.0.1:0 t
	wait_for serves metrics 'sc_stream_standby_connection_ready{stream="t"} 1'
	serves metrics 'sc_stream_connection_switches_total{stream="t"} 2'
	serves 'stats?overview' '"standby_connection":{"ready":true,"switches":2}'

	report 'has_standby: 1, unready_us: ago(599)'
	check --levels
	report 'has_standby: 1, unready_us: ago(601), heard_us: ago(601)'
	check --levels
	report 'has_standby: 1, unready_us: ago(601)'
	run -1 check --levels
	[[ $output == *'no ready standby connection for 10m1s'* ]]
	report 'has_standby: 1, has_refusal: 1'
	run -1 check --levels
	[[ $output == *'remove or correct it'* ]]

	stop capture KILL
	check --levels
	wait_for serves metrics 'sc_stream_standby_connection_ready{stream="t"} 0'
}
