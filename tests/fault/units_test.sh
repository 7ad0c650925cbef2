#!/bin/sh
# Each installed unit, while something that it depends on is unavailable. See units.py.
# run: tags release, asan:never
exec python3 -B "$(dirname "$0")/units.py" "$@"
