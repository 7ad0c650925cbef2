#!/bin/sh
# Every short sequence of archiving operations, and the deletion of each archived object (absent.py).
# run: alone, because it keeps two cores busy
# run: tags release
exec python3 -B "$(dirname "$0")/absent.py" "$@"
