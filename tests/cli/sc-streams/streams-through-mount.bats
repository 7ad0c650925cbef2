# sc-streams ls, verify and import write no file of a store that they reach through a mount, and never mistake a change for damage.
#
# host is a local directory. bindfs shows it as remote, with locks and caches of its own, as another machine would have.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=asan:long

load ../../lib/common

setup() {
	sc_setup
	((EUID == 0)) || skip 'mounting needs root'
	command -v bindfs >/dev/null || skip 'bindfs is not installed'
	mkdir host remote bucket
	bindfs host remote 3>&- || skip 'cannot mount with FUSE'
}

teardown() {
	sc_teardown
	! mountpoint -q remote || umount -l remote
}

serve_store() { ready server sc-streams -q "$@" --listen 127.0.0.1:0; }

request() { # METHOD STREAM [CURL-OPTION]...
	curl -fsS -X "$1" -H 'Content-Type: text/plain' "${@:3}" "http://127.0.0.1:$port/v1/stream/$2"
}

# fill STREAM COUNT: a new stream with COUNT messages of 500 kB.
fill() {
	head -c 500000 /dev/urandom >message
	request PUT "$1"
	request POST "$1?n=[1-$2]" --data-binary @message
}

# start_load COUNT: that many appends of "x," to the stream s, in the background.
start_load() {
	start load curl -fsS -H 'Content-Type: text/plain' -d x, "http://127.0.0.1:$port/v1/stream/s?n=[1-$1]"
}

appended() { request GET s | tr -cd , | wc -c; }

describe_files() {
	find host -printf '%p %s %T@ %C@\n' | sort
	sha256sum host/st/*
}

# pause_reader N ARGUMENT...: start sc-streams as reader, and stop it in a transaction, before it reads its Nth long message.
pause_reader() {
	strace -o /dev/null true || skip 'cannot trace'
	: >calls
	ASAN_OPTIONS=detect_leaks=0 start reader \
		strace -D -o calls -e trace=mincore -e "inject=mincore:signal=STOP:when=$1" sc-streams "${@:2}"
	wait_for has calls 'stopped by SIGSTOP'
}

resume_reader() {
	stop reader CONT
	await reader
}

# Other data comes to lie in the pages of the stream s.
reuse_pages() {
	request DELETE s
	fill other 30
}

reader_reported_change() {
	cat reader.err
	[[ $ended -eq 75 && ! -s reader.out ]]
	has reader.err "it changed while it was read through a mount; run this on the machine of the store's server"
	run ! grep -E 'damage|checksum|backup' reader.err
}

# bats test_tags=asan:release
@test "ls, verify and import print what they do locally, and change no file" {
	serve_store host/st
	fill s 20
	stop server
	sc-streams ls host/st >listed
	sc-streams verify host/st >verified
	# A backup has neither lock file.
	for remove in '' 'host/st/streams.mdb-lock host/st/serving'; do
		# shellcheck disable=SC2086 # a list of files
		rm -rf bucket/* $remove
		describe_files >before
		prints listed sc-streams ls remote/st
		prints verified sc-streams verify remote/st
		prints verified sc-streams import remote/st --store "file://$PWD/bucket"
		prints before describe_files
		prints listed sc-streams ls "file://$PWD/bucket"
	done
}

# outcome DIRECTORY SUBCOMMAND: its output, without the times of messages, and any status other than 0.
outcome() {
	{ env -C "$1" sc-streams "$2" st || echo "status $?"; } 2>&1 | sed -E 's/ [0-9T:.-]+Z / /'
}

@test "a damaged or truncated copy has the same results as on a local disk, and is not lengthened" {
	serve_store host/st
	fill s 4
	stop server
	cp host/st/streams.mdb intact
	for harm in 'dd if=/dev/zero of=host/st/streams.mdb bs=100 seek=10000 count=1 conv=notrunc' \
		'truncate -s '{1000000,20000,100}' host/st/streams.mdb'; do
		cp intact host/st/streams.mdb
		$harm
		rm -rf local
		cp -a host local
		describe_files >before
		for subcommand in ls verify; do
			outcome local $subcommand >expected
			prints expected outcome remote $subcommand
		done
		has expected 'status 65'
		prints before describe_files
	done
}

# bats test_tags=asan:release
@test "a server loses no append while ls and verify read through a mount" {
	serve_store host/st
	request PUT s
	start_load 3000
	while running load; do
		for subcommand in ls verify; do
			run timeout "$SC_WAIT_S" sc-streams $subcommand remote/st
			[[ "$status $output" =~ ^(0 /v1/stream/s [0-9_]+ text/plain|0 1 streams .*: in order|75 .*changed while.*)$ ]]
		done
	done
	await load
	[[ $ended -eq 0 && $(appended) -eq 3000 ]]
}

# bats test_tags=release, asan:release
@test "beside a busy server on the same mount, every subcommand keeps its status" {
	serve_store remote/st --force-network-fs
	fill long 20
	request PUT s
	start_load 500
	while running load; do
		sc-streams ls remote/st
		sc-streams verify remote/st
	done
	await load
	[[ $ended -eq 0 && $(appended) -eq 500 ]]
	sc-streams trim remote/st /v1/stream/s "$(sc-streams ls remote/st /v1/stream/s | cut -d ' ' -f 2)"
	sc-streams seal remote/st /v1/stream/long
	run -75 sc-streams import remote/st --store "file://$PWD/bucket"
	[[ $output == *'already serving it'* ]]
}

commit_waits() { grep -q -- "-> OFDLCK.*:$(stat -c %i remote/st/streams.mdb) " /proc/locks; }

# bats test_tags=release, asan:release
@test "a long stream that is trimmed or deleted on the same mount during verify is no fault" {
	serve_store remote/st --force-network-fs
	for change in trim delete; do
		fill $change 30
		tail=$(sc-streams ls remote/st /v1/stream/$change | cut -d ' ' -f 2)
		pause_reader 1 verify remote/st
		case $change in
		trim) start change sc-streams trim remote/st /v1/stream/trim "$tail" ;;
		delete) start change curl -fsS -X DELETE "http://127.0.0.1:$port/v1/stream/delete" ;;
		esac
		wait_for commit_waits
		resume_reader
		[[ $ended -eq 0 && $(<reader.out) == *': in order' ]]
		await change
		((ended == 0))
	done
}

@test "verify exits with 75 if a server elsewhere reuses the pages that it reads" {
	serve_store host/st
	fill s 6
	pause_reader 1 verify remote/st
	reuse_pages
	resume_reader
	reader_reported_change
	stop server
	sc-streams verify remote/st
}

# bats test_tags=release, asan:release
@test "import exits with 75 if a server elsewhere changes the store, and can be repeated" {
	serve_store host/st
	fill s 1
	pause_reader 2 import remote/st --store "file://$PWD/bucket"
	reuse_pages
	resume_reader
	reader_reported_change
	run -75 sc-streams ls "file://$PWD/bucket"
	stop server
	sc-streams import remote/st --store "file://$PWD/bucket"
}

@test "a crash is reported as a change only if the store has changed" {
	! is_sanitized || skip 'the sanitizer reports crashes itself'
	ulimit -c 0
	serve_store host/st
	fill s 1
	for signal in SEGV BUS ABRT; do
		pause_reader 1 verify remote/st
		kill -$signal "$pid"
		resume_reader
		((ended == 128 + $(kill -l $signal)))

		pause_reader 1 verify remote/st
		request POST s -d x
		kill -$signal "$pid"
		resume_reader
		reader_reported_change
	done
}

# bats test_tags=asan:release
@test "on a local disk, verify keeps a reader's slot, and delays no commit" {
	serve_store host/st
	fill s 6
	pause_reader 1 verify host/st
	reuse_pages
	resume_reader
	[[ $ended -eq 0 && $(<reader.out) == *': in order' ]]
}
