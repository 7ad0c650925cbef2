# The current streamcast client against an sc-serve with the default protocol.
# setup: python
# shellcheck disable=SC2154 # url and python_* come from common.bash

load ../lib/common
load interop
load s3mock

setup() {
	sc_setup
	make_log
}

teardown() { sc_teardown; }

scenario() { "${python_new[@]}" "$SC_TESTS/interop/streamcast_current.py" "$@"; }

@test "one server serves 0.1.0 and the current client at once" {
	rows 1 3 | sc-log append --quiet data/trades
	serve server data/trades
	start old "${python_old[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 "$url/trades"
	start new "${python_new[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 "$url/trades?wire=5"
	wait_for lines old.out 4
	wait_for lines new.out 4
	rows 4 500 | sc-log append --quiet data/trades
	normal <(sc-log read data/trades) >want
	for client in old new; do
		wait_for lines "$client.out" 501
		normal <(sed 1d "$client.out") >got
		same want got
	done
}

# On a busy machine, the client may close too late for the hint.
fails_with_hint() {
	scenario wrong_wire "$url/trades" && has server.err 'add ?wire=5 to its URL'
}

@test "a client that lacks wire= causes one hint, and one that has it causes none" {
	serve server --publish data/trades
	scenario connect_and_close "$url/trades?wire=5"
	run ! has server.err wire=
	wait_for fails_with_hint
	stop server
	[[ $(grep -c wire= server.err) -eq 1 ]]
}

@test "publisher= stores each row once across reconnects, and needs no wire=" {
	hold server
	serve server --publish data/trades live=-
	scenario exactly_once "$url/trades"
}

# bats test_tags=release
@test "publisher= stores each row once across a killed server and a rebuilt index" {
	serve server --publish data/trades
	start flood "${python_new[@]}" "$SC_TESTS/interop/streamcast_current.py" flood "$url/trades"
	wait_for lines flood.out 300
	stop server KILL
	await flood
	sc-log reindex data/trades
	serve server --publish data/trades
	stored=$(scenario resend "$url/trades")
	[ "$stored" -ge "$(tail -1 flood.out)" ]
	seq "$((stored + 100))" >want
	sc-log read --payload data/trades | jq .event_ts >got
	same want got
}

@test "the client reads arrays and scalars that sc-capture --stamp has wrapped" {
	printf '%s\n' '{"a":1}' '[1,2,"x"]' 3 | sc-log append -q --create raw
	serve feed raw
	sc-capture "$url/raw?offset=1&wire=5" --map 'arrays | last' --stamp at --count 4 --log data/mixed # with the greeting
	serve server data/mixed
	start new "${python_new[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 "$url/mixed?wire=5"
	wait_for lines new.out 4
	sed 1d new.out | jq -se 'map(last | del(.at)) == [{a: 1}, {message: [1, 2, "x"]}, {message: 3}]'
}

@test "a retired stream refuses publishers and serves subscribers until it is revived" {
	serve server --publish data/trades
	scenario retire "$url/trades?wire=5"
}

use_s3() {
	s3_mock
	mkdir -p s3/bucket
	export AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true HOME=$PWD
}

# build_history SEAL_OPTION...: a table with a migration, then 10 unsealed rows. All rows are in `want`.
build_history() {
	rows 1 100 | sc-log append --quiet data/trades
	sc-seal --force --table "$@" data/trades
	jq 'del(.properties.side) | .properties.venue = {type: ["string", "null"]}' \
		"$SC_DATA/trades.schema.json" | sc-log migrate --quiet --schema - data/trades
	rows 101 210 | sed 's/"side".*/"venue":"x"}/' >migrated
	head -100 migrated | sc-log append --quiet data/trades
	sc-seal --force "$@" data/trades
	tail -10 migrated | sc-log append --quiet data/trades
	sc-log read --times data/trades >want
}

# bats test_tags=release
@test "catch_up and snapshots read a local table that appears while the server runs" {
	serve server --max-replay 20 renamed=data/trades
	build_history --sort-by price
	[ "$(scenario history "$url/renamed?wire=4")" = "file://$(pwd -P)/data/trades/trades.metadata/version-hint.text" ]
}

@test "catch_up and snapshots read evicted rows from S3, if the server does not replay them" {
	use_s3
	serve server --no-replay-archive data/trades
	build_history --archive s3://bucket/prod
	sc-log trim --before 201 data/trades
	[ "$(scenario history "$url/trades?wire=5")" = s3://bucket/prod/trades/trades.metadata/version-hint.text ]
}

# old_catch_up WIRE SEAL_OPTION PYTHON...
old_catch_up() {
	use_s3
	serve server --no-replay-archive data/trades
	printf '{"event_ts":%d,"price":1.5,"side":"b"}\n' {1..20} | sc-log append data/trades >want
	sc-seal --force --table "$2" --archive s3://bucket/prod data/trades
	sc-log append data/trades <<<'{"event_ts":21,"price":1.5}' >>want
	sc-log trim --before 21 data/trades
	"${@:3}" "$SC_TESTS/interop/streamcast_client.py" --catch-up --offset 1 --count 21 "$url/trades?wire=$1" | sed 1d >got
	same want got
}

# bats test_tags=release
@test "0.1.0 catches up from S3" { old_catch_up 1 --no-table-times "${python_old[@]}"; }

# bats test_tags=release
@test "0.8.0 catches up from S3" { old_catch_up 2 --quiet "${python_mid[@]}"; }
