#!/bin/sh
# A bridge from a log to a broker channel. The cursor moves only after the broker has the rows, so none is skipped;
# a bridge that is killed in between resends its last rows. Each message includes its row's offset, so receivers can
# detect duplicates. The broker itself delivers at most once.
set -eu
# shellcheck source=examples/common
. "$(dirname "$0")/common"

broker --no-state
rows=300
sc-log create "$work/orders"
serve "$work/orders"

node receiver sub orders --endpoint receiver --format data

# [offset,row] is a message with both in its data.
bridge() {
	sc-sub "$url/orders" --cursor "$work/cursor" --start earliest --exec-rows 20 \
		--exec 'jq -c "[\"orders\", \"row\", {offset: .[0], row: .[1]}]" | sc-node pub' 2>>"$work/bridge.err" &
	bridge=$!
	started "$bridge"
}
at() { cat "$work/cursor" 2>/dev/null || echo 0; }
beyond() { [ "$(at)" -gt "$1" ]; }

for kill in 1 2 3; do
	before=$(at)
	seq $((100 * kill - 99)) $((100 * kill)) | sed 's/.*/{"order":&}/' | sc-log append --quiet "$work/orders"
	bridge
	await "the bridge to move" beyond "$before"
	kill -9 "$bridge"
	wait "$bridge" 2>/dev/null || :
	echo "kill $kill: the cursor is at $(at)"
done
bridge
await "the end of the log" beyond $((rows - 1))

# The receiver: a row whose offset is not above the last one came again.
has_all() { [ "$(jq -r .offset "$work/receiver.out" | sort -nu | wc -l)" -eq $rows ]; }
await "the receiver" has_all
jq -nc 'foreach inputs as $m ({last: 0}; if $m.offset > .last then {last: $m.offset, row: $m.row} else {last} end; .row // empty)' \
	"$work/receiver.out" >"$work/got"
echo "$(wc -l <"$work/receiver.out") messages for $rows rows"
sc-log read "$work/orders" --payload | cmp - "$work/got" || give_up "the receiver does not have the log"
