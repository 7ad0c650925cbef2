#!/bin/sh
# One switch of sc-capture --standby --log. See switch.py.
# run: tags quick, asan:long
exec python3 -B "$(dirname "$0")/switch.py" "$@"
