# A wrong clock is reported, disables nothing that depends on age, and migrate --fix-times undoes it.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../interop/clock
load ../../lib/http
load ../../lib/replication

YEAR=31536000

setup() {
	sc_setup
	mkdir archive
	sc-log create t
}

teardown() { sc_teardown; }

add() { # FIRST LAST [LOG]
	rows "$1" "$2" | sc-log append --quiet "${3:-t}"
}

shifted() { # SECONDS COMMAND...
	shift_clock "$1"
	"${with_clock[@]}" "${@:2}"
}

# Rows 1 to 10 have true times. Row 11 is a year ahead, and passes that on to rows 12 to 20.
spoil() {
	add 1 10
	rows 11 11 | shifted "$YEAR" sc-log append --quiet t
	add 12 20
}

seal() { sc-seal t --archive archive "$@"; }
span() { jq -sc 'map(.[0]) | [first, last]'; }
segments() { find "$1/sealed" -name '*.zst' | wc -l; }
time_of() { sc-log read t --times --from "$1" --to "$1" | jq '.[1]'; }

# The command prints rows 1 to LAST with the times in the file "expected", and finds them by time.
reads_true_times() { # LAST COMMAND...
	same expected <("${@:2}" --times)
	[[ $("${@:2}" --until now | span) == "[1,$1]" ]]
	[[ $("${@:2}" --since "$(time_of 11)" | span) == "[11,$1]" ]]
	[[ $("${@:2}" --since "$(time_of 21)" | span) == "[21,$1]" ]]
	[[ $("${@:2}" --until "$(time_of 21)" | span) == '[1,20]' ]]
}

@test "append, sc-seal and check report a time in the future, and their advice corrects it" {
	spoil
	hash=$(sc-log verify t)
	id=$(jq .stream_id t/log.json)
	good=$(sc-log read t --times --to 10)
	run -2 sc-log check t --json
	[[ $(jq -c .failed <<<"$output") == '["clock"]' ]]
	run -0 --separate-stderr sc-seal t
	[[ $stderr == *'is in the future'*"run: sc-log migrate $PWD/t --fix-times" ]]
	[[ $(sc-log migrate t --fix-times --dry-run) == *'would be set'* ]]
	run -2 sc-log check t
	[[ $output =~ run:\ (sc-log[^\;]*) ]]
	${BASH_REMATCH[1]}

	[[ $(sc-log verify t) == "$hash" && $(jq .stream_id t/log.json) == "$id" ]]
	[[ $(sc-log read t --times --to 10) == "$good" ]]
	sc-log check t --max-age 1h
	start_us=${EPOCHREALTIME/./}
	run -0 add 21 30
	[[ -z $output && $(time_of 20) -le $start_us && $(time_of 21) -ge $start_us ]]
	[[ $(sc-log migrate t --fix-times --json | jq .changed) == false ]]
}

@test "append warns once while the log is ahead" {
	spoil
	run -0 --separate-stderr sc-log append --batch-rows 1 t < <(rows 21 23)
	[[ ${#stderr_lines[@]} == 1 && $stderr == *'is in the future'*"sc-log migrate $PWD/t --fix-times" ]]
}

@test "corrected times survive rebuilds, sealing, compaction and a second correction" {
	for sealed_before in false true; do
		rm -r t
		sc-log create t
		spoil
		! $sealed_before || sc-seal t --force
		sc-log migrate t --fix-times
		add 21 30
		rows 31 31 | shifted "$YEAR" sc-log append --quiet t
		sc-log migrate t --fix-times
		add 32 40
		sc-log read t --times >expected
		jq -se 'map(.[1]) | . == sort' expected
		for step in 'sc-log reindex t' 'sc-seal t --force' 'sc-seal t --compact'; do
			$step
			reads_true_times 40 sc-log read t
			sc-log verify t
		done
		[[ $(segments t) == 1 ]]
	done
}

@test "a running appender adopts the correction" {
	spoil
	hold appender
	start appender sc-log append t
	say appender 21
	wait_for lines appender.out 1
	sc-log migrate t --fix-times
	say appender 22
	wait_for lines appender.out 2
	[[ $(time_of 22) -gt $(time_of 21) && $(time_of 22) -le ${EPOCHREALTIME/./} ]]
}

@test "the correction reaches the archive, its shipped rows and a restored log" {
	spoil
	seal --force
	sc-log migrate t --fix-times
	seal
	cp -a archive before-new-rows
	add 21 30
	seal --force
	add 31 40
	seal --ship
	sc-log read t --times >expected
	reads_true_times 40 sc-catchup archive/t
	sc-log restore new/t --archive archive
	reads_true_times 40 sc-log read new/t
	sc-log verify new/t

	sc-log restore early/t --archive before-new-rows
	sc-log check early/t
	add 41 41 early/t
	[[ $(sc-log read -q early/t --since "$(time_of 40)" --until now --payload) == '{"n":41}' ]]
}

# bats test_tags=release
@test "a server that has read the archive finds its rows by their corrected times" {
	spoil
	seal --force
	sc-log trim t --before 21
	serve server t --replay-archive
	[[ $(sc-sub "$url/t" --since 1h --until-end | span) == '[1,20]' ]]
	sc-log migrate t --fix-times
	start_us=${EPOCHREALTIME/./}
	add 21 30
	seal --force
	sc-log trim t --before 31
	[[ $(sc-sub "$url/t" --since "$start_us" --until-end | span) == '[21,30]' ]]
}

# bats test_tags=release
@test "tables get the corrected times" {
	future() { sc-sql "$1" "SELECT count(*) n, sum((streamcast_ts > ${EPOCHREALTIME/./})::int)::int f FROM log"; }

	export XDG_CACHE_HOME=$PWD/cache
	spoil
	seal --force --table
	[[ $(future archive/t) == '{"n":20,"f":10}' ]]
	sc-log migrate t --fix-times
	seal
	[[ $(future t) == '{"n":20,"f":0}' && $(future archive/t) == '{"n":20,"f":0}' ]]
	add 21 30
	seal --force
	[[ $(future t) == '{"n":30,"f":0}' && $(future archive/t) == '{"n":30,"f":0}' ]]
	# A query skips files with outdated times, so neither table has one.
	sc-sql -v t 'FROM log' 2>&1 | grep ": $(jq .local.files t/table.json) Parquet"
	sc-sql -v archive/t 'FROM log' 2>&1 | grep ": $(jq .archive.files t/table.json) Parquet"
}

@test "rows in the future are sealed at once, and expire by the age of their files" {
	keep=(--keep-local 1d --keep-archive 1d --target 4K)
	rows 1 1 | shifted "$YEAR" sc-log append --quiet t
	for first in 2 201 401; do
		add "$first" $((first + 198))
		seal --age 1h "${keep[@]}"
	done
	[[ $(segments t) == 3 && $(segments archive/t) == 3 ]]
	touch -d '2 days ago' {t,archive/t}/sealed/*0001-*
	touch -d '2 years' {t,archive/t}/sealed/*0201-*
	seal "${keep[@]}"
	[[ $(segments t) == 2 && $(segments archive/t) == 2 ]]
}

@test "a segment's file time never expires it before an older segment" {
	add 1 200
	sc-seal t --force
	rows 201 400 | shifted "$YEAR" sc-log append --quiet t
	sc-seal t --force
	touch -d 1971-01-01 t/sealed/*201-*
	sc-seal t --keep-local 1d --target 4K
	[[ $(segments t) == 2 ]]
}

@test "the age limits and the metrics still notice a silent feed and a stalled archive" {
	above() { # METRIC SECONDS
		curl -fsS "http://127.0.0.1:$port/metrics" | awk -v name="sc_stream_$1{stream=\"t\"}" -v limit="$2" \
			'$1 == name && $2 > limit { found = 1 } END { exit !found }'
	}

	spoil
	seal --force
	add 21 30
	touch -d '2 hours ago' t/journal/* t/archive.json
	run -2 sc-log check t --max-age 1h --max-unarchived 1h --json
	[[ $(jq -c .failed <<<"$output") == '["max-age","max-unarchived","clock"]' ]]
	serve server t
	wait_for above time_ahead_seconds $((YEAR - 3600))
	above last_row_age_seconds 3600
	above unarchived_age_seconds 3600
	sc-log migrate t --fix-times
	wait_for metric 'sc_stream_time_ahead_seconds{stream="t"} 0.000'
}

@test "a clock that is set back is reported, deletes nothing, and needs no correction" {
	add 1 10
	sc-seal t --force
	rows 11 20 | shifted -"$YEAR" sc-log append --quiet t
	run -2 shifted -"$YEAR" sc-log check t
	[[ $output == *'set the clock if it is wrong'* ]]
	shifted -"$YEAR" sc-seal t --keep-local 1d
	sc-seal t --keep-local 1d
	sc-log check t --max-age 1h
	[[ $(sc-log read t --since 1h | span) == '[1,20]' ]]
}

@test "a small difference between machines raises no alarm" {
	run -0 sc-log append --quiet --mirror t <<<"[1,$((${EPOCHREALTIME/./} + 240000000)),1]"
	[[ -z $output ]]
	sc-log check t
	run -0 sc-seal t
	[[ -z $output && $(segments t) == 0 ]]
	[[ $(sc-log migrate t --fix-times) == 'no time is in the future' && $(jq .format t/log.json) == 7 ]]
}

@test "a log that is retired, trimmed or was created in the future can be corrected" {
	spoil
	sc-log trim t --before 21
	sc-log retire t
	shifted "$YEAR" sc-log create empty
	for log in t empty; do
		run -2 sc-log check "$log"
		sc-log migrate "$log" --fix-times
		sc-log check "$log"
	done
	refused 79 retired sc-log append t
}

# Node a stores row 2 while its clock is a year ahead, and rows 1 and 3 under the true one.
spoil_store() {
	set_clock() { python3 -c 'import struct, sys; open("clock", "r+b").write(struct.pack("q", int(sys.argv[1])))' "$1"; }

	shift_clock 0
	set_clock 0
	hold a
	start a "${with_clock[@]}" sc-log append --create --store "$store" a/t
	for row in 1 2 3; do
		set_clock $((row == 2 ? ${EPOCHREALTIME/./} + YEAR * 1000000 : 0))
		say a "$row"
		wait_for lines a.out "$row"
	done
	close_input a
	await a
}

@test "the correction reaches current, lagging and new replicas" {
	replication_setup
	sc-log create --store "$store" lagging/t
	spoil_store
	update current
	run -2 sc-log check current/t
	[[ $output =~ run:\ (sc-log[^\;]*) ]]
	${BASH_REMATCH[1]}
	echo 4 | lead a
	[[ $(sc-log read a/t --until now | span) == '[1,4]' ]]
	for node in current lagging new; do
		update "$node"
		agree a "$node"
		sc-seal "$node/t" --force
		sc-log verify "$node/t"
	done
}

@test "a commit dated in the future leaves the store with a later one that is old enough" {
	first_in_store() {
		rm -rf probe
		update probe
		field probe '.first // .next'
	}

	replication_setup
	spoil_store
	sc-log trim a/t --before 4
	lead a --keep-store 1h </dev/null
	[[ $(first_in_store) == 1 ]]
	lead a --keep-store 0s </dev/null
	[[ $(first_in_store) == 4 ]]
}

# bats test_tags=release
@test "a replica that lacks the correction accepts an archive from which its rows have expired" {
	replication_setup
	spoil_store
	update lagging
	sc-log migrate --fix-times --store "$store" a/t
	for row in 4 5; do
		echo "$row" | lead a
		sc-seal a/t --force --archive archive --keep-archive 1B
	done
	[[ $(sc-catchup archive/t | span) == '[5,5]' ]]
	sc-seal lagging/t --archive archive
}

# bats test_tags=release
@test "a log whose store is dated in the future moves to a new one, as sc-cluster(7) says" {
	replication_setup
	echo 1 | shifted "$YEAR" sc-log append --quiet --create --store "$store" a/t
	update a
	sc-log detach a/t
	sc-log migrate --fix-times a/t
	mkdir bucket-2
	store+=-2
	sc-log attach --store "$store" a/t
	echo 2 | lead a
	update b
	agree a b
	[[ $(sc-log read -q b/t --until now --payload) == $'1\n2' ]]
}
