#!/usr/bin/env bats
# A plain path works wherever a file:// URL does.

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
	seq 2000 | sc-log append --batch-rows 200 t >all
}

teardown() { sc_teardown; }

@test "a relative path is recorded as an absolute URL and read from anywhere" {
	mkdir 'a b%41' other
	sc-seal t --force --target 4K --keep-rows 1 --archive 'other/.././a b%41/'
	grep -q '"file:///.*/a%20b%2541/t"' t/archive.json
	cd other
	sc-catchup ../t | cmp - ../all
	sc-catchup '../a b%41/t' | cmp - ../all
	sc-catchup ../t --archive '../a b%41/t' | cmp - ../all
	sc-log tail ../t -n 5000 --archive '../a b%41' | cmp - ../all
	sc-log restore t --archive '../a b%41'
	sc-log read t | cmp - ../all
}

@test "every spelling of a directory is the same archive" {
	mkdir 'a b'
	ln -s 'a b' link
	for archive in "file://$PWD/a b" 'a b' link "$PWD/a b/"; do
		echo 0 | sc-log append t >>all
		sc-seal t --force --archive "$archive"
	done
	sc-catchup link/t | cmp - all
}

@test "mistyped URLs and missing directories create nothing" {
	mkdir s3 s3/bucket s3:bucket
	for archive in s3:bucket s3:/bucket s3//bucket 's3;//bucket' ' s3://bucket' file:s3 file://s3 host:dir ''; do
		run -64 sc-seal t --force --archive "$archive"
	done
	run -66 sc-seal t --force --archive absent
	[[ $output == *mkdir* && ! -e absent && -z $(find s3 s3:bucket -type f) ]]
	sc-seal t --force --archive ./s3:bucket
}

@test "--last in an archive counts shipped rows, and reports a lost end" {
	mkdir backup
	sc-seal t --force --target 4K --archive backup
	seq 5 | sc-log append t >>all
	sc-seal t --archive backup --ship
	for n in 1 6 1500 9999; do
		sc-catchup backup/t --last "$n" | cmp - <(tail -n "$n" all)
	done
	rm backup/t/sealed/*2000.*
	run -65 sc-catchup backup/t --last 10
}
