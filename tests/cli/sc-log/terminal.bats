#!/usr/bin/env bats
# sc-log info and check on a pseudo-terminal: their layout, and that the commands they show can be pasted.
# shellcheck disable=SC2154 # bats and the library set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/clock
load ../../interop/s3mock
load ../../lib/capture

setup() {
	sc_setup
	mkdir A
	export TERM=xterm NO_COLOR=1 TZ=UTC LC_ALL=C.UTF-8
}

teardown() { sc_teardown; }

# show STATUS ARGUMENT...: what sc-log prints is in the file `screen`.
show() {
	run "-$1" python3 -B "$SC_TESTS/lib/terminal.py" "${width:-80}" "${with_clock[@]}" sc-log "${@:2}"
	printf '%s\n' "$output" | tee screen
}

shows() { tr -s ' ' <screen | grep -Ex -- "$1"; }
rows() { seq "${2:-5}" | sc-log append -q --create "$1"; }
fail_consumer() { run -1 sc-log read "$1" -c cursor --name job -e false; }
commands() { sed -n 's/^ \{15\}\([^ ]\)/\1/p' screen; }

size='[0-9.]+ (B|KiB|MiB)'
age='[0-9hms]+'

@test "a directory is an aligned table, with the health of check and the status of a pipe" {
	local long=binance-futures-btcusdt-depth-100ms-raw name

	for name in behind broken failing 東京é $long; do rows "d/$name"; done
	rows d/large 12345
	sc-seal d --archive A --force
	sc-log create d/empty
	rows d/behind
	rm -r A/failing
	echo x | tee d/broken/log*.json
	shift_clock $((27 * 3600 + 60))
	run -65 sc-log info d
	show 65 info d
	shows 'NAME ROWS SIZE LAST ROW RECORDED BACKUP HEALTH'
	shows "behind 10 $size 1d3h - 1d3h behind warning"
	shows 'broken \? \? \? \? \? unknown'
	shows "empty 0 $size - - none ok"
	shows "failing 5 $size 1d3h - failing critical"
	shows "large 12,345 $size 1d3h - up to date ok"
	shows $long
	shows "7 logs, at least $size: 4 ok, 1 warning, 1 critical, 1 unknown"
	sed "/^\$/,\$d; /^$long/d; s/[A-Za-z]*\$//" screen | while IFS= read -r name; do wc -L <<<"$name"; done | uniq >widths
	[[ $(wc -l <widths) == 1 && $(<widths) -le 72 ]]
	mv screen info
	show 2 check --levels d
	same <(echo 'CRITICAL: d' && cat info) screen
	width=120 show 2 check --levels d
	shows "$long 5 .* ok"
	show 2 check -q d
	run ! grep -E large screen
}

@test "a command has its own line, and works as shown, whatever the name and the width" {
	local log="d/it's; run: false"

	rows "$log"
	sc-seal d --archive A --force
	fail_consumer "$log"
	rm "$log"/sealed/*.zst
	width=40 show 2 check "$log"
	shows 'backup \?'
	[[ $(commands | wc -l) == 2 && $(grep -v '^ \{15\}' screen | grep -vF "$PWD" | wc -L) -le 40 ]]
	commands | sh -e
	show 0 check -q "$log"
	[[ -z $output ]]
}

@test "check begins with its level, uncoloured, for a monitor that has a terminal" {
	local path

	unset NO_COLOR
	rows d/t
	shift_clock 60
	for path in d d/t; do
		show 0 check "$path"
		[[ ${lines[0]} == "OK: $path" ]]
		show 0 check -q "$path"
		[[ -z $output ]]
		show 2 check -q --levels --max-age 1s "$path"
		[[ ${lines[0]} == "CRITICAL: $path" ]]
	done
	show 3 check missing
	[[ ${lines[0]} == 'UNKNOWN: missing' ]]
}

@test "the command for a lost archive works as shown" {
	rows t
	sc-seal t --archive A --force
	rm -r A/t
	show 0 info t
	commands | sh -e
	show 0 check t
	shows 'backup up to date'
}

@test "a killed capture's command ends its line, and advice can have two commands" {
	feed text 1
	start capture sc-capture "$url" --log d/t
	wait_for sh -c 'sc-log read d/t | grep .'
	kill -KILL "$pid"
	await capture
	shift_clock 3600
	show 2 check d/t
	[[ $(commands) == "rm $PWD/d/t/.status/capture" ]]
	echo x >d/t/outages.jsonl
	show 0 info d
	shows "t 1 $size $age \? none critical"
	same <(commands) <(printf '%s\n' "sc-seal $PWD/d/t --scrub 0" "sed -i 1d $PWD/d/t/outages.jsonl" \
		"rm $PWD/d/t/.status/capture")
	shows ' if it remains, give it up:'
}

@test "the command in the error of a failed sc-seal works as shown" {
	rows 'my log'
	mkdir B
	sc-seal 'my log' --archive A --force
	run -66 sc-seal 'my log' --archive B
	shift_clock 7200
	width=40 show 2 check --levels 'my log'
	[[ $(commands | wc -l) == 3 ]]
	commands | grep -e '--move-archive$' | sh -e
	same <(sc-catchup 'B/my log') <(sc-log read 'my log')
	show 0 check 'my log'
}

@test "a log that was recreated beside its archive shows the remedy of sc-seal" {
	rows t
	sc-seal t --archive A --force
	rm -r t
	rows t 2
	run ! sc-seal t --archive A
	show 2 check --levels t
	commands | sh -e
	same <(sc-log read --payload t) <(seq 5 && seq 2)
	show 0 check t
}

@test "the command in the error of a failed capture has its own line, until another error replaces it" {
	feed text 1
	rows t
	sc-log retire t
	run ! capture --log t -n 1
	sc-log revive t
	show 0 info t
	same <(commands) <(printf '%s\n' 'sc-log revive t' "rm $PWD/t/.status/capture")
	run ! capture --log t --exit-on true
	show 0 info t
	[[ $(commands) == "rm $PWD/t/.status/capture" ]]
}

@test "a log's size includes its table and its set-aside messages" {
	local shown stored

	head -c 3000000 /dev/urandom | base64 | sc-log append -q --create --wrap d/t
	sc-seal d --force --table
	sc-seal d --keep-local 1B
	head -c 3000000 /dev/zero >d/t/refused.jsonl
	show 0 info d
	shown=$(awk '$1 == "t" && $4 == "MiB" { print int($3 * 1024) }' screen)
	stored=$(du -sk --apparent-size --exclude='.spare.*' d/t | cut -f1)
	((shown > stored - 1024 && shown < stored + 1024))
}

@test "info has readable values, names outages as the status page does, and does not refer to itself" {
	local name

	feed text 1 text 3
	run -1 capture --log d/t --sequence . -n 2
	TZ=JST-9 show 0 info d/t
	shows 'rows 2 \(12 B of lines\)'
	shows 'message max 16 MiB'
	shows "first 1 at $(TZ=JST-9 date -d "@$(sc-log info --json d/t | jq '.first_us / 1e6 | floor')" '+%F %T') JST"
	for name in 'No capture was connected' 'Messages were missed' 'No capture is listening'; do
		shows " .* JST $age [123] $name"
		has "$SC_ROOT/lib/cast/server/status.js" "$name"
	done
	shows ' the feed has a gap: 3 follows 1'
	shows 'health warning'
	[[ $output != *'sc-log info'* && $(wc -L <screen) -le 80 ]]
	show 1 check --levels d
	shows "t 2 $size $age [0-9.]+% none warning"
	[[ $(commands) == "sc-log info $PWD/d/t" ]]
	show 1 check d/t
	shows ' warning the capture missed .*'
}

@test "only levels have colour; names cannot add any, and JSON and pipes have none" {
	rows d/ok
	rows d/t
	fail_consumer d/t
	mv d/t d/$'\e[5m'
	NO_COLOR='' show 0 info d
	same <(grep -oP '\e[^\e]*\e.0m' screen) <(printf '\e[%s\e[0m\n' '1;31mcritical' 32mok '1;31mcritical')
	show 0 info d
	[[ $output != *$'\e'* ]]
	unset NO_COLOR
	TERM=dumb show 0 info d
	[[ $output != *$'\e'* ]]
	shift_clock 5
	show 2 check --json d
	same screen <("${with_clock[@]}" sc-log check --json d)
	[[ $(sc-log check d/ok) == 'OK: d/ok: last row is '*' old | age='*s ]]
}

@test "sources, schemas and archives cannot control a terminal, and a pipe gets their bytes" {
	local csi=$'\xc2\x9b' source=$'a\e[5m\nb' place

	echo '{"type":"object","properties":{"k'"$csi"'":{"type":"integer"}}}' >schema
	echo '[7,{"k\u009b":1}]' | sc-log append -q --create --schema schema --source "$source" t
	mkdir "A/$csi"
	sc-seal t --archive "A/$csi" --force
	for place in "A/$csi/t" t; do
		show 0 info "$place"
		shows 'schema .*"k.".*'
		[[ $output != *$'\e'* && $output != *"$csi"* ]]
	done
	shows 'source a.\[5m.b at 7'
	[[ $(sc-log info t) == *"k$csi"*$'\n'"source       $source at 7" ]]
}

@test "the command that creates a missing log quotes its path" {
	run -66 sc-log info "it's new"
	sh -ec "${output##*with: }"
	show 0 check "it's new"
	run -66 sc-serve --listen 127.0.0.1:0 'n=two words'
	sh -ec "${output##*with: }"
	show 0 check 'two words'
}

@test "the command that restores a missing log quotes its path" {
	mkdir "it's gone"
	rows "it's gone/t"
	sc-seal "it's gone/t" --archive A --force
	rm -r "it's gone/t"
	show 3 check "it's gone/t"
	commands | sed s/URL/A/ | sh -e
	prints <(seq 5) sc-catchup "it's gone/t" --payload
}

@test "archives in a directory or a bucket are a table" {
	local place

	mkdir -p s3/bucket/p
	s3_mock
	rows d/a 1000
	rows d/b
	sc-seal d --archive s3://bucket/p --force
	echo x | tee s3/bucket/p/b/*.json
	for place in s3://bucket/p s3/bucket/p; do
		show 65 info $place
		shows 'ARCHIVE ROWS SIZE LAST ROW OWNER'
		shows "a 1,000 $size $age .+"
		shows 'b \? \? \? \?'
		shows ' unknown cannot .*'
	done
}
