#!/usr/bin/env bats
# Healthy commands in special circumstances. Each must print its rows, write nothing to standard error with -q, and leave logs that pass
# the check. Every new warning gets its nearest healthy look-alike here, as a line `healthy ROWS COMMAND`. The look-alikes of refusals
# are in the table of jobs that healthy-jobs.bash describes.
# shellcheck disable=SC2016,SC2154 # the jobs expand their own variables, and common.bash sets url

load ../../lib/common
load ../../interop/clock

setup() {
	sc_setup
	mkdir A
}

teardown() { sc_teardown; }

healthy() { # ROWS COMMAND...: ROWS is the output, with spaces for newlines
	local journal

	run --separate-stderr "${@:2}"
	echo "${*:2}: status $status, rows '${lines[*]}', standard error '$stderr'"
	[[ $status -eq 0 && ${lines[*]} == "$1" && -z $stderr ]]
	for journal in */journal; do
		sc-log check -q --levels "./${journal%/*}"
	done
}

shell() { bash -e -o pipefail -c "$1"; }
add() { printf '%s\n' "${@:2}" | sc-log append -q --create "$1"; }

every_reader() { # ROWS OPTION...: of the log t, which must be served
	healthy "$1" sc-log read -q t "${@:2}"
	healthy "$1" sc-catchup -q t "${@:2}"
	healthy "$1" sc-sub -q "$url/t" --until-end "${@:2}"
}

every_writer() { # FILE OPTION...: stores it twice in the log t, which must be served with --publish
	healthy '' sc-log append -q t "${@:2}" <"$1"
	healthy '' sc-pub -q "$url/t" "${@:2}" <"$1"
	healthy '' sc-serve -q --listen 127.0.0.1:0 live=- "${@:2}" <"$1"
}

# One row on each of the last three days. Retention leaves the newest.
overnight() { # SEAL_OPTION...
	local hours

	for hours in 58 34 10; do
		echo "[null,$((EPOCHSECONDS - hours * 3600))000000,$hours]" | sc-log append -q --create --mirror t
		sc-seal -q t --force --keep-local 1d "$@"
	done
}

sparse_copy() { printf '%s\n' '[2,2]' '[5,5]' '[9,9]' | sc-log append -q --create --mirror --sparse "$1"; }

# A source that has two items, and then gives RESPONSE for 80 simulated seconds, which end at the present.
poll() { # RESPONSE
	rm -rf t
	RESPONSE=$1 python3 -B "$SC_TESTS/cli/common/hurry.py" 80 \
		sc-capture -q --log t --for 80s --retry-wait 10ms --map '.items[]?' --resume .id --resume-start 0 --source-cmd '
			echo >>ticks
			if [ "$SC_CURSOR" = 0 ]; then echo "{\"items\":[{\"id\":1},{\"id\":2}]}"; else printf "$RESPONSE"; fi' &&
		sc-log read -q t -p | jq .id
}

@test "polls with nothing new" {
	healthy '1 2' poll ''
	healthy '1 2' poll '{"items":[]}\n'
	healthy '1 2' poll '{"items":null}\n'
	healthy '1 2' poll '{ "items" : [ ] }\n'
	healthy '1 2' poll '{"error":null,"items":null}\n'
}

@test "two Python writers" {
	# Unbuffered, print writes a line and its newline separately. The FIFO lets the other writer in between.
	cat >feed.py <<-'END'
		import sys
		print('{"from":"%s"}' % sys.argv[1], end="")
		open("turn", sys.argv[1]).close()
		print(flush=True)
	END
	mkfifo turn
	unset PYTHONUNBUFFERED
	healthy '' sc-capture -q --log t --exit-on-close 1000 --source-cmd 'python3 feed.py r & python3 feed.py w; wait'
	healthy '{"from":"r"} {"from":"w"}' shell 'sc-log read -q t -p | sort'
}

@test "--outages on a log that has had none" {
	add t 1
	serve server t
	every_reader '[1,1]' --from 1 --outages --contiguous
}

@test "a consumer that acknowledges a row of several lines once, or only needs to know of it" {
	sc-log append -q --create --bare t <<<'[1,2]'
	serve server t
	mkfifo acks
	job="sc-sub -q $url/t --from 1 --until-end --payload --filter .[]"
	healthy '1 2' shell "$job --ack-fd 4 4<acks | { head -n 2; echo 1 >&5; exec 5>&- cat; } 5>acks"
	healthy 'ran' shell "$job --exec 'echo ran'"
}

@test "a feed that pauses overnight" {
	overnight
	serve server t
	every_reader '[3,10]' --since 1d
	healthy '[3,10]' sc-catchup -q t --since 1d --unique . --unique-within 1h
	healthy '[3,10]' sc-sub -q "$url/t" --until-end --since 1d --unique . --unique-within 1h
	healthy '[3,10]' sc-catchup -q t --since 1d --reverse
}

# bats test_tags=release
@test "a feed that pauses overnight, with an archive" {
	overnight --archive A --keep-archive 1d
	serve server t
	every_reader '[3,10]' --since 1d
	healthy '[3,10]' sc-catchup -q A/t --since 1d
}

@test "optional fields" {
	add t '{"type":"trade","price":1}' '{"type":"halt"}' '{"type":"trade","price":9,"retries":5}'
	serve server t
	every_reader '{"type":"trade","price":1} {"type":"halt"}' -p --from 1 --where '.price < 5 or .type == "halt"'
	healthy '[1,"trade"] [2,"halt"]' sc-sub -q "$url/t" --until-end --from 1 --filter 'select(.retries < 3) | .type'
	healthy '[2,{"type":"halt"}]' sc-log tail -q t -n +1 --where '.price < 1'
	healthy '"halt" "trade"' shell "sc-catchup -q t -p --latest '.price < 5' --unique '[.type, .price < 5]' | jq .type"
	healthy '1 null 9' shell 'sc-catchup -q t --time-from .sent_us -p | jq .price'
	healthy '"trade" "halt"' sc-capture -q --source-cmd 'sc-log read t -p' --count 2 --map 'select(.retries < 3) | .type'
}

@test "sparse copies" {
	healthy '' sparse_copy t
	serve server t
	every_reader '[2,2] [5,5] [9,9]' --from 2
	healthy '[5,5] [9,9]' sc-log tail -q t -n 2
	healthy '[9,9] [5,5] [2,2]' sc-catchup -q t --reverse
	healthy '[2,2] [5,5] [9,9]' sc-log read -q t --cursor c --start earliest
	healthy '[2,2] [5,5] [9,9]' shell 'sc-log backup -q t backup; sc-log read -q backup'
	healthy '[2,2] [5,5] [9,9]' shell 'sc-seal -q t --force --archive A; sc-catchup -q A/t'
	healthy '[12,12]' shell 'echo "[12,12]" | sc-log append -q --mirror --sparse t; sc-log read -q t --cursor c'
	healthy '' sc-seal -q t --force --archive A --keep-rows 1
	healthy '2 5 9 12' sc-sub -q "$url/t" -p --from 2 --until-end --catch-up --archive A
}

@test "queries" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	overnight
	sparse_copy copy
	healthy '{"n":1}' sc-sql -q t --since 1d 'SELECT count(*) AS n FROM log'
	healthy '{"n":3}' sc-sql -q copy 'SELECT count(*) AS n FROM log'
	healthy '{"msg":"10"}' sc-sql -q t 'SELECT msg FROM log ORDER BY sc_time DESC LIMIT 1'
	add cased '{"e":1,"E":2}'
	healthy '' sc-sql -q cased --infer --allow-dir . "COPY (FROM log) TO 'cased.csv'"
}

@test "a script that reads all lines of a row" {
	add t '{"data":[1,2,3]}' '{"data":[4,5,6]}'
	serve server t
	healthy '1 2 3 4 5 6' sc-sub -q "$url/t" --until-end --from 1 -p --filter '.data[]' --exec 'while read -r n; do echo "$n"; done'
}

@test "a pipeline that restarts at an earlier offset" {
	add t {1..4}
	sc-log create out
	serve server --publish out
	healthy '' shell "sc-log read t --to 2 | sc-pub -q -P copy $url/out"
	healthy '' shell "{ sc-log read t --to 3; sc-log read t --from 2; sc-log read t --from 4; } | sc-pub -q -P copy $url/out"
	healthy '1 2 3 4' sc-log read -q out -p
	healthy '' shell 'for to in 2 4; do sc-log read t --to $to | sc-log append -q --create --source t copy; done'
	healthy '1 2 3 4' sc-log read -q copy -p
}

@test "output files that are nameless, renamed or rotated" {
	add t 1 2
	healthy '1 2 2' shell 'exec 5>out 6<out; rm out; sc-log read -q t -p --cursor c --start earliest >&5; cat - c <&6'
	add t 3
	healthy '3 4 4' shell '
		sc-log read -q t -p --cursor c --follow --count 2 >>out &
		until [[ -s out ]]; do kill -0 $!; sleep 0.01; done
		mv out out.1; echo 4 | sc-log append -q t; wait $!; cat out.1 c'
	healthy '5 6 6' shell '
		for n in 5 6; do
			echo $n | sc-log append -q t; sc-log read -q t -p --cursor c >>out; gzip -f out; zcat out.gz
		done; cat c'
}

@test "messages that are arrays beginning with a string" {
	sc-log create t
	serve server --publish t
	printf '%s\n' '["trade",7,{"p":1}]' '["trade",8,{"p":2}]' '["hb"]' >in
	every_writer in --bare
	tac in >later # only a first line in a reader's form needs the option
	every_writer later
	healthy "$(cat in in later later | paste -sd ' ')" sc-log read -q t -p
}

@test "a fill from a finished archive, with a key that leaves out a channel on purpose" {
	seq 100 | awk '{ printf "[null,%d000000,%d]\n", 1700000000 + $1, $1 }' >in
	sed 50,51d in | sc-log append -q --create --mirror t
	sc-log append -q --create --mirror other <in
	PYTHONPATH=$SC_TESTS/books python3 -B - <<-'END'
		from recorders import outage_line
		open("t/outages.jsonl", "wb").write(outage_line("disconnect", 49, 52, 50))
		open("other/outages.jsonl", "wb").write(outage_line("start", 0, 1, 1))
	END
	sc-seal -q t --archive A --ship
	healthy 50 sc-catchup -q A/t --fill other --fill-key 'select(. % 2 == 0)' --contiguous -p --where '. == 50'
}

@test "a backup to a local path with a colon" {
	add t 1
	for path in t-2027-01-02T03:04 backup:daily ./s3:copy; do
		healthy '[1,1]' shell "sc-log backup -q t $path; sc-log read -q $path"
	done
}

@test "outage lines that are kept as messages, and a query for the outages of an imported log" {
	sc-log create t
	serve server --publish t
	echo '{"sc_outage":{"kind":"gap"}}' >in
	every_writer in --bare
	echo '{}' | cat - in >later
	every_writer later
	healthy '' sc-sql -q t 'FROM log_outages'
}

@test "a server reloads a valid certificate, and loses a token that nobody uses" {
	add t 1
	self_signed one
	echo kept >kept
	printf '%s\n' 'all kept' 'prefix t read limited' 'all unused' >tokens
	serve server --token-file tokens --cert one.pem --key one.key t
	server=$pid
	start kept sc-sub "wss://127.0.0.1:$port/t" --ca one.pem -T kept --from 1
	start limited curl -sN --cacert one.pem -u :limited "https://127.0.0.1:$port/t"
	wait_for lines kept.out 1
	wait_for has limited.out greeting
	sed -i /kept/!d tokens
	kill -HUP "$server"
	await limited # the server has now checked its connections
	healthy '[1,1]' sc-sub -q "wss://127.0.0.1:$port/t" --ca one.pem -T kept --from 1 --until-end
	run -1 has server.err warning
}

@test "a probe of a server, and a plain tail of an archived log" {
	overnight --archive A
	serve server t
	healthy '' sc-sub -q "$url/t" --start latest --until-end
	healthy '[3,10]' sc-log tail -q t
}

within_limits() { healthy '' sc-log check -q --levels t --max-age 1m --max-missed 10m; }

# The machine, or only the capture, was down for that long.
interrupted() { # SECONDS BOOT_ID OPTION...
	shift_clock "-$1"
	SC_BOOT_ID=$2 "${with_clock[@]}" sc-capture -q --log t --count 3 "${@:3}"
	start capture sc-capture -q --log t "${@:3}"
	wait_for sc-log read t --from 4 --count 1 --follow
	wait_for recorded '.known_ms > 0'
}

recorded() { sc-log info t --json | jq -en "input | all(.outages[]; .kind != \"open\") and (.recorded.last_day | $1)"; }

@test "--max-missed after a reboot" {
	interrupted 240 00000000-0000-4000-8000-000000000001 --source-cmd 'seq 3; exec sleep 999'
	recorded '.outage_ms >= 240000'
	within_limits
}

# bats test_tags=release
@test "--max-missed after an upgrade" {
	interrupted 30 "$(</proc/sys/kernel/random/boot_id)" --source-cmd 'seq 3; exec sleep 999'
	recorded '.outage_ms >= 30000'
	within_limits
}

@test "--max-missed after half an hour that --resume has asked for" {
	port=$(free_port)
	start feed python3 "$SC_ROOT/examples/feed.py" "$port"
	wait_for has feed.out ws:
	interrupted 1800 "$(</proc/sys/kernel/random/boot_id)" "ws://127.0.0.1:$port/" --map '.data | select(.id)' \
		--send '{"event":"bts:subscribe","after":{cursor}}' --resume .microtimestamp --resume-start 0
	recorded '.unconfirmed_ms >= 1800000'
	within_limits
}

@test "--max-missed with a feed that reconnects every three minutes" {
	# Rows are two simulated seconds apart. Only those near a reconnect affect its outage, so most others are omitted.
	cat >feed <<-'END'
		for seconds in 2 2 56 56 56 4 2 2; do
			printf "%$((seconds / 2))s" '' >>ticks
			row=$(wc -c <ticks)
			echo "$row"
			until [ "$(sc-log tail -n 1 -p t)" = "$row" ]; do sleep 0.01; done
		done
	END
	healthy '' python3 -B "$SC_TESTS/cli/common/hurry.py" 3600 sc-capture -q --log t --retry-wait 10ms --count 160 --source-cmd 'sh feed'
	[[ $(sc-catchup t --outages | grep -c '"kind":"disconnect"') -ge 19 ]]
	within_limits
}
