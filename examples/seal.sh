#!/bin/sh
# Seal a log and delete its oldest rows while it is being written and read.
set -eu
# shellcheck source=examples/common
. "$(dirname "$0")/common"

log=$work/trades
sc-log create "$log" --journal-size 64K

# A reader follows the log while it is sealed.
sc-log read "$log" --from 1 --follow --count 50000 >"$work/read" &
reader=$!
started "$reader"

# Append in batches, and seal after each as cron would.
from=1
while [ "$from" -le 50000 ]; do
	seq "$from" $((from + 4999)) | sed 's/.*/{"n":&,"price":0.10}/' | sc-log append --quiet "$log"
	sc-seal "$log" --target 256K --age 1ms
	from=$((from + 5000))
done
sc-seal "$log" --target 256K --force # and what was too young for the last run
await "the reader" holds "$work/read" 50000
wait "$reader"

echo "sealed: $(find "$log/sealed" -name '*.zst' | wc -l) segments," \
	"$(cat "$log"/sealed/*.zst | wc -c) bytes for $(wc -c <"$work/read") bytes of lines"

# Any zstd reads them.
zstdcat "$log"/sealed/*.zst >"$work/zstd"
cmp "$work/read" "$work/zstd" || give_up "the output of zstdcat differs"
tail -n 1 "$work/zstd"

# Preview retention, then apply it: keep the newest 20000 rows.
sc-seal "$log" --target 256K --keep-rows 20000 --dry-run
sc-seal "$log" --target 256K --keep-rows 20000 --json | jq -c '{removed: [.removed[] | [.first, .last, .why]], kept: .kept.rows}'
first=$(sc-log info "$log" --json | jq .first)
sc-log read "$log" --from "$first" >"$work/kept"
tail -n +"$first" "$work/read" | cmp - "$work/kept" || give_up "the retained rows changed"
[ "$first" -gt 1 ] || give_up "nothing was removed"
[ "$(wc -l <"$work/kept")" -ge 20000 ] || give_up "the newest 20000 rows were not retained"
echo "the rows from offset $first are retained, byte for byte"
