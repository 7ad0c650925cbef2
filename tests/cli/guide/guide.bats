# Runs the guide's commands, and compares their output. tests/package/deb.bats runs those for a service.

load ../../lib/common
load ../../lib/guide

setup() { sc_setup; }

teardown() { sc_teardown; }

@test "01: record a feed, and export its bars as chapter 6 advises" {
	follow_guide 01-record.md
	guide print 06-replay.md 'Export minute bars' |
		sed -E "s,data/trades,data/feed,; s/\((price|amount)/(data.\1/g; s/FROM log /&WHERE event = 'trade' /" | sh -e
	[[ $(sed -n 2p bars.csv | cut -d, -f2) == 83942.45 ]]
}

@test "02: how rows are stored" {
	follow_guide 02-storage.md
}

@test "03: pipelines" {
	follow_guide 03-pipelines.md
}

@test "04: a script for every row; a live alert does not repeat" {
	follow_guide 04-scripts.md
	guide print 04-scripts.md 'Alert on a price' 2 |
		sed 's/^sc-log/exec &/; s/> 100/> 150/; s/alert.cursor/live.cursor --follow --start latest --unique .s --unique-within 1h/' >alert
	start alert sh alert
	wait_for test -s live.cursor
	printf '%s\n' '{"s":"BTC"}' '{"s":"BTC","p":"'{99,200,201}'"}' | sc-log append -q data/market
	wait_for grep -x 38 live.cursor
	[[ $(<alert.out) == 'BTC is at 200' ]]
}

# bats test_tags=release
@test "04: failing scripts behave the same under sc-sub" {
	{
		sed '/^## /,$d' "$SC_ROOT/man/guide/04-scripts.md"
		printf '%s\n' '```sh' 'sc-serve data/trades &' '#> ...listening' '```'
		sed -n '/^## Alert/,/^## When the script/d; /^## Run the script/,/^## Run it on another/p' "$SC_ROOT/man/guide/04-scripts.md" |
			sed 's|sc-log read data/trades|sc-sub ws://127.0.0.1:8765/trades --start earliest --until-end|; s/^#> sc-log: /#> sc-sub: .../'
	} | install -D /dev/stdin man/guide/remote.md
	SC_ROOT=$PWD follow_guide remote.md
}

@test "05: back up and restore; the crontab works without an environment, and silently" {
	follow_guide 05-backup.md
	echo '{"price":1}' | sc-log append data/trades >appended
	start_monitor
	run -0 cron_jobs '*/5 * * * *'
	[[ -z $output ]]
	prints appended sc-catchup backup/trades --last 1
}

heartbeats() { grep -c 'GET /trades .* 200' monitor.err; }

@test "05: the crontab starts the capture; the heartbeat stops with the capture, and when a log vanishes" {
	local port

	follow_guide 05-backup.md 'Seal, back up and restore' 'Back up from cron'
	echo 1 | sc-log append -q --create data/other
	start_monitor
	port=$(free_port)
	start feed python3 "$SC_ROOT/examples/feed.py" "$port"
	wait_for has feed.out ws:
	echo "--url ws://127.0.0.1:$port/ --send '{\"event\":\"bts:subscribe\"}' --count 3" >feed.options
	cron_jobs @reboot
	[[ $(sc-log read data/trades | wc -l) -eq 6 ]]
	run -0 cron_jobs '*/5 * * * *'
	[[ -z $output && $(heartbeats) -eq 1 ]]

	mv data/trades vanished
	run -3 cron_jobs '*/5 * * * *'
	[[ $output == *data/trades* && $(heartbeats) -eq 1 ]]
	mv vanished data/trades
	run -0 cron_jobs '*/5 * * * *'
	[[ $(heartbeats) -eq 2 ]]

	# A finished event is reported, but does not stop the heartbeat.
	run -1 sc-capture -q --source-cmd 'printf "{\"n\":%s}\n" 1 2 4; sleep 60' --sequence .n --log data/trades --count 3
	sed -i '/sc-log check/d' sc.cron # cron_jobs would end at its warning
	run -1 cron_jobs '*/5 * * * *'
	[[ $output == *missed* && $(heartbeats) -eq 3 ]]

	sed -i 's/--max-age 10m/--max-age 1ms/' sc.cron # in place of waiting
	run -2 cron_jobs '*/5 * * * *'
	[[ $output == *'data/trades: '*'last row is '* && $(heartbeats) -eq 3 ]]
	sed -i /--max-age/d sc.cron # the recording was ended on purpose
	run -0 cron_jobs '*/5 * * * *'
	[[ -z $output ]]
}

@test "06: replay and SQL; the backtest prints no result if its replay stops at damaged rows" {
	local segments

	follow_guide 06-replay.md
	for _ in 1 2; do sc-capture -q --log data/cut --source-cmd 'echo "{\"price\":1}"' --exit-on-close 1000; done
	run -0 --separate-stderr python3 backtest.py data/cut
	run -1 --separate-stderr python3 backtest.py data/cut --outages
	# shellcheck disable=SC2154 # run sets stderr
	[[ -z $output && $stderr == *'the replay has an outage'* ]]
	echo '{"price":1}' | sc-log append --quiet data/trades
	sc-seal data/trades --force --no-table
	segments=(data/trades/sealed/*.zst)
	truncate -s 20 "${segments[1]}"
	run -1 --separate-stderr python3 backtest.py data/trades
	[[ -z $output && $stderr == *'the replay is incomplete' ]]
}

@test "08: when the check fails; the programs have each message that it quotes" {
	follow_guide 08-check.md
	run -2 sc-log check data/trades --max-age 1ms
	[[ $output == *'data/trades: last row is '*' old (limit 1ms)'* ]]
	grep -oP '\*\*"\K[^"]+(?="\*\*)' "$SC_ROOT/man/guide/08-check.md" | sed 's/\.\.\./\n/g; s/(limit/\n&/' >quoted
	[[ -s quoted ]]
	while read -r message; do
		grep -rqF --include '*.[ch]' "$message" "$SC_ROOT"/{lib/health,lib/log,bin/sc-log} || { echo "no message has: $message" && false; }
	done <quoted
}

@test "08: its command frees a full disk, and loses no row" {
	mkdir data backup
	unshare --map-root-user --mount mount -t tmpfs none data || skip "cannot mount a tmpfs"
	guide print 08-check.md 'Free a full disk' | sed s/100M/1MiB/ >free
	unshare --map-root-user --mount sh -e <<-'END'
		mount -t tmpfs -o size=20m none data
		seq -f '{"n":"%01000.0f"}' 30000 | sc-log append -q --create data/trades || test $? = 74
		sc-log check data | grep 'the disk is full'
		sc-catchup data/trades --verify >before
		sh -e free
		sc-catchup data/trades --verify >after
		echo 1 | sc-log append data/trades
		sc-log check --levels data
	END
	same before after
}

@test "09: order books" {
	follow_guide 09-books.md
}

@test "10: HTTP streams and the broker" {
	follow_guide 10-http.md
}

@test "the recipes, except those that need the tools of another suite" {
	guide list recipes.md | while read -r heading; do
		grep -qF "'$heading'" "$SC_TESTS"/{interop/cookbook,interop/minio-guide,interop/postgresql,package/readme}.bats || echo "$heading"
	done >headings
	mapfile -t headings <headings
	follow_guide recipes.md 'More recipes' "${headings[@]}"
}

@test "a replay for a client takes its range from the URL, and runs nothing that is in it" {
	printf '[null,%s000000,%s]\n' 1700000000 1 1700000100 2 1700000200 3 | sc-log append -q --create --mirror data/trades
	guide print recipes.md 'Serve a fake feed' 1 | sed '/^websocketd/d' | sh
	[[ $(PATH_INFO='/2023-11-14 22:14 UTC/@1700000150/100x' sh replay.sh) == 2 ]]
	[[ $(PATH_INFO=/@1700000050/now/1000000x/ws/btcusdt@trade sh replay.sh | xargs) == '2 3' ]]
	# shellcheck disable=SC2016 # it must stay text
	PATH_INFO='/$(touch ran) --exec=touch ran' run -64 sh replay.sh
	[[ ! -e ran ]]
}

@test "no line of an application ends its recording, or is changed" {
	local heading="Record an application's output"

	follow_guide recipes.md "$heading"
	rm -r data
	printf '%s\n' '{"id":12345678901234567890,"p":0.10}' '{"a":NaN}' '{"a":01}' '[1,2]' $'\tat f ' '' '{' '{}{}' 'a,b' 7 null >lines
	echo 'print(open("lines").read(), end="")' >app.py
	guide print recipes.md "$heading" 2 | sh -e
	prints <(head -n 1 lines) sc-log read data/app --payload --count 1
	guide print recipes.md "$heading" 3 | sh -e >text
	same lines text
}

@test "the journal recipe's condition finds a message with and without a colour code" {
	local where

	printf '{"MESSAGE":%s}\n' '"disk 1"' '[27,91,51,50,109,111,107]' '[27,91,51,49,109,100,105,115,107]' '"disk 3"' \
		null '["twice","disk 4"]' | sc-log append -q --create j
	where=$(sed -n 's/^# *\(--where .*\)/\1/p' "$SC_ROOT/examples/feeds/journal.options")
	has "$SC_ROOT/man/guide/service-tasks.md" "$where"
	SC_LOG_OPTIONS=$where sc-log read j >found
	[[ $(jq '.[0]' found | xargs) == '1 3 4 6' ]]
}

@test "the installed scripts print their usage, and do nothing without operands" {
	for script in copy-archive extend-log mqtt-subscribe; do
		run -0 "$SC_ROOT/examples/$script" -h
		[[ $output == usage:*"$script"* ]]
		run -64 "$SC_ROOT/examples/$script"
	done
	mkdir backup
	run -66 "$SC_ROOT/examples/copy-archive" backup remote
	[[ $output == *backup/NAME && ! -e remote ]]
}

@test "the set-up finds the programs and the examples" {
	ln -s "$SC_BUILD" build
	ln -s "$SC_ROOT/examples" .
	env -i /bin/sh -ec "$(guide print README.md 'Before you start')"'; sc-log --version; test -f "$examples/feed.py"'
}

@test "every page has a test, and every link works" {
	for page in "$SC_ROOT"/man/guide/*.md; do
		grep -qF "${page##*/}" "$BATS_TEST_FILENAME" "$SC_TESTS"/{package/container.bash,interop/originals.bats}
	done
	links_work "$SC_ROOT"
}

@test "the runner fails on other output, a warning, a failed command and a missing section" {
	page() { printf '%s\n' '# A' '```sh' "$@" '```' | install -D /dev/stdin man/guide/a.md; }
	local SC_ROOT=$PWD

	page 'echo 2031-05-06T07:08:09Z 7ms a b c' '#> 2026-01-01T00:00:00Z 1.5s' '#>     a ...'
	follow_guide a.md
	run -1 follow_guide a.md A B
	for command in 'echo 2' 'echo 1; echo warning >&2' 'echo 1; false' 'false; echo 1'; do
		page "$command" '#> 1'
		run -1 follow_guide a.md
		[[ $output == *'a.md:3:'* ]]
	done
}
