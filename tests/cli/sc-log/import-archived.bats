#!/usr/bin/env bats
# A second import also skips the rows that are only in the log's archive.

load ../../lib/common
load import

# The rows are years old, so none of them stays in the log.
archive() {
	mkdir -p archive
	sc-seal -q "$1" --force --archive archive --keep-local 1d
	[[ -z $(sc-log read "$1" --archive none) ]]
}

# bats test_tags=quick
@test "an import can be run again after its rows have left the log" {
	rows 1 200 | import t
	archive t
	rows 1 200 | import t
	holds t <(rows 1 200)
	rows 1 300 | import t
	rows 1 400 | import t
	holds t <(rows 1 400)
}

@test "so can one that begins in the log's last minute, a short one with --in-order, and one with --mirror" {
	rows 1 30 | import minute
	archive minute
	rows 10 40 | import minute
	holds minute <(rows 1 40)

	words hello a@100 old@1 b@101 c@300 >day
	import --in-order ticker <day
	archive ticker
	cat day <(words d@301) | import --in-order ticker
	[[ $(stored ticker) == 'hello@100 a@100 old@100 b@101 c@300 d@301' ]]

	rows 1 30 | timed | sc-log append -q --create --mirror mirror
	archive mirror
	rows 1 50 | timed | sc-log append -q --mirror mirror
	holds mirror <(rows 1 50)
}

@test "an overlap is followed through several batches and segments, from a row whose time was raised" {
	{ rows 1 100 && words late@90 && rows 101 3000; } >all
	head -n 1000 all | import t
	archive t
	head -n 2000 all | import t
	archive t
	head -n 2500 all | import t
	tail -n +101 all | import --batch-rows 300 t
	holds t all
}

@test "the next file is stored although it begins at the time of the last archived row" {
	words a@1 b@2 | import t
	archive t
	words c@2 d@3 | import t
	[[ $(stored t) == 'a@1 b@2 c@2 d@3' ]]
}

@test "an input that differs from the archived rows is refused" {
	rows 1 200 | sed 100d | import t
	archive t
	run -65 import t < <(rows 1 300)
	[[ $output == *'later rows in place of line 100 '* ]]
	run -65 import t < <(words other@5 x@300)
	[[ $output == *'over a minute before'* && $output != *deleted* ]]
	holds t <(rows 1 200 | sed 100d)
}

@test "only an input that may repeat archived rows needs the archive" {
	rows 1 200 | import t
	archive t
	mv archive away
	rows 201 300 | import t
	rows 250 400 | import t
	run ! import --skip-bad bad t < <(rows 1 500)
	[[ $output == *'run it again when the archive can be read'* && ! -s bad ]]
	run ! import --in-order t < <(rows 1 500)
	[[ $output == *'run it again when the archive can be read'* ]]
	mv away archive
	holds t <(rows 1 400)
	rows 1 500 | import t
	holds t <(rows 1 500)
}

@test "the refusal counts only the rows that the archive lacks too" {
	rows 1 100 | import t
	sc-log trim -q t --before 101
	rows 101 200 | import t
	archive t
	run -65 import t < <(rows 1 300)
	[[ $output == *"cannot skip the log's first 100 rows, which are deleted"* ]]
	rows 1 300 | tail -n +101 | import t
	holds t <(rows 101 300)
}

@test "archived rows are recognized across the offset gap of a restore" {
	rows 1 200 | import t
	archive t
	rm -r t
	sc-log restore -q archive/t t
	archive t
	rows 1 300 | import --batch-rows 100 t
	archive t
	rows 200 400 | import t
	holds t <(rows 1 400)
}

@test "a cursor that has fallen back to archived rows continues" {
	rows 1 200 | sc-log append -q --create raw
	sc-log read raw --cursor c | import t
	cp c before
	rows 201 400 | sc-log append -q raw
	sc-log read raw --cursor c | import t
	archive t
	cp before c
	rows 401 500 | sc-log append -q raw
	sc-log read raw --cursor c | import t
	holds t <(rows 1 500)
}

@test "an input that begins at the time of the last archived row is stored once the archive can be read" {
	words a@1 b@2 | import t
	archive t
	mv archive away
	run -66 import t < <(words c@2 d@3)
	mv away archive
	words c@2 d@3 | import t
	[[ $(stored t) == 'a@1 b@2 c@2 d@3' ]]
}

@test "with --in-order, an input that can repeat only local rows needs no archive" {
	rows 1 200 | import t
	archive t
	rows 1001 1100 | import t
	mv archive away
	rows 1050 1400 | import --in-order t
	{ words old@5 older@1 && rows 90001 90400; } >day
	import --in-order t <day
	import --in-order t <day
	mv away archive
	holds t <(rows 1 200 && rows 1001 1400 && cat day)
}

@test "with --in-order, the last rows before a restore are skipped" {
	rows 1 30 | import t
	archive t
	rm -r t
	sc-log restore -q archive/t t
	archive t
	rows 1 40 | import --in-order t
	holds t <(rows 1 40)
}

@test "rows are skipped although they are the first to leave the log, and do so during the import" {
	rows 1 30 | import t
	{
		rows 1 10
		echo '{bad'
		wait_for test -s bad
		archive t >&2
		rows 11 40
	} | import --skip-bad bad t || [[ $? == 1 ]]
	holds t <(rows 1 40)
}

@test "a damaged archive.json stops an input that may repeat archived rows" {
	rows 1 200 | import t
	archive t
	mv t/archive.json intact
	echo '{' >t/archive.json
	run -65 import t < <(rows 170 300)
	[[ $output == *archive.json*'replace the file with an intact copy'* ]]
	mv intact t/archive.json
	rows 170 300 | import t
	holds t <(rows 1 300)
}

@test "the advice for a missing segment works for an import" {
	for first in 1 101 201; do
		rows "$first" $((first + 99)) | import t
		archive t
	done
	rm archive/t/sealed/*101-*
	run -65 import t < <(rows 1 400)
	[[ $output == *'import only the new lines' ]]
	rows 301 400 | import t
	prints <(rows 201 400) sc-log read t --from 201 --payload
}

@test "a file is skipped although the only local rows end with its first one" {
	words tick@1 a@100 b@101 c@90000 tick@1 >day
	head -n 3 day | import --in-order t
	archive t
	import --in-order t <day
	import --in-order t <day
	holds t day
}

@test "--skip-bad reads the archive no more often for many old lines than for one" {
	rows 1 2 1000 | import t
	archive t
	for last in 2 200; do
		run -1 env ASAN_OPTIONS=detect_leaks=0 strace -f -o "calls-$last" -e trace=openat \
			sc-log append -q --time-from .t --skip-bad "bad-$last" t < <(rows 2 2 "$last")
		same "bad-$last" <(rows 2 2 "$last")
	done
	(($(grep -c '\.zst' calls-200) == $(grep -c '\.zst' calls-2)))
	has calls-2 .zst
}
