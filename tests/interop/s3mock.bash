# shellcheck shell=bash
# tests/interop/s3mock.bash: an S3 mock (s3mock.py) for one test. Needs only python3. Loaded after common.

# s3_mock: start the mock, and replace the user's AWS settings with its endpoint and dummy credentials.
s3_mock() {
	# shellcheck disable=SC2034 # peer sets these; the caller's stay unchanged
	local pid port url

	s3_rules '{}'
	: >s3.log
	peer s3 python3 "$SC_TESTS/interop/s3mock.py"
	unset "${!AWS_@}" "${!SC_S3_@}"
	export AWS_ENDPOINT_URL=http://127.0.0.1:$port AWS_ACCESS_KEY_ID=TEST AWS_SECRET_ACCESS_KEY=secret/of+TEST
	export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
}

# s3_rules JSON: how the mock behaves from now on; see the class Rules in s3mock.py.
s3_rules() {
	printf '%s\n' "$1" >s3.rules.new
	mv s3.rules.new s3.rules
}
