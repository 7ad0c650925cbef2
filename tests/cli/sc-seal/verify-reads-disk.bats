# A verification reads the disk, so it finds a bad sector under a file that is still cached. A replay keeps its cache.
#
# disk is ext4 on a loop device. A write to its image changes the disk, but not the cached pages of its files.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=asan:long

load ../../lib/common

setup() {
	sc_setup
	((EUID == 0)) || skip 'mounting needs root'
	command -v mkfs.ext4 filefrag >/dev/null || skip 'e2fsprogs is not installed'
	truncate -s 32M image
	mkfs.ext4 -q -b 4096 image
	mkdir disk archive
	mount -o loop image disk || skip 'cannot mount a loop device'
}

teardown() {
	sc_teardown
	! mountpoint -q disk || umount -l disk
}

# rot FILE [SECTOR]: zero that sector of FILE, which must be in its first extent, and leave the intact file cached.
rot() {
	local start

	sync "$1"
	cat "$1" >/dev/null
	start=$(filefrag -b512 -e "$1" | awk '$1 == "0:" { print $4 + 0 }')
	dd if=/dev/zero of=image seek=$((start + ${2:-0})) count=1 conv=notrunc status=none
}

remount() {
	umount disk
	mount -o loop image disk
}

# two_segments LOG [SEAL-OPTION]...: rows 1 to 3 and 4 to 6, which are also written to the file rows.
two_segments() {
	for _ in 1 2; do
		seq 3 | append_whole --create "$1" >>rows
		sc-seal -q --force "$@"
	done
}

@test "a rotten archived segment is repaired before the local one is deleted" {
	two_segments t --archive disk
	rot disk/t/sealed/*3.ndjson.zst
	sc-seal t --archive disk --keep-rows 1
	sc-seal t --archive disk --keep-rows 1
	remount
	prints rows sc-catchup t
	run -1 compgen -G 't/sealed/*3.ndjson.zst'
}

# bats test_tags=asan:release
@test "rotten shipped rows are not trusted by a trim" {
	seq 3 | append_whole --create t >rows
	sc-seal -q t --archive disk --ship
	rot disk/t/journal/*.blocks
	run sc-log trim t --before 4
	remount
	prints rows sc-catchup t
}

# bats test_tags=asan:release
@test "an archived segment does not expire in favor of a rotten local one" {
	two_segments disk/t --archive archive
	rot disk/t/sealed/*3.ndjson.zst
	run sc-seal disk/t --archive archive --keep-archive 1ms --scrub none
	remount
	prints rows sc-catchup disk/t
}

# bats test_tags=asan:release
@test "scrubbing repairs a rotten archived segment" {
	two_segments t --archive disk
	rot disk/t/sealed/*3.ndjson.zst
	sc-seal t --scrub 0
	remount
	prints rows sc-catchup disk/t
}

# bats test_tags=asan:release
@test "scrubbing repairs a rotten copy of the archive's settings" {
	two_segments t --archive disk
	rot disk/t/log.copy.json
	sc-seal t --scrub 0
	remount
	same disk/t/log.json disk/t/log.copy.json
}

# bats test_tags=asan:release
@test "scrubbing repairs a rotten local segment" {
	two_segments disk/t --archive archive
	rot disk/t/sealed/*3.ndjson.zst
	sc-seal disk/t --scrub 0
	remount
	prints rows sc-log read disk/t
	sc-log verify disk/t
}

@test "scrubbing and sc-log verify find a rotten journal" {
	for log in disk/{a,b}; do
		seq 1000 | append_whole -q --create "$log"
		# Recovery writes the last commit again from the cache, which would repair it.
		echo 1 | sc-log append -q "$log"
		rot "$log"/journal/*.journal 4
	done
	run -65 sc-log verify disk/a
	run -65 sc-seal disk/b --scrub 0
}

# bats test_tags=asan:release
@test "sc-log verify and sc-catchup --verify find a rotten segment, in a log and in an archive" {
	mkdir disk/archive
	two_segments disk/a --archive disk/archive
	two_segments disk/b --archive disk/archive
	for copy in disk/{,archive/}{a,b}; do
		rot "$copy"/sealed/*3.ndjson.zst
	done
	run -65 sc-log verify disk/a
	run -65 sc-log verify "file://$PWD/disk/archive/a"
	run -65 sc-catchup --verify disk/archive/b
	run -65 sc-log verify disk/b
}

# bats test_tags=asan:release
@test "scrubbing recreates a rotten Parquet file" {
	seq -f '{"n":%g}' 3 | append_whole -q --create disk/t
	sc-seal -q disk/t --force --table --infer
	rot "$(find disk/t -name '*.parquet')"
	sc-seal disk/t --scrub 0
	remount
	sc-log verify disk/t
}

# The kernel may drop pages at any time, so this looks at the calls.
# bats test_tags=asan:release
@test "replays and queries do not drop the cache" {
	strace -o /dev/null true || skip 'cannot trace'
	two_segments t --archive disk
	sc-seal -q t --archive disk --keep-rows 1
	seq 3 | append_whole -q t
	sc-seal -q t --archive disk --ship
	ASAN_OPTIONS=detect_leaks=0 strace -f -o calls -e trace=/fadvise sh -ec '
		sc-log read t
		sc-log check t
		sc-catchup t
		sc-catchup disk/t
		sc-sql t "SELECT count(*) FROM log"'
	run -1 grep DONTNEED calls
}
