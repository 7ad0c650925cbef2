#!/usr/bin/env bats
# A reader through a mount harms no writer, reports only real damage, and follows the log.
# mount-commands.bats tries every command, and fault/mount_readers.py a busy log.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common
load ../../lib/mounts

setup() { mounts_setup; }
teardown() { mounts_teardown; }

libsc_read=$SC_TESTS/cli/common/libsc_read.py

tracer=(env "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}detect_leaks=0" strace -f -qq -o trace)

traced() { "${tracer[@]}" "$@"; }

# The files, and with them the last commit, are an hour old.
age() { find "$1" -exec touch -d '1 hour ago' {} +; }

# --- Writers are not harmed

# The kernel writes the lock file of an appender on a mount back at any time.
stable_files() { host_files | grep -v '^host/t/index.mdb-lock '; }

# reads_beside WRITER READER: with the log at these paths, reads between the commits change nothing, and no row is lost.
reads_beside() {
	local n

	start_appender "$1"
	for n in {1..5}; do
		commit "$n"
		stable_files >before
		prints <(rows "$n" "$n") sc-log tail -n 1 "$2"
		stable_files | diff before -
	done
	commit 6
	finish_appender
	prints <(rows 1 6) sc-log read "$1"
	sc-log verify "$1"
}

beside_host() { # KIND [OPTION]...
	mount_host "$1" remote
	sc-log create "${@:2}" host/t
	reads_beside host/t remote/t
}

beside_mount() { # KIND READER
	mount_host "$1" remote
	mount_host "$1" second
	sc-log create --force-network-fs remote/t
	reads_beside remote/t "$2"
}

@test "reads through bindfs cost the host's appender no row" { beside_host bindfs; }
@test "reads through sshfs cost the host's appender no row" { beside_host sshfs; }
@test "a forced log is written on the host and read through bindfs" { beside_host bindfs --force-network-fs; }
# bats test_tags=release
@test "a forced log is written on the host and read through sshfs" { beside_host sshfs --force-network-fs; }
@test "a forced log is written through bindfs and read on the host" { beside_mount bindfs host/t; }
# bats test_tags=release
@test "a forced log is written through sshfs and read on the host" { beside_mount sshfs host/t; }
# bats test_tags=release
@test "a forced log is written through bindfs and read by a second client" { beside_mount bindfs second/t; }
@test "a forced log is written through sshfs and read by a second client" { beside_mount sshfs second/t; }

@test "a reader through a mount creates no index where there is none" {
	add host/t 1 3
	rm host/t/index.*
	host_files >before
	for kind in bindfs sshfs; do
		mount_host $kind $kind
		prints <(rows 1 3) sc-log read $kind/t
		unchanged before
	done
}

# on_vboxsf COMMAND...: statfs gives it the type of VirtualBox's shared folders.
on_vboxsf() { traced -e trace=statfs,fstatfs -e inject=statfs,fstatfs:poke_exit=@arg2=56426f7800000000 "$@"; }

@test "on a file system of an unknown type, forced appends work and a reader rebuilds nothing" {
	[[ $(on_vboxsf stat -f -c %t host) == 786f4256 ]] || skip 'strace cannot change the result of statfs'
	run -78 on_vboxsf sc-log append -q --create host/t </dev/null
	seq 3 | on_vboxsf sc-log append -q --create --force-network-fs host/t
	rm host/t/index.*
	host_files >before
	prints <(rows 1 3) on_vboxsf sc-log read host/t
	unchanged before
	prints <(rows 4 4) on_vboxsf sc-log append host/t <<<4
}

@test "overlayfs is local, so a reader rebuilds the index there" {
	mount_local tmpfs layers
	mkdir layers/{lower,upper,work}
	mount_local overlay merged -o "lowerdir=$PWD/layers/lower,upperdir=$PWD/layers/upper,workdir=$PWD/layers/work"
	add merged/t 1 3
	rm merged/t/index.*
	prints <(rows 1 3) sc-log read merged/t
	[[ -s merged/t/index.mdb && -s merged/t/index.state ]]
}

# publishes_once LOG: after the index was lost, the server still knows what a producer has stored.
publishes_once() {
	sc-log create --force-network-fs "$1"
	serve server --publish "$1"
	rows 1 3 | sc-pub -q --producer p "$url/t"
	stop server
	rm "$1"/index.*
	serve server --publish "$1"
	rows 1 5 | sc-pub -q --producer p "$url/t"
	run -0 sc-pub --last --producer p "$url/t"
	[[ $output == 5 ]]
	prints <(rows 1 5) sc-sub "$url/t" --from 1 --until-end
}

@test "sc-serve --publish accepts producers after a forced log on bindfs has lost its index" {
	mount_host bindfs remote
	publishes_once remote/t
}

# bats test_tags=release
@test "sc-serve --publish accepts producers after a forced log on sshfs has lost its index" {
	mount_host sshfs remote
	publishes_once remote/t
}

# bats test_tags=release
@test "sc-serve --publish accepts producers after a forced log on a local disk has lost its index" { publishes_once host/t; }

maps_index() { grep -q '/t/index\.mdb$' "/proc/$1/maps"; }

@test "a follower on the writers' own mount uses an index that appears later" {
	mount_host bindfs remote
	add remote/t 1 3 --force-network-fs
	rm remote/t/index.*
	start follower sc-log read -f remote/t
	follower=$pid
	wait_for lines follower.out 3
	start_appender remote/t
	commit 4
	wait_for lines follower.out 4
	wait_for maps_index "$follower"
	commit 5
	wait_for lines follower.out 5
	same <(rows 1 5) follower.out
}

@test "--resume-from finds the cursor through a mount after every row was trimmed" {
	start_feed text '{"n":41}' text '{"n":42}'
	for log in unsealed sealed; do
		sc-capture -q "$url/?c={cursor}" --count 2 --resume .n --log host/$log
		[[ $log != sealed ]] || sc-seal --force host/$log
		sc-log trim -q host/$log --before 3
		prints /dev/null sc-log read host/$log
	done
	host_files >before
	for kind in bindfs sshfs bindfs-ro; do
		mount_host $kind $kind
		for log in unsealed sealed; do
			start_feed text '{"n":43}'
			sc-capture -q "$url/?c={cursor}" --count 1 --resume .n --resume-from $kind/$log
			grep -xF 'asked /?c=42' feed.out
		done
	done
	unchanged before
}

@test "the host sees the progress and the failure of a named reader through a mount" {
	for kind in bindfs sshfs; do
		add host/$kind 1 3
		mount_host $kind $kind
		sc-log read $kind/$kind --name job --cursor $kind.cursor --exec true
		sc-log info --json host/$kind | jq -e '.consumers | map([.name, .finished_offset]) == [["job", 3]]'
		sc-log check host/$kind
		add host/$kind 4 4
		run -1 sc-log read $kind/$kind --name job --cursor $kind.cursor --exec false
		run -2 sc-log check host/$kind
		[[ $output == *job* ]]
	done
}

@test "the host's check reports the rows that --exec-skip sets aside through a mount" {
	for kind in bindfs sshfs; do
		add host/$kind 1 3
		mount_host $kind $kind
		run -1 sc-log read $kind/$kind --cursor $kind.cursor --exec 'grep -v 2' --exec-skip $kind.skipped
		same <(rows 2 2) $kind.skipped
		run -2 sc-log check host/$kind
		[[ $output == *'set rows aside'* ]]
	done
}

# --- Only real damage is reported

advises_no_repair() { # MESSAGE
	[[ $1 == *sc-serve* && $1 == *'-o dir_cache=no'* && $1 == *'sc-log verify'* ]] || return
	[[ $1 != *@(reindex|--scrub|--accept-loss|restore|repair)* ]]
}

read_with() { # READER LOG
	case $1 in
	read | verify | check) sc-log "$1" "$2" ;;
	tail) sc-log tail -n 100 "$2" ;;
	info) sc-log info --json "$2" ;;
	catchup) sc-catchup "$2" ;;
	sql) sc-sql "$2" --format rows 'SELECT litelink_offset, msg FROM log ORDER BY 1' ;;
	esac
}

readers() {
	echo read tail info verify catchup
	[[ ! -f ${SC_DUCKDB:-} ]] || echo sql
}

# shows_rows READER COUNT: $output is what READER prints for an intact log with that many rows.
shows_rows() {
	case $1 in
	info) jq -e ".first == 1 and .last == $2 and .rows == $2 and .problems == []" <<<"$output" ;;
	verify) [[ $output == *" 1-$2 $2 rows "* ]] ;;
	*) [[ $output == "$(rows 1 "$2")" ]] ;;
	esac
}

# After a first read, the host seals the journal that the mount has cached. Each reader has a log of its own.
read_after_seal() { # KIND
	local reader

	mount_host "$1" remote
	for reader in $(readers); do
		add "host/$reader" 1 5
		sc-seal --force "host/$reader"
		add "host/$reader" 6 10
		ls -lR "remote/$reader" >/dev/null
		run -0 --separate-stderr read_with "$reader" "remote/$reader"
		shows_rows "$reader" 10
		add "host/$reader" 11 15
		sc-seal --force "host/$reader"
		host_files >before
		run --separate-stderr read_with "$reader" "remote/$reader"
		echo "$reader: status $status: $stderr"
		if [[ $status == 75 && $1 == sshfs?(-ro) ]]; then
			advises_no_repair "$stderr"
			[[ $(rows 1 15) == "$output"* ]]
		else
			[[ $status == 0 && -z $stderr ]]
			shows_rows "$reader" 15 || shows_rows "$reader" 10
		fi
		unchanged before
	done
}

@test "after a seal, the old listing of sshfs gives a true prefix or status 75" { read_after_seal sshfs; }
# bats test_tags=release
@test "after a seal, the old listing of a read-only sshfs gives a true prefix or status 75" { read_after_seal sshfs-ro; }
# bats test_tags=release
@test "after a seal, sshfs with dir_cache=no gives the rows" { read_after_seal sshfs-uncached; }
@test "after a seal, bindfs gives the rows" { read_after_seal bindfs; }
# bats test_tags=release
@test "after a seal, a read-only bindfs gives the rows" { read_after_seal bindfs-ro; }

@test "each way out of an old listing gives all rows: dir_cache=no, sc-serve, and verify on the host" {
	mount_host sshfs cached
	mount_host sshfs uncached -o dir_cache=no
	add host/t 1 5
	sc-seal --force host/t
	add host/t 6 10
	prints <(rows 1 10) sc-log read cached/t
	prints <(rows 1 10) sc-log read uncached/t
	add host/t 11 15
	sc-seal --force host/t
	run --separate-stderr sc-log read cached/t
	[[ $status == @(0|75) ]]

	prints <(rows 1 15) sc-log read uncached/t
	serve server host/t
	prints <(rows 1 15) sc-sub "$url/t" --from 1 --until-end
	run -0 sc-log verify host/t
	shows_rows verify 15
	sc-log check host/t
}

lacks_file() { # KIND...
	for first in 1 6 11; do
		add host/t $first $((first + 4))
		sc-seal --force host/t
	done
	add host/t 16 20
	rm host/t/sealed/*06-*
	host_files >before
	for kind in "$@"; do
		mount_host "$kind" "$kind"
		for reader in $(readers); do
			[[ $reader != info ]] || continue # it need not open a segment
			echo "$reader through $kind"
			run -75 --separate-stderr read_with "$reader" "$kind/t"
			advises_no_repair "$stderr"
			[[ $(rows 1 5) == "$output"* ]]
		done
	done
	unchanged before
	run -65 sc-log verify host/t
}

@test "a file that a live log lacks gives status 75 through a mount, and the advised verify finds the damage" { lacks_file sshfs; }

# bats test_tags=release
@test "so it does through bindfs and read-only mounts" { lacks_file bindfs bindfs-ro sshfs-ro; }

# The journal is always one commit ahead of index.state, as it is during each sync. The reader is suspended at its first pause.
# waits_for_record AGE: index.state is that old, and the reader finds later commits in the journal.
waits_for_record() {
	local pauses=clock_nanosleep,nanosleep

	for n in 1 2 3; do
		add host/t $n $n
		cp host/t/index.state state$n
	done
	cp state1 host/t/index.state
	touch -d "-$1" host/t/index.state
	mount_host bindfs remote
	start reader "${tracer[@]}" -D -e trace=$pauses -e inject=$pauses:signal=STOP:when=1 sc-log read remote/t
	wait_for suspended_or_ended reader
	cp state2 host/t/index.state
	stop reader CONT
	await reader
	[[ $ended == 0 ]]
	[[ $(<reader.out) == @("$(rows 1 1)"|"$(rows 1 2)") ]]
}

@test "a reader through a mount prints no commit that a busy appender has yet to sync" { waits_for_record 0sec; }
@test "nor one that a slow feed's appender has yet to sync" { waits_for_record 1hour; }

suspended_or_ended() { has trace 'stopped by SIGSTOP' || ! running "$1"; }

# rsync_with_old_record [COMMAND]...: host/t gets its index.state at row 3, and after COMMAND its other files at row 9.
rsync_with_old_record() {
	add t 1 3
	rsync -a t host/
	add t 4 6
	"${@:-:}"
	add t 7 9
	rsync -aI --delete --exclude index.state t host/
}

has_all_rows_of_copy() {
	local kind

	host_files >before
	for kind in bindfs sshfs-ro; do
		mount_host $kind $kind
		prints <(rows 1 9) sc-log read $kind/t
		prints <(rows 9 9) sc-log tail -n 1 $kind/t
		sc-log restore -q $kind.restored/t --backup $kind/t
		prints <(rows 1 9) sc-log read $kind.restored/t
	done
	unchanged before
}

@test "damage just after an older record does not pass for the end of a copy" {
	add t 1 3
	cp t/index.state old
	for n in 4 5 6; do add t $n $n; done
	cp -r t host/
	cp old host/t/index.state
	sed -i 's/\[4,4\]/[4,X]/' host/t/journal/*
	mount_host bindfs remote
	run -75 --separate-stderr sc-log read remote/t
	[[ $output == "$(rows 1 3)" ]]
}

@test "an index that was built through a mount hides no row, once the log cannot be written there" {
	mount_host bindfs remote
	# Only the readers of earlier releases could leave such an index in a log that is not forced.
	add remote/t 1 3 --force-network-fs
	jq 'del(.checksum) | .settings.network_ok = false' host/t/log.json >unforced
	cat unforced >host/t/log.json
	cp -a host/t t
	add t 4 6
	rsync -aI t/journal/ host/t/journal/
	prints <(rows 1 6) sc-log read remote/t
}

@test "a new rsync copy whose index.state is older than its journal is read and restored whole" {
	rsync_with_old_record
	has_all_rows_of_copy
}

# bats test_tags=release
@test "an old rsync copy whose index.state is older than its journal is read and restored whole" {
	rsync_with_old_record
	age host/t
	has_all_rows_of_copy
}

@test "an rsync copy whose index.state is older than a seal is read and restored whole" {
	rsync_with_old_record sc-seal --force t
	has_all_rows_of_copy
}

# bats test_tags=release
@test "an rsync copy whose index.state lacks a single commit is read and restored whole" {
	add t 1 8
	rsync -a t host/
	add t 9 9
	rsync -aI --exclude index.state t host/
	has_all_rows_of_copy
}

# The log t, which ended long ago: three segments, and three commits in its journal, each of 1,000 rows.
finished_log() {
	local first

	for first in 1 1001 2001 3001 4001 5001; do
		seq $first $((first + 999)) | sed 's/.*/[&,1700000000000000,&]/' | append_whole -q --create --mirror t
		((first > 3000)) || sc-seal --force t
	done
	age t
}

copy_with() { # cp|backup DESTINATION
	if [[ $1 == cp ]]; then cp -a t "$2"; else sc-log backup -q t "$2"; fi
}

overwrite() { printf X | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; } # FILE BYTE

damage() { # LOG HOW
	local journal=$1/journal/00000000000000003001.journal

	case $2 in
	segment) overwrite "$1"/sealed/*1001-* 40 ;;
	no-segment) rm "$1"/sealed/*1001-* ;;
	no-journal) rm "$journal" ;;
	row-*) overwrite "$journal" "$(grep -abo "\[${2#row-}," "$journal" | cut -d: -f1)" ;;
	esac
}

# COPY DAMAGE, the rows that read prints, and the statuses of read, verify and check. check verifies no segment, and a backup
# has no index.state to show where its journal ended.
damaged_copies='cp segment 1000 65 65 0
cp no-segment 1000 65 65 2
cp row-4500 4000 65 65 2
cp row-5500 5000 65 65 2
cp no-journal 3000 65 65 2
backup segment 1000 65 65 0
backup no-segment 1000 65 65 2
backup row-4500 4000 65 65 2
backup no-journal 0 65 65 3'

# Each command has its own copy, so that none learns of the damage from another.
reports_damage() { # KIND
	local how what reader copy statuses

	finished_log
	mount_host "$1" remote
	while read -r how what _; do
		statuses=
		for reader in read verify check; do
			copy=$how-$what-$reader
			copy_with "$how" "host/$copy"
			damage "host/$copy" "$what"
			[[ $how != cp ]] || age "host/$copy"
			status=0
			sc-log $reader "remote/$copy" >$reader.out 2>>errors || status=$?
			statuses+=" $status"
		done
		same <(rows 1 "$(wc -l <read.out)") read.out
		echo "$how $what $(wc -l <read.out)$statuses" >>results
	done <<<"$damaged_copies"
	diff - results <<<"$damaged_copies"
}

@test "real damage in a finished copy keeps its status through bindfs" { reports_damage bindfs; }
# bats test_tags=release
@test "real damage in a finished copy keeps its status through sshfs" { reports_damage sshfs; }

copies_agree() { # KIND...
	finished_log
	cp -a t host/copy
	cp -r t host/touched
	rsync -a --exclude 'index.*' t/ host/unindexed
	sc-log backup -q t host/backup
	results t >expected
	for kind in "$@"; do
		mount_host "$kind" "$kind"
		for copy in copy touched unindexed backup; do
			echo "$kind/$copy"
			prints expected results "$kind/$copy"
			sc-log restore -q "restored/$kind-$copy" --backup "$kind/$copy"
			prints <(rows 1 6000) sc-log read "restored/$kind-$copy"
		done
	done
}

@test "a finished copy or backup gives the results of its log through sshfs" { copies_agree sshfs; }

# bats test_tags=release
@test "so it does through bindfs and a read-only sshfs" { copies_agree bindfs sshfs-ro; }

results() { # LOG
	sc-log read --times "$1" | md5sum
	sc-log read --from 1999 --to 2002 "$1" &&
		sc-log tail -n 3 "$1" &&
		sc-log verify "$1" &&
		sc-catchup "$1" --reverse --count 2 &&
		sc-log info --json "$1" >info.json &&
		jq '{stream_id, first, last, next, rows, bytes, first_us, last_us, segments, sealed_rows, health, problems}' info.json &&
		sc-log check --json "$1" >check.json &&
		jq '{status, rows, failed}' check.json
}

many_segments() { # LOG; sets segments to their number
	add "$1" 1 15000 --journal-size 4K --batch-rows 500
	sc-seal --force --target 4K "$1"
	add "$1" 15001 15010
	segments=$(find "$1/sealed" -name '*.zst' | wc -l)
	((segments >= 25))
}

# opens_at_most COUNT COMMAND...: it succeeds, and opens segments no more often.
opens_at_most() {
	local opens

	traced -e trace=open,openat,openat2 "${@:2}" >/dev/null
	grep -q log.json trace
	opens=$(grep -c '\.ndjson\.zst"' trace) || :
	echo "${*:2}: $opens opens of $segments segments"
	((opens <= $1))
}

# The first and the last segment may be opened again, for the times of their rows.
@test "through a mount, tail opens no segment of a live log, and info and check open each once" {
	many_segments host/t
	mount_host sshfs remote
	opens_at_most 0 sc-log tail -n 5 remote/t
	opens_at_most $((segments + 2)) sc-log info remote/t
	opens_at_most $((segments + 2)) sc-log check remote/t
}

# bats test_tags=release
@test "through a mount, tail, info and check open each segment of a copy or a backup once" {
	many_segments t
	age t
	mount_host sshfs remote
	for how in cp backup; do
		copy_with $how host/$how
		for reader in tail info check; do
			opens_at_most $((segments + 2)) sc-log $reader remote/$how
		done
	done
}

# --- Followers

# start_followers LOG: one of each kind, each printing to NAME.out. Sets followers to their names.
start_followers() {
	followers=(read tail subscriber long-poll sse)
	start read sc-log read -f "$1"
	start tail sc-log tail -f "$1"
	serve server "$1"
	start subscriber sc-sub "$url/t" --from 1 --retry 0
	ready streams sc-streams --listen 127.0.0.1:0 --long-poll 1h --sse 1h --log "t=$1" store
	start long-poll sc-sub "http://127.0.0.1:$port/v1/stream/t" --from earliest --live long-poll --retry 0
	start sse sc-sub "http://127.0.0.1:$port/v1/stream/t" --from earliest --live sse --retry 0
	is_sanitized && return # libsc would need the sanitizer's runtime
	followers+=(libsc-wait libsc-poll)
	start libsc-wait "$libsc_read" wait "$1"
	start libsc-poll "$libsc_read" poll "$1"
}

reached_or_ended() { lines "$1.out" "$2" || ! running "$1"; } # NAME COUNT

# all_print COUNT [NAME]...: the followers print exactly the rows up to COUNT.
all_print() {
	local name names=("${@:2}")

	[[ $# -gt 1 ]] || names=("${followers[@]}")
	for name in "${names[@]}"; do
		wait_for reached_or_ended "$name" "$1" && same <(rows 1 "$1") "$name.out" && continue
		echo "$name printed $(wc -l <"$name.out") of $1 rows"
		tail -n 3 "$name.err" server.err streams.err
		return 1
	done
}

# One row lands in the zeros that the mount has cached, and many extend the journal beyond its cached size.
follows() { # KIND [OPTION]...
	local index

	add host/t 1 3
	index=$(stat -c %i host/t/index.mdb)
	mount_host "$1" remote "${@:2}"
	start_followers remote/t
	all_print 3
	add host/t 4 4
	all_print 4
	add host/t 5 20000
	all_print 20000
	add host/t 20001 20001
	all_print 20001

	sc-seal --force host/t
	add host/t 20002 20005
	if [[ $1 == sshfs* ]]; then
		continues_or_gives_up read 20005
		continues_or_gives_up tail 20005
	else
		all_print 20005
	fi
	[[ $(stat -c %i host/t/index.mdb) == "$index" ]]
	sc-log check host/t
}

continues_or_gives_up() { # NAME COUNT
	wait_for reached_or_ended "$1" "$2"
	same <(rows 1 "$(wc -l <"$1.out")") "$1.out"
	lines "$1.out" "$2" && return
	await "$1"
	cat "$1.err"
	[[ $ended == 75 ]]
	advises_no_repair "$(<"$1.err")"
}

@test "every kind of follower gets new rows through bindfs" { follows bindfs; }
# bats test_tags=release
@test "every kind of follower gets new rows through a read-only bindfs" { follows bindfs-ro; }
# bats test_tags=release
@test "every kind of follower gets new rows through sshfs" { follows sshfs; }
# bats test_tags=release
@test "every kind of follower gets new rows through a read-only sshfs" { follows sshfs-ro; }
# bats test_tags=release
@test "every kind of follower gets new rows through sshfs with dir_cache=no" { follows sshfs-uncached; }

@test "no follower waits for the cache of sshfs to expire" {
	follows sshfs -o dcache_timeout=3600,attr_timeout=3600,entry_timeout=3600
}

@test "every kind of follower continues in new journals through bindfs" {
	add host/t 1 3 --journal-size 4K
	mount_host bindfs remote
	start_followers remote/t
	all_print 3
	add host/t 4 5000 --batch-rows 100
	all_print 5000
	(($(find host/t/journal -name '*.journal' | wc -l) > 5))
}

remove_log() { rm -r "$1"; }

replace_log() {
	add host/other 1 9
	mv "$1" "$1.old"
	mv host/other "$1"
}

ends_followers() { # FUNCTION
	local kind name names=()

	add host/t 1 3
	for kind in bindfs bindfs-ro sshfs sshfs-ro; do
		mount_host $kind $kind
		names+=("$kind.read" "$kind.tail")
		start $kind.read sc-log read -f $kind/t
		start $kind.tail sc-log tail -f $kind/t
		is_sanitized && continue
		names+=("$kind.libsc")
		start $kind.libsc "$libsc_read" poll $kind/t
	done
	all_print 3 "${names[@]}"
	"$1" host/t
	for name in "${names[@]}"; do
		await "$name"
		echo "$name: status $ended: $(<"$name.err")"
		[[ $name:$ended == @(*.libsc:1|*.read:66|*.tail:66) ]]
		same <(rows 1 3) "$name.out"
	done
}

@test "a log that is removed ends its followers through every mount" { ends_followers remove_log; }
# bats test_tags=release
@test "a log that is replaced ends its followers through every mount" { ends_followers replace_log; }
