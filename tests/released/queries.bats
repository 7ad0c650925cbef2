# Ordinary queries keep the results and labels of release aee2f750, whichever DuckDB is pinned.

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
	cat >rows <<-'ROWS'
		[1,1700000000000000,{"sym":"BTC","side":"buy","price":100.5,"size":2,"fee":"0.10","ts":1700000000000,"ok":true,"tags":["a","b"],"book":{"bid":100,"ask":101}}]
		[2,1700000030000000,{"sym":"ETH","side":"sell","price":20.25,"size":8,"fee":"0.05","ts":1700000030000,"ok":false,"tags":[],"book":{"bid":20,"ask":21}}]
		[3,1700000045000000,{"sym":"BTC","side":"sell","price":102,"size":1,"fee":"1.25","ts":1700000045000,"ok":true,"tags":["b"],"book":{"bid":101,"ask":103}}]
		[4,1700090000000000,{"sym":"BTC","side":null,"price":99,"size":4,"fee":null,"ts":1700090000000,"ok":null,"tags":null,"book":null}]
	ROWS
	sc-log append -q --create --mirror raw <rows
	sc-log read raw --payload | sc-log schema -q |
		jq '.properties += {fee: {"x-sc-type": "decimal(10,2)"}, ts: {"x-sc-type": "timestamp(ms)"}}' >schema.json
	sc-log append -q --create --mirror --schema schema.json trades <rows
}

teardown() { sc_teardown; }

@test "every query of queries.sql prints the lines below it" {
	printf '%s\n' sym,name,rate BTC,Bitcoin,0.5 SOL,Solana,0.25 >names.csv
	sc-sql -q trades raw=raw names=names.csv --file "$BATS_TEST_DIRNAME/queries.sql" >got
	sed -n 's/^--> //p' "$BATS_TEST_DIRNAME/queries.sql" | diff - got
}

@test "grouping by the start of a chain of arrows is refused, or gives the result of bb153f6" {
	run --separate-stderr sc-sql raw "SELECT msg->'book'->>'bid' x FROM log GROUP BY msg->'book' ORDER BY 1"
	[[ ($status == 65 && -z $output) || ($status == 0 && $output == $'{"x":"100"}\n{"x":"101"}\n{"x":"20"}\n{"x":null}') ]]
}
