#!/usr/bin/env bats
# No option and no failure lets the only intact copy of a row go unnamed, and trimmed rows stay deleted.
# shellcheck disable=SC2154 # bats, common.bash and damage.bash set the variables

load ../../lib/common
load ../../interop/s3mock
load ../../interop/clock
load ../../lib/damage

setup() { damage_setup; }
teardown() {
	[[ ! -d small ]] || umount -l small || :
	sc_teardown
}

# dropped RANGES: the JSON warnings name these rows as dropped.
dropped() { equal "$(jq -sc 'map(select(.why == "unarchived") | [.first, .last])' <<<"$stderr")" "$1"; }

has_only() { sc-catchup "$1" --payload | cmp - <(seq "$2" "$3"); } # PLACE FIRST LAST

@test "--drop-unarchived repairs the archive that it can reach" {
	three
	flip "$(segment A/t 1001)"
	run -0 --separate-stderr sc-seal t --archive none --keep-rows 1 --drop-unarchived --json
	dropped '[]'
	jq -e '[.repaired[].first] == [1001] and (.removed | length) == 2' <<<"$output"
	add 3001 4000
	rm "$(segment A/t 2001)"
	sc-seal t --keep-rows 1 --drop-unarchived
	whole 4000
}

@test "--drop-unarchived names all rows if the archive is away" {
	three
	mv A away
	run -0 --separate-stderr sc-log trim t --before 11 --drop-unarchived --json
	dropped '[[1,10]]'
	run -0 --separate-stderr sc-seal t --keep-rows 1 --drop-unarchived --json
	dropped '[[11,2000]]'
}

@test "trim --drop-unarchived names exactly the rows without an intact copy" {
	three
	seq 3001 3100 | sc-log append -q t
	flip "$(segment A/t 1001)"
	run -0 --separate-stderr sc-log trim t --before 3051 --drop-unarchived --json
	dropped '[[1001,2000],[3001,3050]]'
	fails_check damage
}

@test "after a clock jump, --drop-unarchived deletes only rows with a verified copy" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	sc-seal t --force --archive none
	shift_clock $((365 * 86400))
	run -0 "${with_clock[@]}" sc-seal t --archive none --keep-local 7d --drop-unarchived
	[[ $output == *'clock has jumped'* && ! -e $(segment t 1) && -e $(segment t 1001) ]]
}

@test "a custom endpoint's object is read back before retention, even just after its upload" {
	use_s3
	SC_S3_CHECKSUM=sha256 add 1 1000 --keep-local 1B
	equal "$(awk '/1000\.ndjson/ { bytes += $4 } END { print bytes }' s3.log)" "$(wc -c <"$(segment "$objects" 1)")"
}

@test "a decayed object that cannot be replaced keeps its local copy, and fails the check" {
	use_s3
	three
	flip "$(segment "$objects" 1)"
	s3_rules '{"decay":"cut","deny":["PutObject"]}'
	run -77 sc-seal t --keep-rows 1
	[[ -e $(segment t 1) ]]
	fails_check damage
	s3_rules '{"decay":"cut"}'
	sc-seal t --archive "$archive"
	whole 3000
}

@test "scrubbing replaces an object that alone gets status 500" {
	use_s3
	three
	flip "$(segment "$objects" 1)"
	s3_rules '{"decay":"500"}'
	run -0 sc-seal t --scrub 0
	[[ $output == *'repaired the archived copy of rows 1 to 1000'* ]]
	whole 3000
}

@test "decayed metadata and shipped rows are replaced" {
	use_s3
	add 1 1000
	seq 1001 1100 | sc-log append -q t
	sc-seal t --archive "$archive" --ship
	for object in "$objects"/{journal/*,epoch.json,list.json,log.json,log.copy.json}; do
		flip "$object"
		run -0 sc-seal t --scrub 0
		[[ $output == *repaired* ]]
	done
	whole 1100
}

# bats test_tags=release
@test "a decayed record of losses is replaced by the log's" {
	use_s3
	three
	sc-seal t --keep-rows 1
	rm "$(segment "$objects" 1001)"
	sc-seal t --accept-loss
	flip "$objects/outages.jsonl"
	run -0 sc-seal t --scrub 0
	[[ $output == *outages.jsonl*'replacing it'* ]]
	cmp t/outages.jsonl "$objects/outages.jsonl"
}

@test "what a scrub has found outlasts a failed upload" {
	use_s3
	three
	sc-seal t --keep-rows 1
	flip "$(segment "$objects" 1001)"
	s3_rules '{"deny":["PutObject"]}'
	echo 3001 | sc-log append -q t
	run -77 sc-seal t --archive "$archive" --force --scrub 0
	fails_check damage
	s3_rules '{}'
	run -65 --separate-stderr sc-seal t --archive "$archive" --json
	reported '.first == 1001 and .last == 2000'
}

@test "--move-archive repairs a damaged object from the log, and names a damaged last copy" {
	three
	sc-seal t --keep-rows 2000
	flip "$(segment A/t 1)"
	flip "$(segment A/t 1001)"
	mkdir B
	run -65 --separate-stderr sc-seal t --archive B --move-archive --scrub none --json
	reported '.first == 1 and .last == 1000'
	fails_check damage
	cmp "$(segment t 1001)" "$(segment B/t 1001)"
	flip "$(segment B/t 1)"
	archive=B
	sc-seal t --archive B
	whole 3000
}

# bats test_tags=release
@test "--move-archive leaves a server with a decayed object" {
	use_s3
	three
	flip "$(segment "$objects" 1001)"
	archive=A
	sc-seal t --archive A --move-archive
	whole 3000
}

# trimmed_stay_deleted OPTION: of 100 rows, the first 50 are trimmed before a run with that option.
trimmed_stay_deleted() {
	sc-log trim t --before 51
	sc-seal t --archive A "$1"
	has_only t 51 100
	equal "$(zstdcat A/t/sealed/* | wc -l)" 50
	seq 101 110 | sc-log append -q t
	sc-seal t --archive A --ship --scrub 0
	sc-log verify t
	sc-log check t
	sc-log restore new/t --archive A
	has_only new/t 51 110
}

@test "rows trimmed from a journal are not uploaded" {
	seq 100 | sc-log append -q --create t
	trimmed_stay_deleted --force
}

# bats test_tags=release
@test "rows trimmed from a journal are not shipped" {
	seq 100 | sc-log append -q --create t
	trimmed_stay_deleted --ship
}

@test "rows trimmed from a segment are not uploaded, and retention continues" {
	seq 100 | sc-log append -q --create t
	sc-seal t --force
	trimmed_stay_deleted --keep-local=1B
	equal "$(ls t/sealed)" ''
}

@test "a log that was trimmed to its end uploads only later rows" {
	seq 100 | sc-log append -q --create t
	sc-log trim t --before 101
	sc-seal t --archive A --ship
	add 101 110
	has_only A/t 101 110
}

# pieces_stay_first OFFSET: rows 11 to 13 are shipped, and a repair begins the first segment at OFFSET.
pieces_stay_first() {
	seq 10 | sc-log append -q --create t
	sc-seal t --force
	sc-log trim t --before 11
	seq 11 13 | sc-log append -q t
	sc-seal t --archive A --ship
	seq 14 16 | sc-log append -q t
	sc-log trim t --before "$1"
	sc-seal t --archive A --ship
	rm t/journal/*11.journal
	run -1 sc-log reindex t
	sc-seal t --archive A --scrub 0
	[[ -f $(segment A/t "$1") ]]
	has_only A/t 11 16
	has_only t 11 16
	equal "$(sc-log info A/t --json | jq .rows)" 6
}

@test "a piece before the first segment is read and counted" { pieces_stay_first 14; }

# bats test_tags=release
@test "a piece that overlaps the first segment is read and counted" { pieces_stay_first 13; }

# expires_piece OPTION...: one run with these options expires a piece, and the dropped rows after it.
expires_piece() {
	add 1 9
	seq 10 12 | sc-log append -q t
	sc-seal t --archive A --ship
	seq 13 17 | sc-log append -q t
	sc-log trim t --before 16 --drop-unarchived
	sc-seal t --force --archive A --keep-archive 1B "$@"
	has_only A/t 16 17
	sc-log check t
	sc-seal t --archive A
	equal "$(find A/t -name '*.blocks')" ''
}

@test "a piece expires in the run that passes the dropped rows after it" { expires_piece; }

# bats test_tags=release
@test "a piece expires in a run that verifies the archive" { expires_piece --scrub 0; }

# bats test_tags=release
@test "a piece expires in a run that accepts losses" { expires_piece --accept-loss; }

accept_around_copy() { # rows 1001 to 2000 have an archived copy, and their neighbours in the same local file have none
	three
	add 3001 4000
	sc-seal t --compact --archive A
	add 4001 5000
	flip "$(segment t 1)" -20 # its footer, so that the whole file becomes a hole
	flip "$(segment A/t 1)"
	flip "$(segment A/t 2001)"
	run -65 sc-seal t --archive A --scrub 0
	sc-seal t --accept-loss
}

reports_later_damage() {
	flip "$(segment A/t 1001)"
	run -65 sc-seal t --archive A --scrub 0
	run -2 sc-log check t
	[[ $output == *'1001 to 2000'* ]]
	sc-seal t --accept-loss
	sc-log check t
}

@test "damage to the only copy of rows between accepted ones is reported" {
	accept_around_copy
	reports_later_damage
}

# bats test_tags=release
@test "so is that damage after a full scrub" {
	accept_around_copy
	sc-seal t --archive A --scrub 0
	sc-seal t --archive A --scrub 0
	reports_later_damage
}

# bats test_tags=release
@test "so is that damage after retention has passed the accepted rows" {
	accept_around_copy
	sc-seal t --archive A --keep-local 1B
	reports_later_damage
}

@test "so is that damage if an earlier release recorded the whole file as given up" {
	accept_around_copy
	echo '{"kind":"loss","began":"2026-12-31T11:29:31.264612Z","ended":"2026-12-31T11:29:31.264612Z","next_offset":3001,"key":{"first":1,"last":3000,"state":"accepted"},"reason":"rows at offsets 1 to 3000 were given up","check":"3db7dd18"}' >t/outages.jsonl
	reports_later_damage
}

# bats test_tags=release
@test "so is that damage in a restored log" {
	accept_around_copy
	rm -r t
	sc-log restore t --archive A --partial
	reports_later_damage
}

@test "a restored log inherits that damage once it was found" {
	accept_around_copy
	flip "$(segment A/t 1001)"
	run -65 sc-seal t --archive A --scrub 0
	rm -r t
	sc-log restore t --archive A --partial
	run -2 sc-log check t
	[[ $output == *'1001 to 2000'* ]]
	sc-seal t --accept-loss
	sc-log check t --levels
}

# bats test_tags=release
@test "a restored log inherits the loss of that copy, and its acceptance" {
	accept_around_copy
	rm "$(segment A/t 1001)"
	run -65 sc-seal t --archive A --scrub 0
	jq -se 'last.key == {first: 1001, last: 2000, state: "found"}' A/t/outages.jsonl
	sc-seal t --accept-loss
	sc-seal t --archive A --scrub 0
	rm -r t
	sc-log restore t --archive A --partial
	sc-seal t --archive A --scrub 0
	sc-log check t --levels
}

@test "that copy is no longer recorded as lost once it is put back" {
	accept_around_copy
	object=$(segment A/t 1001)
	cp "$object" intact
	for harm in flip rm; do
		"$harm" "$object"
		run -65 sc-seal t --archive A --scrub 0
		cp intact "$object"
		sc-seal t --archive A --scrub 0
		jq -se 'last.key == {first: 1001, last: 2000, state: "recovered"}' A/t/outages.jsonl
		sc-log check t --levels
	done
}

@test "accepting the loss of a file accepts no unreported damage after it" {
	three
	rm "$(segment A/t 1)" "$(segment t 1)"
	run -65 sc-seal t --scrub 0
	flip "$(segment t 1001)"
	flip "$(segment A/t 1001)"
	sc-seal t --accept-loss --scrub none
	run -65 sc-seal t --scrub 0
	[[ $output == *'1001-'*'2000.ndjson.zst'* ]]
}

@test "rows that were dropped unarchived stay a hole" {
	add 1 100
	seq 101 200 | sc-log append -q t
	sc-log trim t --before 151 --drop-unarchived
	run --separate-stderr sc-seal t --force --archive A --json
	jq -e '.gaps == [{first: 101, last: 150}]' <<<"$output"
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 101 and .last == 150'
}

@test "on a full disk, trimmed rows are uploaded with a warning, so that retention can free it" {
	mkdir small
	mount -t tmpfs -o size=8m none small 2>/dev/null || skip 'cannot mount'
	head -c 1500000 /dev/urandom | base64 | sed 's/.*/"&"/' >input
	sc-log append -q --create small/t <input
	sc-seal small/t --force
	sc-log trim small/t --before 51
	rm -f small/t/.spare.*
	cat /dev/zero >small/ballast || :
	truncate -s -200K small/ballast
	run -0 sc-seal small/t --archive A --keep-local 1B
	[[ $output == *'uploaded with its trimmed rows below offset 51'* ]]
	equal "$(ls small/t/sealed)" ''
	sc-catchup A/t --payload | cmp - input
}

@test "on Amazon S3, retention compares checksums and downloads nothing" {
	use_s3
	s3_rules '{}'
	export SC_TEST_AMAZON=1
	three
	sc-seal t --archive none --compact
	add 3001 4000
	add 4001 5000
	: >s3.log
	sc-seal t --keep-rows 1
	[[ ! -e $(segment t 1) && ! -e $(segment t 3001) ]]
	awk '/-0*[1234]000\.ndjson/ { requests++; bytes += $4 } END { exit !(requests == 4 && !bytes) }' s3.log
	flip "$(segment "$objects" 4001)"
	run -0 sc-seal t --keep-local 1B
	[[ $output == *'repaired the archived copy of rows 4001 to 5000'* ]]
	whole 5000
}

@test "a server that cuts every response short is unavailable, and nothing is replaced" {
	use_s3
	add 1 1000
	for object in "$objects"/{*.json,sealed/*}; do flip "$object"; done
	: >s3.log
	run -69 sc-catchup "$archive/t"
	run -69 sc-seal t --archive "$archive"
	run -1 grep PutObject s3.log
}

@test "a restore names the way past an unreadable record of outages" {
	add 1 10
	echo >A/t/outages.jsonl
	run -74 with_bad_sector A/t/outages.jsonl 0 sc-log restore new/t --archive A
	[[ $output == *outages.jsonl*'delete it'* ]]
	rm A/t/outages.jsonl
	sc-log restore new/t --archive A
	has_rows new/t 10
}

unreadable_move() {
	three
	sc-seal t --keep-rows 1
	mkdir B
	archive=B
	bad=(with_bad_sector "$(segment A/t 1)" 40)
	run -74 --separate-stderr "${bad[@]}" sc-seal t --archive B --move-archive --json
	reported '.first == 1 and .last == 1000'
}

@test "--move-archive stops at a failed read of a last copy, and can be repeated" {
	unreadable_move
	sc-seal t --archive B --move-archive
	whole 3000
}

@test "--move-archive passes an unreadable last copy if its loss is accepted" {
	unreadable_move
	follow 'sc-seal t' "s|^|${bad[*]} |"
	sc-log check t
	sc-catchup B/t --from 1001 --payload | cmp - <(seq 1001 3000)
}

@test "rows that are dropped in every round share one entry in the record" {
	add 1 10
	for _ in 1 2 3; do
		seq 10 | sc-log append -q t
		sc-seal t --force --archive none --keep-local 1B --drop-unarchived
	done
	add 41 50
	for copy in t A/t; do
		equal "$(jq -c .key $copy/outages.jsonl)" '{"first":11,"last":40,"state":"dropped"}'
	done
}

@test "rows that are dropped on a full disk are recorded, even if that frees no space" {
	mkdir small
	mount -t tmpfs -o size=8m none small 2>/dev/null || skip 'cannot mount'
	seq 3 | sc-log append -q --create small/t
	sc-seal small/t --force --archive A
	sc-log trim small/t --before 4
	for row in {4..9}; do sc-log append -q small/t <<<"$row"; done
	rm small/t/log.copy.json # as an earlier trim on a full disk does
	cat /dev/zero >small/ballast || :
	sc-log trim small/t --before 6 --drop-unarchived
	sc-log info small/t | grep -x 'loss  *offsets 4 to 5, dropped'
}

@test "a reader resumes after a deleted segment that was repaired before an offset gap" {
	add 1 3
	add 4 6
	rm -r t
	sc-log restore t --archive A
	add 7 9
	rm "$(segment t 4)" t/index.mdb
	sc-seal t --archive A --scrub 0
	sc-seal t --archive A --keep-rows 1
	equal "$(sc-log read t --from 7 --payload)" "$(seq 7 9)"
}

@test "retention on a read-only file system advises a remount" {
	mkdir small
	mount -t tmpfs -o size=8m none small 2>/dev/null || skip 'cannot mount'
	seq 3 | sc-log append -q --create small/t
	mount -o remount,ro small
	run -77 sc-seal small/t --force --keep-rows 1
	[[ $output == *'mounted read-only; check the disk, and mount it read-write' ]]
	mount -o remount,rw small
	sc-seal small/t --force --keep-rows 1
}
