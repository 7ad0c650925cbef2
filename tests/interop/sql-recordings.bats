#!/usr/bin/env bats
# Ordinary queries over the quoted prices and sizes of real feeds are not refused, and agree with Python's Decimal.
# SC_FEEDS names a directory with recorded.tar.zst, whose recordings join the small one of tests/data.
# setup: none

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

# PRICE SIZE: checks these fields, given in SQL, of the messages on standard input.
agrees() {
	rm -rf t
	tee rows | sc-log append -q --create t
	python3 - "$@" >expected <<'END'
import decimal, json, re, sys
decimal.getcontext().prec = 60
def get(value, field):
    for step in re.findall(r"\w+", field):
        try:
            value = value[int(step) - 1 if step.isdigit() else step]
        except (KeyError, IndexError, TypeError):
            return None
    return decimal.Decimal(value) if value else None
rows = [[get(json.loads(line), field) for field in sys.argv[1:]] for line in open("rows")]
prices = [price for price, _ in rows if price is not None]
total = sum(price * size for price, size in rows if None not in (price, size))
for value in max(prices), min(prices), sum(price > 100 for price in prices), total:
    print(f"{decimal.Decimal(value).normalize():f}")
END
	for query in "SELECT max($1) FROM log" "SELECT $1 FROM log ORDER BY $1 LIMIT 1" "SELECT count(*) FROM log WHERE $1 > 100" \
		"SELECT sum($1 * $2) FROM log"; do
		sc-sql t --infer --format csv "$query" | tail -n +2
	done >got
	diff expected got
}

received() { sed -n 's/^[0-9.]*: //p' recorded/"$1".ws.*; }

@test "max, ORDER BY, a range and a sum of products are right" {
	# Its request to reconnect has a string in data, which makes that a field of mixed types.
	grep '"trade"' "$SC_TESTS/data/bitstamp-live-trades.jsonl" | agrees data.price_str data.amount_str
	[[ -n ${SC_FEEDS:-} ]] || return 0
	tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
	received BINANCE | agrees data.p data.q
	received BINANCE_FUTURES | agrees data.p data.q
	received BITSTAMP | agrees data.price_str data.amount_str
	received BITSTAMP | agrees 'data.bids[1][1]' 'data.bids[1][2]'
	received COINBASE | agrees price size
	received COINBASE | agrees 'asks[1][1]' 'asks[1][2]'
	received OKX | agrees 'data[1].px' 'data[1].sz'
	received OKX | agrees 'data[1].bids[1][1]' 'data[1].bids[1][2]'
}
