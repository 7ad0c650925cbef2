# Rows that are appended while sc-serve runs. They reach subscribers through its ring, which a burst may skip.

load ../../lib/common

setup() {
	sc_setup
	echo 1 | sc-log append --create log
	serve server log --wire 1
}

teardown() { sc_teardown; }

# append_live LINE: mirrors the file "in", whose last row is LINE as a subscriber gets it.
append_live() {
	start sub sc-sub "$url/log" --start earliest
	wait_for lines sub.out 1
	sc-log append --quiet --mirror log <in
	wait_for grep -qxF "$1" sub.out
}

@test "an unpaired surrogate is replaced in a commit that also has plain rows" {
	printf '%s\n' '[2,"plain"]' '[3,"cut \ud83d"]' >in
	append_live '[3,"cut \ufffd"]'
}

@test "a subscriber can start at the last row of a commit with offset gaps" {
	printf '%s\n' '[2,2]' '[50,3]' '[900,4]' >in
	append_live '[900,4]'
	run -0 --separate-stderr timeout 20 sc-sub "$url/log" --start 900 --count 1
	[ "$output" = '[900,4]' ]
}

has_counted() { # ROWS
	curl -fsS "http://127.0.0.1:$port/stats" | jq -e ".streams[0].messages_in == $1"
}

# Two large commits without a subscriber, of which the second skips the ring. It has an offset gap.
burst() {
	seq 2 1001 | sed 's/.*/[&,"early &"]/' >in
	sc-log append --quiet --mirror log <in
	wait_for has_counted 1000
	{ seq 2000 2499 && seq 3000 3499; } | sed 's/.*/[&,"late &"]/' >in
	sc-log append --quiet --mirror --sparse log <in
	wait_for has_counted 2000
}

@test "a burst without subscribers is counted, and reaches one that comes before its end" {
	burst
	start sub sc-sub "$url/log" --from 1
	wait_for lines sub.out 2001
	seq 1000 | sc-log append --quiet log
	echo '"trickle"' | sc-log append --quiet log
	sc-log read log >want
	wait_for cmp sub.out want
	has_counted 3001
	curl -fsS "http://127.0.0.1:$port/metrics" >metrics
	[ "$(awk '/^sc_stream_bytes_in_total/ { print $2 }' metrics)" -eq "$(sed 1d want | tr -d '\n' | wc -c)" ]
}

@test "damage to a burst without subscribers is reported to a later subscriber" {
	local journal at

	burst
	journal=$(grep -rlF '"late 3000"' log)
	at=$(grep -abo '"late 3000"' "$journal" | cut -d : -f 1)
	printf '"lost' | dd of="$journal" bs=1 seek="$at" conv=notrunc status=none
	run ! --separate-stderr sc-sub "$url/log" --from 1 --until-end --retry 0
	[ "${lines[-1]}" = '[1001,"early 1001"]' ]
}
