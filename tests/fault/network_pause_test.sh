#!/bin/sh
# sc-capture through a pause of the network, on real TCP. See network_pause.py.
exec python3 -B "$(dirname "$0")/network_pause.py" "$@"
