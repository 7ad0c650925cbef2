# Archives on S3 providers that differ in checksums, conditional writes, permissions and storage classes,
# as imitated by tests/interop/s3mock.py.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	s3_mock
	archive=s3://bucket/logs
	sc-log create t
}

teardown() { sc_teardown; }

# seal: append three rows, also to the file `all`, and archive them.
seal() {
	seq 3 | sc-log append t >>all
	sc-seal t --force --archive "$archive"
}

archive_is_complete() {
	sc-catchup "$archive/t" >got
	same all got
}

# Each step is a new process, which knows nothing about the server.
seal_restore_and_fence() {
	seal
	seal
	archive_is_complete
	sc-log restore new/t --archive "$archive"
	same all <(sc-log read new/t)
	run -77 seal
	[[ $output == *'was taken over'* ]]
	[[ -z $(find s3 -name 'condition-check-*') ]]
}

# store [NAME=VALUE] VERB ARGUMENT...: one call; uploads are multipart.
store() {
	local -a settings=(multipart=1)

	if [[ $1 == *=* ]]; then
		settings+=("$1")
		shift
	fi
	"$SC_BUILD/interop-bin/storeprobe" "${settings[@]}" "$archive" "$@"
}

# names LISTING...: the keys of a listing, on one line.
names() { store "$@" | cut -d ' ' -f 1 | xargs; }

# objects PREFIX...: the same four objects below each prefix.
objects() {
	for prefix in "$@"; do
		mkdir -p "s3/bucket/$prefix/d"
		touch "s3/bucket/$prefix/"{a,d/1,d/2,e}
	done
}

listings_are_exact() {
	[[ $(names list '') == 'a d/1 d/2 e' ]]
	[[ $(names list d/ d/1) == d/2 ]]
	[[ $(names folders '') == 'a d/ e' ]]
}

@test "signing: special characters in a prefix" {
	archive='s3://bucket/a b+c=é~%2B&*'
	seal_restore_and_fence
}

# bats test_tags=release
@test "signing: a prefix with a plus sign lists none of its neighbours" {
	archive=s3://bucket/x+y
	objects x 'x y' x+ x+y x+yz xz
	s3_rules '{"page":3}'
	listings_are_exact
}

@test "signing: continuation tokens with a plus sign, as Amazon's have" {
	objects logs
	s3_rules '{"page":1,"mark":"+"}'
	listings_are_exact
}

@test "signing: a plus sign that cannot be avoided works, or the error names libcurl" {
	archive=s3://bucket/x+y
	objects x+y
	s3_rules '{"page":1,"mark":"+"}'
	for command in 'list d' 'put key s3.rules'; do
		# shellcheck disable=SC2086 # several words
		run store $command
		[[ $status -eq 0 || ($status -eq 78 && $output == *'libcurl 8.1'[4-8]*'use libcurl 8.19'*) ]]
	done
}

@test "a server that allows one checksum and requires quoted ETags" {
	s3_rules '{"one_checksum":true,"if_match":"quoted"}'
	SC_S3_CHECKSUM=sha256 seal
	seal_restore_and_fence
}

# bats test_tags=release
@test "a server that requires unquoted ETags" {
	s3_rules '{"if_match":"unquoted"}'
	seal_restore_and_fence
}

@test "with either form of ETag, single and multipart uploads replace only the current version" {
	put() { "$SC_BUILD/interop-bin/storeprobe" "multipart=$limit" "$archive" put key "$@"; }
	echo first >first
	echo second >second
	for form in quoted unquoted; do
		s3_rules "{\"one_checksum\":true,\"if_match\":\"$form\"}"
		for limit in 1000 1; do
			etag=$(put first | sed -n 's/^etag //p')
			put second "$etag"
			run -75 put first "$etag"
			same second s3/bucket/logs/key
		done
	done
}

@test "a server that ignores If-Match is refused before anything is archived" {
	s3_rules '{"if_match":"ignored"}'
	run -78 seal
	[[ $output == *'ignores If-Match'*'sc-s3(7)' ]]
	[[ -z $(find s3 -type f) ]]
}

# bats test_tags=release
@test "an existing archive is not taken over on a server that ignores If-Match" {
	seal
	s3_rules '{"if_match":"ignored"}'
	run -78 sc-log restore new/t --archive "$archive"
	[[ $output == *'ignores If-Match'* ]]
}

@test "a server that rejects conditional writes is not mistaken for another writer" {
	for rules in '{"if_match":"none"}' '{"conditions":false}'; do
		s3_rules "$rules"
		run -78 seal
		[[ $output == *'use a provider that supports conditional writes'* ]]
	done
}

@test "without DeleteObject, rows are archived and one probe object stays inside the archive" {
	s3_rules '{"deny":["DeleteObject"]}'
	run -0 seal
	[[ $output == *warning*condition-check-*s3:DeleteObject* ]]
	seal
	archive_is_complete
	[[ $(ls s3/bucket/logs) == t ]]
	[[ $(find s3 -name 'condition-check-*' | wc -l) -eq 1 ]]
}

@test "throttling is retried, even with status 400" {
	s3_rules '{"errors":["400 ThrottlingException","400 KMS.ThrottlingException","400 RequestLimitExceeded"]}'
	store backoff_ms=1 put key s3.rules
	[[ $(grep -c '^PutObject 400' s3.log) -eq 3 ]]
}

@test "an unusable KMS key is named as the cause" {
	s3_rules '{"errors":["400 KMS.DisabledException"]}'
	run -76 seal
	[[ $output == *"check that the bucket's KMS key"* ]]
	seal
}

@test "after a 429, the next attempt waits for a second" {
	echo 1 >data
	s3_rules '{"write_interval":1}'
	store put key data
	store tries=2 put key data
}

@test "after a 409 at completion, a multipart upload starts again, up to twice" {
	echo 1 >data
	s3_rules '{"spoiled_uploads":5}'
	run -69 store put key data absent
	store put key data absent
	same data s3/bucket/logs/key
	[[ $(grep -c '^PutObject 409' s3.log) -eq 5 && $(grep -c ^AbortMultipartUpload s3.log) -eq 5 ]]
}

@test "a missing permission is named" {
	for action in ListBucket GetObject PutObject; do
		s3_rules "{\"deny\":[\"$action\"]}"
		run -77 seal
		[[ $output == *"s3:$action"*'sc-s3(7)'* ]]
	done
}

@test "an object in an offline storage class is reported as such" {
	seal
	s3_rules '{"cold":"sealed/"}'
	run -78 sc-catchup "$archive/t"
	[[ $output == *sealed/*'storage class'*restore-object* && $output != *credentials* ]]
	run -78 sc-log restore new/t --archive "$archive" --json
	[[ $output == *'"why":"offline"'* ]]
}

# upload_both: the file `data`, as the object `single`, and in two parts as `parts`.
upload_both() {
	head -c 6000000 /dev/zero >data
	store multipart=6000000 put single data
	store part=1 put parts data
}

flip() { printf x | dd of="s3/bucket/logs/$1" bs=1 seek=5999999 conv=notrunc status=none; }

@test "a stored checksum confirms an object in one request, even an offline one" {
	upload_both
	for rules in '{"cold":"."}' '{"sha256":false}'; do
		s3_rules "$rules"
		: >s3.log
		[[ $(store unchanged single 6000000) == unchanged ]]
		[[ $(store unchanged parts 6000000) == unchanged ]]
		[[ $(cut -d ' ' -f 1-4 s3.log | xargs) == 'GetObject 200 0 0 GetObject 200 0 0' ]]
	done
}

@test "a changed, truncated or missing object is never confirmed" {
	upload_both
	flip single
	flip parts
	run -65 store unchanged single 6000000
	[[ $(store unchanged parts 6000000) == unknown ]]
	s3_rules '{"sha256":false}'
	[[ $(store unchanged single 6000000) == unknown ]]
	truncate -s 1000 s3/bucket/logs/parts
	run -65 store unchanged parts 6000000
	run -66 store unchanged missing 6000000
}

@test "without a comparable checksum, an intact object is neither confirmed nor called damaged" {
	s3_rules '{"encrypted":true}'
	upload_both
	[[ $(store unchanged single 6000000) == unchanged ]]
	[[ $(store unchanged parts 6000000) == unknown ]]
	cp data s3/bucket/logs/foreign
	[[ $(store unchanged foreign 6000000) == unknown ]]
	s3_rules '{"encrypted":true,"sha256":false}'
	[[ $(store unchanged single 6000000) == unknown ]]
	archive=file://$PWD
	[[ $(store unchanged data 6000000) == unknown ]]
}
