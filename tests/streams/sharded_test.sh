#!/bin/sh
# The protocol's rules for forks and expiry, across shards (sharded.py).
# run: tags long, asan:release
exec python3 -B "$(dirname "$0")/sharded.py" "$@"
