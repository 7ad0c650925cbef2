#!/usr/bin/env bats
# sc-seal and sc-log info warn before a log reaches a fixed limit, until their advice is followed.

load ../../lib/common

setup() { sc_setup; }

teardown() {
	umount -l small 2>/dev/null || true
	sc_teardown
}

# warns LOG TEXT
warns() {
	run -0 --separate-stderr sc-seal "$1"
	[[ $stderr == *'a limit is near'*"$2"* ]]
	run -0 --separate-stderr sc-log info "$1"
	[[ $stderr == *'a limit is near'*"$2"* ]]
}

is_silent() {
	run -0 sc-seal "$1"
	[[ -z $output ]]
}

@test "a log.json that is nearly full" {
	sc-log create t
	is_silent t
	printf '%3400000s' '' | tee -a t/log.json >>t/log.copy.json
	run -0 --separate-stderr sc-log info t
	[[ $stderr == *'of 4194304 bytes of log.json'*retire* ]]
}

@test "an archive.json that is nearly full" {
	mkdir A
	sc-log append -q --create t <<<1
	sc-seal t --force --archive A
	head -c 55000000 /dev/zero | tr '\0' ' ' >>t/archive.json
	run -0 --separate-stderr sc-log info t
	[[ $stderr == *'of 67108864 bytes of archive.json'*retire* ]]
}

@test "offsets" {
	sc-log append -q --create --mirror t <<<'[14000000000000000000,0]'
	is_silent t
	sc-log append -q --mirror t <<<'[15000000000000000000,0]'
	warns t '15000000000000000000 of'
	sc-log retire t
	is_silent t
}

@test "inodes" {
	mkdir small
	mount -t tmpfs -o size=8m,nr_inodes=100 none small 2>/dev/null || skip 'cannot mount'
	"$SC_BUILD/interop-bin/aged" small/t 72
	SC_SEAL_OPTIONS='--target 4K' warns small/t 'of 100 inodes'
	sc-seal small/t --compact --target 1M
	is_silent small/t
}

# bats test_tags=release, asan:never
@test "restores of an archive" {
	mkdir small
	mount -t tmpfs none small 2>/dev/null || skip 'cannot mount'
	mkdir small/A
	for row in {0..205}; do
		((row == 0)) || { rm -r small/t && sc-log restore -q small/t -A small/A --keep-local 1B; }
		sc-log append -q --create small/t <<<"$row"
		sc-seal small/t -A small/A --force 2>>warnings
	done
	[[ $(grep -c 'a limit is near' warnings) == 1 ]]
	grep '205 of 256 restores' warnings
	sc-seal small/t -A small/A --keep-archive 4K
	run -0 sc-seal small/t -A small/A
	[[ -z $output ]]
}
