# No journal or segment spans two periods (lib/log/period.h), so an age limit also parts the rows of a long import.
# shellcheck disable=SC2154 # bats and replication.bash set the variables

load ../../lib/common
load ../../lib/replication

setup() {
	sc_setup
	mkdir ar
}

teardown() { sc_teardown; }

# days COUNT LOG [OPTION]...: import a row for each day, up to now.
days() {
	seq "$1" -1 0 | awk -v now="$EPOCHSECONDS" '{ printf "{\"t\":%d}\n", now - $1 * 86400 }' |
		sc-log append -q --create --time-from .t "${@:2}"
}

# keeps DAYS LOG [OPTION]...: it has the rows of that many days, and at most those of an eighth of its oldest row's age more.
keeps() {
	local rows

	rows=$(sc-catchup -q "${@:2}" --from earliest | wc -l)
	echo "$2 has $rows rows"
	((rows >= $1 && rows <= $1 + $1 / 7 + 1))
}

at() { # DATE COMMAND...
	python3 -c 'import struct, sys; sys.stdout.buffer.write(struct.pack("4q", int(sys.argv[1]) * 10**6, 0, 0, 0))' \
		"$(date -u -d "$1" +%s)" >clock
	LD_PRELOAD=$SC_BUILD/fault/clock.so SC_CLOCK_FILE=$PWD/clock ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 "${@:2}"
}

files() { find "$1" -name '*.journal' -o -name '*.zst' | wc -l; }

# bats test_tags=quick
@test "age limits part an import of ten years, in the log and in its archive" {
	days 3650 t
	(($(files t) < 100))
	sc-seal t --force --archive ar --keep-local 30d --keep-archive 1y
	keeps 30 t --archive none
	keeps 366 ar/t
}

@test "a limit that is set after a seal and a compaction parts the import too" {
	days 400 t
	sc-seal t --force --compact
	[[ $(sc-log read t | wc -l) == 401 ]]
	sc-seal t --keep-local 100d
	keeps 100 t
}

@test "a limit parts a mirror, and a copy with --source" {
	days 400 t
	sc-log read t --times | sc-log append -q --create --mirror mirror
	sc-log read t --times | sc-log append -q --create --source t copy
	for log in mirror copy; do
		sc-seal $log --force --keep-local 30d
		keeps 30 $log
	done
}

@test "a limit parts the import on a replica that catches up at once" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
	days 12 a/t --store "$store"
	update b
	agree a b
	sc-seal b/t --force --keep-local 3d --drop-unarchived
	keeps 3 b/t
}

@test "a live journal ends at midnight UTC, also for a sealer with --age none" {
	for time in '2026-03-01 08:00' '2026-03-01 23:59:59' '2026-03-02 00:00' '2026-03-02 23:00'; do
		TZ=Asia/Tokyo at "$time" sc-log append -q --create t <<<1
	done
	[[ $(cd t/journal && echo *) == "$(printf '%020d.journal ' 1 3 | xargs)" ]]
	at '2026-03-03 00:01' sc-log append -q t <<<1
	at '2026-03-03 00:02' sc-seal t --age none
	[[ $(cd t/sealed && echo *) == "$(printf '%020d-%020d.ndjson.zst' 1 2)" ]]
	[[ $(sc-log read t | wc -l) == 5 ]]
}

@test "sc-log trim cuts a segment that spans several periods" {
	zstd -dc "$SC_TESTS/released/3017da94-data.tar.zst" | tar -x --no-same-owner ./imported
	rm imported/archive.{json,state}
	sc-log trim -q imported --before 20
	[[ $(sc-log read -q imported | wc -l) == 21 ]]
}
