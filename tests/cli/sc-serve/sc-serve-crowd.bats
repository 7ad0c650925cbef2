#!/usr/bin/env bats
# More subscribers replay an archive than the server has readers for. The rest wait, but not for one that has stopped.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common

# Three segments of 400 kB of rows are only in the archive. The file `all` has the whole history.
setup() {
	sc_setup
	mkdir A
	for _ in 1 2 3 4; do
		seq -f '"%01000g"' 400 | sc-log append -q --create t
		sc-seal -q t --force --archive A --keep-rows 1
	done
	sc-catchup t >all
	crowd=(timeout "$SC_WAIT_S" python3 "$SC_TESTS/lib/crowd.py")
}

teardown() { sc_teardown; }

@test "200 subscribers replay an S3 archive in bounded memory, and none downloads an object twice" {
	local objects=(A/t/sealed/*) endpoint

	start s3 python3 "$SC_TESTS/bench/slow_s3.py" A 0
	wait_for lines s3.out 1
	endpoint=http://127.0.0.1:$(<s3.out)
	AWS_ENDPOINT_URL=$endpoint AWS_ACCESS_KEY_ID=TEST AWS_SECRET_ACCESS_KEY=TEST AWS_CONFIG_FILE=/dev/null \
		serve server --replay-archive --ping none --archive s3://bucket t
	"${crowd[@]}" "$port" t 200 all
	# Each of the server's four threads may also read the whole archive once, to open it.
	served=$(curl -fsS "$endpoint/?served")
	allowed=$((200 * $(cat "${objects[@]:0:3}" | wc -c) + 4 * $(find A -type f -exec cat {} + | wc -c)))
	peak_kib=$(awk '/^VmHWM/ { print $2 }' "/proc/$pid/status")
	echo "served $served bytes of $allowed, peak $peak_kib KiB"
	((served <= allowed))
	is_sanitized || ((peak_kib < 150000))
}

# If they gave up their readers one at a time, the other subscriber would exceed its time limit.
@test "subscribers that have stopped reading keep no other one waiting, and then miss no row" {
	ready server sc-serve --listen unix:socket --ping none t
	hold stopped
	start stopped "${crowd[@]}" --stopped socket t 200 all
	wait_for has stopped.out stopped
	prints all timeout "$SC_WAIT_S" sc-sub -q ws+unix:socket:/t --from earliest --until-end
	close_input stopped
	await stopped
	[[ $ended -eq 0 ]]
}
