# The index is older than the journals, although the machine has not restarted: a disk was replugged, or a copy was
# refreshed without its index. A reader that may rebuild the index must give every row.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031 # serve sets url, inner shells expand, and helpers use run

load ../../lib/common
load ../../lib/mounts

setup() {
	sc_setup
	declare -ga sc_mounts=()
}

teardown() { mounts_teardown; }

keep_index() {
	mkdir -p kept
	cp t/index.mdb t/index.state kept
}

# The files keep their inodes, as when their newest writes never reach the disk.
outdate_index() { cp kept/* t; }

# each_reader_has LAST: each one is the first to meet the outdated index.
each_reader_has() {
	rows 1 "$1" >all
	outdate_index
	prints all sc-log read t
	outdate_index
	prints all sc-catchup t
	outdate_index
	[[ $(sc-log tail -n 1 t) == "[$1,$1]" ]]
	outdate_index
	[[ $(sc-log info --json t | jq .rows) == "$1" ]]
	outdate_index
	[[ $(sc-log verify --json t | jq .rows) == "$1" ]]
	outdate_index
	sc-log check t
	outdate_index
	[[ $(sc-sql t 'SELECT count(*) AS n FROM log' | jq .n) == "$1" ]]
	outdate_index
	sc-log backup -q t backup
	prints all sc-log read backup
	outdate_index
	serve server t
	prints all sc-sub -q "$url/t" --from 1 --to "$1"
}

@test "readers find a single commit that the index lacks" {
	add t 1 3
	keep_index
	add t 4 6
	each_reader_has 6
}

# bats test_tags=release
@test "readers find many commits, in several journals" {
	add t 1 3 --journal-size 4K
	keep_index
	for first in $(seq 4 100 904); do add t "$first" $((first + 99)); done
	each_reader_has 1003
}

@test "readers find rows that were sealed since" {
	add t 1 3
	keep_index
	add t 4 6
	sc-seal -q --force t
	each_reader_has 6
}

# bats test_tags=release
@test "a seal of rows that the index has is not taken for damage" {
	add t 1 6
	keep_index
	sc-seal -q --force t
	each_reader_has 6
}

@test "a cursor is not refused as ahead" {
	add t 1 3
	keep_index
	add t 4 6
	sc-log read t --cursor cursor >/dev/null
	add t 7 7
	outdate_index
	prints <(rows 7 7) sc-log read t --cursor cursor
}

@test "a copy that is refreshed without its index grows" {
	add t 1 3
	rsync -aI --exclude 'index.*' t/ copy/
	prints <(rows 1 3) sc-log read copy
	add t 4 6
	rsync -aI --exclude 'index.*' t/ copy/
	prints <(rows 1 6) sc-log read copy
	add t 7 9
	sc-seal -q --force t
	rsync -aI --delete --exclude 'index.*' t/ copy/
	prints <(rows 1 9) sc-log read copy
}

@test "a reader that cannot sync does not show a commit that was never published" {
	local read_only=(unshare --map-root-user --mount sh -ec 'mount --bind -o ro t t; exec "$@"' sh)

	add t 1 3
	"${read_only[@]}" true || skip "cannot create a mount namespace"
	keep_index
	add t 4 6
	outdate_index
	prints <(rows 1 3) "${read_only[@]}" sc-log read t
	prints <(rows 1 6) sc-log read t
}

# refused_until_opened COMMAND...: the reader names the command that repairs the index, and then gets all nine rows.
refused_until_opened() {
	outdate_index
	run -75 --separate-stderr "$@"
	[[ -z $output && $stderr == *'its index is older than its journals'* ]]
	sh -c "${stderr##*: }"
	prints <(rows 1 9) "$@"
}

@test "a reader that cannot write refuses an index that lacks several commits" {
	local read_only=(unshare --map-root-user --mount sh -ec 'mount --bind -o ro t t; exec "$@"' sh)

	add t 1 3
	"${read_only[@]}" true || skip "cannot create a mount namespace"
	keep_index
	add t 4 6
	add t 7 9
	refused_until_opened "${read_only[@]}" sc-log read t
}

@test "so does the reader of a log with --force-network-fs, also if one commit was sealed since" {
	add t 1 3 --force-network-fs
	keep_index
	add t 4 9
	sc-seal -q --force t
	refused_until_opened sc-log read t
}

@test "a reader that cannot rebuild is never refused beside a busy writer" {
	sc-log create t --journal-size 4K --force-network-fs
	start appender bash -c 'n=0; until [[ -e enough ]]; do echo $((n += 1)); sleep 0.002; done | sc-log append t'
	start sealer sc-seal -q t --watch --interval 100ms --age 100ms
	wait_for lines appender.out 1
	bash -ec 'for _ in {1..300}; do sc-log tail -n 1 t; done' >tails
	touch enough
	await appender
	[[ $ended == 0 && $(head -n 1 tails) != "$(tail -n 1 tails)" ]]
}

reads_without_rebuild() { # COUNT
	sc-log create t --journal-size 4K
	start appender bash -c 'n=0; until [[ -e enough ]]; do echo $((n += 1)); sleep 0.002; done | sc-log append t'
	start sealer sc-seal -q t --watch --interval 100ms --age 100ms --keep-rows 500
	wait_for lines appender.out 1
	exec 7<t/index.mdb # it loses its last link at the next rebuild
	bash -ec "for _ in {1..$1}; do sc-log tail -n 1 t; done" >tails
	touch enough
	await appender
	[[ $ended == 0 && $(wc -l <tails) == "$1" ]]
	[[ $(head -n 1 tails) != "$(tail -n 1 tails)" ]]
	[[ $(stat -L -c %h /dev/fd/7) == 1 ]]
}

@test "300 reads of a busy log cause no rebuild" { reads_without_rebuild 300; }

# bats test_tags=release
@test "nor do 1,000" { reads_without_rebuild 1000; }

@test "readers find every row after ext4 is shut down and mounted again" {
	local device

	mkfs.ext4 -q -O has_journal image 64M
	mkdir disk
	device=$(losetup --find --show image) || skip "cannot create a loop device"
	sc_mounts+=("$PWD/disk")
	mount "$device" disk || { losetup --detach "$device"; skip "cannot mount ext4"; }
	# The device must keep its number, so a descriptor holds it between the two mounts.
	exec 7<"$device"
	losetup --detach "$device" # as soon as nothing uses it
	add disk/t 1 3
	sync -f disk
	cp disk/t/index.state before
	add disk/t 4 6
	[[ $(findmnt -n -o SOURCE disk) == "$device" ]]
	xfs_io -x -c shutdown disk
	umount disk
	mount "$device" disk
	exec 7<&-
	if ! cmp -s before disk/t/index.state; then
		skip "the kernel wrote the index before the shutdown"
	fi
	sc-log backup -q disk/t backup
	prints <(rows 1 6) sc-log read backup
	prints <(rows 1 6) sc-log read disk/t
}
