# SlateDB gets sc's S3 settings: a private certificate authority, and credentials that expire.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	s3_mock
}

teardown() {
	sc_teardown
}

request() { # CURL-ARGUMENT...
	curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "$@" "http://$address/v1/stream/s"
}

start_node() {
	address=127.0.0.1:$(free_port)
	ready node sc-streams --store s3://bucket/ds --listen "$address" --advertise "http://$address" --lease-ttl 10m node
	wait_for request -X PUT
}

commits_as() { # KEY-ID
	request -d row && grep -q " $1 .*/wal/" s3.log
}

certificate() { # NAME OPENSSL-ARGUMENT...
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.key" -out "$1.pem" "${@:2}"
}

@test "temporary credentials are renewed while the database stays open" {
	cat >credentials <<-'END'
		id=OLD life='6 seconds'
		[ -e rotated ] && id=NEW life='1 hour'
		printf '{"Version":1,"AccessKeyId":"%s","SecretAccessKey":"secret/of+%s","SessionToken":"session","Expiration":"%s"}' \
			"$id" "$id" "$(date -u -d "$life" +%FT%TZ)"
	END
	printf '[default]\ncredential_process = sh credentials\n' >config
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	s3_rules '{"token":"session"}'
	AWS_CONFIG_FILE=$PWD/config start_node
	commits_as OLD
	touch rotated
	wait_for commits_as NEW
	s3_rules '{"token":"session","expired":["OLD"]}'
	request -d row
	[[ $(grep -c 'owner: serving' node.err) == 1 ]]
}

@test "every certificate of AWS_CA_BUNDLE is trusted" {
	certificate other
	certificate ca
	certificate s3 -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:FALSE
	cat other.pem ca.pem >bundle.pem
	tls_port=$(free_port)
	start tls socat -d -d "OPENSSL-LISTEN:$tls_port,bind=127.0.0.1,fork,cert=s3.pem,key=s3.key,verify=0" "TCP:${AWS_ENDPOINT_URL#http://}"
	wait_for has tls.err listening
	export AWS_ENDPOINT_URL=https://localhost:$tls_port AWS_CA_BUNDLE=$PWD/bundle.pem
	start_node
	commits_as TEST
}
