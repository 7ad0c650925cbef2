# With a simulated clock: an age limit keeps a quiet log's rows at most an eighth longer, beyond the interval between runs.

load ../../lib/common

setup() {
	sc_setup
	mkdir ar
}

teardown() { sc_teardown; }

MINUTE=60 HOUR=3600 DAY=86400

# simulate RUNS INTERVAL_S OPTION...: run sc-seal on t, which gets a row at both ends of each interval. Sets local_s and
# archive_s to the highest age that a row has reached, and segments to the final number of local ones.
simulate() {
	local result

	result=$(python3 -B "$SC_TESTS/cli/sc-seal/age_limits.py" "$SC_BUILD/fault/clock.so" "$@")
	echo "$result"
	read -r local_s archive_s segments <<<"$result"
}

# within AGE_S LIMIT_S INTERVAL_S: nothing is deleted early either.
within() { (($1 >= $2 && $1 <= $2 + $2 / 8 + $3)); }

@test "--keep-local holds although segments are merged" {
	simulate 150 $((2 * HOUR)) --keep-local 7d
	within "$local_s" $((7 * DAY)) $((2 * HOUR))
	# Of a day's 13 segments, the first eight become one. The hour of the start decides how many the last day has.
	((segments <= 7 * 6 + 13))
}

# bats test_tags=release
@test "--keep-archive holds if the log keeps everything, and with --compact" {
	simulate 60 $HOUR --archive ar --keep-archive 1d --compact
	within "$archive_s" $DAY $HOUR
	[[ $(sc-log read t | wc -l) == 120 ]]
}

@test "--keep-archive holds for segments that were merged before their upload" {
	sc-log create t --keep-archive 1d
	simulate 36 $HOUR --compact
	LD_PRELOAD=$SC_BUILD/fault/clock.so SC_CLOCK_FILE=$PWD/clock ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 sc-seal t --archive ar
	first=$(sc-catchup ar/t --from earliest --count 1 | jq '.[0]')
	hour=$((first / 2))
	within $(((36 - hour) * HOUR)) $DAY 0
}

# bats test_tags=release
@test "the shorter of two recorded limits decides" {
	sc-log create t --keep-local 1d --keep-archive 1y
	simulate 60 $HOUR --archive ar --compact
	within "$local_s" $DAY $HOUR
	[[ $(sc-catchup ar/t | wc -l) == 120 ]]
}

@test "a limit holds with a long --age, or none, and a dry run names the reason" {
	for age in none 1h; do
		rm -rf t
		simulate 40 50 --keep-local 16min --age $age
		within "$local_s" $((16 * MINUTE)) 50
	done
	echo 1 | sc-log append -q --create u
	run -0 sc-seal u --keep-local 8d --age none --dry-run
	[[ $output == *'the oldest is 12h old (for the age limit)'* ]]
}

@test "without an age limit, the segments of each day are merged" {
	simulate 17 $((3 * HOUR)) --keep-local 1G --compact
	# The rows are of three or four days, and the newest have a segment of their own.
	((segments <= 5))
}

@test "a segment that already spans a long period keeps its young rows, and does not grow" {
	printf '[null,%d000000,1]\n' $((EPOCHSECONDS - 30 * DAY)) $((EPOCHSECONDS - HOUR)) | sc-log append -q --create --mirror t
	for _ in 1 2; do
		sc-seal t --keep-local 7d --force --compact
		echo 1 | sc-log append -q t
	done
	sc-seal t --keep-local 7d --compact
	[[ $(find t/sealed -name '*.zst' | wc -l) == 2 && $(sc-log read t | wc -l) == 4 ]]
}
