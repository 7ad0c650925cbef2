#!/usr/bin/env bats
# The S3 traffic of routine runs does not grow with the archive, and the cache behind that is safe.
# Old segments are empty objects with the right names; none of the runs reads them.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	s3_mock
}

teardown() { sc_teardown; }

archive=s3://bucket

# seal LOG OFFSET: one more archived segment, with one row.
seal() {
	echo "[$2,0]" | sc-log append -q --mirror "$1"
	sc-seal "$1" --force -A "$archive"
}

object() { printf 's3/bucket/%s/sealed/%020d-%020d.ndjson.zst' "$1" "$2" "$2"; }

# make_archive LOG SEGMENTS: real segments at offsets 100000 and 200000, and the others between.
make_archive() {
	sc-log create "$1"
	seal "$1" 100000
	seal "$1" 200000
	seq $((200002 - $2)) 199999 | sed "s|.*|s3/bucket/$1/sealed/00000000000000&-00000000000000&.ndjson.zst|" | xargs touch
	s3_rules '{"page":100000}' # the mock reads the whole directory for each page
	sc-seal "$1" -A "$archive"
	s3_rules '{}'
}

# cost COMMAND...: prints requests, bytes up and bytes down.
cost() {
	: >s3.log
	"$@" >/dev/null
	awk '{ up += $3; down += $4 } END { print NR, up, down }' s3.log
}

measure() {
	cost sc-seal "$1" -A "$archive"
	cost sc-seal "$1" -A "$archive" --ship --keep-local 7d --keep-archive 365d --keep-archive 1G
	cost sc-seal "$1" -A "$archive" --keep-rows 1
	cost sc-catchup "$archive/$1" --from 200000
	cost seal "$1" 200001
}

# Sizes may differ by a few digits. Only the last run, which replaces list.json, uploads.
same_cost() {
	make_archive a "$1"
	make_archive b "$2"
	measure a >small
	measure b >large
	paste small large
	paste small large | awk '$1 != $4 || $6 > $3 + 300 || (NR < 5 && $5 > 0) { exit 1 }'
}

@test "routine runs cost the same at 300 and 1,100 segments" { same_cost 300 1100; }

# bats test_tags=release
@test "routine runs cost the same at 300 and 6,000 segments" { same_cost 300 6000; }

@test "a run that uses the cache looks for unfinished uploads only if it uploads" {
	make_archive t 70
	cost sc-seal t -A "$archive"
	run -1 grep ListBucketMultipartUploads s3.log
	seal t 200001
	grep ListBucketMultipartUploads s3.log
}

@test "an old object is checked before its local copy is deleted" {
	make_archive t 70
	rm "$(object t 100000)"
	run -79 sc-log trim t --before 100001
	sc-seal t --keep-rows 1
	[[ $(sc-catchup "$archive/t" --to 100000) == '[100000,0]' ]]
}

@test "the loss of an old object is found on request, after a day, and without a valid cache" {
	make_archive t 70
	for cause in request day corrupt replaced; do
		options=()
		rm "$(object t 199933)"
		sc-seal t -A "$archive"
		case $cause in
		request) options=(--check-archive) ;;
		day) sed -i "1s/\"checked_us\":[0-9]*/\"checked_us\":$((EPOCHSECONDS - 86401))000000/" t/archive-list.json ;;
		corrupt) sed -i '/^\[199933,/d' t/archive-list.json ;;
		replaced) echo >>s3/bucket/t/list.json ;;
		esac
		run -65 sc-seal t -A "$archive" "${options[@]}"
		run -65 sc-seal t -A "$archive"
		[[ $output == *'object with offset 199933 is missing'* ]]
		touch "$(object t 199933)"
		sc-seal t -A "$archive"
	done
}

@test "expired objects that could not be deleted are deleted by the next run" {
	make_archive t 70
	size=$(wc -c <"$(object t 200000)")B
	s3_rules '{"deny":["DeleteObject"]}'
	run -77 sc-seal t -A "$archive" --keep-archive "$size"
	s3_rules '{}'
	sc-seal t -A "$archive" --keep-archive "$size"
	[[ ! -e $(object t 100000) ]]
}

@test "shipping and sealing continue without permission to delete, and with an offline segment" {
	sc-log create t
	s3_rules '{"deny":["DeleteObject"]}'
	for row in 1 2; do
		sc-log append -q t <<<"$row"
		sc-seal t -A "$archive" --age none --ship
		run -0 sc-seal t -A "$archive" --force
		[[ $output == *warning*'old shipments'* ]]
	done
	s3_rules '{"cold":"0001.ndjson"}'
	sc-log append -q t <<<3
	run -78 sc-seal t -A "$archive" --age none --ship --keep-archive 365d
	[[ $(sc-catchup "$archive/t" --from 3) == '[3,3]' ]]
}

@test "a replay from the start lists the archive once" {
	make_archive t 300
	cost sc-catchup "$archive/t" --count 1
	[[ $(grep -c list.json s3.log) == 1 && $(grep -c '^ListBucket ' s3.log) == 2 ]]
}

# bats test_tags=release
@test "without permission to delete, an idle run reads as little after five segments as after two" {
	s3_rules '{"deny":["DeleteObject"]}'
	for row in 1 2 3 4 5; do
		printf '"%04000d"\n' $row | sc-log append -q --create t
		sc-seal t -A "$archive" --ship --target 8K
		sc-seal t -A "$archive" --force --target 4K
		requests[row]=$(cost sc-seal t -A "$archive" --ship --target 4K | cut -d' ' -f1)
	done
	((requests[5] == requests[2]))
	[[ $(find s3 -name '*.blocks' | wc -l) == 5 ]]
	s3_rules '{}'
	sc-seal t -A "$archive" --target 4K
	[[ -z $(find s3 -name '*.blocks') ]]
}

# bats test_tags=release
@test "a piece whose name begins among lost rows is deleted once its own are sealed" {
	sc-log create t
	seal t 1
	seq 2 3 | sc-log append -q t
	rm t/journal/*
	sc-seal t -A "$archive" --accept-loss
	echo 4 | sc-log append -q t
	sc-seal t -A "$archive" --ship
	ls s3/bucket/t/journal/*02-*04.blocks
	sc-seal t -A "$archive" --force
	[[ -z $(find s3 -name '*.blocks') ]]
	run -65 sc-catchup "$archive/t"
	[[ $(sc-catchup "$archive/t" --from 4) == '[4,4]' ]]
}
