#!/usr/bin/env bats
# The row selection options give the same output in sc-log read, sc-catchup and sc-sub.
# shellcheck disable=SC2030,SC2031,SC2154 # common.bash sets url, port and ended; run sets stderr

load ../../lib/common

setup() {
	sc_setup
	mkdir archive
	sc-log create t
	for first in 1 4 7 10; do
		append "$first" $((first + 2))
		sc-seal -q t --force --archive "file://$PWD/archive"
	done
	t4=$(time_of 4) t7=$(time_of 7) t10=$(time_of 10)
}

teardown() { sc_teardown; }

append() { seq "$1" "$2" | sed 's/.*/{"n":&,"p":1.50}/' | sc-log append -q t; }
time_of() { sc-log read t --from "$1" --count 1 --times | cut -d, -f2; }
sub() { timeout "$SC_WAIT_S" sc-sub "$url/t" --retry 0 "$@"; }
evict() { sc-seal -q t --archive "file://$PWD/archive" --keep-rows 3; }
later() { echo $((${EPOCHREALTIME//[.,]/} + $1 * 1000000)); }
reached() { (($(later 0) > $1)); }

compare() { # [SC-SUB OPTION...]; each case is the number of rows, then the options
	local words

	while read -ra words; do
		echo "case: ${words[*]}"
		sc-log read t --archive "file://$PWD/archive/t" "${words[@]:1}" >want
		[[ $(wc -l <want) -eq ${words[0]} ]]
		sc-catchup "file://$PWD/archive/t" "${words[@]:1}" >got
		same want got
		sub --until-end "$@" "${words[@]:1}" >got 2>err
		same want got
		[[ ! -s err || ($* == --catch-up && $(<err) != *warning*) ]]
	done <<-END
		12 --from earliest
		8 --from 5
		5 --to 5
		3 --from 3 --to 5 --payload
		12 --from 1 --times
		12 --since 2001-01-01
		9 --since $t4
		6 --since $((t4 + 1))
		3 --since $t10
		0 --since $((t10 + 1))
		0 --since 2200-01-01
		0 --until 2001-01-01
		6 --until $t7
		9 --until $((t7 + 1))
		6 --since $t4 --until $t10 --times
		6 --from 2 --since $t7
		5 --from 8 --since $t4
		0 --since $t7 --to 3
		2 --last 2
		8 --last 8 --times
		12 --last 100
		2 --from 5 --to 6
		2 --from 5 --until $t7
		2 --last 5 --count 2
		2 --last 4 --filter .n%2==0
		12 --from 1 --where .n,.p
		2 --from 1 --where .n>4 --count 2 --payload
	END
}

@test "a default server" {
	serve server t
	compare
}

# bats test_tags=release
@test "--catch-up with evicted rows" {
	evict
	serve server --no-replay-archive t
	compare --catch-up
	run -0 --separate-stderr sub --last 8 --count 1 --catch-up --archive archive
	[[ $output == '[5,'* ]]
}

@test "servers that replay the archive, limit replays or use protocol 4; --exec" {
	serve server t --wire 4
	compare --exec cat --exec-rows 5
	serve server t --max-replay 2
	compare --catch-up
	evict
	serve server t
	compare
}

@test "removed rows that match refuse --since, but not --last" {
	evict
	serve server --no-replay-archive t
	run -79 --separate-stderr sub --since "$t4" --until-end
	[[ -z $output && $stderr == *'removed rows'*'--from earliest'* ]]
	run -0 --separate-stderr sub --last 4 --until-end
	[[ ${#lines[@]} -eq 3 ]]
}

@test "--last counts rows, not offsets" {
	echo '[100,{"n":100}]' | sc-log append -q --mirror t
	serve server t
	sub -q --last 3 --until-end >got
	same <(sc-log read -q t --from 11) got
}

@test "--last is resolved once, and --times continues live and after a reconnection" {
	serve server t
	start client sc-sub "$url/t" --last 2 --times --count 10 --retry-wait 20ms
	wait_for lines client.out 2
	append 13 14
	wait_for lines client.out 4
	stop server
	append 15 19
	ready server sc-serve --listen "127.0.0.1:$port" t
	wait_for lines client.out 9
	append 20 21
	await client
	[[ $ended -eq 0 ]]
	same <(sc-log read t --from 11 --to 20 --times) client.out
}

@test "a cursor overrides --since and --last, and does not pass --until" {
	serve server t
	sub --cursor c --since "$t4" --until "$t7" --where '.n < 6' --exec cat >got
	same <(sc-log read t --from 4 --to 5) got
	[[ $(<c) -eq 6 ]]
	echo 6 | iconv -t utf-16 >c
	run -0 --separate-stderr sub --cursor c --last 1 --until "$((t10 + 1))"
	[[ ${#lines[@]} -eq 6 && $stderr == *'resuming at offset 7; --last applies only'* ]]
}

@test "a time range in the future starts on time and ends without a later row" {
	serve server t
	since=$(later 1) until=$(later 2)
	start client sc-sub -v "$url/t" --since "$since" --until "$until" --retry 0
	wait_for has client.err connected
	append 13 14
	wait_for reached "$since"
	append 15 16
	await client
	[[ $ended -eq 0 ]]
	same <(sc-log read t --since "$since" --until "$until") client.out
}

@test "a stream without a log and Durable Streams refuse what they cannot do" {
	hold server
	serve server t=-
	for option in --last=1 --since=now --until=1h --times --to=5; do
		run -79 sub "$option"
		[[ $output == *"${option%=*} needs a log"* ]]
		run -64 sub "$option" --protocol durable
		[[ $output == *"cannot use ${option%=*}: a Durable Streams server"* ]]
	done
}

@test "a server that ignores the extensions is an error" {
	start peer "$SC_TESTS/lib/peer.py" text '{"streamcast":1,"end_offset":9,"durable":true}' text '[9,1]' close 1000 ''
	wait_for test -s peer.out
	url=ws://127.0.0.1:$(<peer.out)
	for option in --last=1 --since=now --until=now --times; do
		run -64 --separate-stderr sub "$option"
		[[ -z $output && $stderr == *"the server does not support ${option%=*};"* ]]
	done
}

@test "conflicting options and malformed lookups are refused" {
	serve server t
	for option in --from=1 --offset=1 --after=1 --since=now --start=1; do
		run -64 sub --last 1 "$option"
	done
	run -64 sub --payload --times
	for query in sc_tail=0 sc_since=x 'sc_tail=1&offset=1'; do
		run -76 sc-sub "$url/t?$query"
		[[ $output == *'refused the request: '*sc_* ]]
	done
}
