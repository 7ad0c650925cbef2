#!/bin/sh
# make bench: install the peers, and run the default groups or those of --only. See bench.py.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
"$here/setup.sh" # never fails: what it cannot lay is not measured
exec python3 "$here/bench.py" --build "${SC_BUILD:-build}" "$@"
