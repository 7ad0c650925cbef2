# Samples of log format 5, a log's store and a store with shards open whole, and can be written to.
# bats file_tags=asan:release

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/replica-shards-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
}

teardown() { sc_teardown; }

@test "a replica that lacks a row and a new one get the store's rows, schemas and source" {
	same <(head -n 200 expected/t) <(sc-log read replica/t --times)
	for log in replica/t new/t; do
		sc-log replicate --once --store "file://$PWD/log-bucket" "$log"
		same expected/t <(sc-log read "$log" --times)
		[[ $(sc-log info --json "$log" | jq -c '[.sources.up, (.schemas | length)]') == '[200,2]' ]]
	done
	[[ $(sc-log append --store "file://$PWD/log-bucket" replica/t <<<'{"n":202}') == '[202,{"n":202,"note":null}]' ]]
}

@test "a store with two shards keeps its forks, and their deleted source keeps its path until they go" {
	status_of_source() { [[ $(curl -s -o /dev/null -w '%{http_code}' "$base/source") == "$1" ]]; }

	address=127.0.0.1:$(free_port)
	base=http://$address/v1/stream
	sc-streams verify "file://$PWD/shard-bucket"
	ready node sc-streams --store "file://$PWD/shard-bucket" --listen "$address" --advertise "http://$address" --lease-ttl 1h cache
	for i in 1 2 3 4; do
		wait_for status_of_source 410
		wait_for curl -fsS "$base/fork$i"
		[[ $(curl -fsS "$base/fork$i") == "$(seq 1000 && echo "$i")" ]]
		curl -fsS -X DELETE "$base/fork$i"
	done
	wait_for status_of_source 404
}
