#!/usr/bin/env bats
# sc-sub --cursor-uri against the S3 mock, whose objects are files below s3/.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	mkdir -p s3/prod/one
	s3_mock
	sc-log create rows
	append 1 5
	serve server rows
	object=s3/prod/one/.rows.offset
	backup=(--cursor c --cursor-uri s3://prod/one/.rows.offset --start earliest)
	sub=(sc-sub "$url/rows" "${backup[@]}")
}

teardown() { sc_teardown; }

append() { seq "$1" "$2" | sc-log append --quiet rows; }
holds() { [[ -f $1 && $(<"$1") == "$2" ]]; }

@test "another host resumes after the last finished row, and a local cursor wins" {
	run -1 "${sub[@]}" --exec 'grep -qv 4'
	cmp "$object" <(printf 3)
	rm c c.*
	run -0 --separate-stderr "${sub[@]}" --until-end
	[[ $output == $'[4,4]\n[5,5]' && $stderr == *"restored cursor 3 from 's3://prod/one/.rows.offset'" ]]
	echo 1 >c
	run -0 "${sub[@]}" --count 1
	[[ $output == '[2,2]' ]]
	holds "$object" 2
}

@test "the backup of another stream is refused and kept" {
	run -0 "${sub[@]}" --count 2
	rm c c.*
	sc-log create other
	seq 9 | sc-log append --quiet other
	serve server other
	run -79 sc-sub "$url/other" "${backup[@]}" --until-end
	[[ $output == *'delete that object too'*'another stream'* ]]
	holds "$object" 2
	rm c "$object"
	run -0 sc-sub "$url/other" "${backup[@]}" --until-end
	holds "$object.stream-id" "$(<c.stream-id)"
}

@test "a backup that is needed and unusable stops the start" {
	for text in '' abc -1 $'1\n2'; do
		printf %s "$text" >"$object"
		run -65 "${sub[@]}" --until-end
		[[ $output == *"object 's3://prod/one/.rows.offset'"* && ! -e c ]]
	done
	s3_rules '{"deny":["GetObject"]}'
	run -77 "${sub[@]}" --until-end
	[[ $output == *'cannot restore the cursor'* && ! -e c ]]
}

@test "malformed locations are rejected at start-up" {
	for uri in '' c2 s3:/prod/c s3://prod s3://prod/one/ s3:///c s3://prod/a//c s3://prod/.. 's3://prod/c?x'; do
		run -64 sc-sub "$url/rows" --until-end --cursor c --cursor-uri "$uri"
		[[ $output == *'--cursor-uri: '*'use s3://BUCKET/KEY'* ]]
	done
	run -64 sc-sub "$url/rows" --until-end --cursor-uri s3://prod/c
	[[ $output == *'add --cursor FILE' ]]
	run -64 sc-sub "$url/rows" --until-end --catch-up --archive s3:/x
	[[ $output == *"'s3:/x'"* && ! -e c.lock && ! -s s3.log ]]
}

@test "a Durable Streams offset is backed up" {
	ready streams sc-streams --listen 127.0.0.1:0 data
	seq 3 | sc-pub -q --create application/json "http://127.0.0.1:$port/v1/stream/a"
	run -0 sc-sub "http://127.0.0.1:$port/v1/stream/a" "${backup[@]}" --count 2
	rm c c.*
	run -0 sc-sub "http://127.0.0.1:$port/v1/stream/a" "${backup[@]}" --until-end --payload --quiet
	[[ $output == 3 ]]
}

@test "an outage and its end are reported" {
	s3_rules '{"deny":["PutObject"]}'
	start sub "${sub[@]}" --upload-every 1s
	wait_for has sub.err 'is not backed up (will retry)'
	s3_rules '{}'
	wait_for has sub.err 'uploaded cursor'
	wait_for holds "$object" 5
	[[ $(grep -c 'not backed up' sub.err) -eq 1 ]]
}

@test "a stalled store delays no row and does not prevent the exit" {
	echo 0 >c
	stop s3 STOP
	start sub "${sub[@]}"
	for last in 6 7; do
		append "$last" "$last"
		wait_for holds c "$last"
	done
	stop sub
	stop s3 CONT
	[[ $ended -eq 143 ]]
	has sub.err 'cursor 7 is not backed up (another host would repeat rows)'
}
