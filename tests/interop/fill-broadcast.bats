# sc-catchup --fill on two captures of the broadcast of Python's websockets, which are killed in turn.
# setup: venv
# bats file_tags=release

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

capture() { start "$1" sc-capture "$(<server.out)" --log "$1/feed"; }

has_reached() { sc-log read "$1/feed" --last 1 --filter ".n >= $2" | grep .; }

# receive COUNT SIDE...: wait until each has stored the next COUNT messages of the server.
receive() {
	local target=$(($(wc -l <sent) + $1)) side

	for side in "${@:2}"; do
		wait_for has_reached "$side" "$target"
	done
}

# The first wait shows that both are connected, however long that takes.
overlap() {
	receive 1 a b
	receive 200 a b
}

# No --contiguous: an outage begins at the last answered ping, so those of kills this close together overlap, and count as missed.
fills_exactly() { # SIDE OTHER
	local first last

	sc-catchup "$1/feed" --until "$end" --payload >own
	[[ $(jq -s '[range(1; length) as $i | select(.[$i].n > .[$i - 1].n + 1)] | length' own) -eq 10 ]]
	first=$(head -n 1 own | jq .n)
	last=$(tail -n 1 own | jq .n)
	sed -n "$first,${last}p" sent >expected
	prints expected sc-catchup "$1/feed" --fill "$2/feed" --until "$end" --payload
}

@test "after 20 kills, either log filled from the other is exactly what a third-party server sent" {
	local sides=(a b) round end

	start server "${python_new[@]}" -B "$SC_TESTS/interop/fill_broadcast.py"
	wait_for has server.out ws:
	capture a
	capture b
	overlap
	for round in {0..19}; do
		stop "${sides[round % 2]}" KILL
		receive $((5 + round * 37 % 100)) "${sides[1 - round % 2]}"
		capture "${sides[round % 2]}"
		overlap
	done
	end=${EPOCHREALTIME/./}
	overlap
	stop a
	stop b

	fills_exactly a b
	fills_exactly b a
}
