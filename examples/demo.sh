#!/bin/sh
# The whole pipeline on a local feed: record, serve, run a script, survive a kill, back up and replay. `make demo` runs it.
# It uses the programs in PATH, or else those in build/bin.
# shellcheck disable=SC2016 # `run` expands its commands
set -eu
here=$(cd "$(dirname "$0")" && pwd)
program=$(command -v sc-log || command -v "$here/../build/bin/sc-log") || {
	echo "demo: sc-log is not in PATH or build/bin; run make first" >&2
	exit 1
}
bin=$(cd "$(dirname "$program")" && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/sc-demo.XXXXXX")
feed='' capture='' server='' sub=''
export no_proxy=127.0.0.1

cleanup() {
	trap - EXIT INT TERM
	for pid in $feed $capture $server $sub; do
		kill "$pid" 2>/dev/null || :
	done
	wait
	rm -rf "$work"
}
trap cleanup EXIT
trap 'exit 130' INT TERM
cd "$work"

say() { printf '\n\033[1m# %s\033[0m\n' "$*"; }
[ -t 1 ] || say() { printf '\n# %s\n' "$*"; }
run() { printf '$ %s\n' "$1" && eval "$1"; }
quote() { printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"; }

# await FILE TEXT: for a minute at most
await() {
	n=0
	until grep -qsF "$2" "$1"; do
		n=$((n + 1))
		if [ "$n" -gt 1200 ]; then
			echo "demo: timed out waiting for '$2' in $1" >&2
			tail ./*.log >&2
			exit 1
		fi
		sleep 0.05
	done
}

# Two free ports in a row. The kernel assigns only higher ones, so nothing takes the server's while it is down.
port=$(python3 -c 'import random, socket
def is_free(port): return socket.socket().connect_ex(("127.0.0.1", port))
print(next(port for port in random.sample(range(20000, 30000), 100) if is_free(port) and is_free(port + 1)))')
serve="sc-serve data/feed --listen 127.0.0.1:$((port + 1)) 2>serve.log & server=\$!"
url=ws://127.0.0.1:$((port + 1))/feed
job="sc-sub $url --cursor job.cursor --start earliest --count 2 --payload"
job="$job --filter .data.price --exec 'read -r price; echo \"row \$SC_OFFSET: \$price\"'"

say "You can copy these commands into a shell, in an empty directory"
run "export PATH=$(quote "$bin"):\"\$PATH\" examples=$(quote "$here")"

say "1. Record 100 messages from a simulated exchange, which takes five seconds"
run "python3 \"\$examples/feed.py\" $port 20 >feed.log 2>&1 & feed=\$!"
await feed.log ws://
run 'sc-log create data/feed'
run "sc-capture ws://127.0.0.1:$port/ --send '{\"event\":\"bts:subscribe\"}' --log data/feed --count 100 & capture=\$!"

say "2. Meanwhile, serve the log, and run a script for each trade"
run "$serve"
await serve.log listening
run "$job"

say "3. The cursor file lets the same command continue after those two"
run "$job"

say "4. Kill the server under a subscriber, and restart it: the subscriber gets every row"
run "sc-sub $url --from 1 --count 100 >live.jsonl 2>sub.log & sub=\$!"
await live.jsonl '[1,'
run 'kill -9 $server; wait $server || echo "killed, with status $?"'
run "$serve"
await live.jsonl '[100,'
run 'wait $capture && wait $sub && wc -l live.jsonl'
capture='' sub=''

say "5. Seal the rows into a compressed segment, and back it up"
run 'mkdir backup'
run 'sc-seal data/feed --archive backup --force'

say "6. Replay two rows of the backup at their original pace, and compare all of it with what the subscriber got"
run 'sc-catchup backup/feed --from 2 --to 3 --speed 1x'
run 'sc-catchup backup/feed | cmp - live.jsonl && echo identical'
run 'kill $feed $server'
feed='' server=''

say "Done. Continue with the guide, man/guide/README.md."
