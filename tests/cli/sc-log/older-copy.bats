# The path of a running appender comes to lead to an older copy of its log, as when a log is moved to a larger disk.
# The appender must not assign an offset again, and the rows that the copy lacks must be reported.
# shellcheck disable=SC2154 # await sets ended, and run sets stderr

load ../../lib/common
load ../../lib/mounts

setup() {
	sc_setup
	declare -ga sc_mounts=()
	sc-log create d/t
}

teardown() { mounts_teardown; }

journal=journal/00000000000000000001.journal

# The copy "new" has row 1, and the log has rows 1 and 2.
copy_too_early() {
	start_appender "${1:-d}/t"
	commit 1
	cp -a d new
	commit 2
}

rename_copy() {
	mv d old
	mv new d
}

# reports_loss FIRST LAST [LOG]: the appender continues after those rows, and so does one that starts later.
reports_loss() {
	local log=${3:-d/t} next=$(($2 + 1))

	commit $next
	finish_appender
	rm "$log"/index.*
	add "$log" $((next + 1)) $((next + 1))
	run -65 --separate-stderr sc-log read --json "$log"
	[[ $(jq -c '[.first, .last]' <<<"$stderr") == "[$1,$2]" ]]
	prints <(rows $next $((next + 1))) sc-log read "$log" --from $next
	run -2 sc-log check "$log"
}

@test "after a rename, the rows are reported as lost, and the old journal restores them" {
	copy_too_early
	rename_copy
	reports_loss 2 2
	cp old/t/$journal d/t/$journal
	sc-seal -q d/t --scrub 0
	prints <(rows 1 4) sc-log read d/t
	sc-log verify d/t
	sc-log check d/t
}

# bats test_tags=release
@test "a symbolic link is changed" {
	ln -s d link
	copy_too_early link
	ln -sfn new link
	reports_loss 2 2 link/t
}

# bats test_tags=release
@test "the copy is mounted over the path" {
	copy_too_early
	mount --bind new d || skip "cannot mount"
	sc_mounts+=("$PWD/d")
	reports_loss 2 2
}

# bats test_tags=release
@test "a Btrfs snapshot is rolled back" {
	truncate -s 128M image
	mkfs.btrfs -q image
	mkdir disk
	mount -o loop image disk || skip "cannot mount Btrfs on a loop device"
	sc_mounts+=("$PWD/disk")
	btrfs -q subvolume create disk/live
	sc-log create disk/live/t
	start_appender disk/live/t
	commit 1
	btrfs -q subvolume snapshot disk/live disk/snapshot
	commit 2
	mv disk/live disk/old
	mv disk/snapshot disk/live
	reports_loss 2 2 disk/live/t
}

@test "older files are copied over the log" {
	copy_too_early
	cp -a new/t/. d/t
	reports_loss 2 2
}

# bats test_tags=release
@test "older files replace the log's" {
	copy_too_early
	rsync -aI new/t/ d/t/
	reports_loss 2 2
}

@test "another process rebuilds the copy's index first" {
	copy_too_early
	rename_copy
	prints <(rows 1 1) sc-log read d/t
	reports_loss 2 2
}

@test "another process seals the copy first" {
	copy_too_early
	rename_copy
	sc-seal -q --force d/t
	reports_loss 2 2
}

@test "rows that a new appender has added to the copy stay" {
	local long

	copy_too_early
	commit 3
	commit 4
	rename_copy
	long=\"$(printf %01000d 0)\"
	sc-log append -q d/t <<<"$long"
	reports_loss 3 4
	[[ $(sc-log read d/t --from 2 --to 2) == "[2,$long]" ]]
}

@test "the log was sealed after the copy was made" {
	copy_too_early
	sc-seal -q --force d/t
	commit 3
	rename_copy
	reports_loss 2 3
}

@test "another appender's rows count too" {
	copy_too_early
	add d/t 3 5
	rename_copy
	reports_loss 2 5
}

@test "an appender that ends before its next row still records the loss" {
	copy_too_early
	rename_copy
	finish_appender
	rm appender.in
	start_appender d/t
	reports_loss 2 2
}

@test "so does a sealer that watches the log" {
	add d/t 1 1
	start sealer sc-seal -v d/t --watch --interval 50ms
	wait_for has sealer.err watching
	stop sealer STOP # cp fails if a temporary file vanishes
	cp -a d new
	stop sealer CONT
	add d/t 2 2
	stop sealer STOP
	rename_copy
	stop sealer CONT
	wait_for test -e d/t/journal/00000000000000000003.journal
	start_appender d/t
	reports_loss 2 2
}

@test "a follower stops at the lost rows, instead of skipping their offsets" {
	start_appender d/t
	commit 1
	start follower sc-log read -f d/t
	wait_for lines follower.out 1
	stop follower STOP
	cp -a d new
	commit 2
	rename_copy
	rm -r old
	commit 3
	stop follower CONT
	await follower
	[[ $ended == 65 ]]
	same <(rows 1 1) follower.out
}

@test "a move to a complete copy continues without a report" {
	start_appender d/t
	commit 1
	commit 2
	cp -a d new
	rename_copy
	commit 3
	finish_appender
	[[ ! -s appender.err ]]
	prints <(rows 1 3) sc-log read d/t
	sc-log check d/t
}
