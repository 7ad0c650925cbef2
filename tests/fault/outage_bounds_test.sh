#!/bin/sh
# Where the outages of sc-capture begin and end. See outage_bounds.py.
exec python3 -B "$(dirname "$0")/outage_bounds.py" "$@"
