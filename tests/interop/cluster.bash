# What the cluster-*.bats files share: a SeaweedFS for each, and the cases in cluster/.

export BATS_TEST_TIMEOUT=${SC_TEST_LIMIT_S:-600}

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
