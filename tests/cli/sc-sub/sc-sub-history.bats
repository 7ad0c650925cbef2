#!/usr/bin/env bats
# sc-sub reads the whole history of a log whose oldest rows are only in the archive.
# shellcheck disable=SC2154 # common.bash sets url, port and ended

load ../../lib/common

setup() {
	sc_setup
	mkdir archive
	archive=file://$PWD/archive
	sc-log create t
}

teardown() { sc_teardown; }

segment() { # FIRST LAST [SEAL OPTION...]
	seq "$1" "$2" | sed 's/.*/{"n":&}/' | sc-log append -q t
	sc-seal -q t --force "${@:3}"
}

from_earliest() { timeout "$SC_WAIT_S" sc-sub "$url/t" --start earliest --catch-up --until-end --filter .n --payload "$@"; }

@test "--start earliest --catch-up begins in the archive" {
	segment 1 3 --archive "$archive"
	segment 4 6 --archive "$archive" --keep-rows 3
	[[ $(sc-log info t --json | jq .first) -eq 4 ]]
	serve server --no-replay-archive t
	from_earliest --cursor c --count 2 >got
	[[ $(<c) -eq 2 ]]
	from_earliest --cursor c >>got
	same <(seq 6) got
	run -66 from_earliest --cursor unused --archive "$archive/missing"
	[[ ! -e unused ]]
	serve server t --replay-archive
	from_earliest --archive "$archive/missing" >got
	same <(seq 6) got
}

@test "--start earliest --catch-up begins at the server if no archive has older rows" {
	segment 1 3
	segment 4 6 --keep-rows 3
	serve server t
	from_earliest >got
	same <(seq 4 6) got
	sc-seal t --archive "$archive"
	from_earliest --archive "$archive" >got
	same <(seq 4 6) got
}

@test "--until-end with a filter in the URL waits for a stalled archive" {
	segment 1 3 --archive "$archive"
	segment 4 6 --archive "$archive"
	segment 7 9 --archive "$archive" --keep-rows 3
	segments=(archive/t/sealed/*)
	echo "* GET ${segments[1]##*/} hold $PWD/release" >plan
	start web python3 -u -m http.server --bind 127.0.0.1 --directory archive 0
	wait_for lines web.out 1
	start proxy python3 "$SC_TESTS/interop/faultproxy.py" --ready proxy.json --plan plan --log requests \
		--to "$(sed -E 's/.* port ([0-9]+).*/\1/' web.out)"
	wait_for test -s proxy.json
	serve server t --wire 5 --replay-archive --archive "http://127.0.0.1:$(jq .port proxy.json)"
	stream="$url/t?where=%7B%22n%22:5%7D"
	run -69 sc-sub "$stream" --offset 1 --until-end --idle 6s --retry 0
	touch release
	run -0 timeout "$SC_WAIT_S" sc-sub "$stream" --offset 1 --until-end
	[[ $output == '[5,{"n":5}]' ]]
}
