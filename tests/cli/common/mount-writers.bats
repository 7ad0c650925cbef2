# Writers on a mount. NFS, ntfs-3g and fuse-overlayfs keep the link count of a deleted file that is still open, unlike bindfs and sshfs.
# With --force-network-fs, a kill loses no row.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common
load ../../lib/mounts

setup() { mounts_setup; }
teardown() { mounts_teardown; }

# Mounts a new NTFS file system at m.
mount_ntfs() {
	command -v ntfs-3g >/dev/null || skip 'ntfs-3g is not installed'
	truncate -s 64M image
	PATH=$PATH:/usr/sbin mkntfs -QFq image 2>/dev/null
	mkdir m
	sc_mounts+=("$PWD/m")
	start mount-m ntfs-3g -o no_detach image m
	wait_for mounted_or_ended m
	mountpoint -q m
}

# killed_at CALL N COMMAND...: at its Nth such system call.
killed_at() { ASAN_OPTIONS=detect_leaks=0 strace -fo /dev/null -e "inject=$1:signal=KILL:when=$2" "${@:3}"; }

@test "an appender that outlives a rebuild of the index assigns no offset twice" {
	mount_ntfs
	start_appender m/t --create --force-network-fs
	commit 1
	sc-log reindex -q m/t
	add m/t 2 2
	commit 3
	finish_appender
	prints <(rows 1 3) sc-log read m/t
}

@test "a follower and a server continue after an appender was killed" {
	mount_ntfs
	add m/t 1 1 --force-network-fs
	start follower sc-log read -f m/t
	serve server m/t
	start subscriber sc-sub -q "$url/t" --from 1
	wait_for lines follower.out 1
	wait_for lines subscriber.out 1
	run -137 killed_at fdatasync 1 sc-log append m/t <<<2
	add m/t 3 3
	wait_for has follower.out '[3,3]'
	wait_for has subscriber.out '[3,3]'
	diff <(rows 1 3) follower.out
	diff <(rows 1 3) subscriber.out
}

@test "a deleted file of refused lines is created again" {
	mount_ntfs
	start_appender t --create --skip-bad m/bad
	commit 1
	rm m/bad
	say appender '{bad'
	commit 2
	has m/bad '{bad'
}

@test "a cursor passes no row that went to a deleted output file, but a renamed one is fine" {
	mount_ntfs
	add t 1 1
	start reader sh -c 'exec sc-log read -f t --cursor cursor >>m/out'
	wait_for has m/out '[1,1]'
	mv m/out m/rotated
	add t 2 2
	wait_for has cursor 2
	has m/rotated '[2,2]'
	rm m/rotated
	add t 3 3
	wait_for has reader.err 'was deleted or replaced'
	stop reader
	[[ $(<cursor) == 2 ]]
}

@test "a job's deleted output file is created again" {
	mount_ntfs
	add t 1 1
	start reader sh -c 'exec sc-log read -f t --cursor cursor --exec cat >>m/out'
	wait_for has cursor 1
	rm m/out
	add t 2 2
	wait_for has m/out '[2,2]'
}

# The kernel then shows the open file under its old name, as deleted. So it does after any rename if a lookup
# has raced with the file's creation.
@test "an output file that was renamed through a link is not taken for deleted" {
	mount_ntfs
	add t 1 1
	start reader sh -c 'exec sc-log read -f t --cursor cursor >>m/out'
	wait_for has cursor 1
	ln m/out m/rotated
	rm m/out
	add t 2 2
	wait_for has cursor 2
	has m/rotated '[2,2]'
	[[ ! -s reader.err ]]
	rm m/rotated
	add t 3 3
	wait_for has reader.err 'was deleted or replaced'
	stop reader
	[[ $(<cursor) == 2 ]]
}

@test "an output file that was renamed through a link before the start has its directory synced, and is created again" {
	local renamed='exec >>m/old && ln m/old m/out && rm m/old && exec'

	mount_ntfs
	add t 1 1
	ASAN_OPTIONS=detect_leaks=0 sh -c "$renamed strace -fyo calls -e fsync sc-log read t --cursor cursor"
	has calls "<$PWD/m>"
	rm m/out cursor
	start reader sh -c "$renamed sc-log read -f t --cursor cursor --exec cat"
	wait_for has cursor 1
	rm m/out
	add t 2 2
	wait_for has m/out '[2,2]'
}

# start_job COMMAND [REDIRECTION]: it prints to a file on sshfs, which the server deletes after row 1.
start_job() {
	mount_host sshfs-uncached m -o attr_timeout=0,entry_timeout=0
	add t 1 1
	start reader sh -c "exec sc-log read -f t --cursor cursor --exec '$1' >>m/out ${2-}"
	wait_for has cursor 1
	rm host/out
}

@test "a job's cursor passes no line whose file was deleted on the server, and a restart prints it" {
	start_job 'grep -v 2 || :'
	add t 2 2
	wait_for has cursor 2
	add t 3 3
	wait_for has reader.err 'was deleted or replaced'
	stop reader
	[[ $(<cursor) == 2 ]]
	sc-log read t --cursor cursor --exec cat >>m/out
	[[ $(<host/out) == '[3,3]' ]]
}

@test "a job whose error log was deleted on the server repeats no work" {
	start_job 'grep .' '2>&1'
	add t 2 2
	wait_for has cursor 2
}

@test "a local output file is created again although its name begins with .nfs" {
	add t 1 1
	start reader sh -c 'exec sc-log read -f t --cursor cursor --exec cat >>.nfs-export'
	wait_for has cursor 1
	rm .nfs-export
	add t 2 2
	wait_for has .nfs-export '[2,2]'
}

serve_store() { ready server sc-streams -q "$@" --listen 127.0.0.1:0; }

put() { curl -fsS -X PUT -d x "http://127.0.0.1:$port/v1/stream/$1"; }

@test "sc-streams notices that its store was deleted" {
	mount_ntfs
	serve_store m/st --force-network-fs
	put a
	rm m/st/streams.mdb
	run -22 put b
}

@test "a store is served through a mount only with the option, and its host then reads it without writing" {
	mount_host bindfs remote
	run -78 timeout 10 sc-streams remote/st --listen 127.0.0.1:0
	[[ $output == *': sc-streams remote/st --force-network-fs' ]]
	serve_store remote/st --force-network-fs
	put a
	stop server
	rm host/st/streams.mdb-lock
	host_files >before
	[[ $(sc-streams ls host/st) == /v1/stream/a* ]]
	sc-streams verify host/st
	unchanged before
}

appended_or_ended() { lines appender.out "$1" || ! running appender; }

survives_kills() { # COUNT
	local calls=(fdatasync pwrite64 flock) round call

	mount_ntfs
	sc-log create --force-network-fs --journal-size 4K m/t
	start follower sc-log read -f m/t --from 1
	start sealer sc-seal -q m/t --watch --interval 200ms --age 200ms
	start_appender m/t
	for ((round = 1; round <= $1; round++)); do
		# The victim dies before its sync, in a write, or at a lock. If it has too few such calls, it dies at its exit.
		call=${calls[round % 3]}
		run -137 killed_at "$call" $((1 + round / 3 % 3)) -e inject=exit_group:signal=KILL sc-log append m/t <<<"-$round"
		[[ $output != \[* ]] || echo "${lines[0]}" >>acknowledged
		# Sometimes a new process rebuilds the index first, and sometimes the running one overwrites the commit.
		((round % 4 == 0)) || sc-log append m/t </dev/null
		say appender "$round"
		wait_for appended_or_ended "$round"
		running appender || { cat appender.err; false; }
		if ((round % 20 == 0)); then
			stop sealer KILL
			[[ $ended == 137 ]]
			start sealer sc-seal -q m/t --watch --interval 200ms --age 200ms
		fi
	done
	finish_appender
	stop sealer
	cat appender.out >>acknowledged
	sc-log read m/t >stored
	run -1 grep -vxFf stored acknowledged
	[[ -z $(cut -d, -f2 stored | sort | uniq -d) ]]
	wait_for lines follower.out "$(wc -l <stored)"
	diff stored follower.out
	sc-log verify m/t
	[[ $(sc-log info --json m/t | jq .rows) == "$(wc -l <stored)" && -n $(ls m/t/sealed) ]]
}

@test "two appenders, a sealer and a follower lose and repeat nothing through 45 kills" { survives_kills 45; }

# bats test_tags=release
@test "two appenders, a sealer and a follower lose and repeat nothing through 200 kills" { survives_kills 200; }
