# sc-log restore DIR --all from a real S3 server. A proxy holds one request, and the restore is killed or stopped there.
# run: limit 300
# setup: s3
# shellcheck disable=SC2154,SC2034 # shared with places.bash and common.bash

load ../lib/common
load ../lib/ten_logs
load places

servers_options=(--no-moto)

setup() { places_setup; }

teardown() { sc_teardown; }

is_held() { grep -q ' hang' log || sc_gone "${sc_pids[restore]}"; }

# interrupt SIGNAL NAME N: at the Nth request for that log.
interrupt() {
	through "$weed" "$(($3 - 1)) * /$BATS_TEST_NUMBER/$2/ pass" "1 * /$BATS_TEST_NUMBER/$2/ hang"
	start restore sc-log restore data --all --archive "$shelf"
	wait_for is_held
	stop restore "$1"
	at "$weed"
}

@test "a restore of ten logs that is killed or stopped at different steps is finished by the same command" {
	lose_host "$shelf"
	sc-log restore -q drill --all --archive "$shelf/" --copy
	has_lost_rows drill
	request=1
	for name in btc eth journal l2 orders quotes; do
		interrupt KILL "$name" "$request"
		[[ $ended == 137 && ! -e data/$name/log.json ]]
		request=$((request + 4))
	done
	interrupt TERM trades 10
	[[ $ended == 143 && ! -e data/trades/log.json ]]
	run -0 --separate-stderr sc-log restore data --all --archive "$shelf"
	[[ $output == 'data/trades: 21 rows'* && $(grep -c 'owns its archive' <<<"$stderr") == 9 ]]
	is_recovered "$shelf"
	run -77 sc-seal lost --archive "$shelf" --force
}
