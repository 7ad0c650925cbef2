#!/bin/sh
# Every short sequence of archiving operations, and the deletion of each archived object (absent.py).
# run: alone, because it keeps two cores busy
# run: limit 1800, because each of its three cases takes over 300 s under AddressSanitizer
exec python3 -B "$(dirname "$0")/absent.py" "$@"
