# Objects that decay on the single disk of a real MinIO, which then reports their checksums and withholds their bytes.
# setup: minio
# shellcheck disable=SC2154,SC2034 # the loaded files set and use the variables

load ../lib/common
load places
load ../lib/damage

servers_options=(--minio)

setup() {
	places_setup
	export SC_S3_CHECKSUM=sha256
	archive=$shelf
	objects=$BATS_FILE_TMPDIR/minio/${shelf#s3://}/t
	# Objects of this size have a file of their own.
	for _ in 1 2 3; do
		head -c 300000 /dev/urandom | base64 -w 1000 | sed 's/.*/"&"/' | tee -a all | sc-log append -q --create t
		sc-seal t --force --archive "$archive"
	done
}

teardown() { sc_teardown; }

decay() { flip "$(segment "$objects" "$1")"/*/part.1 5000; } # FIRST

has_all() { sc-catchup "$1" --payload | cmp - all; }

@test "an endpoint that ends in the bucket's name is explained" {
	bucket=${archive#s3://}
	sc-log create u
	AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL/${bucket%%/*} run -66 sc-seal u --archive "$archive" --ship
	[[ $output == *"the endpoint must not include the bucket's name"* ]]
	sc-seal u --archive "$archive" --ship
}

@test "scrubbing uploads every decayed object again" {
	decay 1
	decay 801
	run -0 --separate-stderr sc-seal t --scrub 0 --json
	jq -e '[.repaired[].first] == [1, 801]' <<<"$output"
	has_all "$archive/t"
	sc-log check t
}

@test "retention repairs a decayed object before it deletes the local copy" {
	decay 1
	run -79 sc-log trim t --before 401
	fails_check damage
	sc-seal t --archive "$archive"
	decay 401
	run -0 sc-seal t --keep-rows 1
	[[ $output == *'repaired the archived copy of rows 401 to 800'* && ! -e $(segment t 401) ]]
	has_all t
	sc-log check t
}

@test "a decayed last copy is reported with its rows, until the loss is accepted" {
	sc-seal t --keep-rows 1
	decay 401
	run -65 --separate-stderr sc-catchup "$archive/t" --from 401 --json
	reported '.first == 401 and .last == 800'
	run -65 --separate-stderr sc-seal t --scrub 0 --json
	reported '.first == 401 and .last == 800'
	run -2 sc-log check t
	sc-seal t --accept-loss
	sc-log check t
}
