#!/usr/bin/env bats
# The table of a log's files (lib/log/layout.c) is complete, and true of each state file that is damaged.
# shellcheck disable=SC2154,SC2053 # the helpers set variables; the table's names are patterns

load ../../lib/common
load ../../interop/clock
load ../../lib/capture
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

layout() { "$SC_BUILD/interop-bin/layout"; }

# classify DIRECTORY: prints each file with its flags and class, or with "unlisted".
classify() {
	layout | python3 -c 'import fnmatch, pathlib, sys
table, top = [line.split() for line in sys.stdin], pathlib.Path(sys.argv[1])
for name in sorted(str(path.relative_to(top)) for path in top.rglob("*") if path.is_file()):
    print(name, *next((row[1:] for row in table if fnmatch.fnmatch(name, row[0])), ["---", "unlisted"]))' "$1"
}

record() { capture -q --sequence . --log t -n 1; }

# A healthy log on which every kind of job has run, with an accepted loss of the rows 11 to 20.
busy_log() {
	local steps=()

	for _ in {1..40}; do steps+=(text 1 next); done
	feed "${steps[@]}" text 1
	add 1 10
	add 11 20
	add 21 30
	record
	flip "$(segment t 11)"
	flip "$(segment A/t 11)"
	run -65 sc-log verify t
	run sc-seal t --archive A --force --scrub 0 --accept-loss
	sc-seal t --archive A --scrub 0
	sc-log read t -c cursor --start 30 --name job >/dev/null
	sc-log check t
}

invert() { flip "$1" $(($(stat -c %s "$1") > 20 ? 20 : 2)); }
empty() { : >"$1"; }

follow_check() { # FILE
	case $output in
	*--take-over*) sc-seal t --archive A --take-over ;;
	*"damage.json is damaged; run: sc-seal $PWD/t --scrub 0"*) # the loss may have to be accepted again
		run sc-seal t --scrub 0
		[[ $output != *--accept-loss ]] || run sc-seal t --accept-loss
		;;
	*"$1"*) eval "$(grep -oE "(sc-seal $PWD/t( --scrub 0)?|rm $PWD/t/[^ ;]*)" <<<"$output" | head -n 1)" ;;
	*) false ;;
	esac
}

# harm_each COMMAND: applies it to each file in turn. Rows and the index have tests of their own.
harm_each() {
	local file flags class reported count=0

	busy_log
	tee t/.status/{maintenance,set-aside} <t/.status/capture >/dev/null # a healthy log lacks these
	classify t | grep -vE '^(journal/|sealed/|index.mdb)| unused$' >files
	mkdir saved
	cp -a t A saved
	while read -r -u 5 file flags class; do
		echo "$1 $file"
		rm -r t A
		cp -a saved/* .
		[[ $file == .status/maintenance ]] || rm t/.status/maintenance
		[[ $file == .status/set-aside ]] || rm t/.status/set-aside
		"$1" "t/$file"
		case $1:$flags:$class:$file in
		rm:*:log.json | rm:*:archive.json | rm:*:damage.json) continue ;; # see the next case
		*:rebuilt:* | rm:* | empty:-* | empty:*:kept:*) reported=false ;;
		*) reported=true ;;
		esac
		run sc-log check t
		echo "$output"
		equal "$( ((status >= 2)) && echo true || echo false)" $reported
		[[ $file == .status/capture ]] || record # that one it would replace
		! $reported || follow_check "$file"
		sc-seal t --archive A --force
		sc-log check t
		sc-log read t --from 21 --to 30 --payload | cmp - <(seq 21 30)
		count=$((count + 1))
	done 5<files
	((count >= 14))
}

@test "a changed byte is reported with a way out, and stops no capture" { harm_each invert; }

# bats test_tags=release
@test "so is an empty file, unless a power cut could have left it" { harm_each empty; }

# bats test_tags=release
@test "a removed file gives no false alarm" { harm_each rm; }

@test "the removal of a record that guards rows is noticed" {
	busy_log
	rm t/log.json
	run -3 sc-log check t
	sc-seal t --scrub 0
	mv t/archive.json .
	run -77 sc-seal t --archive A
	mv archive.json t
	rm t/damage.json
	run sc-seal t --scrub 0
	jq -e '.local + .accepted | index([[11, 21]])' t/damage.json
}

@test "the table has every file that the programs create, and says which are copied" {
	busy_log
	echo '{"time":"2026-01-01T00:00:00Z","reason":"x","message":1}' >t/refused.jsonl
	run -1 sc-log read t -c other --start 30 --exec false --exec-skip skipped
	serve server t --maintain --archive A --ship
	sc-sub "$url/t" -c remote --start 30 --name remote --until-end
	wait_for test -e A/t/refused.json
	classify t >files
	stop server
	sc-log backup t bk/t
	while read -r file flags _; do
		[[ $flags != ?B? ]] || ls "bk/t/$file"
		[[ $flags != ?-? || $file == .spare.* || ! -e bk/t/$file ]]
		[[ $flags != ??A || $file == journal/* || $file == refused* ]] || ls "A/t/$file"
	done <files
	echo '{"n":1}' | sc-log append -q --create u
	[[ ! -f ${SC_DUCKDB:-} ]] || sc-seal u --force --table --archive A
	sc-log restore -q new/t --archive A --partial
	mkdir bucket r
	if [[ -f ${SC_SLATEDB:-} ]]; then
		echo 1 | sc-log append -q --create r --store "file://$PWD/bucket"
		sc-seal r --force --archive A
		sc-log replicate r --once --store "file://$PWD/bucket"
	fi
	touch t/stranger
	for log in t bk/t new/t u r; do classify $log; done >>files
	equal "$(grep unlisted files)" 'stranger --- unlisted'
}

# bats test_tags=release
@test "a damaged record of a table or of a shared archive is reported" {
	[[ -f ${SC_DUCKDB:-} && -f ${SC_SLATEDB:-} ]] || skip "DuckDB or SlateDB is missing"
	mkdir bucket
	set -- t --store "file://$PWD/bucket"
	echo '{"n":1}' | sc-log append -q --create "$@"
	sc-seal t --force --table --archive A
	for harm in invert empty; do
		$harm t/replica.state
		fails_check max-lag
		sc-log replicate --once "$@"
		$harm t/table.json
		run -2 sc-log check t
		follow_check table.json
		$harm t/archive-shared.json
		run -3 sc-log check t
		rm t/archive-shared.json
		sc-log replicate --once "$@"
		sc-log check t
	done
}

# bats test_tags=release
@test "a restored log that has built no table yet gets its settings from the archive again" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "DuckDB is missing"
	echo '{"n":1}' | sc-log append -q --create t
	sc-seal t --force --table --archive A
	build=$(jq .build t/table.json)
	for harm in invert rm; do
		rm -r t
		sc-log restore t --archive A
		$harm t/table.json
		run -0 sc-seal t --scrub 0
		[[ $output == *'repaired table.json'* ]]
		equal "$(jq .build t/table.json)" "$build"
		sc-log check t
	done
	sc-seal t --drop-table
	sc-seal t --scrub 0
	[[ ! -e t/table.json ]]
}

@test "a damaged outage without a copy stays until it is given up, but a torn one is no damage" {
	feed text 1
	record
	printf '{"kind":"gap","beg\0\0\0' >>t/outages.jsonl
	sc-log check t
	sed -i 's/"start"/"stbrt"/' t/outages.jsonl
	run -0 sc-seal t --force --archive A --scrub 0
	[[ $output == *'line 1 is damaged'* ]]
	run -2 sc-log check t
	eval "$(grep -o 'sed -i [^;]*' <<<"$output")"
	sc-log check t
}

@test "a damaged clock.state delays expiry by a day" {
	preload_clock
	set_day() { python3 -c 'import struct, sys, time
wall_s, uptime_s = time.time() + float(sys.argv[1]) * 86400, time.monotonic() + float(sys.argv[2]) * 86400
sys.stdout.buffer.write(struct.pack("qqq", int(wall_s * 1e6), 0, int(uptime_s * 1e6)))' "$@" >clock; }
	for harm in empty invert; do
		rm -rf t
		seq 1000 | sc-log append -q --create t
		sc-seal t --force
		set_day 365 0
		seq 1001 1005 | "${with_clock[@]}" sc-log append -q t
		"${with_clock[@]}" sc-seal t --force --keep-local 7d
		$harm t/clock.state
		run -0 "${with_clock[@]}" sc-seal t --keep-local 7d
		[[ $output == *'clock.state was damaged'* ]]
		has_rows t 1005
		set_day 366.1 1.1
		"${with_clock[@]}" sc-seal t --keep-local 7d
		equal "$(sc-log info --json t | jq .first)" 1001
	done
}

@test "an index whose damage makes LMDB abort is named, and reindex cures it" {
	ulimit -c 0
	# Every page claims the same number. LMDB notices if that is the one which it allocates next.
	for number in {2..20}; do
		rm -rf t
		seq 3 | sc-log append -q --create t
		python3 -c 'import mmap, sys
with open("t/index.mdb", "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
    size = min(mmap.PAGESIZE, 32768)
    for at in range(2 * size, len(data), size):
        data[at] = int(sys.argv[1])' "$number"
		run sc-log append -q t <<<4
		[[ $output != *Assertion* ]] || break
	done
	[[ $output == *Assertion* ]] || skip 'this LMDB has no assertions'
	[[ $output == *"index.mdb': it is probably damaged; rebuild it with sc-log reindex"* ]]
	sc-log reindex t
	sc-log append -q t <<<5
	sc-log verify t
}
