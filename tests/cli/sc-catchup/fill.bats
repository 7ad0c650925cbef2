#!/usr/bin/env bats
# The interface of sc-catchup --fill, on a feed that sends {"n":N} at second N. tests/books/fill.py tests the matching.
# shellcheck disable=SC2154 # bats sets stderr and stderr_lines
# bats file_tags=quick

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

EPOCH=1700000000
HEARTBEATS='., (select(.n % 10 == 5) | {beat: .n})'

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	record a 1-200 221-400 411-600
	ahead=7 record b 1-600
}

setup() {
	sc_setup
	cp -a "$BATS_FILE_TMPDIR"/{a,b} .
}

teardown() { sc_teardown; }

# feed FIRST-LAST...
feed() {
	local span
	for span; do seq -f '{"n":%g}' "${span%-*}" "${span#*-}"; done
}

# import LOG FIRST-LAST...: a log without a record of outages. Its clock is $ahead seconds fast, and jq's $map changes its messages.
import() {
	feed "${@:2}" | jq -r "\"[null,\(.n + $EPOCH + ${ahead:-0})000000,\(${map:-.})]\"" | sc-log append -q --create --mirror "$1"
}

# record LOG FIRST-LAST...: the same from a capture, with a connection for each span. It is in an outage if $stopped is set.
record() {
	import "$@"
	sc-catchup "$1" --times | PYTHONPATH=$SC_TESTS/books python3 -B -c '
import json, sys
from recorders import EPOCH, outage_line
write, last = sys.stdout.buffer.write, None
for offset, time, _ in map(json.loads, sys.stdin):
    now = time // 10**6 - EPOCH
    if last is None:
        write(outage_line("start", now - 1, now, offset))
    elif now > last + 1:
        write(outage_line("disconnect", last, now, offset))
    last = now
if sys.argv[1]:
    write(outage_line("disconnect", last, None, offset + 1))' "${stopped:-}" >outages
	mv outages "$1/outages.jsonl"
}

at() { date -ud "@$((EPOCH + $1))" +%FT%TZ; }

# gives 'FIRST-LAST...' ARGUMENT...: sc-catchup succeeds and prints those messages. Its stderr is in the file err.
gives() {
	local spans
	read -ra spans <<<"$1"
	sc-catchup --payload "${@:2}" >got 2>err || { cat err && false; }
	cat err
	feed "${spans[@]}" >want
	same want got
}

# The same, and nothing remains to be reported.
completes() {
	gives "$@" --contiguous
	[[ ! -s err ]]
}

# remains 'STATE BEGAN-ENDED...' ARGUMENT...: the periods that -v lists.
remains() {
	sc-catchup -v --json "${@:2}" >got 2>err
	cat err
	[[ $(jq -r "def s: .[:19] + \"Z\" | fromdate - $EPOCH;
		select(.period) | \"\(.period) \(.began | s)-\(.ended | s)\"" err | paste -sd' ') == "$1" ]]
}

checksums() { find "$@" -type f ! -name '*lock*' -exec cksum {} + | sort; }

# bats test_tags=asan:long
@test "either side is a log or an archive of the same name, and neither changes" {
	mkdir -p here there shelf s3/bucket
	s3_mock
	mv a here/btc
	mv b there/btc
	sc-seal here/btc --force --archive shelf
	sc-seal there/btc --force --archive s3://bucket/tokyo
	checksums here there shelf s3 >before
	for own in here/btc shelf/btc; do
		for other in there/btc s3://bucket/tokyo/btc "file://$PWD/s3/bucket/tokyo/btc"; do
			completes 1-600 "$own" --fill "$other"
		done
	done
	completes 1-600 s3://bucket/tokyo/btc --fill shelf/btc
	sc-catchup here/btc --fill there/btc --names >named
	[[ $(cut -d, -f1 named | sort -u | paste -sd' ') == '["here/btc" ["there/btc"' ]]
	prints before checksums here there shelf s3
}

@test "lines have null offsets and the first log's clock, and --mirror stores them" {
	prints <(feed 1-600 | sed 's/.*/[null,&]/') sc-catchup a --fill b
	sc-catchup a --fill b --times | sc-log append -q --create --mirror whole
	import expected 1-600
	prints <(sc-catchup expected --times) sc-catchup whole --times
}

@test "--names shows each row's own log and offset" {
	sc-catchup a --fill b --names >got
	[[ $(sed -n '200,201p;221p' got | paste -sd' ') == '["a",200,{"n":200}] ["b",201,{"n":201}] ["a",201,{"n":221}]' ]]
}

@test "consecutive periods add up to the whole, wherever they are cut" {
	since=0
	for until in 200 201 205 210 220 221 222 405 600 700 800; do
		sc-catchup a --fill b --times --contiguous --since "$(at $since)" --until "$(at $until)" >>parts
		since=$until
	done
	prints parts sc-catchup a --fill b --times
	completes 205-209 a --fill b --since "$(at 205)" --until "$(at 210)"
	completes 405-600 a --fill b --since "$(at 405)"
	completes 1-209 a --fill b --until "$(at 210)"
	gives '' a --fill b --since "$(at 900)"
	has err 'no rows in that range'
}

@test "--where and --count apply to the rows of both logs" {
	completes '199-202 410-411' a --fill b --where '.n | IN(199, 200, 201, 202, 410, 411)'
	completes 405-405 a --fill b --where '.n == 405'
	for count in 200 201 220 221; do
		completes "1-$count" a --fill b --count $count
	done
	completes 219-222 a --fill b --since "$(at 210)" --where '.n > 218' --count 4
}

@test "--speed waits between inserted rows, and a signal ends the wait" {
	completes 1-600 a --fill b --speed 10000x
	start slow sc-catchup a --fill b --since "$(at 205)" --speed 0.0001x
	wait_for has slow.out 205
	stop slow
	[[ $(<slow.out) == '[null,{"n":205}]' ]]
}

@test "--exec receives every row, and --exec-skip sets an inserted one aside" {
	completes 1-600 a --fill b --exec cat --exec-rows 70
	run -1 sc-catchup a --fill b --since "$(at 200)" --count 3 --exec 'grep -v 201 >>finished' --exec-skip skipped
	[[ $(paste -sd' ' finished) == '[null,{"n":200}] [null,{"n":202}]' ]]
	has skipped '{"n":201}'
}

@test "recordings with their own heartbeats are declined, until --fill-key ignores those" {
	map=$HEARTBEATS record c 1-600
	gives '1-200 221-400 411-600' a --fill c
	has err '{"beat":'
	has err --fill-key
	completes 1-600 a --fill c --fill-key .n
	completes 1-600 a --fill c --fill-key 'select(.beat | not)'
}

@test "heartbeats that only the first log has leave its outage missed, until --fill-key ignores them" {
	map=$HEARTBEATS record c 1-200 221-600
	remains 'missed 200-221' c --fill b
	has err --fill-key
	completes 1-600 c --fill b --fill-key .n --where .n
}

# bats test_tags=asan:long
@test "--fill-key pairs messages whose bytes differ, and inserted rows keep theirs" {
	map='.via = "tokyo"' record c 1-600
	gives '1-200 221-400 411-600' a --fill c
	has err --fill-key
	feed 1-600 | sed '201,220s/}/,"via":"tokyo"}/; 401,410s/}/,"via":"tokyo"}/' >want
	prints want sc-catchup a --fill c --fill-key .n --payload --contiguous
}

@test "a key that identifies nothing adds no row" {
	for key in .typo '"same"' '.n.id'; do
		gives '1-200 221-400 411-600' a --fill b --fill-key "$key"
		has err --fill-key
		has err '2 missed'
	done
}

@test "unclear combinations are refused before any row" {
	for option in --cursor=cursor --reverse --from=1 --to=5 --last=5 --start=latest --name=job --ack-fd=0 --verify \
		--unique=.n --latest=.n --time-from=.n; do
		run -64 --separate-stderr sc-catchup a --fill b "$option"
		[[ -z $output && $stderr == *"--fill and ${option%=*} "* ]]
	done
	[[ ! -e cursor ]]
	run -64 sc-catchup a b --fill b
	[[ $output == *several* ]]
	run -64 sc-catchup a --fill-key .n
	[[ $output == *'requires --fill'* ]]
	run -78 sc-catchup a --fill b --fill-key '.['
}

@test "a log is not filled from itself or its archive" {
	mkdir shelf
	sc-seal a --force --archive shelf
	for other in a shelf/a; do
		run -64 sc-catchup a --fill $other
		[[ $output == *'the same log'* ]]
	done
}

@test "one warning sums up what both missed, and -v lists it" {
	ahead=7 record c 1-205 210-403 406-600
	gives '1-205 210-403 406-600' a --fill c
	[[ $(wc -l <err) -eq 1 && $(<err) == *'2 missed'*' -v '* ]]
	remains 'missed 205-210 missed 403-406' a --fill c
	remains 'missed 207-210' a --fill c --since "$(at 207)" --until "$(at 300)"
}

@test "a terminal is shown how many outages and rows were filled" {
	terminal=(python3 -B "$SC_TESTS/lib/terminal.py" 200 sh -c)
	run -0 "${terminal[@]}" 'sc-catchup a --fill b >got'
	[[ $output == *'2 outages'*'30 rows'* ]]
	run -0 "${terminal[@]}" 'sc-catchup a --fill b --quiet >got'
	[[ -z $output ]]
}

@test "--contiguous gives 79 for a missed period in the range, and only with --fill" {
	record c 1-205 210-600
	run -79 --separate-stderr sc-catchup a --fill c --contiguous
	[[ ${#stderr_lines[@]} -eq 1 && $stderr == *'1 missed'* ]]
	run -79 sc-catchup a --fill c --contiguous --where false
	run -79 sc-catchup a --fill c --contiguous --since "$(at 207)" --until "$(at 208)"
	completes 1-203 a --fill c --count 203
	completes 211-600 a --fill c --since "$(at 211)"
	gives '1-200 221-400 411-600' a --contiguous
}

@test "a missed period that begins at --until is outside the range" {
	record c 1-205 210-600
	completes 1-204 a --fill c --until "$(at 205)"
}

@test "rows from an import are inserted, and their periods are unconfirmed" {
	import c 198-223 398-413
	gives 1-600 a --fill c --contiguous
	has err '2 unconfirmed'
	remains 'unconfirmed 200-221 unconfirmed 400-411' a --fill c
}

@test "an open outage is filled as far as the other log reaches" {
	stopped=1 record c 1-500
	gives 1-600 c --fill b
	gives 550-559 c --fill b --since "$(at 550)" --until "$(at 560)" --contiguous
	run -79 sc-catchup c --fill b --until "$(at 700)" --contiguous
}

@test "an open outage remains missed if it is declined, or if the range begins after both logs" {
	stopped=1 record c 1-500
	map=$HEARTBEATS record d 1-600
	run -79 sc-catchup c --fill d --contiguous
	run -79 sc-catchup c --fill b --since "$(at 700)" --contiguous
}

@test "an unrelated log, one of another time and an empty one add no row" {
	map='{other: .n}' record unrelated 1-600
	record later 5001-5100
	sc-log create empty
	for other in unrelated later empty; do
		gives '1-200 221-400 411-600' a --fill $other
		has err "$other'"
		has err '2 missed'
		run -79 sc-catchup a --fill $other --contiguous
	done
	run -0 sc-catchup a --fill unrelated
	[[ $output == *'no message in common'* ]]
}

@test "a first log without a record of outages is reported, and one without outages is not" {
	import c 1-200 221-600
	gives '1-200 221-600' c --fill b
	has err 'no record of outages'
	sc-log create empty
	gives '' empty --fill b
	has err 'no record of outages'
	completes 1-600 b --fill a
}

@test "an absent or unreachable other side fails as its replay does" {
	mkdir -p plain s3/bucket
	s3_mock
	for other in absent plain s3://bucket/absent; do
		run -66 --separate-stderr sc-catchup a --fill $other
		[[ -z $output && $stderr == *"$other"* ]]
	done
	stop s3
	run -69 sc-catchup a --fill s3://bucket/b --retry 0
}

@test "a damaged segment of the other side fails, unless its archive has a copy" {
	mkdir shelf
	sc-seal b --force --archive shelf
	flip "$(segment b 1)" 200
	gives 1-600 a --fill b --contiguous
	flip "$(segment shelf/b 1)" 200
	for other in b shelf/b; do
		run -65 --separate-stderr sc-catchup a --fill $other --payload
		[[ $(feed 1-200) == "$output"* && $stderr == *"$other"* ]]
	done
}

@test "a damaged record of outages is not read as an empty one" {
	record c 1-205 210-600
	flip c/outages.jsonl -30
	run -65 sc-catchup a --fill c --contiguous
	run -65 sc-catchup c --fill b --contiguous
}

@test "rows that expired locally are read from each log's archive" {
	mkdir shelf
	for log in a b; do
		sc-seal $log --force --archive shelf
		sc-log trim $log --before 500
	done
	completes 1-600 a --fill b
	completes 205-600 a --fill b --since "$(at 205)"
	gives 530-600 a --fill b --archive none --contiguous
}

@test "rows that were trimmed from the first log do not return" {
	sc-log trim a --before 199
	completes 199-600 a --fill b
	sc-log trim a --before 201
	sc-catchup a --fill b --payload --count 1 | jq -e '.n > 200'
	sc-log trim a --before 205
	completes 225-600 a --fill b
	gives 225-600 a --fill b --since "$(at 225)"
}

@test "what was trimmed from the other log remains missed" {
	sc-log trim b --before 210
	gives '1-200 210-600' a --fill b
	run -79 sc-catchup a --fill b --contiguous
	sc-log trim b --before 390
	gives '1-200 221-600' a --fill b
	remains 'missed 200-221' a --fill b
}

@test "an offset gap of the other log inside an outage remains missed" {
	sc-catchup b --times | sed 205,209d | sc-log append -q --create --mirror c
	cp b/outages.jsonl c
	gives '1-204 210-600' a --fill c
	run -79 sc-catchup a --fill c --contiguous
}

@test "one row on each side of an outage is enough" {
	record c 1-1 4-4
	record d 1-4
	completes 1-4 c --fill d
}

# add_outage LOG KIND BEGAN ENDED OFFSET
add_outage() {
	PYTHONPATH=$SC_TESTS/books python3 -B -c '
import sys
from recorders import outage_line
sys.stdout.buffer.write(outage_line(sys.argv[1], *map(int, sys.argv[2:])))' "${@:2}" >>"$1/outages.jsonl"
}

lose_machine() {
	record c 1-200 221-300
	mkdir shelf
	sc-seal c --archive shelf --ship
	rm -r c
}

@test "the time after the last row of an archive or a restored log is an open outage" {
	lose_machine
	for logs in shelf/c 'shelf/c c'; do
		[[ $logs == shelf/c ]] || sc-log restore c --archive shelf
		for log in $logs; do
			gives 1-600 "$log" --fill b --contiguous
			gives 450-499 "$log" --fill b --since "$(at 450)" --until "$(at 500)" --contiguous
			remains 'unconfirmed 300-500' "$log" --fill b --until "$(at 500)"
			completes 1-299 "$log" --fill b --until "$(at 300)"
			run -79 sc-catchup "$log" --fill b --until "$(at 700)" --contiguous
		done
	done
}

@test "that time is also filled if the other log's slow clock puts all its rows before it" {
	lose_machine
	ahead=-240 record slow 1-400
	gives 1-400 shelf/c --fill slow --contiguous
	gives 250-400 shelf/c --fill slow --since "$(at 250)" --contiguous
	remains 'unconfirmed 300-400' shelf/c --fill slow
	for last in 280 300; do
		ahead=-240 record "to-$last" "1-$last"
		completes '1-300' shelf/c --fill "to-$last"
	done
}

@test "offsets that a restore skipped are judged with their outage" {
	lose_machine
	sc-log restore c --archive shelf
	import c 351-600
	offset=$(sc-catchup c --since "$(at 351)" --count 1 | jq first)
	run -79 sc-catchup c --fill b --contiguous
	add_outage c start 340 351 "$offset"
	run -79 sc-catchup c --fill b --contiguous
	add_outage c start 300 351 "$offset"
	sc-seal c --force --archive shelf
	for log in c shelf/c; do
		completes 1-600 $log --fill b
		completes 320-600 $log --fill b --since "$(at 320)"
		completes 1-319 $log --fill b --until "$(at 320)"
		completes 320-320 $log --fill b --where '.n == 320'
	done
	record d 1-310 320-600
	run -79 sc-catchup c --fill d --contiguous
	[[ $output == *'{"n":600}'*'1 missed'* && $output != *'offset gap'* ]]
}

@test "another offset gap before an outage still stops --contiguous" {
	sc-catchup a --times | sed 200d | sc-log append -q --create --mirror c
	cp a/outages.jsonl c
	run -79 sc-catchup c --fill b --contiguous
	[[ $output == *'offset gap'* ]]
}

@test "a key that ignores the feed's own messages gets a warning, and the advised key does not" {
	# Heartbeats that are constant, or numbered for each connection.
	beats='., (select(.n % 5 == 0) | {type: "heartbeat"}, {type: "heartbeat", id: (.n + SHIFT)})'
	map=${beats/SHIFT/0} record c 1-200 221-600
	map=${beats/SHIFT/5} record d 1-600
	narrow=(c --fill d --where .n --fill-key '.n | select(. % 10 == 0)')
	completes '1-200 210-210 220-600' "${narrow[@]}" -q
	gives '1-200 210-210 220-600' "${narrow[@]}" --contiguous
	[[ $(wc -l <err) -eq 1 && $(<err) == *'--fill-key ignores'*'{"n":'* ]]
	completes 1-600 c --fill d --where .n --fill-key "$(grep -o 'select(.*)' err)"
}

@test "the key in Binance's recipes ignores each log's REST snapshots" {
	rows='{stream: "a@depth", data: .}, (select(.n % 30 == PHASE) | {snapshot: "A", data: {lastUpdateId: .n}})'
	map=${rows/PHASE/0} record c 1-200 221-600
	map=${rows/PHASE/7} record d 1-600
	run -79 sc-catchup c --fill d --contiguous
	for file in "$SC_ROOT"/{examples/books/binance{,-futures}.options,man/guide/09-books.md}; do
		sc-catchup c --fill d --contiguous --payload --fill-key "$(grep -oP -e "--fill-key '\K[^']+" "$file")" >filled 2>&1
		prints <(feed 1-600) jq -c 'select(.stream).data' filled
	done
}

# marks 'STATE BEGAN-ENDED NEXT...' ARGUMENT...: the lines of --outages, each with the message after it.
marks() {
	sc-catchup --outages "${@:2}" >got
	jq -sr "def s: .[:19] + \"Z\" | fromdate - $EPOCH;"'
		[keys[] as $i | (first(.[$i:][] | arrays | last.n) // "end") as $next | .[$i] | objects.sc_outage |
			"\(if .resumed then "unconfirmed" else "missed" end) \(.began | s)-\(.ended | s) \($next)"] | join(" ")' got >marks
	prints marks echo "$1"
}

# bats test_tags=asan:long
@test "--outages prints what remains before the row after it, in each range that it overlaps" {
	ahead=7 record c 1-205 210-403 420-600
	marks '' a --fill b
	marks 'missed 205-210 210 missed 403-411 411' a --fill c
	run -1 grep next_offset got
	marks 'missed 205-210 end missed 403-411 end' a --fill c --where false
	marks 'missed 205-210 end' a --fill c --until "$(at 207)"
	marks 'missed 205-210 210' a --fill c --since "$(at 207)" --until "$(at 300)"
	marks 'missed 403-411 411' a --fill c --since "$(at 211)"
	marks '' a --fill c --count 205
	marks 'missed 205-210 210' a --fill c --count 206
	prints <(sc-catchup a --fill c --outages | jq -c '.sc_outage? // .') \
		sc-catchup a --fill c --outages --exec-rows 150 --exec '{ cat; echo "$SC_OUTAGE"; } | jq -c ".sc_outage? // ."'
}

@test "--outages prints declined, unconfirmed and open periods, whatever the time of the run" {
	map=$HEARTBEATS record beating 1-600
	marks 'missed 200-221 221 missed 400-411 411' a --fill beating --until "$(at 500)"
	import d 198-223 398-413
	marks 'unconfirmed 200-221 221 unconfirmed 400-411 411' a --fill d
	stopped=1 record c 1-500
	marks 'unconfirmed 500-600 end' c --fill b
	marks 'unconfirmed 500-550 end' c --fill b --until "$(at 550)"
	marks 'missed 500-500 end' c --fill beating
}

@test "a mirror's outages can be filled, and show its holes, but confirm nothing" {
	record c 1-205 210-600
	sc-catchup c --times --outages | sc-log append -q --create --mirror copy
	marks 'missed 205-210 210 unconfirmed 200-221 221 unconfirmed 400-411 411' a --fill copy
	completes 1-600 copy --fill b
}

@test "a stored result keeps the missed beginning of an unconfirmed outage" {
	record c 1-195 210-600
	sc-catchup c --times --outages | sc-log append -q --create --mirror copy
	sc-catchup a --fill copy --times --outages --until "$(at 300)" | sc-log append -q --create --mirror whole
	marks 'missed 200-210 210 unconfirmed 210-221 221' whole
}
