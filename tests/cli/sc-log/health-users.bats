#!/usr/bin/env bats
# The check of another user never passes where that of the log's owner fails.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/users
load ../../interop/s3mock

setup() { sc_setup; }

teardown() { teardown_users; }

@test "the status is unknown to a user who cannot read archive.state, which alone has a failure" {
	setup_users sc-log sc-seal
	s3_mock
	seq 3 | sc-log append -q --create t
	sc-seal t --force --archive s3://bucket
	rm -r s3/bucket/t
	run -66 sc-seal t --archive s3://bucket
	run -2 sc-log check t
	chmod 600 t/archive.state

	run -3 "${outsider[@]}" sc-log check t
	[[ $output == 'UNKNOWN: t: '*'t/archive.state'*'give it the owner and mode of log.json' ]]
	[[ $("${outsider[@]}" sc-log info t --json | jq -r .health) == unknown ]]
	[[ $("${outsider[@]}" sc-log read t | wc -l) == 3 ]]

	chmod --reference t/log.json t/archive.state
	run -2 "${outsider[@]}" sc-log check t
}
