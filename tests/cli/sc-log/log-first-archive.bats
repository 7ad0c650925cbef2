# A log whose archive has never worked is not healthy, and sc-log explains operands that only resemble a log.
# shellcheck disable=SC2154 # `run` sets output

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	mkdir ar
	seq 1 8 | sc-log append -q --create t
}
teardown() { sc_teardown; }

@test "a recreated log fails the check while its archive is refused" {
	sc-seal -q t --force --archive ar
	rm -r t
	echo 1 | sc-log append -q --create t
	run ! sc-seal t --force --archive ar --dry-run
	sc-log check t
	run ! sc-seal t --force --archive ar
	run -2 sc-log check t --json
	[[ $(jq -c '[.failed, .has_archive]' <<<"$output") == '[["archive","maintenance"],false]' && $output == *'how to restore'* ]]
	[[ $(sc-log info .) == *'could not use the archive'* ]]
	mv ar/t ar/former
	sc-seal -q t --force --archive ar
	run -0 sc-log check t
	[[ $output == *'all rows are archived'* ]]
}

@test "a log that needs no archive passes again after the advised removal" {
	run ! sc-seal t --archive missing
	run -2 sc-log check t
	[[ $output == *"remove $PWD/t/archive.state"* ]]
	rm t/archive.state
	sc-log check t
}

@test "a mistaken location does not mark a log whose archive works" {
	sc-seal -q t --force --archive ar
	cp t/archive.state before
	run ! sc-seal t --archive missing
	same before t/archive.state
	sc-log check t
}

@test "wrong credentials fail the check until the first upload, and restore accepts the archive's own URL" {
	s3_mock
	AWS_SECRET_ACCESS_KEY=wrong run -77 sc-seal t --force --archive s3://bucket/prod
	run -2 sc-log check t
	sc-log migrate -q t --keep-local 1500B --keep-archive 2T
	sc-seal -q t --force --archive s3://bucket/prod
	sc-log check t
	for archive in s3://bucket/prod/t s3://bucket/prod/t/ s3://bucket/prod; do
		sc-log restore -q new/t --archive "$archive"
		same <(sc-log read t) <(sc-log read new/t)
		[[ $(sc-log info new) == *'--keep-local 1500B --keep-archive 2T; archive s3://bucket/prod/t,'* ]]
		sc-seal -q new/t --archive s3://bucket/prod
		rm -r new
	done
}

@test "info and check name an archive and a dangling link as such" {
	sc-seal -q t --force --archive ar
	run -0 sc-log info ar
	[[ $output == 'ar/t: archive, last '* ]]
	run -3 sc-log check ar/t
	[[ $output == *"print it with: sc-catchup $PWD/ar/t" ]]
	ln -s disk/t link
	run -3 sc-log check link
	[[ $output == *'mount its disk, or remove the link' ]]
	mkdir disk
	mv t disk
	sc-log read link -n 1
}
