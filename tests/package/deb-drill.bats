# A failure reaches a person: the package under a booted systemd, with only the guide's settings and a mock monitor.
# The time from each failure to the first missing request is appended to drill.txt in the build directory.
# shellcheck disable=SC2154 # drill.bash sets failed_at
# run: limit 3000
# bats file_tags=release

load ../lib/common
load container
load drill
load root

export BATS_TEST_TIMEOUT=${SC_TEST_LIMIT_S:-1200} PATH=$PATH:/usr/sbin:/sbin

setup_file() { build_packages; }

setup() {
	setup_packages
	start_recording
	follow 'Get an alarm when something fails'
}

teardown() { teardown_container; }

set_feed() { echo "$2" >"feed/$1"; }
connections() { wc -l <"feed/$1.connections"; }

# The server is restarted more often than systemd's limit of starts allows.
restart_server() {
	inside systemctl reset-failed sc-serve sc-serve.socket
	inside systemctl restart sc-serve
}

fill_disk() { run -1 inside sh -c 'cat /dev/zero >/var/lib/sc/full/filler'; }

delete_both_copies() {
	local segment

	segment=$(find root/var/lib/sc/lost/sealed -name '*.zst' -printf '%f\n' | sort | sed -n 1p)
	[[ $(find root/var/{lib,backups}/sc/lost -name "$segment" -print -delete | wc -l) -eq 2 ]]
}

@test "HEARTBEAT stops for each failure of one log, and resumes after the advised repair" {
	local logs=(stopped down heartbeats login full lost gone script option) name attempts

	beside second-feed python3 "$SC_ROOT/examples/feed.py" 9002
	feed_url=ws://127.0.0.1:9002/ add_log down "--send '{\"event\":\"bts:subscribe\"}'"
	add_log heartbeats "--map 'select(.s)'"
	add_log login "--send '{\"op\":\"login\"}'" "$(grep -o -- "--exit-on '[^\`]*" "$SC_ROOT/man/guide/01-record.md")"
	inside mount --mkdir -t tmpfs -o size=32m,mode=755,uid=sc,gid=sc tmpfs /var/lib/sc/full
	for name in stopped full lost gone script option market; do
		add_log $name
	done
	add_script script 'cat >/dev/null'
	wait_for inside sc-seal /var/lib/sc/lost --archive /var/backups/sc --force
	for name in "${logs[@]}"; do
		add_check "$name"
	done
	shorten_timer market
	follow "Check a service's channels"
	sed 's/market$/all/; s/^SC_LOG_OPTIONS=.*/LOG=\/var\/lib\/sc/' root/etc/sc/check-market >root/etc/sc/check-all
	inside systemctl start sc-check@all
	requested_since all 0
	logs+=(market)
	is_requested "${logs[@]}"
	[[ -z $(inside journalctl --quiet --unit 'sc-check@*.service') ]]

	attempts=$(connections login)
	fail stopped inside systemctl stop sc-capture@stopped
	fail down stop second-feed
	fail heartbeats set_feed heartbeats heartbeats
	fail market set_feed market one-channel
	fail login set_feed login refuse
	fail full fill_disk
	fail lost delete_both_copies
	fail gone inside sh -c 'mv /var/lib/sc/gone /var/lib/sc/.gone && rm -r /var/lib/sc/.gone'
	fail script install -m 644 /dev/stdin root/etc/sc/script.sh <<<'exit 1'
	fail option sed -i s/--max-age/--max-aeg/ root/etc/sc/check-option

	stops option 'no option --max-aeg'
	stops gone '^UNKNOWN.*restore'
	stops lost '^CRITICAL.*--accept-loss'
	stops full '^CRITICAL.*disk.* full'
	stops script "^CRITICAL.*consumer 'script'"
	stops login '^CRITICAL.*matched --exit-on'
	stops market "^CRITICAL.*'ETH'"
	stops stopped '^CRITICAL.*last row is .* old'
	stops heartbeats '^CRITICAL.*last row is .* old'
	stops down '^CRITICAL.*last row is .* old'
	[[ $(connections login) -eq $((attempts + 1)) ]]
	[[ $(inside systemctl list-units --state failed,activating --no-legend 'sc-check@*.service' | wc -l) -ge ${#logs[@]} ]]

	rm feed/{heartbeats,market,login}
	beside second-feed python3 "$SC_ROOT/examples/feed.py" 9002
	inside rm /var/lib/sc/full/filler
	follow_advice lost 'sc-seal [^;]*--accept-loss'
	inside sc-log restore /var/lib/sc/gone --archive /var/backups/sc
	inside systemctl restart sc-capture@{stopped,login,gone}
	echo 'cat >/dev/null' >root/etc/sc/script.sh
	sed -i s/--max-aeg/--max-age/ root/etc/sc/check-option
	is_requested "${logs[@]}"

	# The unchanged timer of the healthy log ran every minute, and no URL became public.
	[[ $(requests_of trades-ok | wc -l) -ge 3 ]]
	run -1 grep -F 127.0.0.1:8000 <(inside journalctl --no-pager --output verbose)
}

@test "HEARTBEAT stops for a feed that keeps failing, freezes after its snapshot, or refuses a login with a normal close" {
	local logs=(flapping frozen refused) name

	add_log flapping '--retry-wait 5s' # as chapter 1 advises; a longer wait can sleep through the feed's return
	add_log frozen "$(grep -e ^--idle "$SC_ROOT/examples/feeds/mock.options")"
	add_log refused "--send '{\"op\":\"login\"}'"
	for name in "${logs[@]}"; do
		add_check "$name"
	done
	is_requested "${logs[@]}"

	fail flapping set_feed flapping flap
	fail frozen set_feed frozen freeze
	fail refused set_feed refused refuse
	wait_for -t 300 has_disconnects flapping 2
	wait_for -t 300 has_disconnects frozen 2
	is_requested "${logs[@]}" # each reconnect brings a row, so no other limit notices
	for name in "${logs[@]}"; do
		backdate "$name"
	done

	for name in "${logs[@]}"; do
		stops "$name" '^CRITICAL.*outages cover'
		follow_advice "$name" 'sc-log info [^;]*'
		has block.out disconnect
	done
}

@test "HEARTBEAT stops for a wrong S3 key and a stopped server, and resumes after the repair" {
	add_log key
	add_log server
	move_archive
	add_check key
	is_requested key

	sed -i 's/^AWS_SECRET_ACCESS_KEY=/&wrong/' root/etc/sc/serve
	fail key restart_server
	stops key '^CRITICAL.*(403|SignatureDoesNotMatch)'
	sed -i 's/=wrong/=/' root/etc/sc/serve
	restart_server
	add_check server
	is_requested key server

	fail server inside systemctl stop sc-serve.socket sc-serve
	stops server '^CRITICAL.*unarchived'
	inside systemctl start sc-serve
	is_requested server
}

@test "HEARTBEAT_OK stays stopped for a script that hangs, and for a subscriber whose token was revoked" {
	local name ok_before

	follow 'Manage tokens and certificates'
	follow 'Manage tokens and certificates' 2
	inside install -m 640 -g sc first.token second.token /etc/sc
	for name in hang revoked; do
		add_log $name
		add_check $name
	done
	add_script hang 'cat >/dev/null' --token-file /etc/sc/second.token
	add_script revoked 'cat >/dev/null' --token-file /etc/sc/first.token
	is_requested hang-ok revoked-ok

	# A running server would close the connection, after which the check takes the subscriber for killed, which is critical.
	inside systemctl stop sc-serve.socket sc-serve
	follow 'Manage tokens and certificates' 3
	fail revoked restart_server
	fail hang install -m 644 /dev/stdin root/etc/sc/hang.sh <<<'sleep infinity'
	stops hang-ok "^WARNING.*consumer 'hang'"
	stops revoked-ok "^WARNING.*consumer 'revoked'"

	# A restart of the server does not clear either warning.
	ok_before=$(grep -cE '(hang|revoked)-ok' requests)
	restart_server
	for _ in {1..6}; do
		is_requested hang revoked
	done
	[[ $(grep -cE '(hang|revoked)-ok' requests) -eq $ok_before ]]

	# Unlike a finished event, neither ends within the grace period.
	cp "$SC_BUILD/fault/clock.so" root/opt/
	python3 -c 'import struct, sys, time; sys.stdout.buffer.write(struct.pack("qq", int((time.time() + 3 * 3600) * 1e6), 0))' >root/opt/clock
	for name in hang revoked; do
		run ! inside env LD_PRELOAD=/opt/clock.so SC_CLOCK_FILE=/opt/clock sc-log check --levels /var/lib/sc/$name
		[[ $output == *"consumer '$name'"* ]]
	done
}

# records_again NAME...: each log gets new rows, and then its HEARTBEAT a request.
records_again() {
	local name

	for name; do
		wait_for is_after "/var/lib/sc/$name" $(($(last_offset "/var/lib/sc/$name") + 3))
	done
	is_requested "$@"
}

@test "HEARTBEAT outlasts a missed message, a ban, regular reconnects, a replay, an upgrade and a reboot, with the unchanged timer" {
	local logs=(gap ban cycle resume) name attempts

	add_log gap '--sequence .n'
	add_log ban
	add_log cycle
	fail cycle set_feed cycle cycle
	feed_url='ws://127.0.0.1:9110/resume?after={cursor}' add_log resume "--map 'select(.n)' --resume .n --resume-start 0"
	for name in "${logs[@]}"; do
		sed "s/trades/$name/" root/etc/sc/check-trades >"root/etc/sc/check-$name"
		inside systemctl enable --now --quiet "sc-check@$name.timer"
		inside systemctl start "sc-check@$name"
	done

	attempts=$(connections ban)
	fail gap set_feed gap skip
	set_feed ban ban
	fail resume set_feed resume ban
	wait_for lines feed/ban.connections $((attempts + 2))
	inside journalctl --unit sc-capture@ban | grep 429
	records_again gap ban
	wait_for has_logged gap '^WARNING.*missed' 1

	# Pretend that both feeds have done this for an hour: one every three minutes, and the other most of the time.
	wait_for -t 300 has_disconnects cycle 1
	outages repeat cycle "${failed_at[cycle]}" 3600 180
	outages repeat resume "${failed_at[resume]}" 3000 8
	inside sc-log info /var/lib/sc/resume --json | jq -e '.recorded.last_day.resumed_ms > 600000'

	logs+=(trades)
	offer_upgrade
	follow Upgrade
	records_again "${logs[@]}"

	stop_mocks
	shut_down
	boot
	start_mocks
	records_again "${logs[@]}"

	for name in "${logs[@]}"; do
		printf '%4d s  %s\n' "$(longest_pause "$name")" \
			"$name: the longest time between two requests; $(missed_s "$name") s missed" >>"$SC_BUILD/drill.txt"
		[[ $(longest_pause "$name") -le 300 && $(missed_s "$name") -lt 600 ]]
	done

	# Removing the package stops its timers.
	inside apt purge sc
	run ! inside systemctl is-active sc-check@{trades,gap,ban,cycle,resume}.timer
	[[ -z $(find root/etc/systemd -name 'sc-*') ]]
}

@test "the unchanged sc-capture@ records a log file that only the group adm can read" {
	quietly in_root apt-get install python3
	inside sh -c 'cd /var/log && install -m 640 -g adm /dev/null shop.log && seq 3 >shop.log'
	printf '%s\n' FILE=/var/log/shop.log "SC_CAPTURE_OPTIONS='--options-file /usr/share/sc/feeds/file.options'" >root/etc/sc/capture-shop
	inside usermod -aG adm sc
	inside systemctl start sc-capture@shop
	wait_for is_after /var/lib/sc/shop 2
	inside sh -c 'cd /var/log && mv shop.log shop.log.1 && install -m 640 -g adm /dev/null shop.log && seq 4 6 >shop.log'
	inside systemctl restart sc-capture@shop
	wait_for is_after /var/lib/sc/shop 5
	prints <(seq 6) inside sc-log read -q -r /var/lib/sc/shop
}

@test "a coloured line in the journal reaches the mail server, through the unchanged sc-sub@" {
	seq -f 'old disk %g' 5000 | inside systemd-cat
	follow 'Run a script as a service' 2
	follow 'Alert on the systemd journal'
	follow 'Alert on the systemd journal' 2
	follow 'Alert on the systemd journal' 3
	wait_for test -s root/var/lib/sc-sub/alert.cursor

	printf '%b\n' 'disk 1' '\033[32mready\033[0m' '\033[31mdisk 2\033[0m' "disk 3 $(printf %02000d 0) end" | inside systemd-cat
	wait_for has mail ' end'
	[[ $(grep -c '^Subject: alert' mail) -eq 3 && $(grep -o 'disk [0-9]' mail | xargs) == 'disk 1 disk 2 disk 3' ]]
	[[ $(wc -L <mail) -le 998 ]] # RFC 5321, 4.5.3.1.6
	inside systemctl is-active sc-sub@alert
}
