#!/usr/bin/env bats
# Routine work on a log does not grow with its local segments, and a large log still shows its faults.
# A log is large above 4,096 segments. Each has one row here, five minutes after the one before.

load ../../lib/common

setup() {
	sc_setup
	export SC_SEAL_OPTIONS='--target 4K'
}

teardown() {
	umount -l memory 2>/dev/null || true
	sc_teardown
}

aged() {
	"$SC_BUILD/interop-bin/aged" "$1" "$2"
	sc-seal "$1"
}

segment() { printf 't/sealed/%020d-%020d.ndjson.zst' "$1" "${2:-$1}"; }

# cost COMMAND...: prints the calls on files and directories, and the page faults.
cost() {
	strace -f -qq -o calls -e trace=%file,getdents64 /usr/bin/time -o faults -f %R "$@" >/dev/null
	echo "$(wc -l <calls) $(grep -c getdents64 calls) $(<faults)"
}

measure() {
	cost sc-log append -q "$1" <<<1
	cost sc-seal "$1" --force --keep-rows $(($2 - 2)) --keep-local 1y --scrub none
	cost sc-log check "$1"
	cost sc-catchup "$1" --since 58min
}

# bats test_tags=release, asan:never
@test "routine work costs the same at 4,200 and 16,000 segments" {
	strace -o /dev/null /usr/bin/time true || skip 'needs strace and GNU time'
	aged a 4200
	aged b 16000
	measure a 4200 >small
	measure b 16000 >large
	paste small large
	paste small large | awk '$4 > $1 + 10 || $5 != $2 || $6 > $3 + 100 { exit 1 }'
}

@test "times, retention and compaction are exact in a large log" {
	aged t 4500
	for rows in 1 12 2000 4499 4500; do
		[[ $(sc-log read t --since $((5 * rows - 1))min --count 1) == "[$((4501 - rows)),"* ]]
	done
	# A dry run has the whole list.
	bytes=$(sc-seal t --json | jq .kept.file_bytes)
	for limit in --keep-rows=4499 --keep-rows=4435 --keep-local=$((5 * 4300 - 1))min --keep-local=$((bytes * 93 / 100))B; do
		sc-seal t "$limit" --json --dry-run | jq .kept >expected
		sc-seal t "$limit" --json | jq .kept | diff expected -
		[[ $(find t/sealed -type f | wc -l) == $(jq .segments expected) ]]
	done
	jq -e '.segments > 4096 and .segments < 4200' expected
	for row in {1..9}; do
		sc-log append -q t <<<"$row"
		sc-seal t --force
	done
	[[ -e $(segment 4501 4508) ]]
	sc-log verify t
}

@test "old files of a large log that are missing, put back, left over or truncated are noticed" {
	aged t 4200
	mv "$(segment 7)" saved
	for index in kept rebuilt; do
		[[ $index == kept ]] || rm t/index.mdb t/damage.json
		run ! sc-log check t
		[[ $output == *'offset 7 '* ]]
		run -65 sc-seal t --scrub none
	done
	mv saved "$(segment 7)"
	sc-seal t
	sc-log check t
	touch "$(segment 8 9)"
	sc-seal t
	[[ ! -e $(segment 8 9) ]]
	truncate -s 10 "$(segment 5)" "$(segment 4000)"
	run ! sc-log check t
	[[ $output == *'offset 4000 '* ]]
	run -65 sc-seal t --scrub 0.001s
	run ! sc-log check t
	[[ $output == *'offset 5,'* ]]
}

@test "retention does not act on a corrupt entry in the index of a large log" {
	aged t 4200
	python3 - <<-'END'
		import re, struct
		with open("t/index.mdb", "r+b") as index:
		    for entry in re.finditer(re.escape(struct.pack("4Q", 30, 30, 31, 1)), index.read()):
		        index.seek(entry.start() + 56)  # its size
		        index.write(struct.pack("Q", 1 << 40))
	END
	run -74 sc-seal t --keep-local 1G
	[[ $output == *"delete the log's index.mdb"* ]]
	rm t/index.mdb
	sc-seal t --keep-local 1G
	[[ -e $(segment 1) ]]
}

directory_has_settled() { (($(stat -c %Z t/sealed) + 2 <= EPOCHSECONDS)); }

@test "a reader without the index neither opens all segments nor lists them for each" {
	reader=(strace -f -qq -o calls -e trace=openat setpriv --reuid 4201 --regid 4201 --clear-groups)
	"${reader[@]}" true || skip 'needs strace, and root to switch users'
	umask 022
	chmod 755 .
	install -m 755 "$SC_BUILD/bin/sc-log" .
	aged t 4200
	wait_for directory_has_settled
	"${reader[@]}" ./sc-log read t --since 249min | cmp - <(sc-log read t --from 4151)
	(($(grep -c ndjson.zst calls) < 250))
	(($(grep -c 'sealed"' calls) < 10))
}

# bats test_tags=release
@test "a large log uploads its new segments, and an old one that the archive has lost" {
	mkdir memory
	mount -t tmpfs none memory 2>/dev/null || skip 'cannot mount'
	aged t 4100
	sc-seal t -A memory
	rm "memory/$(segment 2)"
	sc-log append -q t <<<1
	sc-seal t -A memory --force --ship --check-archive
	diff -r t/sealed memory/t/sealed
}

# bats test_tags=release
@test "a file that is deleted while a large log is being sealed is noticed" {
	strace -o /dev/null true || skip 'needs strace'
	aged t 4200
	sc-log append -q t <<<1
	start seal strace -f -o calls -P "$PWD/t/sealed/.seal.tmp" -e inject=fsync,fdatasync:signal=STOP:when=1 \
		sc-seal t --force --scrub none
	wait_for grep -qs 'stopped by SIGSTOP' calls
	rm "$(segment 7)"
	kill -CONT "$(awk '{ print $1; exit }' calls)"
	wait_for grep -q exited calls
	run -2 sc-log check t
	[[ $output == *'offset 7 '* ]]
}
