#!/bin/sh
# The outages that sc-serve sends. See outage_wire.py.
# run: tags asan:long
exec python3 -B "$(dirname "$0")/outage_wire.py" "$@"
