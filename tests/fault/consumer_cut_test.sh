#!/bin/sh
# The guide's consumers in a power cut (consumer_cut.py), in a private mount namespace if allowed.
# run: limit 300
# run: tags asan:never
here=$(dirname "$0")
exec "$here/../lib/own-mounts.sh" python3 -B "$here/consumer_cut.py" "$@"
