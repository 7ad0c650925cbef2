#!/bin/sh
# Each write, sync, rename, open and allocation of sc-log fails in turn (inject.py).
# run: limit 2400
# run: tags release
exec python3 -B "$(dirname "$0")/inject.py" "$@"
