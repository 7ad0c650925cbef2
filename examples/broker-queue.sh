#!/bin/sh
# A work queue: the workers of one endpoint share a channel's messages. Each task goes to one worker, which receives
# no other until it acknowledges that task.
set -eu
# shellcheck source=examples/common
. "$(dirname "$0")/common"

broker --no-state

# Two quick workers, and one that keeps its first task until the file "go" is there.
for name in a b; do
	node "$name" sub orders submitted --endpoint workers --exec "cat >>'$work/$name.tasks'" --format data
done
node slow sub orders submitted --endpoint workers --format data \
	--exec "cat >>'$work/slow.tasks'; until [ -e '$work/go' ]; do sleep 0.05; done"

tasks=60
seq $tasks | jq -c '["orders", "submitted", {task: .}]' | sc-node pub
sc-node pub orders cancelled '"for nobody"' # another subject: it reaches no worker

worked_on() { [ "$(cat "$work"/*.tasks | wc -l)" -ge "$1" ]; }
await "the quick workers" worked_on $tasks
touch "$work/go"

wc -l "$work"/*.tasks | sed "s|$work/||"
[ "$(wc -l <"$work/slow.tasks")" -eq 1 ] || give_up "the slow worker did not receive exactly one task"
cat "$work"/*.tasks | jq .task | sort -n >"$work/got"
seq $tasks | cmp - "$work/got" || give_up "not every task was processed exactly once"
echo "$tasks tasks, each once"
