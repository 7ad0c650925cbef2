#!/usr/bin/env bats
# sc-sub --latest: the last existing row of each key, then every later row.
# run: large SC_LATEST_ROWS=1000000
# shellcheck disable=SC2154,SC2016 # common.bash sets url, port and ended; commands are for another shell

load ../../lib/common

setup() {
	sc_setup
	sc-log create t --journal-size 8192
}

teardown() {
	touch go
	sc_teardown
}

sub() { timeout "$SC_WAIT_S" sc-sub "$@"; }
add() { printf '{"k":%s,"p":0.10}\n' "$@" | append_whole -q t; }
rows() { seq "$1" "$2" | awk -v keys="$3" '{ printf "{\"k\":%d,\"n\":%d,\"p\":133.90}\n", $1 * 7919 % keys, $1 }'; }
offsets() { sed -E 's/^.([0-9]+),.*/\1/' "$@" | xargs; }
snapshot() { sub "$url/t" --latest .k --until-end "$@" >got && offsets got; }
by_key() { tac "$@" | awk -F, '!seen[$2]++' | tac; }
finished() { curl -fsS "http://127.0.0.1:$port/stats" | jq -e ".streams[0].consumers[0].finished_offset == $1"; }

mock() { # STEP...
	start mock python3 "$SC_TESTS/lib/peer.py" "$@"
	wait_for lines mock.out 1
	url=ws://127.0.0.1:$(head -1 mock.out)
}

greeting() { # FIRST END; because of sc_last, no silence ends the scan
	printf '{"streamcast":2,"stream":"t","end_offset":%d,"replay":[%d,%d],"durable":true,"sc_last":%d}' "$2" "$1" "$2" $(($2 - 1))
}

@test "the snapshot keeps its bytes, and later rows pass unchanged" {
	add 1 2 null 1 3 null 2
	serve server t
	start sub sc-sub "$url/t" --latest .k
	wait_for lines sub.out 4
	add 1 1
	wait_for lines sub.out 6
	same <(sc-log read t --from 4) sub.out
	prints <(sc-log read t --from 9 --times) sub "$url/t" --latest .p --until-end --times
	run -0 sub "$url/t" --latest .k --until-end -v
	[[ $output == *'--latest uses the fast path'* ]]
}

@test "an empty log has an empty snapshot" {
	serve server t
	run -0 snapshot
	[[ -z $output ]]
	start sub sc-sub "$url/t" --latest .k --cursor c
	wait_for test -e c
	add 1 1
	wait_for lines sub.out 2
}

@test "the range and --where apply before it, --filter and --count after it" {
	add 1 2 1 3
	add 2 1
	serve server t
	[[ $(snapshot) == '4 5 6' ]]
	[[ $(snapshot --last 2) == '5 6' ]]
	[[ $(snapshot --since 1h) == '4 5 6' ]]
	[[ $(snapshot --after 4) == '5 6' ]]
	[[ $(snapshot --start latest) == '' ]]
	[[ $(sub "$url/t" --latest .k --to 3 | offsets) == '2 3' ]]
	until=$(sc-log read t --from 5 -n 1 --times | cut -d, -f2)
	[[ $(sub "$url/t" --latest .k --until "@${until:0:-6}.${until: -6}" | offsets) == '2 3 4' ]]
	sc-log append -q t <<<'{"k":1,"deleted":true}'
	[[ $(snapshot --where '.deleted | not') == '4 5 6' ]]
	[[ $(snapshot --filter 'select(.deleted | not)') == '4 5' ]]
	[[ $(snapshot --filter '.k, .k' --count 3) == '4 4 5 5' ]]
	run -0 sub "$url/t" --latest .k --count 1 --payload
	[[ $output == '{"k":3,"p":0.10}' ]]
}

@test "a cursor stops at held rows, and passes replaced and dropped ones" {
	add 1 2 1 3 2 4
	serve server t
	[[ $(snapshot -c c --count 1 --name job) == 3 ]]
	[[ $(<c) == 3 ]]
	wait_for finished 3
	[[ $(snapshot -c c --where '.k != 4') == '4 5' ]]
	[[ $(<c) == 6 ]]
	add 1 1
	[[ $(snapshot -c c --name job) == 8 ]]
	wait_for finished 8
}

@test "--exec retries and sets aside rows of the snapshot" {
	add 1 2 1 3 2
	serve server t
	run -1 sub "$url/t" --latest .k --until-end -c c --exec '[ $SC_OFFSET != 4 ]'
	[[ $(<c) == 3 ]]
	run -1 sub "$url/t" --latest .k --until-end -c c --exec 'tee -a seen | grep -v ^.4,' --exec-retries 1 --exec-skip failed
	[[ $(offsets seen) == '4 4 5' && $(offsets failed) == 4 && $(<c) == 5 ]]
}

@test "--ack-fd moves the cursor within the snapshot" {
	add 1 2 1 3 2
	serve server t
	hold sub
	start sub sc-sub "$url/t" --latest .k --until-end -c c --ack-fd 0
	wait_for lines sub.out 3
	[[ $(<c) == 0 ]]
	say sub 4
	wait_for grep -qx 4 c
	say sub 5
	await sub
	[[ $ended == 0 && $(<c) == 5 ]]
}

# bats test_tags=release
@test "a reconnect and a failover keep the table and the boundary" {
	mock text "$(greeting 1 5)" text '[1,{"k":1}]' text $'[2,{"k":\n2}]' cut \
		next text "$(greeting 3 7)" text '[3,{"k":1}]' text '[4,{"k":1}]' text '[5,{"k":2}]' text '[6,{"k":2}]'
	[[ $(sub "$url/t" --latest .k --to 6 --retry-wait 1ms | offsets) == '2 4 5 6' ]]
	add 1 2 1 1 2 2
	serve server t
	second=$url
	mock text "$(greeting 1 5)" text '[1,{"k":1}]' text '[2,{"k":2}]' cut next cut
	[[ $(sub "$url/t" "$second/t" --latest .k --to 6 | offsets) == '2 4 5 6' ]]
}

@test "a later row ends the scan if the rows before the boundary do not come" {
	mock text "$(greeting 1 9)" text '[1,{"k":1}]' text $'[2,{"k":\n1}]' text '[9,{"k":1}]'
	[[ $(sub "$url/t" --latest .k --count 2 | offsets) == '2 9' ]]
	[[ $(snapshot) == 2 ]]
}

@test "a filter in the URL may hide the last row" {
	add 1 1 2
	serve server t --wire 5
	start sub sc-sub "$url/t?where=%7B%22k%22:1%7D" --latest .k
	wait_for lines sub.out 1
	add 1
	wait_for lines sub.out 2
	[[ $(offsets sub.out) == '2 4' ]]
}

@test "--catch-up keeps the table" {
	mkdir archive
	add 9 1 2
	sc-seal -q t --force --archive "file://$PWD/archive"
	add 1 3 3
	sc-seal -q t --force --archive "file://$PWD/archive" --keep-rows 3
	serve server --no-replay-archive t --wire 5
	[[ $(snapshot) == '4 6' ]]
	[[ $(snapshot --catch-up) == '1 3 4 6' ]]
	[[ $(snapshot --catch-up --from 1 --to 2) == '1 2' ]]
	nines=("$url/t?where=%7B%22k%22:9%7D" --latest .k --catch-up --start 1 --to 3 -c c)
	run -1 sub "${nines[@]}" --exec false
	[[ $(<c) == 0 ]]
	sub "${nines[@]}" >got
	[[ $(offsets got) == 1 && $(<c) == 3 ]]
}

@test "a signal or an error during the scan prints nothing and leaves the cursor" {
	echo 1 >c
	mock text "$(greeting 2 9)" text '[2,{"k":1}]' text '[3,{"k":1}]' text '[5,{"k":2}]'
	start sub sc-sub "$url/t" --latest .k -c c
	wait_for has sub.err 4 # the gap warning
	stop sub
	[[ $ended == 143 && ! -s sub.out && $(<c) == 1 ]]
	mock text "$(greeting 2 9)" text '[2,{"k":1}]' cut
	run -69 --separate-stderr sub "$url/t" --latest .k -c c --retry 0 --json
	[[ -z $output && $(<c) == 1 ]]
	tail -1 <<<"$stderr" | jq -e '.resume == 2 and .undelivered == 1'
	add 1 '{"id":1}' 3
	serve server t
	run -65 --separate-stderr sub "$url/t" --latest .k.id -c c --until-end --name job
	[[ -z $output && $(<c) == 1 && $stderr == *"row '3'"*'(with ? or //)'* ]]
	wait_for finished 1
	[[ $(sub "$url/t" --latest '.k.id?' -c c --until-end | offsets) == '2 3' ]]
}

@test "a scan that --until-idle or the server ends early is an error" {
	mock text "$(greeting 1 4)" text '[1,{"k":1}]' text '[2,{"k":2}]' \
		next text "$(greeting 1 4)" text '[1,{"k":1}]' close 1000 '' \
		next text "$(greeting 1 4)" text '[1,{"k":1}]' text '[2,{"k":2}]' text '[3,{"k":1}]'
	for end in --until-idle=200ms --until-end; do
		run -69 --separate-stderr sub "$url/t" --latest .k -c c "$end"
		[[ -z $output && $(<c) == 0 && $stderr == *'cannot complete the scan'*'retry'* ]]
	done
	[[ $(snapshot -c c) == '2 3' ]]
}

@test "no position is reported past the rows of a scan" {
	mock text "$(greeting 2 9)" text '[2,{"k":1}]' text '[3,{"k":2}]' close 4429 '{"error":"too_slow","resume":4}'
	run -75 --separate-stderr sub "$url/t" --latest .k --from 2 --retry 0 --json -v --events 4 4>events
	[[ -z $output && $stderr == *'last offset 3, next 2'* ]]
	tail -1 <<<"$stderr" | jq -e '.resume == 2'
	jq -se 'map(.resume | values) == [2, 2]' events
}

@test "a failing --filter stops the snapshot before its row" {
	add '{"id":1}' 2 '{"id":3}'
	serve server t
	run -65 --separate-stderr sub "$url/t" --latest .k -c c --filter .k.id --exec cat
	[[ $output == '[1,1]' && $(<c) == 1 && $stderr == *"row '2'"* ]]
}

@test "it needs a log on a streamcast server, and a valid program" {
	mock text '{"streamcast":2,"stream":"t","end_offset":null,"replay":null,"durable":false}'
	run -79 sub "$url/t" --latest .k
	[[ $output == *'--latest needs a log'* ]]
	run -64 sub "${url/ws/http}/v1/stream/t" --latest .k
	[[ $output == *'cannot use --latest'* ]]
	run -78 sub "$url/t" --latest '.['
}

# bats test_tags=release
@test "a snapshot larger than the buffers waits for its consumer" {
	rows 1 80000 60000 | append_whole -q t
	sc-log read t --from 20001 >want
	serve server t
	sub "$url/t" --latest .k --until-end -c c | cat >got
	same want got
	[[ $(<c) == 80000 ]]
	prints want sub "$url/t" --latest .k --until-end
	start sub sc-sub "$url/t" --latest .k --name job --exec-rows 10000 \
		--exec 'cat; until [ -e go ]; do sleep 0.1; done'
	wait_for lines sub.out 1
	wait_for finished 0
	add 1 1
	touch go
	wait_for lines sub.out 60002
	same <(sc-log read t --from 20001) sub.out
	wait_for finished 80002
}

@test "beside a writer, the output folds to the log's state, also across ten kills" {
	count=${SC_LATEST_ROWS:-20000}
	rm -r t
	sc-log create t
	rows 1 "$count" 1000 | sc-log append -q t
	serve server t
	rows $((count + 1)) $((count + 100)) 1000 >later
	start writer bash -c 'while read -r row; do echo "$row"; sleep 0.005; done <later | sc-log append -q t'
	start sub sc-sub "$url/t" --latest .k
	for ((kills = 0; kills < 10; kills++)); do
		run -137 sc-sub "$url/t" --latest .k -c c --exec-rows 40 \
			--exec 'if [ -e once ]; then rm once; cat >>seen; kill -KILL $PPID; else cat >>seen; touch once; fi'
	done
	await writer
	sub "$url/t" --latest .k -c c --until-end --exec-rows 500 --exec 'cat >>seen'
	sc-log read t >all
	same <(by_key all) <(by_key seen)
	wait_for has sub.out "[$((count + 100)),"
	boundary=$(sed -n 1000p sub.out | offsets)
	same <(head -n "$boundary" all | by_key && tail -n +$((boundary + 1)) all) sub.out
	peak=$(awk '/^VmHWM/ { print $2 }' "/proc/${sc_pids[sub]}/status")
	echo "# peak memory: $peak KiB" >&3
	is_sanitized || [[ $peak -lt 32768 ]]
}
