#!/bin/sh
# A client comes back when its server does (retries.py), in a network of its own with only loopback.
set -- python3 -B "$(dirname "$0")/retries.py" "$@"
if unshare --map-root-user --mount --net true 2>/dev/null; then
	exec unshare --map-root-user --mount --net "$@"
fi
echo 'retries.py needs namespaces: 0 passed, 0 failed, 1 skipped'
