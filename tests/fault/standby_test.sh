#!/bin/sh
# sc-capture --standby, and the bounds of outages, over real sockets. See standby.py.
exec python3 -B "$(dirname "$0")/standby.py" "$@"
