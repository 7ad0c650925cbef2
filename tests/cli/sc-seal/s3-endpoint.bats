# An S3 endpoint that ends in the bucket's name is not taken for a lost or misnamed archive. The server is the S3 mock.
# shellcheck disable=SC2030,SC2031,SC2154 # `run` sets output, and `serve` sets url

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	s3_mock
	export AWS_EC2_METADATA_DISABLED=true
	archive=s3://bucket/prod
	seq 5 | sc-log append -q --create t
	sc-seal -q t --force --archive "$archive"
}

teardown() { sc_teardown; }

with_bucket() { AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL/bucket "$@"; }

blames_endpoint() { # COMMAND...
	run -66 with_bucket "$@"
	[[ $output == *"the endpoint must not include the bucket's name"* ]]
	[[ $output != *--new-archive* ]]
}

@test "readers of a named archive blame the endpoint, and work once it is corrected" {
	blames_endpoint sc-catchup "$archive/t"
	blames_endpoint sc-log info "$archive/t"
	blames_endpoint sc-log restore new/t --archive "$archive"
	blames_endpoint sc-log restore copy --copy --archive "$archive/t"
	sc-log restore -q new/t --archive "$archive"
	same <(sc-log read new/t) <(sc-catchup "$archive/t")
}

# bats test_tags=release
@test "readers of a recorded archive blame the endpoint" {
	sc-log trim -q t --before 6
	blames_endpoint sc-catchup t
	blames_endpoint sc-log read t --archive "$archive"
	serve server --no-replay-archive t
	blames_endpoint sc-sub "$url/t" --catch-up --archive "$archive" --from 1 --until-end
	blames_endpoint sc-sub "$url/t" --catch-up --from 1 --until-end
	[[ $(sc-catchup t | wc -l) == 5 ]]
}

@test "a restore from a backup does not advise giving the archive up" {
	sc-log backup -q t backup/t
	blames_endpoint sc-log restore new/t --backup backup/t
	[[ $output != *'--archive none'* ]]
	sc-log restore -q new/t --backup backup/t
}

@test "the archive's owner blames the endpoint, and is healthy once it is corrected" {
	mkdir elsewhere
	blames_endpoint sc-seal t --archive "$archive"
	blames_endpoint sc-seal t --archive "$archive" --take-over
	blames_endpoint sc-seal t --archive elsewhere --move-archive
	blames_endpoint sc-seal t --scrub 0
	blames_endpoint sc-log trim t --before 6
	sc-seal -q t --archive "$archive"
	sc-log check t
}

keeps_other_advice() {
	run -66 sc-catchup "$archive/wrong"
	[[ $output == *"with the log's name at its end" ]]
	run -66 sc-log restore new/wrong --archive "$archive"
	[[ $output == *"ends in the original log's name" ]]
	rm -r s3/bucket/prod
	run -66 sc-seal t --archive "$archive"
	[[ $output == *--new-archive* ]]
}

@test "with a correct endpoint, a wrong name and a lost archive keep their advice" {
	keeps_other_advice
}

@test "a proxy whose path equals the bucket's name works, and is not blamed" {
	s3_rules '{"root": "/bucket"}'
	AWS_ENDPOINT_URL+=/bucket
	echo 6 | sc-log append -q t
	sc-seal -q t --force --archive "$archive"
	same <(sc-log read t) <(sc-catchup "$archive/t")
	keeps_other_advice
}

@test "neither the error nor the check calls the archive missing" {
	run -66 with_bucket sc-seal --json t --archive "$archive"
	[[ $output == *'"error":"not_found"'* && $output != *archive_missing* ]]
	run -2 sc-log check t
	[[ $output == *"the endpoint must not include the bucket's name"* && $output != *'is missing'* ]]
	sc-seal -q t --archive "$archive"
	sc-log check t
}

# bats test_tags=release
@test "one run with that endpoint and another archive does not fail the check" {
	blames_endpoint sc-seal t --archive s3://bucket/other
	sc-log check t
}

@test "a server with that endpoint still serves a trimmed log that has never uploaded" {
	seq 5 | sc-log append -q --create n
	sc-log trim -q n --before 3
	with_bucket serve server n --replay-archive --archive "$archive"
	[[ $(sc-sub -q "$url/n" --start earliest --until-end --retry-for 1s --payload | xargs) == '3 4 5' ]]
}
