#!/usr/bin/env bats
# sc-log append --source stores each offset of a source once.
# shellcheck disable=SC2154 # ended and stderr come from common.bash and bats

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

pairs() { # FIRST LAST
	seq "$1" "$2" | sed 's/.*/[&,&]/'
}

# overlap LAST OPTION...: a slow run stores offset 1, another one 2 and 3, and then the slow one
# reads 2 to LAST.
overlap() {
	hold slow
	start slow sc-log append --json --source up "${@:2}" t
	say slow '[1,1]'
	wait_for lines slow.out 1
	pairs 1 3 | sc-log append -q --source up "${@:2}" t
	say slow "$(pairs 2 "$1")"
	close_input slow
	await slow
	[[ $ended -eq 0 ]]
	same <(pairs 1 "$1") <(sc-log read t)
	same <(pairs 1 "$1" | sed 2,3d) slow.out
	jq -e ".skipped == 2 and .rows == $1 - 2" slow.err
	[[ $(sc-log source t up) -eq $1 ]]
}

@test "a commit skips the lines that another run stored, and stores the rest" {
	overlap 5
}

@test "a commit whose lines another run stored is no error" {
	overlap 3
}

@test "overlapping runs of a mirror with a source" {
	overlap 5 --mirror
}

@test "large overlapping runs store each offset once" {
	pairs 2 200000 >rest
	for run in a b c; do
		hold "$run"
		start "$run" sc-log append --source up t
		say "$run" '[1,1]'
	done
	wait_for awk 'END { exit NR != 1 }' a.out b.out c.out
	for run in a b c; do
		start "feed-$run" cp rest "$run.in"
	done
	for run in a b c; do
		await "feed-$run"
		close_input "$run"
		await "$run"
		[[ $ended -eq 0 ]]
	done
	same <(pairs 1 200000) <(sc-log read t)
}

@test "--contiguous accepts input that continues after another run's rows" {
	pairs 1 2 | sc-log append -q --source up t
	hold slow
	start slow sc-log append --contiguous --source up --skip-bad bad t
	say slow 'not a pair'
	wait_for lines bad 1
	pairs 3 4 | sc-log append -q --source up t
	say slow '[5,5]'
	close_input slow
	await slow
	[[ $ended -eq 1 ]]
	same <(pairs 1 5) <(sc-log read t)
}

# example TITLE: print the command after that line of sc-log(1), for a run that ends by itself.
example() {
	sed -n "/^$1/,/^\.Ed/p" "$SC_ROOT/man/sc-log.1" |
		sed "1,/^\.Bd/d; /^\./d; s/\\\\e/\\\\/; s|ws://host:8765|${url-}|; s/ --follow//"
}

recreate() { # LOG FIRST LAST
	rm -rf "$1"
	seq "$2" "$3" | sed 's/.*/{"price":&}/' | sc-log append -q --create "$1"
}

@test "the manual's copy from another host can be run again" {
	recreate trades 1 3
	serve server trades
	bash <(example 'Copy a log from another host')
	echo '{"price":4}' | sc-log append -q trades
	run -0 bash <(example 'Copy a log from another host')
	[[ ${lines[0]} == "copied 1 new row to 'copy'" ]]
	same <(sc-log read trades --times) <(sc-log read copy --times)
}

@test "a copy with a cursor refuses a recreated stream, and continues under a new source name" {
	copy() { # SOURCE
		set -o pipefail
		sc-sub "$url/trades" --after "$(sc-log source copy "$1")" --cursor copy.cursor --until-end |
			sc-log append --quiet --source "$1" copy
	}
	sc-log create copy
	recreate trades 1 4
	serve server trades
	run -0 copy trades
	stop server
	recreate trades 5 10
	serve server trades
	run -79 copy trades
	[[ $output == *'another stream'*'remove the cursor'*'a new --source name'* ]]
	[[ $(sc-log source copy trades) -eq 4 ]]
	rm copy.cursor
	run -0 copy trades2
	same <(seq 10) <(sc-log read copy --payload | jq .price)
}

@test "a mirror continues from a relay that was rebuilt, as the error advises" {
	rebuild() { # LAST
		recreate relay 1 "$1"
		serve server relay
	}
	mirror() {
		set -o pipefail
		sc-sub "$url/relay" --after "$(sc-log source copy relay)" --cursor c --until-end |
			sc-log append -q --source relay --mirror copy
	}
	sc-log create copy
	rebuild 5
	run -0 mirror
	stop server
	rebuild 8
	run -79 mirror
	[[ $output == *"rebuilt with the same offsets, remove only 'c.stream-id'"* ]]
	rm c.stream-id
	run -0 mirror
	same <(sc-log read relay) <(sc-log read copy)
}

@test "a pipeline with a cursor derives every row once, and refuses a recreated source" {
	cat >derive <<-'END'
		sc-log create B
		sc-log read A --cursor B/A.cursor --times --where '.price > 100' | sc-log append --quiet --source A --sparse B
	END
	recreate A 99 103
	bash -eo pipefail derive
	echo '{"price":104}' | sc-log append -q A
	sed 1d derive | bash -eo pipefail
	same <(seq 101 104) <(sc-log read B --payload | jq .price)
	same <(sc-log read A --times --from 3 | cut -d, -f2) <(sc-log read B --times | cut -d, -f2)
	recreate A 105 120
	run -79 bash -eo pipefail <(sed 1d derive)
	same <(seq 101 104) <(sc-log read B --payload | jq .price)
}
