#!/usr/bin/env bats
# When a capture counts an outage as recorded, missed or unconfirmed, and its warnings about a feed that gives no rows.
# shellcheck disable=SC2154,SC2016 # bats and the library set the variables; jq and sh expand the others

load ../../lib/common
load ../../lib/capture
load ../../lib/timeline

setup() { sc_setup; }
teardown() { sc_teardown; }

# periods STATE...: those of the closed outages of t after its first row, without gaps.
periods() {
	sc-log info --json t | jq -e --arg expected "$*" '[.outages[] |
		select(.next_offset > 1 and (.kind == "start" or .kind == "disconnect")) |
		if .resumed | not then "missed" elif .confirmed then "recorded" else "unconfirmed" end] |
		join(" ") | debug == $expected'
}

# gives STATE BEFORE AFTER OPTION...: a feed sends the words of BEFORE, is cut, and sends those of AFTER.
gives() {
	tr ' ' '\n' <<<"$2" >before
	tr ' ' '\n' <<<"$3 {\"end\":true}" >after
	rm -rf t
	server "feed$((++feeds))" file before cut next file after
	capture "$url/?c={cursor}" --log t --exit-on objects.end --exit-status 0 "${@:4}" || (($? == 1))
	periods "$1"
}

# ids_give STATE BEFORE AFTER: the same for events with those ids, where - is an event without one.
ids_give() {
	local head=$'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n' bodies=() ids

	for ids in "$2" "$3"; do
		bodies+=("$head$(tr ' ' '\n' <<<"$ids" | sed 's/.*/id: &\ndata: 1\n/; s/id: -\n//')"$'\n\n')
	done
	rm -rf t
	server "feed$((++feeds))" http "${bodies[0]}" cut next http "${bodies[1]}"
	capture --sse --log t -n "$(wc -w <<<"$2 $3")"
	periods "$1"
}

record_command() { sc-capture --log t --exit-on-close 1000 --source-cmd "$@"; }

check_later() {
	shift_clock 61
	"${with_clock[@]}" sc-log check t "$@"
}

# bats test_tags=quick, asan:long
@test "an integer cursor confirms a replay if it rises by one, and counts messages" {
	gives recorded '1 2' '3 4' --resume numbers
	gives recorded '"hello" 1 2' '"hello" 3' --resume numbers
	gives recorded '"9007199254740992"' '"9007199254740993"' --resume strings
	gives unconfirmed '1 2' '4 5' --resume numbers
	sc-log check --levels t
	gives unconfirmed '1.5' '2.5' --resume numbers
	gives unconfirmed '[7,1] [7,2]' '[8,9]' --resume 'arrays[0]'
}

@test "the last stored row confirms a replay, but an older or constant one does not" {
	gives recorded '"a" "b"' '"b" "c"' --resume strings
	gives recorded '"a" "b"' '0 "a" "b"' --resume strings
	gives unconfirmed '"hello" "b"' '"hello" "x"' --resume strings
	gives unconfirmed '"hello"' '"hello" "x"' --resume strings
	gives unconfirmed '"a" "beat" "b" "beat"' '"beat" "beat" "x"' --resume strings
	gives unconfirmed '"a" "b"' '"x" "b"' --resume strings
	gives unconfirmed '"a" 0' '0 "x"' --resume 'strings // $cursor'
	gives unconfirmed '10 20' '5 90' --resume numbers --resume-ordered
}

@test "--sequence confirms a replay once every key continues, and a gap outweighs all evidence" {
	local before='[10,"a",1] [20,"b",1]'

	set -- --resume 'arrays[0]'
	gives unconfirmed "$before" '[30,"a",2] [40,"b",2]' "$@"
	sc-log info t | grep 'requested but not confirmed.* --sequence'
	set -- "$@" --sequence 'arrays | {key: .[1], last: .[2]}'
	gives recorded "$before" '[30,"a",2] [40,"b",2]' "$@"
	gives unconfirmed "$before" '[30,"a",2] [40,"a",3]' "$@"
	gives unconfirmed "$before" '[30,"a",1] [40,"b",1] [50,"a",2] [60,"b",2]' "$@"
	gives unconfirmed "$before" '[21,"a",2] [22,"b",5]' "$@"
	gives unconfirmed "$before" '"hello" [30,"a",5]' "$@"
	sc-log info --json t | jq -e 'any(.outages[]; .kind == "gap")'
	sc-log info t | grep 'last day: .* missed'
	gives unconfirmed "$before" '[30,"a",5]' "$@"
	run -0 sc-log info t
	[[ $output != *' 0ms unconfirmed'* ]]
	gives missed '1 2' '3' --sequence numbers
}

@test "event ids confirm a replay only if they are consecutive integers" {
	ids_give recorded '1 2' '3'
	ids_give recorded '1 - 2 -' '- 3'
	ids_give missed '1 2' '4 5'
	ids_give missed '1' '1 2'
	ids_give missed '7 7' '8'
	ids_give missed '1700000000:0' '1700000001:0'
	ids_give missed '-' '1'
}

@test "a reply asks for a replay only once it is sent, and a heartbeat never does" {
	feed text 10 cut next text 20 cut next text '"hello"' want 1 text 30 cut \
		next text '"hello"' want 1 text '[5]' text '"again"' want 1 text 31
	capture --log t --resume numbers --reply 'strings | $cursor' --heartbeat '{cursor}' -n 8
	periods missed unconfirmed recorded
}

# bats test_tags=quick, asan:long
@test "a command's outage is missed without evidence, and {cursor} in it gives a warning" {
	record_command 'echo 1' --resume .
	run -0 record_command 'echo 50 # {cursor}' --resume .
	[[ $output == *'not replaced in --source-cmd; use "$SC_CURSOR"'* ]]
	sc-catchup t --contiguous 2>&1 | grep '1 outage'
	run -0 record_command 'cursor=$SC_CURSOR; echo $((${cursor} + 1))' --resume .
	[[ -z $output ]]
	record_command 'echo "$SC_CURSOR"; echo 70' --resume .
	feed text 90
	sc-capture --url-cmd "echo $url" --resume . --log t -n 1
	periods missed recorded recorded missed
}

# Prints its argument plus the cursor in every fourth run.
write_poll() { echo 'echo >>runs; [ $(($(wc -l <runs) % 4)) != 1 ] || echo $((SC_CURSOR + $1))' >poll; }

@test "evidence also confirms the empty polls before it, which add no line and reach no script" {
	write_poll
	record_command 'sh poll 1' --resume .
	start follower sc-log read t --follow --outages
	wait_for lines follower.out 1
	sc-capture --source-cmd 'sh poll 1' --resume . --log t --retry-wait 10ms -n 2
	for _ in 1 2 3 4; do record_command 'sh poll 1' --resume .; done
	periods recorded recorded recorded
	wait_for has follower.out '[4,4]'
	prints follower.out sc-log read t
	prints follower.out sc-catchup t --outages

	cp t/outages.jsonl before
	for _ in 1 2 3; do record_command 'sh poll 2' --resume .; done
	cmp before t/outages.jsonl
	record_command 'sh poll 2' --resume .
	periods recorded recorded recorded missed
	wait_for has follower.out sc_outage
}

# The second of three responses has this header, and skips ids in an event that gives no row.
skip_ids_with() {
	local head=$'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n'

	rm -rf t
	server "feed$((++feeds))" http "$head"$'\r\nid: 1\ndata: 1\n\n' cut \
		next http "$head$1"$'\r\n\r\nid: 5\ndata: "beat"\n\n' cut next http "$head"$'\r\nid: 6\ndata: 6\n\n'
	capture --sse --map numbers --log t -n 3
}

@test "evidence confirms a long empty poll too, but nothing before a skipped event id or number" {
	record_command 'echo 1' --resume .
	start follower sc-log read t --follow --outages
	sc-capture --resume . --log t -n 1 --source-cmd '
		mkdir once || exec echo 2
		until grep -q next_offset.:2 t/outages.jsonl; do sleep 0.2; done'
	periods recorded
	wait_for has follower.out '[2,2]'
	prints follower.out sc-log read t
	stop follower

	skip_ids_with 'Connection: close'
	periods missed recorded
	skip_ids_with 'Content-Length: 999'
	periods missed

	rm -r t
	sc-capture --resume '.[0]' --map 'select(.[0])' --sequence '.[1]' --log t -n 3 --retry-wait 10ms --source-cmd '
		echo >>runs
		printf "%s\n" "[10]" "[null,5]" "[60,6]" | sed -n "$(wc -l <runs)p"'
	periods missed recorded
}

# Answers every request that has a cursor with the file `response`, and others with new rows.
start_forgetful_feed() {
	cat >feed.py <<-'END'
		import http.server, itertools, pathlib
		numbers = itertools.count(10, 10)
		class Handler(http.server.BaseHTTPRequestHandler):
		    def do_GET(self):
		        body = pathlib.Path("response").read_bytes() if "c=" in self.path else b'{"n":%d}\n' % next(numbers)
		        self.send_response(200)
		        self.send_header("Content-Type", "application/x-ndjson")
		        self.end_headers()
		        self.wfile.write(body)
		        if "c=" not in self.path and pathlib.Path("hold").exists():
		            self.rfile.read()
		server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
		print(server.server_port, flush=True)
		server.serve_forever()
	END
	start feed python3 feed.py
	wait_for lines feed.out 1
	polling=(sc-capture "http://127.0.0.1:$(<feed.out)/?c={cursor}" --resume objects.n --log t --retry-wait 20ms)
}

has_stored() { sc-log read t | grep -F "$1"; }
warns_of_cursor() { [[ $("${with_clock[@]}" sc-log check --levels t) == WARNING*'add --resume-reset-after 3'* ]]; }

@test "a refused cursor gives a warning after a minute, which --resume-reset-after ends" {
	echo '{"type":"ERROR","code":410}' >response
	start_forgetful_feed
	for map in . 'select(.n)'; do
		rm -rf t
		shift_clock 0
		start capture "${with_clock[@]}" "${polling[@]}" --map "$map"
		wait_for grep stuck_us t/.status/capture
		"${with_clock[@]}" sc-log check --levels t
		skip_hours 1
		wait_for warns_of_cursor
		stop capture
		warns_of_cursor
		run -1 "${with_clock[@]}" sc-log check t
	done
	rm -r t
	"${polling[@]}" -n 4
	periods missed missed unconfirmed # the capture ended the last connection itself
	touch hold
	start capture "${polling[@]}" --resume-reset-after 3
	wait_for has_stored '{"n":40}'
	run -1 check_later --levels
	[[ $output == *'missed messages'* && $output != *cursor* ]]
}

@test "empty polls, and those that repeat the last row, stay healthy" {
	start_forgetful_feed
	for body in '{"n":10}' '' '[]' '{"ok":true,"result":[]}' '{"items":null}' '{ "items" : [ ] }'; do
		echo "$body" >response
		rm -rf t
		requests=$(wc -l <feed.err)
		start capture "${polling[@]}"
		wait_for lines feed.err $((requests + 5))
		stop capture
		run ! grep stuck_us t/.status/capture
		sc-log info --json t | jq -e '[.outages[] | select(.kind == "disconnect")] | all(.resumed)'
	done
}

# poll_gives RESPONSE OPTION...: a command prints a row, and then RESPONSE to its cursor.
poll_gives() {
	rm -rf t
	record_command "echo '{\"id\":1}'" --resume '.. | objects.id | numbers' "${@:2}"
	RESPONSE=$1 record_command 'echo "$RESPONSE"' --resume '.. | objects.id | numbers' "${@:2}"
}

@test "only a response that shows an error counts as a refused cursor" {
	for body in '{"error":"cursor expired","data":[]}' '{"errors":[{"code":7}]}' '{"status":"error"}'; do
		poll_gives "$body"
		grep stuck_us t/.status/capture
	done
	poll_gives '{"error":true}' --envelope
	grep stuck_us t/.status/capture
	for body in 'no errors' '{"status":"ok","error":null}' '{"at":5,"error":{"code":0,"text":""},"errors":[ ]}' \
		'{"at":5,"error":false}' '{"data":{"errors":3}}'; do
		poll_gives "$body"
		run ! grep stuck_us t/.status/capture
	done
	rm -r t
	feed text 1 cut next text '"busy"' close 1000 '' next text 9
	capture "$url/?c={cursor}" --resume numbers --log t -n 3
	periods missed unconfirmed
}

@test "a pipeline that has begun to fail is described, and fails the check with pipefail or --max-age" {
	pipeline='(mkdir once && echo 1) | cat'
	start capture sc-capture --log t --retry-wait 20ms --source-cmd "$pipeline"
	wait_for grep 'status 0.*bash -o pipefail -c' capture.err
	stop capture
	run -0 check_later --levels
	[[ $output != *'no run'* ]]
	shift_clock 61
	set -- "${with_clock[@]}" sc-capture -q --log t --exit-on-close 1000 --retry 0 --source-cmd
	"$@" "$pipeline"
	run -0 check_later --levels
	[[ $output == 'OK: t: last row is 1m'*' old; no run of the source has given a row since then |'* ]]
	run -2 check_later --levels --max-age 1m
	run -69 "$@" "bash -o pipefail -c '$pipeline'"
	run -2 check_later --levels
	rmdir once
	"$@" "$pipeline"
	run -0 check_later --levels
	[[ $output != *'no run'* ]]
}

@test "a quiet connection that lasts ends the warning about the cursor" {
	feed text 1 cut next text '{"error":"busy"}' close 1000 '' next text '"hello"'
	start capture sc-capture "$url/?c={cursor}" --resume numbers --log t --retry-wait 10ms
	wait_for has_stored hello
	wait_for check_later --levels
	periods missed unconfirmed
}

@test "a refused subscription is reported after a normal end, until a run has none" {
	set -- --log t --exit-on 'strings | {sc_refused: .}' -n 2
	feed text '"no such symbol"' text 1 next text 2 text 3 next text '"no such symbol"' text 4
	capture "$@"
	run -1 check_later --levels
	[[ $output == *'remove or correct it; then start sc-capture again'* ]]
	sc-log info t | grep 'refused one of'
	run -1 sc-log check t
	capture "$@"
	sc-log check --levels t
	capture "$@"
	run -1 sc-log check --levels t
	[[ $output == *"run: rm $PWD/t/.status/capture"* ]]
	rm t/.status/capture
	sc-log check --levels t
}

@test "--idle-rows counts the messages that it ignored, and names --no-idle-rows" {
	set -- --options-file "$SC_TESTS/../examples/feeds/binance.options" --map 'select(.q > 10)'
	feed text '{"q":1}' text '{"q":2}'
	run -0 sc-capture "$@" "$url" --until-idle 500ms
	[[ $output == *'within --until-idle; 2 messages arrived'*'add --no-idle-rows'* ]]

	local steps=()
	for _ in {1..15}; do steps+=(text '{"q":1}' run 'sleep 0.1'); done
	server busy "${steps[@]}" text '{"q":11}'
	start capture sc-capture "$@" "$url" --idle 1s
	wait_for grep 'within --idle; [0-9]* messages arrived.*add --no-idle-rows' capture.err
	stop capture
	run -0 sc-capture "$@" "$url" --idle 1s --no-idle-rows -n 16
	[[ $output == '{"q":11}' ]]
}
