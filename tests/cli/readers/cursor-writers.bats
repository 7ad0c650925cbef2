#!/usr/bin/env bats
# A reader with a cursor, piped straight into one of sc's writers, passes no row that is not stored, and needs few commits.
# SC_ROUNDS is the number of kills of each writer and server.
# run: large SC_ROUNDS=100
# shellcheck disable=SC2154,SC2086 # bats and common.bash set the variables; a reader is a list of words

load ../../lib/common

setup() {
	sc_setup
	sc-log create src
	sc-log create copy
}
teardown() {
	[[ -z ${sc_pids[job]-} ]] || kill_group "${sc_pids[job]}"
	sc_teardown
}

rows() { seq "$1" "$2" | sed 's/.*/{"n":&}/'; }
add() { rows "$1" "$2" | sc-log append -q src; }
copy_has() { [[ $(sc-log read copy | wc -l) -ge $1 ]]; }
syncs() { grep -c 'fdatasync(' trace; }
traced() { ASAN_OPTIONS=detect_leaks=0 strace -f --seccomp-bpf -e fdatasync -o trace "$@"; }

# The messages go through a pipe, which has no limit of size.
limited() { # BLOCKS COMMAND...
	(
		ulimit -f "$1"
		exec "${@:2}"
	) 2>&1 | cat >&2
}

kills() { python3 "$SC_TESTS/cli/readers/writer_kills.py" "${SC_ROUNDS:-6}" "$@"; }

@test "no row is lost when the appender is killed" {
	kills append
}

@test "no row is lost when sc-pub or sc-serve is killed" {
	kills sc-serve
}

# bats test_tags=release
@test "no row is lost when sc-pub or sc-streams is killed" {
	kills sc-streams
}

@test "a failed write leaves the cursor at or before the stored rows, with each reader" {
	add 1 120000
	serve server --max-replay 120000 src
	for reader in 'sc-log read src' 'sc-catchup src' "sc-sub -q $url/src --start earliest --until-end"; do
		rm -rf c copy
		sc-log create --journal-size 64MiB copy
		$reader --cursor c | limited 1500 sc-log append -q --source src copy
		stored=$(sc-log source copy src)
		echo "$reader: the cursor holds $(<c), and $stored rows are stored"
		((stored > 0 && stored < 120000 && $(<c) <= stored))
		$reader --cursor c | sc-log append -q --source src copy
		prints <(rows 1 120000) sc-log read -p copy
	done
}

# bats test_tags=release
@test "so it does at the last row of a run, and the next run repeats nothing" {
	add 1 1
	run -79 bash -c 'sc-log read src --cursor c | sc-log append -q --pairs --if-next 9 copy'
	[[ $(<c) == 0 ]]
	for _ in 1 2; do
		sc-log read src --cursor c | sc-log append -q --pairs copy
	done
	[[ $(<c) == 1 && $(sc-log read copy) == '[1,{"n":1}]' ]]
}

@test "a writer that fails does not advise omitting lines, which the cursor does" {
	printf '%s\n' 1 2 '"longer than the limit"' | sc-log append -q src
	sc-log create --max-message 10 small
	serve server --publish small
	for writer in 'sc-log append -q --pairs small' "sc-pub -q --pairs $url/small"; do
		run ! bash -c "sc-log read src | $writer"
		[[ $output == *'omit them'* ]]
		rm -f c
		run ! bash -c "sc-log read src --cursor c | $writer"
		[[ $output != *'omit them'* && $(<c) == 2 ]]
	done
}

@test "a server that hangs and then dies leaves the cursor before the rows that it lacks" {
	add 1 1
	serve server --publish copy
	mkfifo pub.in
	start pub sc-pub -q --pairs --retry 0 "$url/copy"
	start reader sh -c 'exec sc-log read -f src --cursor c >pub.in'
	wait_for copy_has 1
	stop server STOP
	add 2 5000
	wait_for grep -qx "[1-9][0-9]*" c
	stop server KILL
	await pub
	await reader
	[[ $(<c) == 1 ]]
}

@test "a backlog takes under one sync for each 32 KiB, also after a second reader, and with long rows" {
	add 1 60000
	awk 'BEGIN { for (n = 1; n <= 100; n++) printf "\"%010000d\"\n", n }' | sc-log append -q --create long
	{
		sc-log read src --cursor c
		sc-log read long --cursor d
	} | traced sc-log append -q --pairs copy
	prints <(sc-log read -p src && sc-log read -p long) sc-log read -p copy
	echo "$(syncs) syncs"
	(($(syncs) * 32768 < $(sc-log read copy | wc -c)))
}

# bats test_tags=release
@test "so it does if the reader runs as another user" {
	[[ $EUID -eq 0 ]] || skip 'needs root'
	add 1 60000
	chmod a+x "$BATS_RUN_TMPDIR" .. .
	mkdir -m 777 shared
	cp "$SC_BUILD/bin/sc-log" shared/
	setpriv --reuid 65534 --regid 65534 --clear-groups shared/sc-log read src --cursor shared/c |
		traced sc-log append -q --pairs copy
	[[ $(<shared/c) == 60000 ]]
	(($(syncs) * 32768 < $(sc-log read copy | wc -c)))
}

@test "--commit-interval does not hold back a reader with a cursor" {
	add 1 300000 # over 20 pieces, so waiting after each would exceed the limit
	sc-log read src --cursor c | timeout 90 sc-log append -q --pairs --commit-interval 5s copy
	prints <(rows 1 300000) sc-log read -p copy
}

@test "a script gets pieces of a page, however fast it reads, and no empty line" {
	add 1 30000
	sc-log read src --cursor c | python3 -c 'import os, sys
while piece := os.read(0, 1 << 20):
    assert len(piece) <= 4096, len(piece)
    sys.stdout.buffer.write(piece)' >got
	same got <(sc-log read src)
}

@test "a pipe of one page from another program is no error" {
	small() { python3 -c 'import fcntl, os; fcntl.fcntl(1, fcntl.F_SETPIPE_SZ, 4096); os.execvp("seq", ["seq", "20000"])'; }

	serve server --publish copy
	small | sc-log append -q copy
	small | sc-pub -q "$url/copy"
	prints <(seq 20000 && seq 20000) sc-log read -p copy
}

cursor_is() { [[ -e c && $(<c) == "$1" ]]; }

# follow READER WRITER: starts that pipeline, in a process group of its own.
follow() { start job setsid bash -c "trap : TERM; $1 --cursor c | $2"; }

@test "a following pipe that is stopped in a pause repeats no row" {
	serve server --publish src copy
	total=0
	for job in "sc-log read -f src|sc-log append -q copy" "sc-sub -q $url/src --start earliest|sc-pub -q $url/copy"; do
		add $((total + 1)) $((total += 5))
		follow "${job%|*}" "${job#*|}"
		wait_for cursor_is $total
		kill -TERM -- "-$pid"
		await job
	done
	prints <(rows 1 10) sc-log read -p copy
}

@test "in a pause, the cursor also passes the rows that the reader drops" {
	add 1 1
	follow "sc-log read -f src --where '.n == 1'" 'sc-log append -q copy'
	wait_for cursor_is 1
	add 2 3
	wait_for cursor_is 3
}

@test "the empty line of a pause does not count in a writer's line numbers" {
	sc-log create --max-message 10 small
	serve server --publish small
	for writer in 'sc-log append -q small' "sc-pub -q $url/small"; do
		rm -rf c src
		seq 2 | sc-log append -q --create src
		follow 'sc-log read -f src' "$writer"
		wait_for cursor_is 2
		sc-log append -q src <<<'"longer than the limit"'
		await job
		grep "line '\?3\b" job.err
		cursor_is 2
	done
}

@test "nor does it count for sc-pub --numbered, but another program's empty line does" {
	add 1 2
	serve server --publish copy
	follow 'sc-log read -f -p src' "sc-pub -q -P p --numbered $url/copy"
	wait_for cursor_is 2
	add 3 3
	wait_for copy_has 3
	[[ $(sc-pub --last -P p "$url/copy") == 3 ]]

	python3 -c 'import fcntl, os, termios, time
fcntl.fcntl(1, fcntl.F_SETPIPE_SZ, 4096)
for line in b"\n", b"1\n", b"\n", b"2\n":
    os.write(1, line)
    while fcntl.ioctl(1, termios.FIONREAD, bytes(4)) != bytes(4): time.sleep(0.01)' | sc-pub -q -P other --numbered "$url/copy"
	[[ $(sc-pub --last -P other "$url/copy") == 4 ]]
}

@test "the newline that ends a long row is not taken for that line" {
	for bytes in 4097 8193 262145; do # of the line, whose last byte is then sent alone
		printf '"%0*d"\n' $((bytes - 7)) 0 | sc-log append -q src
		sc-log read src --cursor c | sc-log append -q copy
	done
	prints <(sc-log read src) sc-log read copy
}

@test "a script gets no empty line in a pause" {
	add 1 2
	follow 'sc-log read -f src' cat
	wait_for cursor_is 1
	add 3 3
	wait_for cursor_is 2
	same job.out <(sc-log read src)
}

@test "a writer that lacks --pairs after a filter says that the cursor may have moved, and the advice works" {
	add 1 3
	serve server --publish copy
	for writer in 'sc-log append -q copy' "sc-pub -q $url/copy"; do
		echo 0 >c
		run -64 bash -c "sc-log read src --cursor c | tac | tac | $writer"
		[[ $output == *'add --pairs'*"a reader's cursor may have moved"*'before this line' ]]
		cursor_is 3
		echo 0 >c
		sc-log read src --cursor c | cat | $writer --pairs
	done
	prints <(rows 1 3 && rows 1 3) sc-log read -p copy

	run -64 bash -c 'sc-log read src --times --cursor direct | sc-log append copy'
	[[ $output != *'may have moved'* && $(<direct) == 0 ]]
}

@test "a job that piped a cursor into sc-pub continues as a producer, with --after" {
	serve server --publish src copy
	add 1 3
	sc-sub -q --until-end --start earliest --cursor c "$url/src" | sc-pub -q "$url/copy"
	for n in 4 5; do
		add $n $n
		last=$(sc-pub --last --producer p "$url/copy")
		sc-sub -q --until-end --after $((last ? last : $(cat c))) "$url/src" | sc-pub -q --producer p "$url/copy"
	done
	prints <(rows 1 5) sc-log read -p copy
}
