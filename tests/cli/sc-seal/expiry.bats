#!/usr/bin/env bats
# A last copy expires only under the newest limits and a steady clock, but also on a full disk.
# shellcheck disable=SC2154 # bats, common.bash and damage.bash set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/clock
load ../../lib/damage

DAY=86400

setup() { damage_setup; }

teardown() {
	sc_teardown
	! mountpoint -q A || umount A
}

# after CLOCK UPTIME COMMAND...: run it when the wall clock and the uptime have advanced by these seconds.
after() {
	python3 -c 'import struct, sys, time
clock, uptime = (now + int(more) for now, more in zip((time.time(), time.clock_gettime(time.CLOCK_BOOTTIME)), sys.argv[1:]))
sys.stdout.buffer.write(struct.pack("qqq", int(clock * 1e6), 0, int(uptime * 1e6)))' "$1" "$2" >clock
	preload_clock
	"${with_clock[@]}" "${@:3}"
}

in_days() { after $(($1 * DAY)) $(($1 * DAY)) "${@:2}"; } # DAYS COMMAND...

# A copy of the log has a limit of 30 days, which the log has since lifted.
outdate() { # COMMAND that copies t to old/t
	sc-log create t --keep-archive 30d
	three
	sc-seal t --keep-rows 1
	mkdir old
	"$@"
	sc-log migrate t --keep-archive forever
	sc-seal t --archive A
}

@test "each limit of the archive keeps a segment just inside it, and deletes one just outside" {
	first_row() { sc-seal t --archive A --keep-archive "$1" && sc-catchup A/t --count 1 --payload; }
	sc-log create t
	for ages in '20 19' '10 3' '2 2' '1 1'; do # in days, of the first and last row of each segment
		for age in $ages; do echo "[null,$((EPOCHSECONDS - age * DAY))000000,$age]"; done | sc-log append -q --mirror t
		sc-seal t --force --archive A
	done
	[[ $(first_row 457h) == 20 && $(first_row 455h) == 10 && $(first_row 73h) == 10 ]]
	bytes=$(find A/t -name '*.zst' -printf '%s\n' | paste -sd +)
	[[ $(first_row $((bytes))B) == 10 && $(first_row $((bytes - 1))B) == 2 ]]
}

@test "a backup applies no limit to the archive" {
	outdate sc-log backup t old/t
	in_days 40 sc-seal old/t
	run -77 in_days 40 sc-seal old/t --archive A
	has_rows t 3000
	jq -e '.retention.archive == {}' A/t/log.json
}

@test "a backup that is put in place and appended to fails until it is restored" {
	three
	sc-log backup t old/t
	add 3001 4000
	rm -r t
	mv old/t t
	sc-log check t
	echo 1 | sc-log append -q t
	fails_check archive
	run -77 --separate-stderr sc-seal t --force --keep-rows 1 --json
	run -1 follow 'sc-log restore' 's/;.*//'
	has_rows t 4000
}

@test "a copy with older limits expires nothing, until they are confirmed" {
	outdate cp -a t old/t
	run -77 in_days 40 sc-seal old/t
	mv t former
	run -78 --separate-stderr in_days 40 sc-seal old/t --archive A --json
	reported '.why == "outdated_limits"'
	has_rows former 3000
	jq -e '.retention.archive == {}' A/t/log.json
	[[ $(sc-log info old/t) == *"other retention limits"* ]]
	follow 'sc-log migrate' 's/LIMIT/forever/; s/LIMIT/30d/'
	[[ $(sc-log info old/t) != *"other retention limits"* ]]
	in_days 40 sc-seal old/t
	equal "$(sc-catchup A/t | wc -l)" 1000
}

@test "a restored backup has the archive's newer limits" {
	outdate sc-log backup t old/t
	rm -r t
	sc-log restore t --backup old/t
	in_days 40 sc-seal t --archive A
	has_rows t 3000
}

@test "a lagging replica expires nothing, until it has caught up" {
	store=file://$PWD/store
	mkdir store
	sc-log create t --store "$store" --keep-archive 30d
	for first in 1 1001; do
		seq "$first" $((first + 999)) | sc-log append -q t --store "$store"
		sc-seal t --force --archive A
	done
	sc-log replicate --once --store "$store" b/t
	sc-log migrate b/t --store "$store" --keep-archive forever
	run -78 --separate-stderr in_days 40 sc-seal t --archive A --json
	follow 'sc-log replicate'
	in_days 40 sc-seal t --archive A
	has_rows A/t 2000
}

@test "a trial copy ignores the archive's limits, and applies its own" {
	sc-log create t --keep-archive 365d
	three
	sc-log restore c/t --archive A --copy
	before=$(find A -type f -exec cksum {} +)
	in_days 400 sc-seal c/t --force --keep-rows 1
	equal "$(find A -type f -exec cksum {} +)" "$before"
	[[ ! -e $(segment c/t 1) ]]
	has_rows c/t 3000
}

@test "after a jump of the clock, last copies stay for a day" {
	job=(sc-seal t --archive A --keep-local 7d --keep-archive 90d)
	three
	run -0 after $((365 * DAY)) 0 "${job[@]}"
	[[ $output == *'the clock has jumped'* ]]
	[[ ! -e $(segment t 1) ]] # that copy was not the last
	has_rows t 3000
	fails_check clock

	after $((365 * DAY + 80000)) 80000 "${job[@]}"
	has_rows t 3000
	run -0 after $((366 * DAY + 60)) $((DAY + 60)) "${job[@]}"
	equal "$output" ''
	equal "$(sc-catchup A/t | wc -l)" 1000
	sc-log check t
}

@test "after a weekend switched off, sc-seal warns once" {
	job=(sc-seal t --archive A --keep-local 1d --keep-archive 2d)
	three
	export SC_BOOT_ID=monday
	run -0 after $((3 * DAY)) 0 "${job[@]}"
	[[ $output == *'or the machine was off'* ]]
	run -0 after $((3 * DAY + 300)) 300 "${job[@]}"
	equal "$output" ''
	has_rows t 3000
}

@test "correcting the clock ends the wait, and nothing is lost" {
	seq 1000 | sc-log append -q --create t
	run -0 after $((365 * DAY)) 0 sc-seal t --force --keep-local 7d
	[[ $output == *'the clock has jumped'* ]]
	fails_check clock
	run -0 sc-seal t --keep-local 7d
	equal "$output" ''
	sc-log check t
	has_rows t 1000
}

@test "a job that runs rarely expires rows, also across reboots" {
	three
	run -0 in_days 100 sc-seal t --archive A --keep-archive 90d
	equal "$output" ''
	equal "$(sc-catchup A/t | wc -l)" 1000

	SC_BOOT_ID=second in_days 200 sc-seal t --keep-local 150d
	has_rows t 3000
	SC_BOOT_ID=third in_days 300 sc-seal t --keep-local 150d
	equal "$(sc-catchup t | wc -l)" 1000
}

@test "a size limit does not wait for the clock" {
	three
	after $((365 * DAY)) 0 sc-seal t --archive A --keep-archive 1K
	equal "$(sc-catchup A/t | wc -l)" 1000
}

@test "expiry frees a full archive disk, and the uploads resume" {
	mount -t tmpfs -o size=96k tmpfs A 2>/dev/null || skip 'cannot mount'
	for first in $(seq 1 1000 6000); do add "$first" $((first + 999)) --target 4K; done
	cat /dev/zero >A/ballast || :
	seq 6001 7000 | sc-log append -q t
	run -74 sc-seal t --force --archive A --target 4K
	sc-seal t --archive A --target 4K --keep-archive 1ms
	sc-catchup A/t --payload | cmp - <(seq 6001 7000)
	sc-log check t
}

@test "uploads and expiry alternate if a full archive disk has space for one segment at a time" {
	mount -t tmpfs -o size=64k tmpfs A 2>/dev/null || skip 'cannot mount'
	add 1 1
	add 2 2
	cat /dev/zero >A/ballast || :
	for row in 3 4 5; do
		echo $row | sc-log append -q t
		sc-seal t --force --archive none
	done
	sc-seal t --archive A --keep-archive 1K
	equal "$(sc-catchup A/t --payload)" 5
	sc-log check t
}

@test "expiry that cannot finish on a full archive disk is not taken for a loss" {
	mount -t tmpfs -o size=64k tmpfs A 2>/dev/null || skip 'cannot mount'
	three
	sc-seal t --keep-rows 1
	ln A/t/sealed/*1000.* A/t/sealed/*2000.* A # deleting them frees nothing
	cat /dev/zero >A/ballast || :
	run -74 sc-seal t --archive A --keep-archive 1ms
	rm A/ballast
	sc-seal t --archive A --keep-archive 1ms
	sc-log check t
}

# as_release JQ: change log.json as a release does, which writes neither a stamp nor a checksum.
as_release() {
	jq "del(.checksum, .retention_us) | $1" t/log.json >log.json
	mv log.json t/log.json
	rm t/log.json.0.tmp
}

@test "a limit that a release has raised reaches the archive, and a lowered one fails the check" {
	sc-log create t --keep-archive 30d
	three
	as_release '.retention.archive = {}'
	sc-seal t --archive A
	jq -e '.retention.archive == {}' A/t/log.json
	as_release '.retention.archive.age_us = 1000000000000'
	sc-seal t --archive A
	fails_check archive
	sc-log migrate t --keep-archive 30d
	sc-seal t --archive A
	sc-log check t
}

@test "a row with the same wrong clock does not vouch for a first run" {
	three
	rm -r t
	sc-log restore t --archive A
	echo 3001 | in_days 365 sc-log append -q t
	in_days 365 sc-seal t --archive A --keep-local 7d --keep-archive 90d
	has_rows t 3001
}

@test "a takeover that tightens the archive's limits warns" {
	sc-log create t --keep-archive 30d
	three
	sc-log restore c/t --archive A --copy
	sc-log migrate t --keep-archive forever
	sc-seal t --archive A
	sc-log migrate c/t --keep-local 1d
	run -0 sc-seal c/t --archive A --take-over
	[[ $output == *'may keep fewer rows'* ]]
}

# Rows 6 to 10 are only in a piece between two segments. They are 10 hours newer than the first.
ship_between_segments() {
	add 1 5
	seq 6 10 | after 36000 36000 sc-log append -q t
	after 36000 36000 sc-seal t --archive A --ship
	rm -r t
	after 36000 36000 sc-log restore -q t --archive A
	sc-log trim t --before "$(sc-log info t --json | jq .next)"
	seq 11 15 | after 36000 36000 sc-log append -q t
	after 36000 36000 sc-seal t --archive A --force
}

@test "shipped rows within the age limit outlive the segment before them" {
	ship_between_segments
	for _ in 1 2; do after 36000 36000 sc-seal t --archive A --keep-archive 5h; done
	after 36000 36000 sc-log check t
	for place in t A/t; do equal "$(sc-catchup $place --payload)" "$(seq 6 15)"; done
}

@test "shipped rows within the size limit outlive the segment before them, although lost rows follow" {
	add 1 1000
	for first in 1001 1006; do
		seq $first $((first + 4)) | sc-log append -q t
		sc-seal t --archive A --ship
	done
	rm -r t
	sc-log restore -q t --archive A
	sc-log trim t --before "$(sc-log info t --json | jq .next)"
	add 1011 1015
	rm A/t/journal/*1006-*
	sc-seal t --archive A --accept-loss
	fits=$(cat A/t/journal/*1001-* A/t/sealed/*.zst | wc -c)
	fits=$((fits - $(wc -c <"$(segment A/t 1)")))
	run -0 sc-seal t --archive A --keep-archive "$((fits - 1))B" --dry-run
	[[ $output == *'would remove shipped rows 1001-1005'* ]]
	sc-seal t --archive A --keep-archive "${fits}B"
	sc-log check t
	run -65 --separate-stderr sc-catchup A/t --payload
	equal "$output" "$(seq 1001 1005)"
	[[ $stderr == *'this loss was accepted'*'--from '* ]]
	equal "$(sc-catchup A/t --payload --from "${stderr##* }")" "$(seq 1011 1015)"
	add 1016 1020 --keep-archive 1B
	equal "$(sc-catchup A/t --payload)" "$(seq 1016 1020)"
}

@test "a dry run and -v name the shipped rows that expire" {
	ship_between_segments
	for limit in 1B 1h; do
		run -0 after 72000 72000 sc-seal t --archive A --keep-archive $limit --dry-run
		[[ $output == *'would remove shipped rows 6-10 from the archive'* ]]
	done
	run -0 after 72000 72000 sc-seal t --archive A --keep-archive 1h -v
	[[ $output == *'removed shipped rows 6-10 from the archive'* ]]
	equal "$(sc-catchup t --payload)" "$(seq 11 15)"
}
