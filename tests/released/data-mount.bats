# A released log and stream store, on a file system that is not known to be local, can be read as they are, and written after
# --force-network-fs. The type is faked, so this needs no root. The release 4321d9b1 has the same format of store as the sample's.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	unknown=(env "LD_PRELOAD=$SC_BUILD/fault/fstype.so" "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0")
}

teardown() { sc_teardown; }

unpack() { zstd -dc "$BATS_TEST_DIRNAME/$1-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir; }

has_released_rows() {
	"${unknown[@]}" sc-log read market --times --to 50 >rows
	has expected/rows "market $(sha256sum rows | cut -c -64)"
}

@test "a log" {
	unpack 4321d9b1
	sed -i "s|@HERE@|$PWD|" market/archive.json
	has_released_rows
	run -78 "${unknown[@]}" sc-log append market <<<'"refused"'
	[[ $output == *': sc-log append --force-network-fs market </dev/null' ]]
	"${unknown[@]}" sh -c "${output##*: }"
	[[ $("${unknown[@]}" sc-log append market <<<'"new"') == '[51,"new"]' ]]
	"${unknown[@]}" sc-seal -q market --archive archive --force
	has_released_rows
	[[ $(sc-catchup archive/market --from 51) == '[51,"new"]' ]]
}

@test "a stream store" {
	needs_lmdb_0_9
	unpack ec17ee64
	[[ $("${unknown[@]}" sc-streams verify --json streams | jq -c '[.messages, .faults]') == '[4,0]' ]]
	run -78 "${unknown[@]}" timeout 10 sc-streams streams --listen 127.0.0.1:0
	[[ $output == *': sc-streams streams --force-network-fs' ]]
	ready server "${unknown[@]}" sc-streams streams --force-network-fs --listen 127.0.0.1:0
	curl -fsS --json '"new"' "http://127.0.0.1:$port/v1/stream/chat/1"
	ready server "${unknown[@]}" sc-streams streams --listen 127.0.0.1:0
	[[ $(curl -fsS "http://127.0.0.1:$port/v1/stream/chat/1") == '[{"m":"first"},1.10,"new"]' ]]
}
