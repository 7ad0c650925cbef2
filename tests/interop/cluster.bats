# Clusters and replicated logs on SeaweedFS. The cases are in cluster/; the long forms run without bats and its time limits:
#
#     SC_TAKEOVERS=100 python3 tests/interop/cluster/cases.py takeovers
#     SC_TAKEOVERS=100 python3 tests/interop/cluster/shards.py shard_takeovers
#     SC_TAKEOVERS=100 python3 tests/interop/cluster/logs.py takeovers
#     SC_CLUSTER_SOAK_S=1800 python3 tests/interop/cluster/cases.py soak
#     SC_CLUSTER_SOAK_S=1800 python3 tests/interop/cluster/logs.py soak
#     SC_SHARD_MIB=18 python3 tests/interop/cluster/shards.py memory
#
# Leases and the official suite have deadlines in real time, which other tests must not use up.
# run: alone

load ../lib/common

export BATS_TEST_TIMEOUT=600

setup_file() {
	export SC_CLUSTER_S3=$BATS_FILE_TMPDIR/ready.json
	"$SC_INTEROP/venv/bin/python" "$SC_TESTS/interop/s3servers.py" --no-moto --ready "$SC_CLUSTER_S3" \
		--dir "$BATS_FILE_TMPDIR" >"$BATS_FILE_TMPDIR/s3.log" 2>&1 3>&- &
	s3_pid=$!
	wait_for -t 180 test -s "$SC_CLUSTER_S3"
}

teardown_file() {
	kill "$s3_pid"
	wait "$s3_pid"
}

cluster() { python3 -B "$SC_TESTS/interop/cluster/$1.py" "${@:2}" 3>&-; }

@test "the official suite passes through a standby: 337 tests, without the one that names a remote address" {
	cluster cases suite
}

@test "takeovers under load lose and repeat nothing; Porcupine accepts the history and rejects corrupted copies" {
	cluster cases takeovers
}

@test "an owner and a standby that were paused during a soak rejoin without harm" {
	cluster cases soak
}

@test "an unreachable bucket gives 503 and failing health checks until it returns" {
	cluster cases outage
}

@test "an owner whose credentials expire logs the reason and is replaced" {
	cluster cases expiry
}

@test "a wrong library, credentials or shard count, or ignored conditions: one error, nothing stored" {
	cluster cases refusals
}

@test "TLS, tokens and SSE work through a standby, which takes over after SIGTERM" {
	cluster cases secure
}

@test "a commit and a lease renewal whose responses are lost repeat nothing" {
	cluster cases lost_response
}

@test "an imported store keeps its offsets and producer state" {
	cluster cases imported
}

@test "ls, verify, trim and seal do not fence the owner" {
	cluster cases administration
}

@test "forwarding: header fields, limits, reuse, a silent owner and client certificates" {
	cluster forwarding relaying silent_owner client_certificates
}

@test "a lost lease ends live reads and moves webhooks; a cold read blocks no other" {
	cluster forwarding lost_lease cold_read
}

@test "shards: the official suite passes through a node that owns none of 8, apart from subscriptions" {
	cluster shards suite
}

@test "shards: takeovers under load lose and repeat nothing, and Porcupine accepts the history" {
	cluster shards shard_takeovers
}

@test "shards: nodes join and leave under load, and a handover ends live reads normally" {
	cluster shards membership handover
}

@test "shards: a lease whose requests hang is lost alone, and its shard is adopted" {
	cluster shards stuck_lease
}

@test "shards: limits on bytes in flight and on forks, metrics, subcommands, and forks over TLS" {
	cluster shards limits administration secure_forks
}

@test "shards: a node that writes to 64 stays under 1 GiB" {
	cluster shards memory
}

@test "shards: a fork is whole or absent after a kill at each step, or a late registration" {
	cluster shards fork_kills late_registration
}

@test "logs: across takeovers and a migration, every node, client and the archive have each row once" {
	cluster logs takeovers
}

@test "logs: a leader and a standby that were paused during a soak catch up from the archive" {
	cluster logs soak
}

@test "logs: an unreachable bucket gives 503 and failing health checks, and append reports rows in doubt" {
	cluster logs outage append_in_doubt
}

@test "logs: a wrong library or credentials, or ignored conditions: one error, nothing stored" {
	cluster logs refusals
}

@test "the demo loses nothing" {
	run -0 cluster demo
	[[ $output == *"none lost, none repeated"* ]]
}
