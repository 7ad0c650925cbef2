#!/usr/bin/env bats
# A row with one intact copy is read and repaired. One without is reported with its offsets.
# shellcheck disable=SC2154 # bats, common.bash and damage.bash set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/s3mock
load ../../interop/clock
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

keeps_good_copy() {
	three
	flip "$(segment "$objects" 1)"
	run -0 --separate-stderr sc-seal t --archive "$archive" --keep-rows 1 --json
	jq -e '.repaired == [{copy: "archive", first: 1, last: 1000}] and (.removed | length) == 2' <<<"$output"
	[[ $stderr == *'repaired the archived copy of rows 1 to 1000'* ]]
	whole 3000
}

@test "retention repairs a damaged object before it deletes the local copy" { keeps_good_copy; }

@test "retention repairs a damaged S3 object before it deletes the local copy" {
	use_s3
	keeps_good_copy
}

@test "retention verifies the objects of a compacted segment, and replaces a damaged one" {
	three
	sc-seal t --archive none --compact
	add 3001 4000
	flip "$(segment A/t 1001)"
	run -0 sc-seal t --keep-rows 1
	[[ $output == *'repaired the archived copy of rows 1 to 3000'* ]]
	[[ ! -e $(segment A/t 1001) && ! -e $(segment t 1) ]]
	whole 4000

	# The smaller objects that remain still serve if the one that covers them fails.
	flip "$(echo A/t/sealed/*01-*3000.* | cut -d' ' -f1)" -60
	run -0 --separate-stderr sc-catchup A/t --to 1000
	[[ ${#lines[@]} == 1000 && $stderr == *'from another object'* ]]
}

@test "retention on a custom S3 endpoint downloads the objects of a compacted segment" {
	use_s3
	three
	sc-seal t --archive none --compact
	add 3001 4000
	: >s3.log
	sc-seal t --keep-rows 1
	[[ ! -e $(segment t 1) ]]
	awk '/-0*[123]000\.ndjson/ && $4 { downloads++ } END { exit downloads != 3 }' s3.log
}

@test "trim keeps the only intact copy, and its advice repairs the other" {
	three
	flip "$(segment A/t 1)"
	run -79 --separate-stderr sc-log trim t --before 1500 --json
	reported '.why == "unarchived" and .first == 1'
	sc-seal t --force --archive A
	sc-log trim t --before 1500
	whole 3000
}

@test "a truncated object is replaced, and delays no upload" {
	three
	truncate -s 0 "$(segment A/t 1)"
	fails_check damage
	add 3001 4000
	whole 4000
}

@test "a damaged object without another copy is reported until it is put back or accepted" {
	three
	sc-seal t --keep-rows 1
	file=$(segment A/t 1001)
	cp "$file" saved
	truncate -s 0 "$file"
	seq 3001 4000 | sc-log append -q t
	run -65 --separate-stderr sc-seal t --force --archive A --check-archive --json
	reported '.why == "damaged" and .first == 1001 and .last == 2000'
	[[ -e $(segment A/t 3001) ]]
	fails_check damage
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 1001 and .last == 2000'

	cp saved "$file"
	sc-seal t
	whole 4000

	truncate -s 0 "$file"
	run -65 --separate-stderr sc-seal t --archive A --json
	follow 'sc-seal t --accept-loss'
	sc-seal t --archive A --scrub 0
	sc-log check t
	run -65 sc-catchup t
	sc-seal t --archive A --keep-archive 1ms
	[[ ! -e $file ]]
}

@test "an age limit neither stops at a damaged object nor deletes it early" {
	add 1 1000
	shift_clock 1800
	seq 1001 2000 | "${with_clock[@]}" sc-log append -q t
	"${with_clock[@]}" sc-seal t --force --archive A
	seq 2001 3000 | "${with_clock[@]}" sc-log append -q t
	"${with_clock[@]}" sc-seal t --force --archive A --keep-rows 1
	flip "$(segment A/t 1001)"
	run -65 "${with_clock[@]}" sc-seal t --archive A --scrub 0 --keep-archive 1000s
	[[ ! -e $(segment A/t 1) && -e $(segment A/t 1001) ]]
}

@test "readers take a damaged local frame from the archive, and the next run repairs it" {
	three
	file=$(segment t 1001)
	cp "$file" saved
	flip "$file"
	run -0 --separate-stderr sc-catchup t --payload
	equal "$output" "$(seq 3000)"
	[[ $stderr == *'reading these rows from the archive'* ]]
	equal "$(sc-catchup t --last 1500 | head -n 1)" '[1501,1501]'
	when=$(sc-catchup A/t --times --from 1001 -n 1 | jq '.[1]')
	equal "$(sc-catchup t --since "@${when:0:10}.${when:10}" | head -n 1)" '[1001,1001]'
	fails_check damage
	[[ $(sc-log info t) == *'damage       a local file with offsets 1001 to 2000'* ]]
	run -0 sc-seal t --scrub none
	[[ $output == *'repaired the local copy of rows 1001 to 2000'* ]]
	cmp saved "$file"
	whole 3000
}

@test "sc-serve replays damaged rows from the archive, and shows the damage until it is repaired" {
	three
	flip "$(segment t 1001)"
	serve server t --replay-archive
	sc-sub "ws://127.0.0.1:$port/t" --start earliest --until-end --payload >rows
	seq 3000 | cmp - rows
	metric() { curl -fsS "http://127.0.0.1:$port/metrics" | grep -E "^sc_stream_$1"; }
	wait_for metric 'damaged.* 1$'
	curl -fsS "http://127.0.0.1:$port/stats" | jq -e '.streams[0].problems[0].kind == "damage"'
	sc-seal t
	wait_for metric 'damaged.* 0$'
	metric 'verified_age_seconds.*copy="archive"'
}

@test "a segment with a damaged index blocks no append after a reboot, and is repaired" {
	three
	flip "$(segment t 1001)" -200
	rm t/index.mdb
	echo 3001 | sc-log append -q t
	has_rows t 3001
	sc-seal t --force --archive A
	whole 3001
}

@test "rows that reindex gave up come back from the archive, and retention hides none" {
	three
	rm t/sealed/*1001-*
	sc-log reindex t || :
	sc-seal t --archive A --keep-rows 1
	whole 3000
}

@test "each copy supplies the frames that the other lacks" {
	seq 200000 | sc-log append -q --create t
	sc-seal t --force --archive A
	file=$(segment t 1)
	flip "$file" 100
	flip "$(segment A/t 1)" $(($(stat -c %s "$file") / 2))
	has_rows t 200000
	sc-seal t --scrub 0
	whole 200000
}

@test "damage to both copies is reported with its offsets, and blocks no later upload" {
	three
	flip "$(segment t 1001)"
	flip "$(segment A/t 1001)" 50
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 1001 and .last == 2000'
	seq 3001 4000 | sc-log append -q t
	run -65 --separate-stderr sc-seal t --force --archive A --ship --scrub 0 --keep-rows 1 --json
	reported '.why == "damaged" and .first == 1001 and .last == 2000'
	[[ -e $(segment A/t 3001) && -e $(segment t 1001) && ! -e $(segment t 1) ]]
	fails_check damage

	follow 'sc-seal t --accept-loss'
	sc-log check t
	run -79 --separate-stderr sc-seal t --keep-rows 1 --json
	follow 'sc-log trim'
	sc-seal t --keep-rows 1
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 1001 and .last == 2000'
	equal "$(sc-catchup t --from 2001 | wc -l)" 2000
}

@test "a segment that is damaged before its upload blocks neither later uploads nor shipping" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	sc-seal t --force --archive none
	flip "$(segment t 1001)"
	seq 2001 3000 | sc-log append -q t
	run -65 sc-seal t --archive A --ship
	equal "$(sc-catchup A/t --from 2001 | wc -l)" 1000
	run -65 --separate-stderr sc-catchup A/t --json
	reported '.first == 1001 and .last == 2000'
}

@test "a log without an archive reports damage until that is accepted" {
	seq 1000 | sc-log append -q --create t
	sc-seal t --force
	flip "$(segment t 1)"
	run -65 --separate-stderr sc-seal t --scrub 0 --json
	fails_check damage
	follow 'sc-seal t --accept-loss'
	sc-seal t --scrub 0
	sc-log check t
	run -65 sc-log read t
}

@test "a damaged journal is repaired from shipped rows, and a damaged piece from the journal" {
	add 1 1000
	seq 1001 2000 | sc-log append -q t
	sc-seal t --archive A --ship
	flip t/journal/*1001* 2000
	has_rows t 2000
	sc-seal t
	whole 2000

	seq 2001 3000 | sc-log append -q t
	sc-seal t --archive A --ship
	flip A/t/journal/*3000* 2000
	run -0 sc-seal t --scrub 0
	[[ $output == *'repaired the archived copy of rows 2001 to 3000'* ]]
	whole 3000
}

@test "the archive's metadata is read from its second copy, and rewritten" {
	three
	sc-seal t --archive A
	for file in log.json log.copy.json epoch.json list.json; do
		for harm in rm 'truncate -s 0' 'sed -i 0,/1/s//7/'; do
			cp "A/t/$file" saved
			$harm "A/t/$file"
			has_rows A/t 3000
			run -0 sc-seal t --archive A
			[[ $output == *"repaired the archive's $file"* ]]
			cmp saved "A/t/$file"
		done
	done
	whole 3000
}

@test "a former owner does not get the archive back by a lost epoch.json" {
	three
	sc-log restore new/t --archive A
	rm A/t/epoch.json
	run -77 sc-seal t --archive A
	sc-seal new/t --archive A
	jq -e '.epoch == 2 and .burned' A/t/epoch.json
}

@test "a replica keeps its copy of a damaged object, and its advice repairs it" {
	mkdir store
	sc-log create t --store "file://$PWD/store"
	for first in 1 1001; do
		seq "$first" $((first + 999)) | sc-log append -q t --store "file://$PWD/store"
		sc-seal t --force --archive A --keep-rows 1
		sc-log replicate --once --store "file://$PWD/store" b/t
		sc-seal b/t --force
	done
	flip "$(segment A/t 1)"
	run -65 --separate-stderr sc-seal b/t --archive A --keep-rows 1 --json
	reported '.why == "damaged" and (.next | contains("--take-over"))'
	[[ -e $(segment b/t 1) ]]
	sc-seal b/t --archive A --take-over
	has_rows A/t 2000
	sc-log check b/t || [[ $(sc-log check b/t --json | jq -c .failed) == '["max-lag"]' ]]
}

@test "scrubbing reads a share in each round, and every file within its period" {
	for first in $(seq 1 1000 8000); do add "$first" $((first + 999)) --target 4K; done
	for file in A/t/sealed/* ; do flip "$file"; done
	repaired=0
	for day in $(seq 3 3 30); do
		shift_clock $((day * 86400))
		count=$("${with_clock[@]}" sc-seal t --archive A --target 4K --json 2>/dev/null | jq '.repaired | length')
		((count <= 3))
		repaired=$((repaired + count))
	done
	equal "$repaired" 8
	"${with_clock[@]}" sc-log info t --json |
		jq -e --argjson now "$(date +%s)" '.verified_us | .local / 1e6 > $now and .archive / 1e6 > $now'
}

@test "S3 is scrubbed only on request" {
	use_s3
	three
	flip "$(segment "$objects" 1)"
	shift_clock $((60 * 86400))
	run -0 "${with_clock[@]}" sc-seal t --archive "$archive"
	equal "$output" ''
	run -0 "${with_clock[@]}" sc-seal t --scrub 30d
	[[ $output == *'repaired the archived copy of rows 1 to 1000'* ]]
}

@test "a watcher repairs a segment that a reader has found damaged" {
	three
	run -64 sc-seal t --watch --scrub 0
	start watcher sc-seal t --watch --interval 20ms --archive A --scrub none
	flip "$(segment t 1)"
	has_rows t 3000
	wait_for sc-log verify t
	wait_for sc-log check t
}

@test "a bad sector is read from the other copy, and repaired" {
	seq 300000 | sc-log append -q --create t
	add 300001 300010
	add 300011 300020
	for copy in t A/t; do
		file=$(segment "$copy" 1)
		for byte in 40 $(($(stat -c %s "$file") - 20)); do
			with_bad_sector "$file" "$byte" sc-catchup t --payload | cmp - <(seq 300020)
			SC_BOOT_ID=$byte with_bad_sector "$file" "$byte" sc-log append t </dev/null
			run -0 with_bad_sector "$file" "$byte" sc-seal t --scrub 0
			[[ $output == *repaired* ]]
			whole 300020
			file=$(segment "$copy" 1)
		done
	done
	run -74 with_bad_sector "$(segment t 1)" 40 sc-log read t --archive none
}

@test "a log that has lost its only file continues its archive" {
	add 1 1000
	sc-log trim t --before 1001
	rm t/journal/*
	sc-log reindex t
	add 1001 2000
	whole 2000
}

@test "a log that has lost its record and a segment takes its archive over, and is repaired" {
	add 1 1000
	rm -r t
	sc-log restore t --archive A
	add 1001 2000
	rm t/archive.json t/sealed/*1049577-*
	sc-seal t --archive A --take-over
	sc-log verify t
	has_rows t 2000
}

@test "a replica leads although its last segment is damaged" {
	mkdir store
	seq 1000 | sc-log append -q --create t --store "file://$PWD/store"
	sc-seal t --force --archive A
	flip "$(segment t 1)"
	echo 1001 | sc-log append t --store "file://$PWD/store"
	has_rows t 1001
}

@test "nothing is shipped that a restore cannot join to another copy's segment" {
	seq 3 | sc-log append -q --create t
	sc-log backup t old/t
	seq 4 6 | sc-log append -q t
	sc-seal old/t --force --archive A
	sc-seal t --archive A --take-over --ship
	sc-log restore trial/t --archive A --copy
	has_rows trial/t 6 # they were sealed instead
	has_rows A/t 6
}

@test "a reader refuses an archive of an earlier timeline with as many rows" {
	sc-log create t
	sc-seal t --archive A
	cp -a A empty
	add 1 1000
	mv A first
	mv empty A
	rm -r t
	sc-log restore t --archive A
	add 1001 2000
	add 2001 3000 --keep-rows 1
	rm -r A
	mv first A
	run -65 --separate-stderr sc-catchup t
	[[ -z $output ]]
}

@test "a damaged archive record stops retention, until a takeover replaces it" {
	add 1 1000
	for first in 1001 2001; do
		seq "$first" $((first + 999)) | sc-log append -q t
		sc-seal t --force --archive none
	done
	cp t/archive.json intact
	for change in 's/"stream_id":"./"stream_id":"x/' 's/1001]/7001]/' 's/"stream_id":"./"stream_id":"x/; s/"checksum"/"other"/'; do
		sed "$change" intact >t/archive.json
		run -65 sc-seal t --keep-rows 1
		run ! sc-log check t
	done
	sc-seal t --archive A --take-over --jump 0
	whole 3000
}

@test "the owner adds checksums to what a release has written" {
	three
	for file in t/archive.json A/t/epoch.json; do
		jq 'del(.checksum)' "$file" >plain
		mv plain "$file"
	done
	sc-seal t --archive A
	jq -se 'all(.checksum)' t/archive.json A/t/epoch.json
}

@test "an object expires only after the local copy that outlives it was read" {
	add 1 1000
	flip "$(segment t 1)"
	add 1001 2000 --keep-archive 1K --scrub none
	[[ -e $(segment A/t 1) ]]
	fails_check damage
	sc-seal t --archive A --keep-archive 1K
	[[ ! -e $(segment A/t 1) ]]
	has_rows t 2000
}

@test "a partial restore keeps the objects after a damaged one, and the loss stays a loss" {
	add 1 1000
	for first in 1001 1031 1061; do
		seq "$first" $((first + 29)) | sc-log append -q t
		sc-seal t --archive A --ship
	done
	flip A/t/journal/*1001-* 300
	rm -r t
	sc-log restore t --archive A --partial
	seq 1091 1100 | sc-log append -q t
	sc-seal t --archive A --force
	for place in t A/t; do
		run -65 --separate-stderr sc-catchup "$place" --json
		reported '.first == 1001'
		sc-catchup "$place" --from 1031 --payload | cmp - <(seq 1031 1100)
	done
}

@test "a partial restore gets past a damaged or missing newest segment" {
	three
	rm -r t
	mv A intact
	for harm in flip rm 'truncate -s 100'; do
		rm -rf t A
		cp -a intact A
		$harm "$(segment A/t 2001)"
		run -65 sc-log restore t --archive A
		sc-log restore t --archive A --partial
		echo 3001 | sc-log append -q t
		run -65 --separate-stderr sc-catchup t --json
		[[ ${#lines[@]} == 2000 ]]
		reported '.first == 2001'
		cp "$(segment intact/t 2001)" A/t/sealed
		sc-seal t --archive A --force --scrub 0
		sc-log verify t
		has_rows A/t 3001
		sc-log check t
	done
}

@test "damage counts again once an accepted file was put back" {
	three
	sc-seal t --keep-rows 1
	file=$(segment A/t 1001)
	cp "$file" intact
	flip "$file"
	run -65 sc-seal t --scrub 0
	sc-seal t --accept-loss
	cp intact "$file"
	sc-seal t --scrub 0
	flip "$file"
	run -65 sc-seal t --scrub 0
	fails_check damage
}

@test "the next run fetches shipped rows that reindex has given up" {
	add 1 1000
	seq 1001 1030 | sc-log append -q t
	seq 1031 1060 | sc-log append -q t
	sc-seal t --archive A --ship
	journal=$(echo t/journal/*)
	flip "$journal" "$(grep -abo '\[1015,' "$journal" | cut -d: -f1)"
	rm t/index.mdb
	run -1 sc-log reindex t
	sc-seal t --archive A
	sc-log read t --payload | cmp - <(seq 1060)
}

@test "damage that a subscriber meets is repaired by the next run" {
	three
	flip "$(segment t 1001)"
	serve server --listen :0 t
	sc-sub "ws://127.0.0.1:$port/t" --start earliest --until-end --payload | cmp - <(seq 3000)
	fails_check damage
	sc-seal t --scrub none
	whole 3000
}

@test "--accept-loss gives up no rows while the archive is unmounted" {
	three
	flip "$(segment t 1001)"
	mv A/t unmounted
	run ! --separate-stderr sc-seal t --scrub 0 --accept-loss
	mv unmounted A/t
	fails_check damage
	sc-seal t --scrub none
	whole 3000
}

@test "a backup of a damaged log, and a log without its journals, name their remedies" {
	three
	rm "$(segment t 1001)"
	run -65 --separate-stderr sc-log backup t old/t --json
	follow 'sc-seal' 's/;.*//'
	sc-log backup t old/t
	rm -r t/journal
	run -65 --separate-stderr sc-log reindex t --json
	follow 'mkdir'
	add 3001 4000
	whole 4000
}

@test "a forked log moves away from an archive in which all its rows have expired" {
	add 1 1000
	cp -a t old
	add 1001 2000
	add 2001 3000 --keep-archive 1K
	rm -r t
	mv old t
	mkdir B
	sc-seal t --archive B --move-archive
	has_rows B/t 1000
}

@test "a reader misses the first object even if the list is gone too" {
	three
	sc-seal t --keep-rows 1
	rm "$(segment A/t 1)" A/t/list.json
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 1'
	sc-catchup t --from 1001 --payload | cmp - <(seq 1001 3000)
}

@test "rows after a damaged anchor stay on the archive's timeline" {
	add 1 1000
	sc-log trim t --before 1001
	seq 1001 2000 | sc-log append -q t
	flip "$(echo t/journal/*1001.journal)" 22
	sc-seal t --archive A --force
	sc-seal t --archive A --check-archive
	has_rows A/t 2000
}

@test "scrubbing replaces a damaged anchor that counts rows which were given up" {
	mkdir lone
	seq 3 | sc-log append -q --create u
	printf Z | dd of=u/journal/00000000000000000001.journal bs=1 seek=212 conv=notrunc status=none
	run -65 sc-seal u --force --archive lone
	sc-seal u --accept-loss --archive lone
	printf Z | dd of=u/journal/00000000000000000004.journal bs=1 seek=150 conv=notrunc status=none
	sc-seal u --scrub 0
	rm u/index.*
	[[ $(sc-log append u <<<4) == '[4,4]' ]]
}

@test "the offset gap of a partial restore is no loss once the omitted object is back" {
	three
	rm -r t
	file=$(segment A/t 2001)
	cp "$file" intact
	flip "$file"
	sc-log restore t --archive A --partial
	add 3001 3010
	rm "$(segment t 1001)"
	run -1 sc-log reindex t
	sc-seal t --archive A --scrub 0 # the partial restore has accepted the loss
	cp intact "$file"
	sc-seal t --archive A --scrub 0
	has_rows A/t 3010
	sc-log check t
}

@test "a missing segment before an offset gap is read and repaired from an archive that does not record the gap" {
	add 1 3
	cp -a A older
	rm -r t
	sc-log restore -q t -A A
	seq 4 6 | sc-log append -q t
	rm "$(segment t 1)"
	run -1 sc-log reindex t
	rm -r A
	mv older A
	has_rows t 6
	sc-seal t -A A --take-over --scrub 0
	sc-log verify t
}

@test "a hole is reported if the archive has only its first rows" {
	add 1 3
	cp -a A older
	add 4 6
	rm -r t
	sc-log restore -q t -A A
	seq 7 9 | sc-log append -q t
	rm t/sealed/*.zst
	run -1 sc-log reindex t
	rm -r A
	mv older A
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 4'
}

@test "shipped pieces that remain stand in for their segment, as far as they reach" {
	local harm

	add 1 3
	for first in 4 7; do
		seq "$first" $((first + 2)) | sc-log append -q t
		sc-seal t -A A --ship
	done
	cp -a A/t/journal pieces
	sc-seal t -A A --force
	add 10 12
	cp -a pieces/. A/t/journal
	for harm in flip 'truncate -s 100' rm; do
		rm -rf B
		cp -a A B
		$harm "$(segment B/t 4)"
		has_rows B/t 12
		equal "$(sc-catchup B/t --from 8 --to 8)" '[8,8]'
		run -65 sc-catchup B/t --verify
		rm B/t/journal/*04-*
		run -65 --separate-stderr sc-catchup B/t
		equal "${#lines[@]}" 3
	done
}

@test "rows of another copy at skipped offsets do not fill a hole" {
	add 1 3
	cp -a A older
	mkdir first
	mv t first
	sc-log restore -q t -A A
	add 4 6
	add 7 9
	rm -r A "$(segment t 1048580)"
	run -1 sc-log reindex t
	mv older A
	seq 104 106 | sc-log append -q first/t
	for upload in --ship --force; do
		sc-seal first/t -A A "$upload"
		run -65 --separate-stderr sc-catchup t --payload
		equal "$output" "$(seq 3)"
		run ! --separate-stderr sc-seal t -A A --take-over --json
		[[ $stderr == *'"why":"diverged"'* ]]
	done
}

@test "a log that takes its archive back repairs its rows at offsets that the other copy skipped" {
	seq 3 | sc-log append -q --create t
	sc-seal t -A A
	mkdir other
	cp -a t other
	rm other/t/archive.json
	sc-seal t --force --archive none
	sc-seal other/t -A A --take-over --force
	seq 4 6 | sc-log append -q t
	sc-seal t -A A --take-over --force
	add 7 9
	jq -e 'all(.burned[]; .[1] == .[2])' A/t/epoch.json
	rm "$(segment t 4)"
	# Earlier releases left the skip in the record.
	jq -c 'del(.checksum) | .burned[0][2] = 7' A/t/epoch.json >epoch
	mv epoch A/t/epoch.json
	sc-seal t -A A --scrub 0
	whole 9
}

@test "a new archive that another copy began in the same epoch does not hide the earlier rows" {
	add 1 3
	add 4 6 --keep-rows 1
	sc-log restore -q other/t -A A
	sc-log trim other/t --before 4
	mv A/t unmounted
	sc-seal t -A A --new-archive
	equal "$(jq .epoch A/t/epoch.json)" "$(jq .epoch unmounted/epoch.json)"
	run ! --separate-stderr sc-catchup other/t --json
	reported '.why == "archive_other"'
	rm -r A/t
	mv unmounted A/t
	has_rows other/t 6
}

@test "a return to an older copy does not forget later rows whose archived segment is missing" {
	add 1 3
	cp -a t older
	add 4 6
	rm -r t "$(segment A/t 4)"
	mv older t
	for option in --force --accept-loss --take-over; do
		run -79 --separate-stderr sc-seal t --archive A --json "$option"
		reported '.why == "ahead" and .first == 4 and .last == 6'
	done
	run -65 sc-log restore t --backup t
	[[ $output == *--partial* ]]
	sc-log restore t --backup t --partial
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 4'
}

@test "a takeover does not forget missing segments that the log has deleted" {
	add 1 3
	add 4 6
	sc-log trim t --before 4
	sc-log restore other/t --archive A --copy
	sc-seal other/t --archive A --take-over
	mv A/t/sealed saved
	run -65 --separate-stderr sc-seal t --archive A --take-over --json
	[[ $stderr == *'offsets 1 to 3 are missing'* ]]
	run -65 --separate-stderr sc-catchup t --json
	reported '.first == 1'
	cp saved/*1-* A/t/sealed
	sc-seal t --archive A
	has_rows t 6
}

@test "a repeated restore replaces a segment that was damaged after its download" {
	three
	mkdir -p new/t
	jq '{stream_id}' t/log.json >new/t/restore.json
	cp -a t/sealed new/t
	flip "$(segment new/t 1001)"
	sc-log restore new/t --archive A --copy
	sc-log verify new/t
}
