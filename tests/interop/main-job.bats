# The main job, from an installed prefix, on recorded frames: one user captures and serves, root seals and archives to S3
# as cron would, and a subscriber that is killed and restarted with the same command line misses no row.
# Without root, one user has all roles.
# setup: seaweedfs
# shellcheck disable=SC2154 # common.bash and places.bash set url, port, shelf and python_new

load ../lib/common
load places

servers_options=(--no-moto)

setup() {
	places_setup
	top=$(mktemp -d /tmp/sc-main-job.XXXXXX) # other users cannot enter the directory of bats
	chmod 755 "$top"
	make -s -C "$SC_ROOT" OUT="$SC_BUILD" -o all install PREFIX="$top/prefix" >/dev/null
	PATH=$top/prefix/bin:$PATH
	mkdir "$top/data"
	log=$top/data/trades
	user=(env HOME="$top/data")
	if [[ $EUID -eq 0 ]]; then
		chown 4201:4201 "$top/data"
		user+=(setpriv --reuid 4201 --regid 4201 --clear-groups)
	fi
}

teardown() {
	sc_teardown
	rm -rf "$top"
}

# Cron mails any output, so a successful run prints nothing.
cron() {
	run -0 env -i PATH="$top/prefix/bin:/usr/bin:/bin" HOME="$HOME" AWS_ENDPOINT_URL="$AWS_ENDPOINT_URL" \
		AWS_ACCESS_KEY_ID="$AWS_ACCESS_KEY_ID" AWS_SECRET_ACCESS_KEY="$AWS_SECRET_ACCESS_KEY" \
		sh -c 'umask "$0" && exec "$@"' "${mask:-077}" "$@"
	[[ -z $output ]]
}

# The recording has 12 frames, 8 of them trades. Each capture feeds the one appender, which runs throughout the test.
capture() {
	"${user[@]}" sc-capture "$feed" --count 12 \
		--map 'select(.event=="trade") | .data | {event_ts:(.microtimestamp|tonumber),price,amount,side:.type}' >append.in
	rows=$((rows + 8))
	wait_for lines append.out "$rows"
}

subscribe() {
	start sub sc-sub "ws://127.0.0.1:$port/trades" --cursor cursor --start earliest --exec 'cat >>seen'
	wait_for grep -q "^\[$rows," seen
}

start_appender() {
	peer feed "${python_new[@]}" "$SC_TESTS/interop/feedserver.py" --report report.json \
		--feed "$SC_DATA/bitstamp-live-trades.jsonl" 'again; play rest'
	feed=$url/ rows=0
	install -m 644 "$SC_ROOT/examples/trades.schema.json" "$top"
	"${user[@]}" sc-log create "$log" --schema "$top/trades.schema.json"
	hold append
	start append "${user[@]}" sc-log append "$log"
}

@test "capture, cron sealing to S3 and a killed subscriber lose no row" {
	start_appender
	capture
	cron sc-seal "$log" --force --archive "$shelf"
	ready server "${user[@]}" sc-serve --listen 127.0.0.1:0 --replay-archive "$log"

	for _ in 1 2 3; do
		subscribe
		capture
		stop sub KILL
		for _ in 1 2; do
			capture
			cron sc-seal "$log" --force --keep-rows 8
		done
		# The subscriber's next row is now only in the archive.
		[[ $(sc-log info "$log" --json | jq .first) -gt $(($(<cursor) + 1)) ]]
	done
	subscribe
	close_input append
	await append
	[[ $ended -eq 0 ]]

	[[ $(wc -l <append.out) -eq 80 ]]
	[[ $(head -n 1 append.out) == '[1,{"event_ts":1676510678'??????',"price":24629,"amount":0.00974,"side":0}]' ]]
	sort -u seen | sort -n -k 1.2 >distinct # the row in progress at a kill is delivered again
	same append.out distinct
	sc-catchup "$shelf/trades" >archived
	same append.out archived
	[[ -z $(find "$log" ! -uid "$(stat -c %u "$top/data")") ]]
}

@test "a trial restore, a missing archive disk and a moved archive lose no row" {
	local disk=$top/disk mask=022 # the user reads the archive that root writes

	mkdir "$disk"
	start_appender
	for _ in 1 2 3; do
		capture
		cron sc-seal "$log" --force --archive "$disk" --keep-rows 8
	done
	ready server "${user[@]}" sc-serve --listen 127.0.0.1:0 --replay-archive "$log"

	"${user[@]}" sc-log restore "$top/data/drill/trades" --archive "$disk" --copy
	same append.out <(sc-log read "$top/data/drill/trades")
	capture
	cron sc-seal "$log" --force --archive "$disk" --keep-rows 8

	mv "$disk" "$disk.unmounted"
	mkdir "$disk"
	capture
	run -66 sc-seal "$log" --force --archive "$disk" --keep-rows 8
	run -2 sc-log check "$log"
	[[ -z $(ls -A "$disk") && $(sc-log info "$log" --json | jq .first) -eq 25 ]]
	rmdir "$disk"
	mv "$disk.unmounted" "$disk"
	cron sc-seal "$log" --force --archive "$disk" --keep-rows 8

	capture
	run -66 sc-seal "$log" --force --archive "$shelf" --keep-rows 8
	sc-seal "$log" --force --archive "$shelf" --keep-rows 8 --move-archive
	rm -r "$disk"
	capture
	cron sc-seal "$log" --force --archive "$shelf" --keep-rows 8
	cron sc-log check -q "$log" --max-unarchived 1s

	[[ $(jq -s 'map(.[0]) == [range(1; 57)]' append.out) == true ]]
	same append.out <(sc-catchup "$log")
	same append.out <(sc-catchup "$shelf/trades")
	same append.out <(sc-sub "ws://127.0.0.1:$port/trades" --offset earliest --until-end)
}
