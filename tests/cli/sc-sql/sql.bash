# shellcheck shell=bash
# For tests of what sc-sql does with numbers and times in strings. Loaded after common.
# shellcheck disable=SC2154 # bats sets output, lines and stderr

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache TZ=UTC
}

teardown() { sc_teardown; }

# ROW...: appends to the log t and to the file rows.
add() { printf '%s\n' "$@" | tee -a rows | sc-log append -q --create t; }

add_trades() {
	add '{"id":1,"p":"99.50","ask":"99.5000","v":"3.1","n":900,"at":"2024-01-01T08:59:50Z","side":"buy"}' \
		'{"id":2,"p":"101.25","ask":"101.3000","v":"3.10","n":1000,"at":"2024-01-01T09:00:10Z","side":"sell"}' \
		'{"id":3,"p":"9.75","ask":"9.7500","v":"3.9","n":-5,"at":"2024-01-02T08:00:00Z","side":"buy"}'
}

# VALUES ARGUMENT...: the query prints no warning, and these lines of CSV after its header, here joined by spaces.
gives() {
	run --separate-stderr sc-sql --format csv "${@:2}"
	echo "${*:2}: status $status: $output$stderr"
	[[ $status -eq 0 && ${lines[*]:1} == "$1" && ! $stderr ]]
}

# TEXT ARGUMENT...: the query fails, and its error contains TEXT.
refuses() {
	run --separate-stderr sc-sql --format csv "${@:2}"
	echo "${*:2}: status $status: $output$stderr"
	[[ $status -eq 65 && $stderr == *"$1"* ]]
}
