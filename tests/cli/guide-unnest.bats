# The guide's jobs that flatten messages and build candles store each row once, while each stage is killed 50 times.
# SC_FEEDS names a directory with recorded.tar.zst.

load ../lib/common
load ../lib/guide

setup() {
	sc_setup
	guide print 03-pipelines.md 'Store several rows for one message' | sed -n '/^feed_id=/,/^}/p' >flatten.sh
	guide print 03-pipelines.md 'Build candles' >section
	sed -n '/^ticks_id=/,/^}/p' section >candles.sh
	sed -n '/^cat >/,/^END/p' section | sh -e
}

teardown() { sc_teardown; }

# survives JOB FROM TO STAGE...: with the file `input` in log FROM, JOB gives log TO the rows of an uninterrupted run.
# They are left in the file `whole`.
survives() {
	local job=$1 from=data/$2 to=data/$3 id

	sc-log create "$from"
	sc-log create "$to"
	id=$(head -n 1 "$job.sh" | cut -d= -f1)=$(sc-log info --json "$from" | jq -r .stream_id)
	sed -i "1s/.*/$id/" "$job.sh" # saves two processes in each run
	python3 -B "$SC_TESTS/lib/stage_kills.py" 50 "$from" input "source $job.sh; $job --follow >/dev/null" "${@:4}"
	[[ $(sc-log info --json "$to" | jq .rows) -gt 0 ]]
	bash -o pipefail -c "source $job.sh; $job" >/dev/null
	sc-log read "$to" >interrupted
	mv "$to" old
	sc-log create "$to"
	bash -o pipefail -c "source $job.sh; $job" >whole
	same whole interrupted
}

check_flatten() {
	survives flatten feed ticks 'sc-log read' 'sc-log append'
	same <(jq -c 'select(.table == "trade") | .data[]' input) <(jq -c '.[1]' whole)
}

# check_candles WIDTH: a period is named by that many characters of the time. The input is in the order of its times.
check_candles() {
	sed -i "s/:16]/:$1]/" candles.jq
	survives candles ticks candles 'sc-log read' jq 'sc-log append'
	jq -sc --argjson width "$1" 'map(.minute = .timestamp[:$width]) | group_by(.minute)[:-1][] | group_by(.symbol)[] |
		map(.price) as $p | .[0] | {minute, symbol, open: $p[0], high: ($p | max), low: ($p | min), close: $p[-1]}' input >expected
	lines expected 30
	same <(sort expected) <(jq -c '.[1]' whole | sort)
}

# Some messages are empty, and some are too long for one write to a pipe.
generate() {
	jq -nc 'range(600) as $n | {table: (if $n % 7 == 3 then "quote" else "trade" end), data: [
		range(if $n % 100 == 50 then 1200 else $n % 9 end) |
		{timestamp: (1626993360 + $n * 11 | todate), symbol: "S\(. % 5)", price: (($n * 37 + . * 11) % 101)}]}'
}

recorded() { # FEED
	tar --zstd -xOf "$SC_FEEDS/recorded.tar.zst" --wildcards "*/$1.ws.*" | sed -n 's/^[0-9.]*: {/{/p'
}

@test "flattening" {
	generate >input
	check_flatten
}

@test "candles" {
	generate | jq -c '.data[]' >input
	check_candles 16
}

@test "flattening a real recording, with the updates of its book as further trades" {
	[[ -n ${SC_FEEDS:-} ]] || skip "SC_FEEDS is not set"
	recorded BITMEX | sed 's/"table":"orderBookL2"/"table":"trade"/' >input
	check_flatten
	lines whole 2000
}

@test "candles of a second from real recordings" {
	[[ -n ${SC_FEEDS:-} ]] || skip "SC_FEEDS is not set"
	{
		recorded COINBASE | jq -c 'select(.type == "match") | {timestamp: .time, symbol: .product_id, price: (.price | tonumber)}'
		recorded BITMEX | jq -c 'select(.table == "trade") | .data[]'
	} | jq -sc 'sort_by(.timestamp)[]' >input
	check_candles 19
}
