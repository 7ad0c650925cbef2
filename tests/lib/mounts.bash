# Tests through mounts. The directory "host" stands for a log's own machine. Load this after common.
#
#     setup() { mounts_setup; }
#     teardown() { mounts_teardown; }
# shellcheck disable=SC2154 # common.bash sets ended

mounts_setup() {
	local reason

	sc_setup
	declare -ga sc_mounts=()
	reason=$("$SC_TESTS/lib/mount.sh" --check) || skip "$reason"
	mkdir host
}

# Lazily, because the programs that sc_teardown ends may still use them.
mounts_teardown() {
	local i

	for ((i = ${#sc_mounts[@]} - 1; i >= 0; i--)); do
		umount -l "${sc_mounts[i]}" 2>/dev/null || :
	done
	sc_teardown
}

# mount_host KIND MOUNTPOINT [OPTION]...: mount.sh lists the kinds.
mount_host() {
	mkdir "$2"
	sc_mounts+=("$PWD/$2")
	start "mount-$2" "$SC_TESTS/lib/mount.sh" "$1" host "$2" "${@:3}"
	wait_for mounted_or_ended "$2"
	mountpoint -q "$2" && return
	cat "mount-$2.err" >&2
	return 1
}

mounted_or_ended() { mountpoint -q "$1" || ! running "mount-$1"; }

# mount_local TYPE MOUNTPOINT [OPTION]...: a file system of the kernel that needs no device.
mount_local() {
	mkdir "$2"
	sc_mounts+=("$PWD/$2")
	mount -t "$1" "${@:3}" sc-test "$2" || skip "cannot mount $1"
}

# host_files: the name, inode, modification time and content of everything in host, except what consumers report.
host_files() {
	local reports=(-name 'consumer.*' -o -name set-aside)

	{
		find host \( -name .status -o "${reports[@]}" \) -o -printf '%p inode %i, modified %T@\n'
		find host \( "${reports[@]}" \) -o -type f -exec md5sum {} + | sed -E 's/^(\w+)  (.*)/\2 content \1/'
	} | sort
}

# unchanged FILE: host is as it was when host_files printed FILE.
unchanged() { host_files | diff "$1" -; }

# rows FIRST LAST: the lines of a log that has the output of seq.
rows() { seq "$1" "$2" | sed 's/.*/[&,&]/'; }

add() { seq "$2" "$3" | append_whole -q --create "${@:4}" "$1"; } # LOG FIRST LAST [OPTION]...

# start_appender LOG [OPTION]...: an appender that stays; `commit N` gives it the row N, and waits for the acknowledgement.
start_appender() {
	hold appender
	start appender sc-log append "${@:2}" "$1"
}

commit() {
	say appender "$1"
	wait_for acknowledged_or_ended "$1"
	has appender.out "[$1,$1]" && return
	await appender
	echo "the appender ended with status $ended: $(cat appender.err)" >&2
	return 1
}

acknowledged_or_ended() { has appender.out ",$1]" || ! running appender; }

finish_appender() {
	close_input appender
	await appender
	[[ $ended == 0 ]]
}

# start_feed STEP...: the scripted server of tests/lib/peer.py. Sets url.
start_feed() {
	start feed "$SC_TESTS/lib/peer.py" "$@"
	wait_for lines feed.out 1
	url=ws://127.0.0.1:$(head -n 1 feed.out)
}
