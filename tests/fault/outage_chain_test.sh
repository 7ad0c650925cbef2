#!/bin/sh
# Outages pass through two mirrors to a script. See outage_chain.py.
exec python3 -B "$(dirname "$0")/outage_chain.py" "$@"
