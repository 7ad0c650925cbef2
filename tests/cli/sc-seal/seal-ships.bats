# A single run of sc-seal --archive backs up the unsealed rows too, unless it has --ship none.
# shellcheck disable=SC2154 # bats sets output

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	mkdir A
	seq 3 | sc-log append -q --create t
}

teardown() { sc_teardown; }

count() { sc-catchup -q "$1" | wc -l; }
has_rows() { [[ $(count "$1") == "$2" ]]; }

@test "after status 0, a restore has every row" {
	[[ $(sc-seal t --archive A 2>&1) == '' ]]
	sc-log check t --max-unarchived 1ms
	sc-log restore -q copy --archive A/t --copy
	diff <(sc-log read t) <(sc-log read copy)
	echo 4 | sc-log append -q t
	sc-seal t --archive A --ship
	has_rows A/t 4
}

@test "--ship none uploads only sealed rows, and overrides a default option" {
	sc-seal --ship none t
	SC_SEAL_OPTIONS=--ship sc-seal --ship none t --archive A
	has_rows A/t 0
	sc-seal t --archive A --ship=none --force
	has_rows A/t 3
}

@test "a watcher ships only with --ship" {
	start plain sc-seal t --archive A --watch --metrics-file plain.prom
	wait_for test -s plain.prom
	stop plain
	SC_SEAL_OPTIONS='--ship --metrics-file served.prom' start served \
		sc-serve t -l 127.0.0.1:0 --maintain --archive A --ship none
	wait_for test -s served.prom
	stop served
	has_rows A/t 0
	start shipping sc-seal t --archive A --watch --ship
	wait_for has_rows A/t 3
}

@test "a job that may not delete objects succeeds, and leaves no shipment with --ship none" {
	s3_mock
	s3_rules '{"deny":["DeleteObject"]}'
	seq 3 | sc-log append -q --create u
	for force in '' --force ''; do
		sc-seal t --archive s3://bucket $force
		sc-seal u --archive s3://bucket --ship none $force
	done
	has_rows s3://bucket/t 3
	has_rows s3://bucket/u 3
	[[ -n $(find s3/bucket/t -name '*.blocks') && -z $(find s3/bucket/u -name '*.blocks') ]]
}

@test "if deleting is refused, a job that ships warns at every run, and --ship none ends that" {
	more() {
		seq 5 | sc-log append -q t
		run -0 sc-seal t --archive s3://bucket "$@"
	}

	s3_mock
	s3_rules '{"deny":["DeleteObject"]}'
	more
	for force in --force '' ''; do
		more $force
		[[ "${#lines[@]}" == 1 ]]
		[[ $output == *"shipments in archive 's3://bucket/t'"*s3:DeleteObject*'--ship none' ]]
	done
	for force in '' --force ''; do
		more --ship none $force
		[[ -z $output ]]
	done
	has_rows s3://bucket/t 33
}

@test "rows after a restored backup's offset gap can be read from the archive, and restored from it" {
	mkdir nas
	seq 5 | sc-log append -q --create old/t
	sc-seal old/t --force --archive nas
	sc-log backup old/t backup/t
	sc-log restore new/t --backup backup/t
	seq 6 7 | sc-log append -q new/t
	sc-seal new/t
	same <(seq 7) <(sc-catchup nas/t --payload)
	sc-log restore newer/t --archive nas
	same <(seq 7) <(sc-log read newer/t --payload)
}
