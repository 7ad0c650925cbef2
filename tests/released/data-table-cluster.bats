# Samples of log formats 3 and 4, table 1 and cluster store 1 open whole, and can be written to.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/table-cluster-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "a retired log with nested columns keeps its rows, its state and its table" {
	same expected/book <(sc-log read book --times)
	run -0 --separate-stderr sc-sql -v book 'FROM log'
	[[ $output == "$(<expected/table)" && $stderr == *'1 Parquet files, 0 offsets'* ]]

	row='{"event_ts":21,"symbol":"x","bids":[],"asks":[]}'
	run -79 sc-log append book <<<"$row"
	sc-log revive book
	sc-log append book <<<"$row"
	sc-seal book --force
	sc-log verify book
	run -0 --separate-stderr sc-sql -v book 'SELECT sum(event_ts) AS n FROM log'
	[[ $output == '{"n":231}' && $stderr == *'2 Parquet files, 0 offsets'* ]]
}

@test "a cluster store keeps its stream and producer" {
	address=127.0.0.1:$(free_port)
	sc-streams verify "file://$PWD/bucket"
	ready node sc-streams --store "file://$PWD/bucket" --listen "$address" --advertise "http://$address" cache
	url=http://$address/v1/stream/chat
	wait_for curl -fsS "$url"
	for seq in 0 1; do # the store already has sequence number 0
		curl -fsS "$url" -H 'Content-Type: application/json' -d "{\"seq\":$seq}" \
			-H 'Producer-Id: p' -H 'Producer-Epoch: 0' -H "Producer-Seq: $seq"
	done
	[[ $(curl -fsS "$url") == '[{"m":1.0},{"seq":0},{"seq":1}]' ]]
}
