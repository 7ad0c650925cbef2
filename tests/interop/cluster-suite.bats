# The official Durable Streams suite against a cluster on SeaweedFS.
#
# It has deadlines in real time, which other tests must not use up.
# run: alone
# setup: seaweedfs durable
# bats file_tags=release

load ../lib/common
load cluster

@test "the official suite passes through a standby: 337 tests, without the one that names a remote address" {
	cluster cases suite
}

@test "the official suite passes through a node that owns none of 8, apart from subscriptions" {
	cluster shards suite
}
