# S3 credentials from a profile's credential_process, against tests/interop/s3mock.py.
# The renewal schedule is tested with a replaced clock in unit/store/credentials_test.c.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	s3_mock
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	export AWS_CONFIG_FILE=$PWD/config AWS_PROFILE=work
	archive=s3://bucket/logs
	process "sh -c 'echo \" # \" >>runs ; cat \"the keys\"'"
	supply FIRST
	sc-log create t
	seq 3 | sc-log append t >all
}

teardown() { sc_teardown; }

process() { printf '[profile work]\ncredential_process = %s\n' "$1" >config; }

# supply ID [MEMBERS]: what the command prints from now on. MEMBERS override the others.
supply() {
	printf '{"Version": 1, "AccessKeyId": "%s", "SecretAccessKey": "secret\\/of+%s",\n' "$1" "$1" >new
	printf '"SessionToken": "secret-token", "Expiration": "2200-01-01T00:00:00+00:00"%s}\n' "${2:+,$2}" >>new
	mv new 'the keys'
}

archived() { AWS_ACCESS_KEY_ID=READER AWS_SECRET_ACCESS_KEY=secret/of+READER sc-catchup "$archive/t" | cmp - all; }

# refused STATUS TEXT [OPTION]...: the error names the profile and TEXT but no secret, and nothing is sent.
refused() {
	run "-$1" sc-catchup -vv "$archive/t" "${@:3}"
	[[ $output == *"profile 'work'"*"$2"* && $output != *secret* ]]
	[[ ! -s s3.log ]]
}

@test "one run of the command serves every log, even when the policy denies some requests" {
	s3_rules '{"token":"secret-token","deny":["DeleteObject"]}'
	sc-log create u
	seq 3 | sc-log append --quiet u
	sc-seal t u --force --archive "$archive"
	[[ $(wc -l <runs) -eq 1 ]]
	same all <(sc-catchup "$archive/t")
}

@test "the command may be in the credentials file, and may return permanent keys" {
	sed 's/profile //' config >credentials
	: >config
	supply FIRST '"SessionToken": null, "Expiration": null'
	AWS_SHARED_CREDENTIALS_FILE=credentials sc-seal t --force --archive "$archive"
	archived
}

@test "static keys and anonymous access do not run the command" {
	SC_S3_ANONYMOUS=1 run -77 sc-catchup "$archive/t"
	printf 'aws_access_key_id = FILE\naws_secret_access_key = secret/of+FILE\n' >>config
	sc-seal t --force --archive "$archive"
	archived
	[[ ! -e runs ]]
}

@test "sc-seal --watch renews expired credentials, and survives a command that fails for a while" {
	start seal sc-seal t --watch --interval 50ms --age 1ms --archive "$archive"
	wait_for archived
	supply SECOND
	s3_rules '{"expired":["FIRST"]}'
	seq 3 | sc-log append t >>all
	wait_for archived
	run -1 grep ExpiredToken seal.err
	rm 'the keys'
	s3_rules '{"expired":["FIRST","SECOND"]}'
	seq 3 | sc-log append t >>all
	wait_for grep -qi expired seal.err
	supply THIRD
	wait_for archived
	run -1 grep secret seal.err
}

@test "a token that expires before a HEAD request is renewed" {
	mv 'the keys' current
	supply SECOND
	process "sh -c 'cat current; cp \"the keys\" current'"
	s3_rules '{"expired":["FIRST"]}'
	run -66 "$SC_BUILD/interop-bin/storeprobe" "$archive" head missing
	[[ $(cut -d ' ' -f 2,5 s3.log) == $'400 FIRST\n404 SECOND' ]]
}

@test "a failing command is reported without its arguments or output" {
	process "sh -c 'echo secret; echo secret >&2; exit 3'"
	refused 77 'exited with status 3'
	process "sh -c 'kill -TERM \$\$'"
	refused 77 'killed by signal 15'
	process 'PASSWORD=secret true'
	refused 78 'cannot be started: No such file'
	process "echo 'secret"
	refused 78 'unclosed quote'
	process 'yes secret'
	refused 78 'more than 65536 bytes'
}

@test "a failing command is a temporary failure only for the program that a unit names" {
	process false
	SC_SERVICE=sc-catchup refused 69 'exited with status 1'
	SC_SERVICE=sc-sub refused 77 'exited with status 1'
}

@test "invalid output is reported without its values" {
	for member in '"Version": 2' '"AccessKeyId": ""' '"SecretAccessKey": null' '"SessionToken": ["secret"]' \
		'"Expiration": "secret-1"' '"Expiration": "1h"'; do
		supply FIRST "$member"
		refused 78 "$(cut -d '"' -f 2 <<<"$member")"
	done
	supply FIRST '"SessionToken": "secret\r\nX: y"'
	refused 78 'control character'
	supply FIRST '"Expiration": "2020-01-01T02:00:00+02:00"'
	refused 77 'expired at 2020-01-01T00:00:00'
	supply FIRST secret
	refused 78 'not a JSON object'
	process true
	refused 78 'not a JSON object'
}

@test "a command that hangs is killed with its children, by the time limit or by a signal" {
	process 'sleep 3600'
	refused 80 'did not finish in 0.1 s' --retry-for 100ms
	process "sh -c 'sleep 3600 & echo \$! >child; wait'"
	start reader sc-catchup "$archive/t"
	wait_for test -s child
	stop reader
	[[ $ended -eq 143 ]]
	wait_for sc_gone "$(<child)"
}

@test "an agent that the command leaves running does not hold up the program" {
	process "sh -c 'sleep 3600 & echo \$! >agent; cat \"the keys\"'"
	run sc-seal t --force --archive "$archive" 3>&-
	kill "$(<agent)"
	[[ $status -eq 0 ]]
}

@test "role and SSO profiles are refused with the line that makes them work" {
	echo 'role_arn = arn:aws:iam::111122223333:role/archiver' >>config
	refused 78 'credential_process = aws configure export-credentials --profile work'
	printf '[profile work]\nsso_session = company\n' >config
	refused 78 sso_session
}

@test "a profile file may be UTF-16; a binary one is refused by name" {
	iconv -t UTF-16 config >wide
	AWS_CONFIG_FILE=wide sc-seal t --force --archive "$archive"
	gzip <config >wide
	AWS_CONFIG_FILE=wide run -78 sc-catchup "$archive/t"
	[[ $output == *"'wide'"*'it is gzip-compressed; decompress it with'* ]]
}
