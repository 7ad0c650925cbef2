#!/usr/bin/env bats
# Filters over quoted numbers select the rows that Python's Decimal selects. SC_FILTER_SEEDS=1-100 runs more.
# SC_FEEDS names a directory with recorded.tar.zst.

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
}

teardown() { sc_teardown; }

@test "random filters agree with Python on both paths, in journals, segments and an archive" {
	"$SC_TESTS/queries/filters.py" "${SC_FILTER_SEEDS:-1}"
}

# bats test_tags=release
@test "a plain comparison is right on the real recordings" {
	local feed values limit

	[[ -n ${SC_FEEDS:-} ]] || skip "SC_FEEDS is not set"
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	while read -r feed values limit; do
		sed -n 's/^[0-9.]*: \([[{]\)/\1/p' recorded/"$feed".ws.* >messages
		sc-log append -q --create --bare "$feed" <messages
		jq -r "select(any($values | values; tonumber > $limit)) | input_line_number" messages >want
		[[ -s want ]]
		for program in "$values > $limit" "def high: $values > $limit; high"; do
			sc-log read "$feed" --where "$program" >rows
			same want <(sed 's/^\[//; s/,.*//' rows)
		done
	done <<-'END'
		BINANCE .data.B 100
		BINANCE_FUTURES .data.q 100
		BITSTAMP .data.asks[]?[1] 1000
		COINBASE .size 1000
		KRAKEN .[1]?.b[]?[1] 100
		OKX .data[]?.px 100
	END
}
