"""Captures each venue's feed whole and then with faults, and compares the scripts' books with the true ones.

    scenarios.py SEEDS [DIRECTORY]    with the recordings in DIRECTORY, or else with generated feeds
"""

import collections
import json
import random
import subprocess
import sys
from pathlib import Path

import exchange
import venue
from feeds import DEPTH, Generated, Recorded


def run(*command):
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)


def read(feed, log):
    """The rows of the feed by offset, and the index of those that occur once in it."""
    rows = dict(enumerate(run("sc-log", "read", log, "--payload").stdout.splitlines(), 1))
    rows = {offset: row for offset, row in rows.items() if row != venue.LISTED and not row.startswith('{"snapshot"')}
    counts = collections.Counter(feed.messages)
    indexes = {message: index for index, message in enumerate(feed.messages) if counts[message] == 1}
    return rows, {offset: indexes[row] for offset, row in rows.items() if row in indexes}


def last_index(feed, indexes, symbol, offset):
    """The symbol's last stored message up to OFFSET."""
    return next(indexes[n] for n in range(offset, 0, -1) if feed.symbols.get(indexes.get(n)) == symbol)


def replay(feed, log, symbols, indexes):
    """Yields each change of book-replay with its message and the book after it."""
    result = run("book-replay", *(word for symbol in symbols for word in (feed.venue, log, symbol)))
    changes = [json.loads(line) for line in result.stdout.splitlines()]
    assert result.returncode == any(change["gap"] for change in changes), result.stderr
    assert [change["time"] for change in changes] == sorted(change["time"] for change in changes)
    books = {}
    for change in changes:
        symbol = change["symbol"]
        if change["gap"]:
            del books[symbol]
            continue
        assert 1.6e15 < (change["venue_time"] or change["time"]) < 1e16, change
        if change["snapshot"]:
            books[symbol] = {"bid": {}, "ask": {}}
        for side, price, size in change["levels"]:
            rank = float(price) * (-1 if side == "bid" else 1)
            books[symbol][side][rank] = [price, size]
            if not float(size):
                del books[symbol][side][rank]
        book = tuple([side[rank] for rank in sorted(side)[:DEPTH]] for side in books[symbol].values())
        yield change, last_index(feed, indexes, symbol, change["offset"]), book


def whole(feed, log):
    status, errors = venue.capture(feed, log, [range(len(feed.messages))])
    assert status == 0 and all("429" in line or "1000" in line for line in errors.splitlines()), errors
    rows, indexes = read(feed, log)
    assert list(rows.values()) == [message for message in feed.messages if '"heartbeat"' not in message]
    books = {index: book for _, index, book in replay(feed, log, sorted(set(feed.symbols.values())), indexes)}
    print(f"{feed.name}: {feed.check(books)} match")


def faulty(feed, log, rng):
    count = min(len(feed.messages), 1000)
    busiest = collections.Counter(symbol for index, symbol in feed.symbols.items() if index < count).most_common(2)
    own = {symbol: [index for index in range(count) if feed.symbols.get(index) == symbol] for symbol, _ in busiest}
    # Nothing in Coinbase's messages shows that an update is missing, so only its other messages are omitted.
    losable = sorted(set(range(count)) - set(feed.symbols)) if feed.venue == "coinbase" else sum(own.values(), [])
    plans = [set(range(rng.randrange(count // 2, count))) - set(rng.sample(losable, lost)) for lost in (3, 0, 6)]
    status, errors = venue.capture(feed, log, [*plans, range(count)])
    assert status in (0, 1), errors
    _, indexes = read(feed, log)

    def is_right(book, index, depth):
        return [side[:depth] for side in book] == [side[:depth] for side in feed.books[index]]

    last, snapshots = {}, 0
    for change, index, book in replay(feed, log, own, indexes):
        symbol = change["symbol"]
        assert is_right(book, index, 10 if feed.venue == "kraken" else DEPTH), change
        if feed.numbered and not change["snapshot"]:
            assert own[symbol].index(index) - own[symbol].index(last[symbol]) == 1, change
        last[symbol] = index
        snapshots += change["snapshot"]
    assert snapshots > len(own) and last == {symbol: messages[-1] for symbol, messages in own.items()}

    statuses = []
    for offset in rng.sample(sorted(indexes), 4):
        symbol = rng.choice(list(own))
        result = run("book-top", feed.venue, log, symbol, "--to", offset)
        assert result.returncode == (0 if result.stdout else 79), result.stderr
        statuses.append(result.returncode)
        if result.stdout:
            top = json.loads(result.stdout)
            sent = max(index for index in own[symbol] if index <= indexes[offset])
            index = sent if feed.numbered else last_index(feed, indexes, symbol, offset)
            assert is_right((top["bids"], top["asks"]), index, 10), (offset, top)
    print(f"{feed.name}: {snapshots} snapshots after faults; statuses {statuses}")


def main():
    for dialect in exchange.DIALECTS:
        if len(sys.argv) > 2 and dialect == "kraken-1":
            continue
        feed = Recorded(Path(sys.argv[2]), dialect) if len(sys.argv) > 2 else Generated(dialect, 0)
        whole(feed, feed.name)
        for seed in range(int(sys.argv[1])):
            faulty(feed, f"{feed.name}-seed{seed}", random.Random(seed))


if __name__ == "__main__":
    main()
