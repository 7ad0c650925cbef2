#!/usr/bin/env bats
# sc-capture --log: one process that captures and appends, to a local or a replicated log.
# A capture outlives a refused row and a takeover.
# run: large SC_TAKEOVERS=20
# shellcheck disable=SC2154 # bats sets stderr, and the library url and ended
# bats file_tags=quick, asan:long

load ../../lib/common
load ../../lib/capture
load ../../lib/replication

setup() { sc_setup; }
teardown() { sc_teardown; }

stored() { sc-log read --payload "$1" | same - "$2"; }
has_rows() { [[ $(sc-log info --json "$1" 2>/dev/null | jq .rows) -ge $2 ]]; }
metric() { grep -qs "^sc_capture_$2{.*} $3\$" "$1.prom"; } # FILE NAME PATTERN

@test "--log creates the log, prints nothing, and resumes from it" {
	rows 1 3 >first
	feed file first next file first text '{"n":4}'
	set -- "$url/?c={cursor}" --resume .n --log data/t
	run -0 capture "$@" -n 3
	[[ -z $output ]]
	run -0 capture "$@" -n 1
	stored data/t <(rows 1 4)
	saw asked / '/?c=3'
}

@test "an array that looks like [offset,msg] is stored whole" {
	feed text '[17082,{"a":1}]'
	capture --log t --evolve -n 1
	stored t <(echo '[17082,{"a":1}]')
}

# bats test_tags=asan:release
@test "the log supplies a cursor in the URL's path" {
	feed text '{"n":2}'
	run -64 capture "$url/{cursor}" --resume .n --log t
	[[ $output == *--resume-start* ]]
	rows 1 1 | sc-log append -q t
	run -0 capture "$url/{cursor}" --resume .n --log t -n 1
	saw asked /1
}

@test "a refused row is kept with its reason and counted, and the capture continues" {
	schema s
	sc-log create t --schema s --max-message 100
	printf '{"n":1}\n{"n":"x"}\nnot JSON\n{"n":2,"pad":"%0300000d"}\n{"n":3}\n' 0 >messages
	feed file messages
	run -1 capture -q --log t -n 5 --skip-bad bad --metrics-file m.prom
	[[ ${lines[0]} == *"refused a row, which is in 't/refused.jsonl'"* && ${lines[1]} == *'refused 3 of 5'* ]]
	stored t <(printf '{"n":1}\n{"n":3}\n')
	same bad <(sed '1d; $d; s/^not JSON/{"$text":"&"}/' messages)
	jq -c .row t/refused.jsonl | same - bad
	[[ $(jq -r .reason t/refused.jsonl) == *"'n'"*$'\n'*'$text'*$'\n'*limit* ]]
	metric m refused_rows_total 3
	sc-log verify t
	sc-seal --force t
}

@test "--schema is checked as by sc-log append, before connecting" {
	schema s
	schema other m
	feed text '{"n":1}'
	run -0 capture --log t --schema s -n 1
	run -78 capture --log t --schema other
	[[ $output == *'sc-log migrate t --schema other' ]]
	sc-log retire t
	run ! capture --log t
	[[ $output == *retired* ]]
	saw asked /
}

# bats test_tags=asan:release
@test "a usage error creates no log, and a log that cannot be created ends the capture" {
	run -78 sc-capture ws+unix:none --log t --map '.['
	run -64 sc-capture nonsense --log t
	[[ ! -e t ]]
	touch file
	run -73 sc-capture ws+unix:none --log file
}

@test "a failed sync ends the capture, with the count of the rows in doubt" {
	sc-log append -q --create t <<<0
	feed text 1
	ASAN_OPTIONS=detect_leaks=0 run -74 strace -f -qq -o /dev/null -P t/journal/*.journal -e inject=fdatasync:error=EIO \
		sc-capture "$url" --log t --for 30s
	[[ $output == *'1 rows may not be in the log'* ]]
}

@test "heartbeats continue during a slow sync, and a signal waits for that sync" {
	rows 1 1 | sc-log append -q --create t
	feed text '{"n":2}' run 'until [ -e syncing ]; do sleep 0.02; done' text '{"n":3}' want 100
	ASAN_OPTIONS=detect_leaks=0 start capture strace -D -f -qq -o trace -P t/journal/*.journal -e trace=fdatasync -e inject=fdatasync:delay_enter=30s:when=1 \
		sc-capture "$url" --log t --heartbeat beat --heartbeat-every 5ms --metrics-file m.prom --metrics-interval 20ms
	wait_for has t/journal/*.journal '{"n":2}'
	touch syncing
	wait_for metric m rows_total 2
	wait_for lines feed.out $(($(wc -l <feed.out) + 20))
	run ! has trace '= 0' # the sync has not returned
	kill -TERM "$pid"
	kill -KILL "$(awk '/^TracerPid/ {print $2}' "/proc/$pid/status")"
	await capture
	[[ $ended == 143 ]]
	stored t <(rows 1 3)
}

# bats test_tags=asan:release
@test "a first signal also waits for the last sync of a capture that is ending by itself" {
	rows 1 1 | sc-log append -q --create t
	ASAN_OPTIONS=detect_leaks=0 start capture strace -D -f -qq -o trace -P t/journal/*.journal -e trace=fdatasync -e inject=fdatasync:delay_enter=30s:when=1 \
		sc-capture -v --source-cmd 'printf 2' --log t --exit-on-close 1000 # no newline, so nothing follows the row
	wait_for has trace fdatasync
	wait_for grep '^SigBlk:.*0...$' "/proc/$pid/status" # its loop no longer reads SIGTERM
	tracer=$(awk '/^TracerPid/ {print $2}' "/proc/$pid/status")
	sc_suspend "$tracer" # a signal is lost if strace takes it, and dies before it passes it on
	kill -TERM "$pid"
	kill -KILL "$tracer"
	await capture
	[[ $ended == 143 ]]
	has capture.err '1 messages, 1 lines'
}

@test "everything that was received is stored after a signal" {
	rows 1 100000 >many
	feed file many
	start capture sc-capture -v "$url" --log t
	wait_for has_rows t 1
	stop capture
	[[ $ended == 143 ]]
	stored t <(head -n "$(sed -n 's/.* messages, \([0-9]*\) lines.*/\1/p' capture.err)" many)
}

# A feed that replays from any offset, which is the row's number.
start_feed() {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
	rows 1 10 | sc-log append -q --create feed
	serve server feed
}

candidate() { # NODE OPTION...
	rm -f "$1.prom"
	start "$1" sc-capture "$url/feed?offset={cursor}" --map 'arrays | .[1]' --resume .n --resume-start 1 \
		--log "$1/t" --store "$store" --poll 50ms --metrics-file "$1.prom" --metrics-interval 20ms "${@:2}"
}

# bats test_tags=asan:release
@test "a standby connects only when it leads, and continues after the leader's last row" {
	start_feed
	candidate a
	wait_for has_rows a/t 10
	candidate b
	wait_for has_rows b/t 10
	rows 11 20 | sc-log append -q feed
	wait_for has_rows a/t 20
	metric b standby 1
	metric b connections_total 0
	stop a
	rows 21 30 | sc-log append -q feed
	wait_for has_rows b/t 30
	stored b/t <(rows 1 30)
	run -0 sc-capture -q "$url/feed?offset={cursor}" -n 1 --resume .n --resume-from a/t
	[[ $output == *'use --log with --store'* ]]
}

# bats test_tags=long, asan:release
@test "two machines capture one feed through repeated takeovers, with no repeat or gap" {
	local leader=a standby=b signals=(KILL STOP TERM)

	start_feed
	start feeder bash -c 'n=11; while echo "{\"n\":$((n++))}"; do sleep 0.01; done > >(exec sc-log append -q feed)'
	candidate a
	wait_for metric a rows_total '[1-9].*'
	run -0 sc-capture ws+unix:none --log c/t --store "$store" --for 4s # it never leads
	stop a
	candidate a --lease-ttl 1s
	wait_for metric a rows_total '[1-9].*'
	for round in $(seq "${SC_TAKEOVERS:-6}"); do
		candidate $standby --lease-ttl 1s
		wait_for has_rows $standby/t "$(field $leader .rows)"
		stop $leader "${signals[round % 3]}"
		wait_for metric $standby rows_total '[1-9][0-9].*'
		if ((round % 3 == 1)); then # it wakes with old rows in hand, and regains the lease
			stop $standby
			stop $leader CONT
			await $leader
			[[ $ended == 75 || $ended == 69 ]]
			candidate $standby --lease-ttl 1s
			wait_for metric $standby rows_total '[1-9].*'
		fi
		read -r leader standby <<<"$standby $leader"
	done
	stop feeder
	last=$(sc-log info --json feed | jq .rows)
	wait_for has_rows "$leader/t" "$last"
	sc-log read --payload "$leader/t" --count "$last" | same - <(rows 1 "$last")
}

@test "a terminal shows the connection, rows and rate, and the total unless -q is given" {
	feed text 1 text 2 run "timeout 60 sh -c 'until [ -e go ]; do sleep 0.1; done'" text 3
	TERM=xterm start terminal script -qfec "sc-capture $url --log t -n 3" /dev/null
	wait_for grep -Eq 'connected: 2 rows, [0-9]+/s, .* elapsed' terminal.out
	touch go
	wait_for has terminal.out "recorded 3 rows in 't'"
	TERM=xterm run -0 script -qec "sc-capture $url --log t -n 3 -q" /dev/null </dev/null
	[[ -z $output ]]
}
