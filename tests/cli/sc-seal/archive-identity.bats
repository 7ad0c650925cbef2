# A log uses only the archive that it records: an empty, different or older one is refused, and each refusal has a way out.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # bats and the helpers set and read variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/history

setup() { history_setup; }

teardown() { sc_teardown; }

@test "an unmounted disk does not become the archive, and the real one works when it is back" {
	rounds old 1 2
	mv ar disk
	critical "is missing or empty"
	mkdir ar
	add 201 300
	refuses 66 archive_missing job
	refuses 66 archive_missing job --take-over
	refuses 66 archive_missing sc-seal t --keep-rows 1
	refuses 66 archive_missing sc-log trim t --before 201
	[[ $(sc-log info --json t | jq -r .archive.problem) == 'the archive is missing' ]]
	run -66 sc-catchup t
	rmdir ar
	mv disk ar
	sc-log check t
	job
	[[ $(count) == 300 && $(sc-log info --json t | jq -c '.archive | [.last, .problem]') == '[300,null]' ]]
}

# bats test_tags=release
@test "it is refused although the log still has every row, or the archive had only shipped ones" {
	add 1 5
	sc-seal t --archive ar --ship
	mv ar disk
	mkdir ar
	refuses 66 archive_missing job
}

@test "a lost archive is replaced on request, and then the old one needs a take-over" {
	rounds old 1 2
	mv ar disk
	mkdir ar
	refuses 66 archive_missing job
	follow_advice 2>warning
	has warning "rows below offset 101 are only in the former one"
	sc-log check t
	[[ $(count) == 100 ]]
	job --new-archive # again, it changes nothing
	[[ $(jq .epoch ar/t/epoch.json) == 2 ]]

	rm -r ar
	mv disk ar
	refuses 77 archive_other job
	follow_advice
	[[ $(count) == 200 ]]
}

@test "an archive that has lost its epoch.json and list.json is taken over with its rows" {
	rounds old 1 2
	rm ar/t/epoch.json ar/t/list.json
	refuses 66 archive_missing job
	follow_advice
	rounds old 3
	[[ $(count) == 300 ]]
}

@test "another --archive is refused, and --move-archive brings the history along" {
	rounds old 1 2
	add 201 210
	sc-seal t --archive ar --ship
	mkdir other
	refuses 66 archive_missing sc-seal t --force --archive other
	[[ $advice == *'other --move-archive'*'other --new-archive' && -z $(ls other) ]]
	sc-log check t
	before=$(files ar)
	sc-seal t --archive other --move-archive --dry-run | grep -q 'would copy the history'
	[[ -z $(ls other) ]]
	sc-seal t --archive other --move-archive
	[[ $(files ar) == "$before" && $(sc-log info --json t | jq .next) == 211 ]]
	refuses 77 archive_other job # a cron line that was forgotten
	rm -r ar
	sc-seal t --archive other --move-archive
	[[ $(count) == 210 && $(count other/t) == 210 ]]
	sc-catchup other/t --verify
}

# bats test_tags=release
@test "an archive moves to S3 and back to its former directory" {
	s3_mock
	rounds old 1 2
	sc-seal t --archive s3://bucket/p --move-archive
	add 201 300
	sc-seal t --force --archive s3://bucket/p --keep-rows 1
	add 301 400
	sc-seal t --force --archive s3://bucket/p --keep-rows 1
	job --move-archive
	[[ $(count ar/t) == 400 && $(count) == 400 ]]
}

@test "a renamed log reads its history, and archives after a move" {
	rounds old 1 2
	mv t u
	log=u
	[[ $(count u) == 200 ]]
	critical "has a different name" u
	refuses 65 renamed sc-seal u --archive ar
	add 201 300 old u
	refuses 65 renamed sc-seal u --force --keep-rows 1
	follow_advice
	rm -r ar/t
	sc-log check u
	[[ $(count u) == 300 ]]
}

# bats test_tags=release
@test "a log is renamed without a copy if its directory archive is renamed too" {
	rounds old 1 2
	mv t u
	log=u
	refuses 65 renamed sc-seal u --archive ar
	[[ $advice == *'rename the archive too'* ]]
	mv ar/t ar/u
	add 201 300 old u
	sc-seal u --archive ar --ship
	sc-log check u
	[[ $(count u) == 300 && $(count ar/u) == 300 && $(ls ar) == u ]]
}

@test "an archive that was moved by hand is adopted once it is complete" {
	rounds old 1 2
	mv ar new
	mkdir ar
	mv new/t/sealed/*01-*100.* segment
	refuses 65 archive_older sc-seal t --archive new
	mv segment "new/t/sealed/$(printf '%020d-%020d' 1 100).ndjson.zst"
	sc-seal t --archive new
	[[ $(count) == 200 && $(sc-log info --json t | jq .next) == 201 ]]
	run -66 sc-seal new/t
	[[ $output == *'it is an archive, not a log'* ]]
}

@test "the table of a moved archive gets its new location" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "DuckDB is missing; run make duckdb"
	add 1 3
	sc-seal t --force --table --archive ar
	mv ar new
	sc-seal t --archive new
	hint=$(<new/t/metadata/version-hint.text)
	[[ $(jq -r .location "new/t/metadata/v${hint#v}.metadata.json") == */new/t ]]
	mkdir third
	sc-seal t --archive third --move-archive
	rm -r new
	sc-log info t | grep -q '^table .*/third/t.*(3 rows'
}

@test "an older copy of the archive is completed from the log, or refused if the log lacks the rows" {
	rounds old 1
	cp -a ar older
	rounds old 2
	rm -r ar
	cp -a older ar
	rounds old 3 4
	[[ $(count) == 400 ]]

	rm -r ar
	mv older ar
	critical "lacks offsets 101 to 300"
	refuses 65 archive_older job
	run -79 sc-catchup t
	follow_advice 2>warning
	has warning "rows 101 to 300 are lost"
	rounds old 5
	sc-log check t
}

@test "an archive from another timeline is refused where it only joins the log" {
	rounds old 1
	cp -a t t.1
	cp -a ar ar.1
	rounds old 2
	mv ar ar.old
	rm -r t
	mv t.1 t
	mv ar.1 ar
	rounds new 2 3
	rm -r ar
	mv ar.old ar # its rows end where the log's begin
	refuses 65 diverged job
	run -65 sc-catchup t
	[[ $output != *'"old":150'* ]]
	mkdir other
	refuses 65 diverged sc-seal t --archive other --move-archive
	[[ $advice == *'NEW --new-archive' ]]
	sc-seal t --archive other --new-archive
	[[ $(count t new) == 100 ]]
}

@test "a watcher notices that its archive was exchanged" {
	rounds old 1
	cp -a ar older
	add 101 200
	start watch sc-seal t --watch --force --interval 1d --json --archive ar --keep-rows 1
	wait_for has watch.out '"last":200'
	add 201 300
	kill -HUP "$pid"
	wait_for has watch.out '"last":300'
	mv ar newer
	mv older ar
	add 301 400
	before=$(ls ar/t/sealed)
	kill -HUP "$pid"
	wait_for has watch.err 'is an older or incomplete copy'
	[[ $(ls ar/t/sealed) == "$before" ]]
	sc-log read t --from 201 >/dev/null
}

# bats test_tags=release
@test "a watcher fills an older copy of its archive in which expired rows have returned" {
	add 1 10
	sc-seal t --force --archive ar
	cp -a ar older
	add 11 20
	sc-log migrate t --keep-archive 1K
	start watch sc-seal t --watch --force --interval 1d --archive ar --metrics-file metrics
	wait_for test -s metrics
	rm -r ar metrics
	mv older ar
	kill -HUP "$pid"
	wait_for test -s metrics
	sc-catchup ar/t --verify
	[[ $(ls ar/t/sealed) == *20.ndjson.zst ]]
}

# bats test_tags=release
@test "a refusal of an S3 archive reaches sc-log check and the metrics" {
	s3_mock
	add 1 5
	sc-seal t --force --archive s3://bucket/p
	rm -r s3/bucket/p
	run -66 sc-seal t --archive s3://bucket/p
	: >s3.log
	critical "the archive is missing"
	[[ ! -s s3.log && $(sc-log check --json t | jq -c .failed) == '["archive"]' ]]
	serve server t
	wait_for eval "curl -s 127.0.0.1:$port/metrics | grep -qx 'sc_stream_archive_failing{stream=\"t\"} 1'"
}

@test "readers that are given the archive do not skip its rows while its disk is unmounted" {
	rounds old 1 2
	mv ar disk
	mkdir ar
	run -66 sc-log read t --archive ar
	run -66 sc-catchup t --archive ar
	serve server t --replay-archive --archive ar
	run ! --separate-stderr sc-sub "$url/t" --offset earliest --until-end --retries 0
	[[ -z $output ]]
}

# bats test_tags=release
@test "readers report an older copy of the archive that has no row" {
	job
	cp -a ar older
	rounds old 1 2
	rm -r ar
	mv older ar
	run -65 sc-catchup t
	[[ $output == *'lacks offsets 1 to 100'* && $(sc-catchup t --from 101 | wc -l) == 100 ]]
}

@test "advised commands are whole with long paths, and quoted" {
	local deep

	deep=$(printf "it's here %.0s" {1..18})
	mkdir "$deep" "$deep/ar"
	sc-log create "$deep/t"
	sc-seal "$deep/t" --archive "$deep/ar"
	rm -r "$deep/ar/t"
	log=$deep/t refuses 66 archive_missing sc-seal "$deep/t" --archive "$deep/ar"
	run -66 sc-seal "$deep/t" --archive "$deep/ar"
	[[ $output == *"$advice" ]]
	follow_advice
	sc-seal "$deep/t" --archive "$deep/ar"
}

@test "a move into the archive itself is refused" {
	rounds old 1 2
	run -78 sc-seal t --archive ar/t --move-archive
	[[ $output == *"use --archive file://$PWD/ar" && ! -e ar/t/t ]]
}

@test "a corrupt object in a copy of the archive is replaced before the local segment goes" {
	local object size

	add 1 100
	sc-seal t --force --archive ar
	add 101 200
	sc-seal t --force --archive ar
	cp -a ar other
	object=$(echo other/t/sealed/*01-*100.*) size=$(stat -c %s "$object")
	: >"$object"
	truncate -s "$size" "$object"
	sc-seal t --archive other --keep-rows 1
	[[ $(sc-catchup other/t | wc -l) == 200 ]]
}

@test "a move from a lost archive advises a new one at the destination" {
	rounds old 1
	rm -r ar/t
	mkdir other
	refuses 66 archive_missing sc-seal t --archive other --move-archive
	follow_advice
	[[ $(count other/t old) == 100 && ! -e ar/t ]]
}

@test "a move back to a former archive reports that its source is missing" {
	rounds old 1
	mkdir other
	sc-seal t --archive other --move-archive
	mv other/t unmounted
	refuses 66 archive_missing job --move-archive
}

@test "a skip that another copy made in an older archive does not hide lost rows" {
	rounds old 1
	cp -a ar older
	rounds old 2 3
	rm -r ar
	mv older ar
	sc-log restore other/t --archive ar
	run ! sc-catchup t
	[[ $output == *'101 to 200'* && $output != *'offset gap'* ]]
}

# hide_fork BEFORE: t had other rows than its archive at offsets 101 to 200, and is trimmed.
hide_fork() {
	rounds old 1
	cp -a t copy
	rounds old 2
	rm -r t
	mv copy t
	add 101 300 new
	sc-log trim t --before "$1" --drop-unarchived
	mkdir NEW
}

@test "a copy with no row to compare is advised to start a new archive" {
	hide_fork 201
	rm t/archive.json
	refuses 77 taken_over job
	[[ $advice == *'no common row can be compared'*--new-archive*--take-over ]]
	eval "$(grep -o 'sc-seal[^;]*--new-archive' <<<"$advice")"
	[[ $(count t old) == 0 && $(count t new) == 100 ]]
}

# bats test_tags=release
@test "so is a backup, and it reuses no offset" {
	hide_fork 251
	mkdir saved
	sc-log backup t saved/t
	rm -r t
	mv saved/t t
	refuses 77 taken_over job
	[[ $advice == *'no common row can be compared'*--new-archive*'same history'* ]]
	eval "$(grep -o 'sc-seal[^;]*' <<<"$advice")"
	[[ $(sc-log append t <<<'{}' | jq '.[0]') -gt 1000000 ]]
	[[ $(count t old) == 0 && $(count t new) == 50 ]]
}

@test "a backup that starts a new archive warns of rows that its original may have archived" {
	sc-log create u
	sc-seal u --archive ar
	seq 9 | sc-log append -q u
	mkdir saved NEW
	sc-log backup u saved/u
	sc-log trim saved/u --before 5 --drop-unarchived
	run -0 sc-seal saved/u --archive NEW --new-archive
	[[ $output == *'below offset 5 may be only in the former one'* ]]
}

@test "a take-over warns if it has no row to compare, also in a dry run" {
	hide_fork 251
	run -0 sc-seal t --archive ar --take-over --dry-run
	[[ $output == *'no common row can be compared'* ]]
	run -0 --separate-stderr sc-seal t --archive ar --take-over --json
	advice=$(grep 'no common row' <<<"$stderr" | jq -r .next)
	follow_advice
	[[ $(count t old) == 0 && $(count t new) == 50 ]]
}

@test "a copied directory that has no row to compare gets a warning, but the archive's writer gets none" {
	hide_fork 251
	run -0 job
	[[ $output == *'no common row can be compared'* ]]
	add 301 400 new
	sc-log trim t --before 351 --drop-unarchived
	run -0 job
	[[ $output != *'no common row'* ]]
}

@test "a take-over does not warn of another history if it replaces every object" {
	rounds old 1
	sc-log restore -q drill/t --archive ar
	truncate -s 50 ar/t/sealed/*
	refuses 77 taken_over job
	[[ $advice != *'no common row'* ]]
	run -0 sc-seal t --archive ar --take-over
	[[ $output != *'no common row'* && $(count ar/t old) == 100 ]]
}

@test "a take-over is advised without a warning if the hash chain joins the log to the archive" {
	rounds old 1
	add 101 200
	sc-log trim t --before 101
	rm t/archive.json
	refuses 77 taken_over job
	[[ $advice != *--new-archive* ]]
	run -0 follow_advice
	[[ $output != *warning* && $(count) == 200 ]]
}

kill_archive_start() { # N: archives a new copy of the log "base", and kills sc-seal at its Nth sync
	rm -rf t ar
	mkdir ar
	cp -a base t
	run env SC_FAIL="sync:$1:0:$PWD:$PWD/fired" LD_PRELOAD="$SC_BUILD/fault/fail.so" \
		ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0" sc-seal t --archive ar
}

@test "a trimmed log stays readable wherever the start of its archive is killed" {
	seq 6 | sc-log append -q --create base
	sc-log trim base --before 4
	for ((n = 1; ; n++)); do
		kill_archive_start "$n"
		((status == 137)) || break
		[[ $(sc-catchup t --payload) == "$(seq 4 6)" ]]
		sc-seal t --archive ar --force
		[[ $(sc-catchup ar/t --payload) == "$(seq 4 6)" ]]
	done
	((status == 0 && n > 5))
}

# bats test_tags=release
@test "a reader names the missing rows of a log wherever the start of its archive is killed" {
	for first in 1 4; do
		seq "$first" $((first + 2)) | sc-log append -q --create base
		sc-seal base --force
	done
	rm base/sealed/*1-*3.ndjson.zst
	run -1 sc-log reindex base
	for ((n = 1; ; n++)); do
		kill_archive_start "$n"
		((status == 137)) || break
		run -65 --separate-stderr sc-catchup t --json
		[[ $(jq -c '[.first, .last]' <<<"${stderr_lines[-1]}") == '[1,3]' ]]
	done
	((n > 5))
}
