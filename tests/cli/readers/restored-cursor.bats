#!/usr/bin/env bats
# A job with a cursor reports the offset gap of a restore once, with the first row after it.
# shellcheck disable=SC2154 # common.bash sets url

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# Runs all readers at once, because sc-sub waits some seconds at a gap. Each leaves its rows and messages in N.out.
run_jobs() {
	local n

	for n in "${!readers[@]}"; do
		start "$n" sh -c "exec ${readers[n]} -q --cursor c$n --start earliest 2>&1"
	done
	for n in "${!readers[@]}"; do await "$n"; done
}

@test "idle runs after a restore are quiet, and the next row brings one warning" {
	mkdir backup
	seq 3 | sc-log append -q --create t
	sc-seal -q t --archive backup
	rm -r t
	sc-log restore t --archive backup
	serve server t
	readers=('sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end" "sc-sub $url/t --until-end --catch-up --archive backup")
	for n in "${!readers[@]}"; do echo 3 >"c$n"; done
	run_jobs
	run ! grep . [0-9].out
	echo 4 | sc-log append -q t
	run_jobs
	for n in "${!readers[@]}"; do
		[[ $(grep -c ' 4 to 1048579' "$n.out") -eq 1 && $(<"c$n") == 1048580* ]]
	done
	run_jobs
	run ! grep . [0-9].out
}
