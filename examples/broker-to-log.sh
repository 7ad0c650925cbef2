#!/bin/sh
# A bridge from a broker channel to a log. Delivery is at most once: the broker discards a message on delivery, and
# the bridge acknowledges it once it is on disk. If the bridge is killed in between, it loses that message, but not
# those queued at its endpoint. No message is duplicated.
set -eu
# shellcheck source=examples/common
. "$(dirname "$0")/common"

broker --no-state
export LOG="$work/orders"
sc-log create "$LOG"

# --exec: one commit a message, acknowledged after it. If a crash may lose the last few messages, this saves a process for each:
#     sc-node sub orders --endpoint archive --format data | sc-log append --quiet "$LOG"
bridge() {
	# shellcheck disable=SC2016 # for the shell that runs it
	node bridge sub orders --endpoint archive --format data --exec 'sc-log append --quiet "$LOG"'
}

messages=60
rows() { sc-log read "$LOG" --payload | wc -l; }
beyond() { [ "$(rows)" -gt "$1" ]; }
drained() { [ "$(sc-node ctl stats | jq '.per_endpoint.archive | .queued + .waiting_ack')" = 0 ]; }

bridge
for kill in 1 2; do
	before=$(rows)
	seq $((30 * kill - 29)) $((30 * kill)) | jq -c '["orders","submitted",{order: .}]' | sc-node pub
	await "the bridge to move" beyond "$before"
	kill -9 "$node"
	wait "$node" 2>/dev/null || :
	echo "kill $kill: $(rows) in the log"
	bridge
done
await "the queue to be empty" drained

sc-log read "$LOG" --payload | jq .order >"$work/got"
sort -n "$work/got" | uniq -d | cmp - /dev/null || give_up "an order is in the log twice"
got=$(wc -l <"$work/got")
[ "$got" -ge $((messages - 2)) ] || give_up "more than one message was lost for each kill: $got of $messages were stored"
echo "$got of $messages in the log, no duplicates"
