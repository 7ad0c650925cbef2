#!/usr/bin/env bats
# A paged archive behaves like a flat one, and a run reads only the pages that it needs.
# A page has three segments here, and a segment two rows.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export SC_TEST_PAGE_SEGMENTS=3 SC_SEAL_OPTIONS='--scrub none --target 4K'
	mkdir A
	archive=A
	rows=0
}

teardown() { sc_teardown; }

# messages FIRST LAST. They are too long for their segments to be compacted.
messages() { seq -f '"%01500.0f"' "$1" "$2"; }

append() {
	messages $((rows + 1)) $((rows + 2)) | sc-log append -q --create t
	rows=$((rows + 2))
}

# grow SEGMENTS [OPTION...]
grow() {
	for _ in $(seq "$1"); do
		append
		sc-seal t --force -A "$archive" "${@:2}"
	done
}

# has_rows FIRST LAST SOURCE [OPTION...]
has_rows() {
	sc-catchup --payload "${@:3}" >got
	messages "$1" "$2" | cmp - got
}

segment() { printf 'A/t/sealed/%020d-%020d.ndjson.zst' "$1" $(($1 + 1)); }

page_ending() { compgen -G "$(printf 'A/t/pages/%020d-*' "$1")"; }

rot() { printf XXXX | dd of="$1" bs=1 seek=40 conv=notrunc status=none; }

# The pages that exist are those that the head names.
is_tidy() {
	diff <(jq '.pages[][9]' A/t/list.json) <(printf '%s\n' A/t/pages/* | sed 's/.*-//; s/.json//')
}

# Without its checksum, the head can be edited.
age_head() {
	jq 'del(.checksum) | .checked_us = 1' A/t/list.json >edited
	mv edited A/t/list.json
}

@test "a long list gets pages, in which readers find offsets, times and row counts" {
	grow 3 --keep-rows 1
	[[ $(jq .format A/t/list.json A/t/epoch.json | xargs) == '1 1' && ! -e A/t/pages ]]
	since=$(date -u +%FT%T.%6NZ)
	grow 4 --keep-rows 1
	until=$(date -u +%FT%T.%6NZ)
	grow 7 --keep-rows 1
	[[ $(jq .format A/t/list.json A/t/epoch.json | xargs) == '2 2' ]]
	[[ $(jq -c '[.pages[][1]], [.segments[][1]]' A/t/list.json | xargs) == '[6,12,18,24,26] [28]' ]]
	is_tidy
	for source in t A/t; do
		has_rows 1 28 $source
		has_rows 12 19 $source --from 12 --to 19
		has_rows 7 14 $source --since "$since" --until "$until"
		has_rows 10 28 $source --last 19
		sc-catchup $source --verify
	done
}

# bats test_tags=release
@test "on S3, an idle run reads no page, and a short replay one" {
	s3_mock
	archive=s3://bucket
	grow 8
	: >s3.log
	sc-seal t -A $archive
	run -1 grep -E 'pages/|^PutObject' s3.log
	has_rows 9 10 $archive/t --from 9 --to 10
	[[ $(grep -c pages/ s3.log) == 1 ]]
}

# bats test_tags=release
@test "the gap of a restore within a page costs an idle run no request" {
	grow 1
	rm -r t
	sc-log restore -q t -A A
	grow 6
	s3_mock
	sc-seal t -A s3://bucket --move-archive
	: >s3.log
	sc-seal t -A s3://bucket
	run -1 grep outages s3.log
}

@test "a damaged page, a missing page and a missing head are rebuilt from the objects" {
	grow 8 --keep-rows 1
	cp -r A/t/pages intact
	for harm in "rot $(page_ending 6)" "rm $(page_ending 12)" 'rm -r A/t/pages A/t/list.json'; do
		$harm
		has_rows 1 16 A/t 2>warning
		[[ $harm == *list.json ]] || grep 'run sc-seal --check-archive' warning
		run -0 sc-seal t -A A --check-archive
		[[ $output == *repaired* ]]
		diff -r intact A/t/pages
	done
}

# bats test_tags=release
@test "a web server's pages are read, and a damaged one stops the reader" {
	grow 8
	start web python3 -u -m http.server --bind 127.0.0.1 --directory A 0
	wait_for grep -q port web.out
	url=$(grep -o 'http://[0-9.:]*' web.out)/t
	has_rows 1 16 "$url"
	rot "$(page_ending 12)"
	run -65 sc-catchup "$url"
	[[ $output == *'run sc-seal --check-archive'* ]]
	has_rows 13 16 "$url" --from 13
	sc-seal t -A A --check-archive
	sc-log restore copy/t --archive "$url" --copy
	has_rows 1 16 copy/t
}

@test "a lost segment is reported until it is accepted, even if its page is lost too" {
	grow 8 --keep-rows 1
	rm "$(segment 1)" "$(page_ending 6)"
	run -65 sc-catchup A/t
	run -65 sc-seal t -A A --check-archive
	run -65 sc-seal t -A A
	[[ $output == *'offsets 1 to 2 are missing'* ]]
	run ! sc-log check t
	sc-seal t -A A --accept-loss
	sc-seal t -A A
	has_rows 3 16 A/t
	is_tidy
}

@test "a loss in one page makes the run examine all pages" {
	grow 13
	rm "$(segment 3)" "$(segment 21)"
	age_head
	sc-seal t -A A
	has_rows 1 26 A/t
}

@test "a loss that a reader meets fails the check, and its advice passes the next page's share" {
	grow 11
	sc-seal t --keep-rows 1
	rm "$(segment 5)" "$(segment 7)"
	run -65 sc-catchup A/t --last 19
	[[ $output == *'--from 9'* ]]
	has_rows 9 22 A/t --from 9
	run -65 sc-catchup t
	run -2 sc-log check t
	run -65 sc-seal t -A A
	run -2 sc-log check t
}

@test "each daily check takes the next three pages" {
	grow 13
	rm "$(segment 21)"
	age_head
	sc-seal t -A A
	[[ ! -e $(segment 21) ]]
	age_head
	sc-seal t -A A
	has_rows 1 26 A/t
}

@test "old segments are repaired by a scrub, and before their local copies are deleted" {
	grow 8
	rot "$(segment 9)"
	sc-seal t -A A --scrub 0
	has_rows 1 16 A/t
	rot "$(segment 3)"
	rm "$(segment 7)"
	run -79 sc-log trim t --before 13
	sc-seal t --keep-rows 1
	[[ ! -e t/sealed/$(basename "$(segment 7)") ]]
	has_rows 1 16 A/t
}

@test "retention ends within a page, and deletes the pages before it" {
	grow 10 --keep-rows 1
	bytes=$(printf '%s\n' A/t/sealed/* | tail -6 | xargs cat | wc -c)
	sc-seal t -A A --keep-archive "${bytes}B"
	has_rows 9 20 A/t
	[[ ! -e $(segment 7) ]]
	is_tidy
	sc-seal t -A A --keep-archive 1ms
	has_rows 19 20 A/t
	grow 2
	has_rows 19 24 A/t
	is_tidy
}

@test "a paged archive is moved, restored and taken over" {
	grow 8 --keep-rows 1
	rot "$(page_ending 6)"
	mkdir B
	archive=B
	sc-seal t -A B --move-archive
	rm -r t A
	sc-log restore t -A B
	grow 3
	rm t/archive.json
	sc-seal t -A B --take-over
	grow 3 --keep-rows 1
	has_rows 1 28 B/t 2>warnings
	run -1 grep pages/ warnings
	sc-log check t
}

@test "a run that changes the format or replaces pages may be killed before any rename" {
	grow 3
	for options in --force --force "--force --compact --target 1M"; do
		append
		sc-seal t --force --archive none
		tar cf before.tar t A
		for ((call = 1; ; call++)); do
			rm -rf t A killed
			tar xf before.tar
			# shellcheck disable=SC2086
			run env LD_PRELOAD="$SC_BUILD/fault/fail.so" SC_FAIL="rename:$call:0:$PWD/A:killed" sc-seal t $options -A A
			[[ -e killed ]] || break
			(($(jq .format A/t/epoch.json) >= $(jq .format A/t/list.json)))
			last=$(printf '%s\n' A/t/sealed/* | grep -oP -- '-0*\K\d+' | sort -n | tail -1)
			has_rows 1 "$last" A/t
			has_rows "$last" "$last" A/t --last 1
			sc-seal t --force -A A --keep-rows 1
			has_rows 1 $rows A/t
		done
		((call > 2))
		grow 1
	done
}

@test "a watcher replaces a missing object before it moves to a page" {
	grow 3
	start watch sc-seal t --watch --interval 1h --age none -A A --metrics-file metrics
	wait_for test -e metrics
	rm "$(segment 3)" metrics
	run -2 sc-log check t
	append
	kill -HUP "$pid"
	wait_for test -e metrics
	has_rows 1 8 A/t
}

@test "a trim that meets a truncated segment of a page has the next run repair it" {
	grow 7
	: >"$(segment 3)"
	run -79 sc-log trim t --before 9
	[[ $output == *'archive them with sc-seal --force,'* ]]
	sc-seal t --force
	sc-log trim t --before 9
	has_rows 1 14 A/t
}
