#!/bin/sh
# sc-capture --standby never makes a recording worse. See harmless.py.
exec python3 -B "$(dirname "$0")/harmless.py" "$@"
