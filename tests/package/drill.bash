# For deb-drill.bats: logs with the guide's settings, and what their monitor and their journal show.

INTERVAL_S=10
declare -gA failed_at=()

# add_log NAME [OPTION]...: a capture of drill_peers.py's feed, or of feed_url, with these further options.
add_log() {
	printf '%s\n' "--url '${feed_url:-ws://127.0.0.1:9110/$1}'" "${@:2}" >"root/etc/sc/$1.options"
	sed "s/trades/$1/" root/etc/sc/capture-trades >"root/etc/sc/capture-$1"
	inside systemctl enable --now --quiet "sc-capture@$1"
	wait_for is_after "/var/lib/sc/$1" 2
}

# add_check NAME: chapter 7's check, but every INTERVAL_S.
add_check() {
	sed "s/trades/$1/" root/etc/sc/check-trades >"root/etc/sc/check-$1"
	shorten_timer "$1"
	inside systemctl enable --now --quiet "sc-check@$1.timer"
}

shorten_timer() {
	printf '%s\n' '[Timer]' OnActiveSec=$INTERVAL_S OnUnitActiveSec=$INTERVAL_S |
		install -D -m 644 /dev/stdin "root/etc/systemd/system/sc-check@$1.timer.d/short.conf"
}

# add_script NAME COMMAND [OPTION]...: sc-sub@NAME runs COMMAND for each row of the log NAME.
add_script() {
	echo "$2" >"root/etc/sc/$1.sh"
	printf '%s\n' "URL=ws://127.0.0.1:8765/$1" "SC_SUB_OPTIONS='--start latest --exec \"sh /etc/sc/$1.sh\" ${*:3}'" >"root/etc/sc/sub-$1"
	inside systemctl enable --now --quiet "sc-sub@$1"
	wait_for test -s "root/var/lib/sc-sub/$1.cursor"
}

# A URL is the last part of a request's path, such as trades or trades-ok.
requests_of() { awk -v path="/$1" '$2 == path { print $1 }' requests; }
requested_since() { [[ $(requests_of "$1" | tail -n 1) -gt $2 ]]; }

# is_requested URL...: each gets another request.
is_requested() {
	local since=$EPOCHSECONDS url

	for url; do
		wait_for -t 200 requested_since "$url" "$since" || { check_lines "${url%-ok}" | tail -n 3 && false; }
	done
}

check_lines() { inside journalctl --no-pager --output cat --unit "sc-check@$1" --identifier sc-check "${@:2}"; }

# has_logged NAME PATTERN COUNT: since the log's failure.
has_logged() {
	sleep 1 # the limits take minutes
	[[ $(check_lines "$1" --since "@${failed_at[$1]}" | grep -cE -- "$2") -ge $3 ]]
}

# fail NAME COMMAND...: the command causes that log's failure.
fail() {
	failed_at[$1]=$EPOCHSECONDS
	"${@:2}"
}

# stops URL PATTERN: the check logs the failure at three runs, and makes no request from the first of them on.
stops() {
	local name=${1%-ok} first

	wait_for -t 420 has_logged "$name" "$2" 3 || { check_lines "$name" | tail -n 3 && false; }
	first=$(check_lines "$name" --since "@${failed_at[$name]}" --output short-unix | grep -E -- "${2#^}" | sed -n '1s/\..*//p')
	[[ $(requests_of "$1" | tail -n 1) -le $first ]]
	printf '%4d s  %s\n' $(($(requests_of "$1" | tail -n 1) + INTERVAL_S - failed_at[$name])) \
		"$1: $(check_lines "$name" | grep -E -- "$2" | tail -n 1)" >>"$SC_BUILD/drill.txt"
}

outages() { python3 -B "$SC_TESTS/lib/outages.py" "$1" "root/var/lib/sc/$2" "${@:3}"; }

# has_disconnects NAME COUNT: that many have ended since the log's failure.
has_disconnects() {
	sleep 1
	[[ $(outages count "$1" "${failed_at[$1]}") -ge $2 ]]
}

missed_s() { inside sc-log check "/var/lib/sc/$1" --max-missed 10m --json | jq '.missed_ms / 1000 | floor'; }

# backdate NAME: pretend that the log's failure began so much earlier that its outages are close to chapter 7's limit.
backdate() {
	local seconds

	seconds=$(outages repeat "$1" "${failed_at[$1]}" 590)
	failed_at[$1]=$((failed_at[$1] - seconds))
}

# follow_advice NAME PATTERN: run the command in the check's last line that PATTERN matches.
follow_advice() { run_block "$(check_lines "$1" | tail -n 1 | grep -oE -- "$2")"; }

longest_pause() { requests_of "$1" | awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most + 0 }'; }
