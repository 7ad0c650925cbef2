#!/bin/sh
# sc-log check --levels over a normal month, and with each job killed or failing (health.py).
exec python3 -B "$(dirname "$0")/health.py" "$@"
