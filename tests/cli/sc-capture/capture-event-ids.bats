#!/usr/bin/env bats
# A capture of server-sent events stores each event once, and counts a period as missed unless the feed replays it.
# shellcheck disable=SC2154,SC2016 # bats sets the variables; rows contain $
# bats file_tags=asan:long

load ../../lib/common
load ../../lib/capture
load ../../interop/clock

setup() { sc_setup; }
teardown() { sc_teardown; }

holds() { same <(echo "$*") <(sc-log read t --payload | jq -c 'objects.message // .' | xargs); }
sent_ids() { saw 'request Last-Event-ID:' "$@"; }
record() { capture --sse --log t "$@"; }
has_reset() { sc-log info --json t | jq -e 'any(.outages[]; .kind == "reset")'; }
is_confirmed() { sc-log info --json t | jq -e '[.outages[] | select(.kind == "start")][-1].confirmed'; }

record_later() {
	shift_clock 1230
	"${with_clock[@]}" sc-capture "$url" --sse --log t --retry-wait 10ms "$@"
}

has_feed_lock() { (($(cat "/proc/${sc_pids[$1]}/fdinfo/"* | grep -c OFDLCK) >= 2)); } # the first says that it runs
check_missed() { "${with_clock[@]}" sc-log check t --max-missed 10m; }

# responses RESPONSE...: one for each request, and the last for all further ones.
# Each is an HTTP status with !, or events: N (id and data), ID=DATA, -DATA (no id), or "error".
responses() {
	local steps=() response text word

	for response in "$@"; do
		text=$'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n'
		for word in $response; do
			case $word in
			*!) text="HTTP/1.1 ${word%!} No"$'\r\nContent-Length: 0\r\n\r\n' ;;
			error) text+=$'event: error\ndata: no\n\n' ;;
			-*) text+="data: ${word#-}"$'\n\n' ;;
			*) text+="id: ${word%=*}"$'\n'"data: ${word#*=}"$'\n\n' ;;
			esac
		done
		steps+=(next http "$text")
	done
	rm -rf t
	feed "${steps[@]:1}"
}

# Sends the events of the file `events` that are above Last-Event-ID, and stays connected.
start_replaying_feed() {
	cat >feed.py <<-'END'
		import http.server, pathlib
		class Feed(http.server.BaseHTTPRequestHandler):
		    def do_GET(self):
		        last = int(self.headers.get("Last-Event-ID", 0))
		        self.send_response(200)
		        self.send_header("Content-Type", "text/event-stream")
		        self.end_headers()
		        numbers = map(int, pathlib.Path("events").read_text().split())
		        self.wfile.write(b"".join(b"id: %d\ndata: %d\n\n" % (n, n) for n in numbers if n > last))
		        self.rfile.read()
		server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Feed)
		print(server.server_port, flush=True)
		server.serve_forever()
	END
	start feed python3 feed.py
	wait_for lines feed.out 1
	url=http://127.0.0.1:$(<feed.out)
}

@test "a restart counts as missed if the ids start again or jump, but not if they continue" {
	for later in '1=7 2=8' '7 8' 'b=7 c=8'; do
		responses '1 2 3' "$later"
		record -n 3
		record_later -n 2
		run -2 check_missed
		[[ $output == *'outages cover 20m'* ]]
	done
	responses '1 2 3' '4 5'
	record -n 3
	record_later -n 2
	check_missed
}

# bats test_tags=asan:release
@test "--envelope --resume .id declares that a feed with other ids replays" {
	responses 'a=1 b=2' 'c=3'
	record -n 2 --envelope --resume .id
	record_later -n 1 --envelope --resume .id
	sent_ids b
	check_missed
}

@test "a replay that begins with the last event stores it once, and is confirmed" {
	responses 'a=1 b=2' 'b=2 c=3' 'c=3' 'c=3 d=4' 'd=4 e=5'
	record -n 2
	record -n 1
	record_later -n 2
	holds 1 2 3 4 5
	is_confirmed
	check_missed
	responses '1 2' '2 3'
	[[ $(capture --sse -n 3 | xargs) == '1 2 3' ]]
	responses '1 2' '2 3'
	record -n 2
	record -n 1 --standby
	holds 1 2 3
}

# bats test_tags=asan:release
@test "an equal id, a greeting, a snapshot or a constant id is neither dropped nor evidence" {
	responses '1 2' '2=9'
	record -n 2
	record -n 1
	holds 1 2 9
	run ! is_confirmed
	responses '1=0' '1=0 7'
	record -n 1
	record -n 1
	record -n 2
	holds 0 0 0 7
	run ! is_confirmed
	responses '0=1 0=2' '0=2'
	record -n 2
	record -n 1
	holds 1 2 2
	run ! is_confirmed
}

# bats test_tags=asan:release
@test "an edited map continues after the last event, and so does the former one" {
	start_replaying_feed
	seq 9 >events
	record -n 3
	record -n 2 --map 'select(.)'
	record -n 1 --map numbers
	record -n 2
	record -n 1 --map 'select(.)'
	holds 1 2 3 4 5 6 7 8 9
}

# bats test_tags=asan:release
@test "an edited map waits for a capture that is ending, but --for leaves it time to record" {
	start_replaying_feed
	seq 2 >events
	start old sc-capture --sse "$url" --log t
	wait_for holds 1 2
	seq 3 >events
	stop_clock
	start new "${with_clock[@]}" sc-capture --sse "$url" --log t --map '. * 10' -n 1
	wait_for has_feed_lock new
	stop old
	wait_for ticking 0.1 sc_gone "${sc_pids[new]}"
	holds 1 2 30
	[[ $(<new.err) != *'another capture'* ]]

	start old sc-capture --sse "$url" --log t --map '. * 10'
	wait_for has_feed_lock old
	start third "${with_clock[@]}" sc-capture --sse "$url" --log t --map '. * 100' --for 1900ms
	wait_for has_feed_lock third
	wait_for ticking 0.1 has third.err 'another capture'
	wait_for holds 1 2 30 100 200 300
}

# bats test_tags=asan:release
@test "two maps that record at once keep separate ids, in whichever order they start" {
	start_replaying_feed
	seq 2 >events
	start first sc-capture --sse "$url" --log t
	wait_for holds 1 2
	record -n 1 --map '. * 10'
	stop first
	seq 3 >events
	record -n 2 --map '. * 10'
	record -n 1
	holds 1 2 10 20 30 3
}

# bats test_tags=release, asan:release
@test "a map whose position was taken over still has it, if it starts beside the new one" {
	start_replaying_feed
	seq 4 >events
	record -n 2
	start second sc-capture --sse "$url" --log t --map '. * 10'
	wait_for holds 1 2 30 40
	record -n 2
	holds 1 2 30 40 3 4
}

@test "long ids are sent whole, and one that cannot be stored gives a warning" {
	local ids=() size

	for size in 2500 1024 1023 1021 1020 2048; do ids+=("$(printf "%${size}s" | tr ' ' x)"); done
	ids+=("x$(printf 'é%.0s' {1..600})" short)
	responses "${ids[@]/%/=1}" "$(printf 'x%.0s' {1..17000})=1"
	for _ in "${ids[@]}"; do record -n 1; done
	run -0 record -n 1
	[[ $output == *'event id is too long to store'* ]]
	record -n 1
	ids[6]=$(iconv -f latin1 -t utf-8 <<<"${ids[6]}") # as peer.py prints it
	sent_ids "${ids[@]}"
}

# bats test_tags=asan:release
@test "a server that recovers just when the id is omitted gets it again, and nothing is stored twice" {
	responses '1 2 3' 500! 500! '1 2 3 4 5' '4 5'
	record -n 3
	run -0 record -n 2
	[[ -z $output ]]
	holds 1 2 3 4 5
	sent_ids 3 3 3
	run ! has_reset
}

# bats test_tags=asan:release
@test "error events keep the id, however long they last" {
	for count in 1 2 3 4 5 6; do
		local errors=()

		for ((i = 0; i < count; i++)); do errors+=(error); done
		responses '1 2' "${errors[@]}" 3
		record -n 2
		record -q --map numbers --exit-on '. == 3' --exit-status 0
		[[ $(tail -n 9 feed.out) == *'Last-Event-ID: 2'* ]]
		holds 1 2 3
		run ! has_reset
	done
}

@test "an error, after which the connection continues, is a reset unless the next event follows" {
	responses '1 2' 'error 8 9'
	record -n 2
	run -1 record -n 3
	has_reset
	responses '1 2' 'error 3' '4={"status":"error"}'
	record -n 2
	record -n 2
	record -n 1
	run ! has_reset
}

# bats test_tags=release, asan:release
@test "runs that each end at the error also give up an id that is refused" {
	responses 'old=1' error error 2 error error 2
	record -n 1
	for _ in 1 2 3 4; do record -n 1; done
	run -1 record -n 1
	has_reset
	holds 1 no no no no 2
}

# bats test_tags=asan:release
@test "if nothing follows the stored id, the notice names it, and its command records again" {
	start_replaying_feed
	seq 7 8 >events
	record -n 2
	seq 2 >events
	start capture sc-capture --sse "$url" --log t -v
	wait_for has capture.err connected
	stop capture
	has capture.err "after the stored event id '8'"
	has capture.err "sc-capture 'URL?restart=1' --log t"
	sc-capture "$url?restart=1" --log t -n 2
	holds 7 8 1 2
}
