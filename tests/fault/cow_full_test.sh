#!/bin/sh
# Full Btrfs and XFS disks (cow_full.py), in a private mount namespace if allowed.
# run: limit 300
here=$(dirname "$0")
exec "$here/../lib/own-mounts.sh" python3 -B "$here/cow_full.py" "$@"
