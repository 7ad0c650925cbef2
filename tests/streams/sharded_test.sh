#!/bin/sh
# The protocol's rules for forks and expiry, across shards (sharded.py).
exec python3 -B "$(dirname "$0")/sharded.py" "$@"
