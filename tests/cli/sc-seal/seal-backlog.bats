#!/usr/bin/env bats
# Unsealed rows that pile up or fill the disk, and what else keeps routine jobs from reporting.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }
teardown() {
	[[ ! -d small ]] || umount -l small || :
	sc_teardown
}

mount_small() {
	mkdir small
	mount -t tmpfs -o size=20m none small 2>/dev/null || skip 'cannot mount'
}

long_rows() { seq "$1" | sed "s/.*/\"& $(printf %01000d 0)\"/"; } # COUNT

random_rows() { head -c 3000000 /dev/urandom | base64 | sed 's/.*/"&"/'; }

fill() {
	mount_small
	long_rows 25000 >input
	run -74 sc-log append -q --create small/t <input
	cat /dev/zero >small/ballast || :
	sc-log read small/t >stored
}

@test "sc-seal frees a disk that unsealed rows have filled" {
	fill
	sc-seal small/t --archive A --ship --keep-local 1MiB
	long_rows 10000 | sc-log append small/t >>stored
	sc-seal small/t --archive A --ship --scrub 0
	sc-log check small/t
	sc-log restore t --archive A --copy
	for place in small/t A/t t; do sc-catchup "$place" | cmp - stored; done
}

@test "it keeps the rows that a new table needs" {
	fill
	run ! sc-seal small/t --archive A --ship --keep-local 1MiB --table
	[[ $output == *'sc-log trim'* ]]
	sc-log read small/t | cmp - stored
}

@test "if no limit releases those rows, the error advises a trim that loses none" {
	fill
	run -74 --separate-stderr sc-seal small/t --archive A --ship --keep-local 7d --json
	reported '.next | contains("loses none")'
	sc-log read small/t | cmp - stored
	follow 'sc-log trim'
	sc-seal small/t --archive A --ship --keep-local 7d
	sc-catchup small/t | cmp - stored
}

@test "without an archive, the error says that its trim deletes the only copy" {
	fill
	run -74 --separate-stderr sc-seal small/t --keep-local 1MiB --json
	reported '.next | contains("the only copy")'
	sc-log read small/t | cmp - stored
	follow 'sc-log trim'
	sc-seal small/t --keep-local 1MiB
}

@test "a full disk first gets the advice that loses no row" {
	fill
	run -74 --separate-stderr sc-seal small/t --json
	reported '.next | startswith("to lose no row")'
	follow sc-seal 's/;.*//; s/DIR/A/'
	long_rows 1000 | sc-log append small/t >>stored
	sc-catchup small/t | cmp - stored
}

@test "on a full disk, a limit that the log overrides is reported, and can be recorded" {
	mount_small
	sc-log create -q small/t --keep-local 30d
	random_rows | sc-log append small/t >stored
	sc-seal small/t --force --level 1
	cat /dev/zero >small/ballast || :
	run -0 sc-seal small/t --archive A --ship --keep-local 1MiB
	[[ $output == *'ignoring --keep-local 1MiB'* ]]
	eval "$(grep -o 'sc-log migrate.*' <<<"$output")"
	sc-seal small/t --archive A --ship --keep-local 1MiB
	long_rows 100 | sc-log append small/t >>stored
	sc-catchup small/t | cmp - stored
}

# bats test_tags=release
@test "the advice frees a full disk although the log records a limit" {
	mount_small
	sc-log create -q small/t --keep-local 30d
	random_rows | sc-log append small/t >stored
	sc-seal small/t --force --level 1
	echo 1 | sc-log append small/t >>stored
	cat /dev/zero >small/ballast || :
	run -74 sc-seal small/t --force
	[[ $output == *'to lose no row'*'record that limit'* ]]
	advice=$(grep -o 'sc-seal small[^;]*' <<<"${output/DIR/A}")
	eval "$($advice 2>&1 | grep -o 'sc-log migrate.*')"
	$advice
	long_rows 500 | sc-log append small/t >>stored
	sc-catchup small/t | cmp - stored
}

@test "the advice frees a full disk of the active journal" {
	mount_small
	random_rows | sc-log append --create small/t >stored
	cat /dev/zero >small/ballast || :
	run -74 --separate-stderr sc-seal small/t --force --json
	reported '.next | startswith("to lose no row, free 64 KiB")'
	truncate -s -64K small/ballast
	follow sc-seal 's/;.*//; s/DIR/A/'
	evicted="offsets 1 to $(wc -l <stored) are only in the archive"
	sc-log info small/t | grep "$evicted"
	long_rows 500 | sc-log append small/t >>stored
	sc-catchup small/t | cmp - stored
	sc-seal small/t --archive A --force
	sc-log info small/t | grep "$evicted"
	long_rows 1 | sc-log append -q small/t
	sc-seal small/t --archive A --force --keep-archive 1B
	sc-log info small/t --json | jq -e '.archive.only == []'
}

# bats test_tags=release
@test "the advice frees a full disk of a journal that is not yet due for sealing" {
	mount_small
	seq 100000 | sc-log append --create small/t >stored
	cat /dev/zero >small/ballast || :
	truncate -s -64K small/ballast
	run -74 --separate-stderr sc-seal small/t --force --json
	follow sc-seal 's/;.*//; s/DIR/A/'
	long_rows 500 | sc-log append small/t >>stored
	sc-catchup small/t | cmp - stored
}

@test "the check passes with a reminder to seal" {
	long_rows 68000 | sc-log append -q --create t
	run -0 sc-log check t --levels
	[[ $output == *'await compression'*'run sc-seal'* ]]
	sc-seal t --level 1
	[[ $(sc-log check t) != *'await compression'* ]]
}

# bats test_tags=release
@test "dropped rows are recorded on a full disk, however long the list of outages is" {
	mount_small
	seq 3 | sc-log append -q --create small/t
	sc-seal small/t --force --archive A --keep-local 1B
	for row in {4..9}; do sc-log append -q small/t <<<"$row"; done
	python3 -c 'for n in range(128):
    entry = f"{{\"kind\":\"disconnect\",\"began_us\":{2 * n + 1},\"ended_us\":{2 * n + 2},\"next_offset\":1"
    print(entry.ljust(126) + "}")' >small/t/outages.jsonl
	sc-seal small/t --archive none
	rm small/t/log.copy.json # as an earlier trim on a full disk does
	cat /dev/zero >small/ballast || :
	sc-log trim small/t --before 6 --drop-unarchived
	sc-log info small/t | grep -x 'loss  *offsets 4 to 5, dropped'
}

@test "retention notices damage that both copies share, even without scrubbing" {
	three
	flip "$(segment t 1)"
	flip "$(segment A/t 1)"
	sc-seal t --archive A --keep-rows 1 --scrub none
	fails_check damage
	run -65 --separate-stderr sc-seal t --archive A --scrub none --json
	reported '.first == 1 and .last == 1000'
}

@test "the check gives up on a writer that keeps the lock" {
	sc-log create t
	run -3 flock t sc-log check t --levels
	[[ $output == *'a writer has held its lock'* ]]
	sc-log check t --levels
}
