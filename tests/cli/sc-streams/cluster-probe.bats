# sc-streams --retry-for: a node whose bucket is unreachable at start-up.
# shellcheck disable=SC2154 # the helpers set variables

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	s3_mock
	address=127.0.0.1:$(free_port)
	command=(sc-streams --store s3://bucket/ds --listen "$address" --advertise "http://$address" --lease-ttl 1h cache)
}

teardown() { sc_teardown; }

restore_bucket() { peer s3 python3 "$SC_TESTS/interop/s3mock.py" --port "${AWS_ENDPOINT_URL##*:}"; }

responds() { # STATUS PATH CURL-ARGUMENT...: leaves the files headers and body
	[[ $(curl -s -m "$SC_WAIT_S" -D headers -o body -w '%{http_code}' "${@:3}" "http://$address$2") == "$1" ]]
}

@test "the node is ready and responds with 503 until the bucket appears, and then serves" {
	stop s3
	start manager "$SC_TESTS/lib/manager.py" "$PWD/notify"
	wait_for has manager.out bound
	NOTIFY_SOCKET=$PWD/notify ready node "${command[@]}" --retry-for none --shards 2
	wait_for has manager.out READY
	wait_for has node.err retrying
	kill -HUP "${sc_pids[node]}"
	responds 503 /health
	has body 'the bucket has not been reached'
	responds 503 /v1/stream/s -X PUT -d refused
	has headers 'Retry-After: 1'
	responds 503 /__ds/seal -d /v1/stream/s
	responds 204 /v1/stream/s -X OPTIONS
	responds 200 /metrics
	has body 'sc_streams_health 2'

	restore_bucket
	wait_for responds 200 /health
	wait_for responds 201 /v1/stream/s -X PUT -d stored
	responds 200 /v1/stream/s
	[[ $(<body) == stored ]]
	has headers Sc-Store-Id
	[[ $(xargs <manager.out) == 'bound READY=1' && $(grep -c 'listening on' node.err) == 1 ]]
	stop node
	[[ $ended == 0 && -z $(jq -r .holder s3/bucket/ds/leases/[01]) ]]
}

@test "the end of the period gives status 69, as a start without the option does" {
	stop s3
	start node "${command[@]}" --retry-for 2s
	await node
	[[ $ended == 69 ]]
	run ! has node.err 'on request'
	run -69 timeout "$SC_WAIT_S" "${command[@]}"
	[[ $output != *listening* ]]
}

@test "a short period does not cut off the first attempt" {
	ready node "${command[@]}" --retry-for 1ms
	wait_for responds 201 /v1/stream/s -X PUT
}

@test "SIGTERM ends the wait for a bucket that hangs" {
	stop s3 STOP
	ready node "${command[@]}" --retry-for 1h
	responds 503 /health
	stop node
	[[ $ended == 0 ]]
	stop s3 CONT
}

certificate_unusable() { responds 200 /metrics && grep -x "sc_certificate_unusable $1" body; }

@test "a failed reload of the certificates for forwarding is retried" {
	self_signed ca
	ready node "${command[@]}" --peer-ca ca.pem
	mv ca.pem away.pem
	kill -HUP "${sc_pids[node]}"
	wait_for certificate_unusable 1
	mv away.pem ca.pem
	wait_for certificate_unusable 0
}

@test "wrong credentials and settings are not retried" {
	AWS_SECRET_ACCESS_KEY=wrong run -77 timeout "$SC_WAIT_S" "${command[@]}" --retry-for 1h
	stop s3
	echo nothing >ca.pem
	run -78 timeout "$SC_WAIT_S" "${command[@]}" --retry-for 1h --peer-ca ca.pem
	AWS_SECRET_ACCESS_KEY=wrong ready node "${command[@]}" --retry-for 1h
	wait_for has node.err retrying
	restore_bucket
	await node
	[[ $ended == 77 ]]
}
