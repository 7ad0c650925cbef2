# A sample of a local stream store in format 2 opens whole. Its first three messages were written in format 1.
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/checksums-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "a stream store has its messages with and without checksums" {
	needs_lmdb_0_9
	[[ $(sc-streams verify --json s | jq -c '[.messages, .messages_without_checksum, .faults]') == '[4,3,0]' ]]
	ready server sc-streams s --listen 127.0.0.1:0
	# shellcheck disable=SC2154 # ready sets it
	[[ $(curl -fsS "http://127.0.0.1:$port/v1/stream/p") == '[1,2,3,"checked"]' ]]
}
