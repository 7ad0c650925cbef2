# The current streamcast client against an sc-serve with the default protocol.
# shellcheck disable=SC2154 # url, python_new and python_old come from common.bash

load ../lib/common
load interop

setup() {
	needs sc-log sc-serve sc-seal
	sc_setup
	make_log
}

teardown() { sc_teardown; }

scenario() { "${python_new[@]}" "$SC_TESTS/interop/streamcast_current.py" "$@"; }

# bats test_tags=long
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

@test "publisher= stores each row once across reconnects, and needs no wire=" {
	hold server
	serve server --publish data/trades live=-
	scenario exactly_once "$url/trades"
}

# bats test_tags=long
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

# bats test_tags=long
@test "a retired stream refuses publishers and serves subscribers until it is revived" {
	serve server --publish data/trades
	scenario retire "$url/trades?wire=5"
}
