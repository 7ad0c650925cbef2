# For deb.bats: cause failures in the container, and wait for Prometheus to fire the installed rules unchanged.

alerts() { get http://127.0.0.1:9090/api/v1/alerts; }

# alert_fires NAME LABEL VALUE
alert_fires() {
	sleep 2 # the rules take minutes
	alerts | jq -e --arg name "$1" --arg key "$2" --arg value "$3" \
		'any(.data.alerts[]; .state == "firing" and .labels.alertname == $name and .labels[$key] == $value)'
}

no_alerts() { alerts | jq -e --arg stream "$1" 'all(.data.alerts[].labels; .stream != $stream and .name != $stream)'; }

# page_shows STREAM FILTER: the jq filter selects something in what the status page reads about the stream.
page_shows() {
	get 'http://127.0.0.1:8765/stats?overview' | jq -ce --arg name "$1" ".streams[] | select(.name == \$name) | $2"
}

# noticed ALERT LABEL VALUE STREAM FILTER
noticed() {
	wait_for -t 600 alert_fires "$1" "$2" "$3" || { alerts && false; }
	echo "== $1 fires for $3, at $SECONDS s"
	page_shows "$4" "$5"
}

# add_capture NAME [VARIABLE=VALUE...]
add_capture() {
	printf '%s\n' 'SC_CAPTURE_OPTIONS=--options-file /usr/share/sc/feeds/mock.options' "${@:2}" >"root/etc/sc/capture-$1"
	inside systemctl start "sc-capture@$1"
	wait_for is_after "/var/lib/sc/$1" 0
}

# add_script NAME COMMAND: a named consumer of the stream trades, as a service.
add_script() {
	inside systemd-run --quiet --unit "$1" sc-sub ws://127.0.0.1:8765/trades --name "$1" --cursor "/root/$1.cursor" \
		--start earliest --exec "$2"
	wait_for metrics_have "consumer=\"$1\""
}

check_wrong_credentials() {
	sed -i 's/^AWS_SECRET_ACCESS_KEY=/&wrong/' root/etc/sc/serve
	inside systemctl restart sc-serve
	noticed ScMaintenanceFailing stream trades trades '.problems[] | select(.reason | test("403|SignatureDoesNotMatch"))'
	sed -i 's/=wrong/=/' root/etc/sc/serve
	inside systemctl restart sc-serve
	wait_for no_alerts trades
}

# These overlap, to share the rules' delays.
check_other_failures() {
	local offset

	add_script slow 'cat >/dev/null; sleep 600'
	add_script stopped 'cat >/dev/null'
	inside systemctl stop stopped

	beside quiet-feed python3 "$SC_ROOT/examples/feed.py" 9002
	add_capture quiet URL=ws://127.0.0.1:9002/
	stop quiet-feed STOP

	cp "$SC_BUILD/fault/clock.so" root/opt/
	python3 -c 'import struct, sys, time; sys.stdout.buffer.write(struct.pack("qq", int((time.time() + 86400) * 1e6), 0))' >root/opt/clock
	add_capture ahead LD_PRELOAD=/opt/clock.so SC_CLOCK_FILE=/opt/clock

	inside mount --mkdir -t tmpfs -o size=32m,mode=755,uid=sc,gid=sc tmpfs /var/lib/sc/full
	add_capture full
	run -1 inside sh -c 'cat /dev/zero >/var/lib/sc/full/filler'

	stop s3 STOP
	noticed ScMaintenanceFailing stream trades trades '.problems[] | select(.kind == "maintenance")'
	stop s3 CONT
	noticed ScDiskFull stream full full '.problems[] | select(.kind == "disk")'
	noticed ScClockWrong stream ahead ahead '.problems[] | select(.kind == "clock")'
	noticed ScStreamSilent stream quiet quiet '.age_ms | select(. > 60000)'

	offset=$(last_offset /var/lib/sc/full)
	inside rm /var/lib/sc/full/filler
	stop quiet-feed CONT
	wait_for is_after /var/lib/sc/full "$offset"

	noticed ScConsumerLagging consumer slow trades '.consumers[] | select(.name == "slow" and .connections == 1 and .lag_s > 300)'
	noticed ScConsumerStopped consumer stopped trades '.consumers[] | select(.name == "stopped" and .connections == 0 and .lag_s > 300)'
	# The restarts on the full disk are over, and remain a warning for ten minutes.
	page_shows full 'select(.health == "warning") | .problems[] | select(.reason | test("kept restarting until"))'
	alerts | jq -ce '[.data.alerts[].labels | select(.stream == "full")] | ., all(.severity == "warning")'
	no_alerts quiet
	page_shows trades 'select(.health == "warning" and all(.problems[]; .kind == "consumer" or .kind == "gap"))'
}

# reported ALERT STREAM KIND: the problem is on the page, fails the check and fires the alert.
reported() {
	noticed "$1" stream "$2" "$2" ".problems[] | select(.kind == \"$3\")"
	run ! inside sc-log check "/var/lib/sc/$2"
}

# Failures that leave a recent row in every log and no lag: a capture that cannot start, a program
# that fails on half of a feed, and a script that fails on every row.
cause_quiet_failures() {
	echo 'SC_CAPTURE_OPTIONS=--optoins-file /etc/sc/trades.options' >root/etc/sc/capture-typo
	run ! inside systemctl start sc-capture@typo

	sed 's/| .data |/& if .type == 1 then error("new shape") else . end |/' root/etc/sc/trades.options >root/etc/sc/half.options
	add_capture half 'SC_CAPTURE_OPTIONS=--options-file /etc/sc/half.options'

	add_capture job
	printf '%s\n' URL=ws://127.0.0.1:8765/job 'SC_SUB_OPTIONS=--start latest --exec false --exec-skip job.skipped' >root/etc/sc/sub-job
	inside systemctl start sc-sub@job
}

check_quiet_failures() {
	reported ScRowsRefused half refused
	reported ScRowsSetAside job set-aside
	wait_for -t 300 alert_fires ScLogUnavailable job sc
	get 'http://127.0.0.1:8765/stats?overview' | jq -e '.unavailable_logs[] | .name == "typo" and (.reason | test("never started"))'
	run ! inside sc-log check /var/lib/sc/typo

	inside systemctl stop sc-capture@half sc-capture@job sc-sub@job
	inside systemctl reset-failed
	inside sh -c 'cd /var/lib/sc && mkdir .removed && mv typo* half* job* .removed && rm -r .removed'
}
