# A copy loses and repeats nothing across kills and a full disk, and is no more open than its source.
# shellcheck disable=SC2154 # bats and the helpers set the variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/users
load copy

setup() { sc_setup; }

teardown() {
	! mountpoint -q disk || umount disk
	teardown_users
}

generate() { python3 "$BATS_TEST_DIRNAME/copy_kills.py" generate | append_whole -q --create --mirror a; }
survives_kills() { python3 "$BATS_TEST_DIRNAME/copy_kills.py" 20 "$@"; }

@test "twenty kills while it copies a log" {
	generate
	survives_kills a
}

# bats test_tags=release
@test "twenty kills while it copies an archive on S3" {
	generate
	s3_mock
	sc-seal -q a --archive s3://bucket/logs --force
	survives_kills s3://bucket/logs/a
}

# bats test_tags=release
@test "twenty kills while it copies from a server with TLS and a token" {
	generate
	self_signed server
	echo 'read secret' >tokens
	echo secret >token
	serve server a --cert server.pem --key server.key --token-file tokens
	survives_kills "wss://localhost:$port/a" --ca server.pem --token-file token
}

@test "a full disk gives an error, and the next run finishes the copy" {
	mkdir disk
	mount -t tmpfs -o size=12m none disk || skip "mounting needs root"
	head -c 3000000 /dev/urandom | base64 -w 1000 | sc-log append -q --create --wrap a
	copy a disk/b --to 10
	run ! dd if=/dev/zero of=disk/filler bs=4k count=4000
	truncate -s -1M disk/filler
	run -74 copy a disk/b
	rm disk/filler
	copy a disk/b
	prints <(sc-log read a --times) sc-log read disk/b --times
}

@test "a replica is refused as TO, and the advice works" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	add 1 3
	mkdir bucket other
	sc-log create --store "file://$PWD/bucket" b
	run -78 copy a b
	[[ $output == *'sc-log attach' ]]
	copy a c
	sc-log attach --store "file://$PWD/other" c
}

# hides SOURCE: a copy of SOURCE is closed to an outsider, who can read one of an open log.
hides() {
	rm -rf b
	run ! "${outsider[@]}" sc-catchup "$1"
	"${owner[@]}" sc-log copy -q "$1" b
	run -77 "${outsider[@]}" sc-log read b
}

@test "another user can read no copy of what that user cannot read" {
	setup_users sc-log sc-catchup sc-seal
	owned_log a 1 2
	"${owner[@]}" sc-log copy -q a open
	"${outsider[@]}" sc-log read open
	"${owner[@]}" mkdir nas home
	"${owner[@]}" sc-seal a --archive nas --force

	chmod 700 a
	hides a
	chmod 755 a
	find a -type f -exec chmod 600 {} +
	hides a
	find a -type f -exec chmod 644 {} +

	chmod 700 nas
	hides nas/a
	hides "file://$PWD/nas/a"
	"${owner[@]}" sc-log trim a --before 2
	hides a

	chmod 700 home
	owned_log home/a 1
	hides home/a
	chmod 755 b
	"${owner[@]}" sc-log copy -q home/a b
	"${outsider[@]}" sc-log read b

	sc-log create shared
	chown -R 4204 shared
	chmod -R a+rwX shared
	run -77 "${owner[@]}" sc-log copy -q home/a shared
	[[ -z $(sc-log read shared) ]]
}

@test "the results of join-history and extend-log are as private as their sources" {
	umask 022
	add 1 3
	echo 4 | sc-log append -q --create live
	echo 4 | sc-log append -q --create other
	chmod 700 live other
	"$SC_ROOT/examples/join-history" a live all
	chmod 755 live
	"$SC_ROOT/examples/extend-log" live other complete
	[[ $(stat -c %a all complete | xargs) == '700 700' ]]
}
