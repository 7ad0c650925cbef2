#!/bin/sh
# Readers, selections, consumers and faults in pairs (consumer_promise.py), in a private mount namespace if allowed.
here=$(dirname "$0")
exec "$here/../lib/own-mounts.sh" python3 -B "$here/consumer_promise.py" "$@"
