# S3 may refuse a conditional write with 409 although there is no other writer, and some servers
# refuse the form of ETag that SlateDB sends.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/replication

setup() {
	replication_setup
	s3_mock
	store=s3://bucket/t
	printf '"%s"\n' first second third >rows
}

teardown() { sc_teardown; }

append_rows() {
	sc-log append --create --store "$store" --batch-rows 1 a/t <rows
}

@test "append repeats a commit that was refused, and names the possible cause" {
	s3_rules '{"conflict": "second"}'
	run -0 --separate-stderr append_rows
	[[ $output == $'[1,"first"]\n[2,"second"]\n[3,"third"]' && $stderr == *'transient 409'* ]]
	update b
	same rows <(sc-log read --payload b/t)
}

@test "a refused commit that was stored is recognized by its metadata" {
	s3_rules '{"conflict": "second", "store_conflict": true}'
	append_rows
	update b
	same rows <(sc-log read --payload b/t)
}

@test "append does not repeat a refused commit that is in the store" {
	s3_rules '{"conflict": "second", "store_conflict": true, "metadata": false}'
	run -75 --separate-stderr append_rows
	[[ $output == '[1,"first"]' && $stderr == *'may or may not be stored'* ]]
	update b
	[[ $(sc-log read b/t) == $'[1,"first"]\n[2,"second"]' ]]
}

# bats test_tags=release
@test "sc-serve keeps leading, and a producer's retry is stored once" {
	sc-log create --store "$store" a/t
	node a
	s3_rules '{"conflict": "second"}'
	sc-pub -q --producer p --numbered --retry-wait 100ms "$url" <rows
	same rows <(sc-log read --payload a/t)
	has a.err 'transient 409'
}

# bats test_tags=release
@test "sc-streams opens its store again, and a retry is stored once" {
	local address

	post() {
		curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' "$@" "http://$address/v1/stream/s?offset=-1"
	}
	address=127.0.0.1:$(free_port)
	ready a sc-streams --store "$store" --listen "$address" --advertise "http://$address" a
	wait_for post -X PUT -d first
	s3_rules '{"conflict": "second"}'
	wait_for post -d second -H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H 'Producer-Seq: 0'
	[[ $(post -X GET) == firstsecond ]]
	has a.err 'transient 409'
}

@test "no store is created on a server that requires unquoted ETags" {
	s3_rules '{"if_match":"unquoted"}'
	run -78 append_rows
	[[ $output == *'rejects quoted ETags'* ]]
	run -78 sc-streams --store s3://bucket/streams --listen 127.0.0.1:0 --advertise http://127.0.0.1:1 cache
	[[ $output == *'rejects quoted ETags'* ]]
	sc-log create local
	run -78 sc-log attach --store "$store" local
	[[ -z $(find s3 -type f) ]]
}

# bats test_tags=release
@test "a store on such a server can be followed, and written again after it is copied to another" {
	append_rows
	s3_rules '{"if_match":"unquoted"}'
	run -78 append_rows
	[[ $output == *"copy an existing store's objects"* ]]
	update b
	same rows <(sc-log read --payload b/t)

	mkdir other
	cp -r s3 other
	cd other
	s3_mock
	cd ..
	store=s3://elsewhere/t
	mv other/s3/{bucket,elsewhere}
	run -0 append_rows
	update b
	[[ $(sc-log read b/t | wc -l) -eq 6 ]]
}
