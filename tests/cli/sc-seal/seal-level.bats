#!/usr/bin/env bats
# The compression level of segments: how sc-seal chooses it, and that copies at different levels are interchangeable.

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

setup() { damage_setup; }

teardown() {
	if mountpoint -q small; then umount -l small; fi
	sc_teardown
}

trades() { # COUNT
	seq "$1" | awk '{ printf "{\"time\":1790038%09d,\"price\":%.2f,\"amount\":%.5f,\"side\":%d,\"id\":\"%06x\",\"symbol\":\"btcusd\"}\n",
		$1 * 900 + rand() * 900, 64000 + rand(), rand(), rand() * 2, rand() * 16777216 }'
}

sealed_bytes() { cat "$1"/sealed/* | wc -c; }

# levels LOG: seals it, and prints 1 for each segment that equals that of level 1, or else d.
levels() {
	local file

	cp -r "$1" fast
	sc-seal fast --force --level 1 "${@:2}"
	sc-seal "$1" --force "${@:2}"
	for file in "$1"/sealed/*; do
		if cmp -s "$file" "fast/sealed/${file##*/}"; then printf 1; else printf d; fi
	done
	rm -r fast
}

@test "the default is denser than levels 3 and 9, and an explicit level is obeyed" {
	trades 5000 | sc-log append -q --create t
	cp -r t three
	cp -r t nine
	sc-seal t --force
	sc-seal three --force --level 3
	sc-seal nine --force --level 9
	(($(sealed_bytes t) < $(sealed_bytes nine)))
	(($(sealed_bytes nine) < $(sealed_bytes three)))
	(($(sealed_bytes t) * 100 < $(sealed_bytes three) * 85))
	zstdcat t/sealed/* | cmp - <(sc-log read three)
}

@test "a large backlog is sealed at level 1 until sealing has caught up" {
	yes "\"$(printf %01000d 0)\"" | head -n 160000 | sc-log append -q --create t
	cp -r t explicit
	[[ $(levels t) =~ ^1{2,4}d{15,}$ ]]
	sc-log verify t
	sc-seal explicit --force --level 5
	run -1 cmp -s "$(segment t 1)" "$(segment explicit 1)"
}

# bats test_tags=release
@test "a backlog that exceeds the free space is sealed at level 1" {
	mkdir small
	mount -t tmpfs -o size=32m tmpfs small 2>/dev/null || skip "cannot mount"
	trades 220000 | sc-log append -q --create small/t
	[[ $(levels small/t) =~ ^1+d+$ ]]
	sc-log verify small/t
}

@test "a segment is repaired from an object of another level, and then expires" {
	add 1 1000 --level 3
	add 1001 2000
	flip "$(segment t 1)"
	sc-seal t --archive A --scrub 0
	whole 2000
	sc-seal t --archive A --keep-local 1B
	[[ ! -e $(segment t 1) ]]
	has_rows A/t 2000
}

@test "a copy of another level can replace a lost segment" {
	seq 1000 | sc-log append -q --create t
	cp -r t other
	sc-seal other --force --level 1
	sc-seal t --force --archive A
	run -1 cmp -s "$(segment t 1)" "$(segment other 1)"
	cp "$(segment other 1)" t/sealed/
	add 1001 2000
	whole 2000
}

# two_replicas: t has archived three segments at level 1, and b/t has sealed the same rows by default.
two_replicas() {
	local first

	mkdir store
	sc-log create t --store "file://$PWD/store"
	for first in 1 1001 2001; do
		seq "$first" $((first + 999)) | sc-log append -q t --store "file://$PWD/store"
		sc-seal t --force --archive "$archive" --level 1
		sc-log replicate --once --store "file://$PWD/store" b/t
		sc-seal b/t --force
	done
}

# bats test_tags=release
@test "a replica that seals at another level expires its segments, and takes the archive over" {
	two_replicas
	sc-seal b/t --archive A --keep-rows 2000
	[[ ! -e $(segment b/t 1) ]]
	sc-seal b/t --archive A --take-over --keep-local 1B
	[[ ! -e $(segment b/t 1001) ]]
	has_rows A/t 3000 2>warnings
	equal "$(cat warnings)" ''
}

# bats test_tags=release
@test "an offline object of another level is reported as offline, and delays no upload" {
	use_s3
	two_replicas
	s3_rules '{"cold":"sealed/0*1-"}'
	seq 3001 4000 | sc-log append -q b/t --store "file://$PWD/store"
	run -78 sc-seal b/t --force --archive "$archive" --take-over --keep-local 1B
	[[ $output == *restore-object* && -e $(segment b/t 1) ]]
	s3_rules '{}'
	has_rows "$archive/t" 4000
	sc-seal b/t --keep-local 1B
	[[ ! -e $(segment b/t 1) ]]
}
