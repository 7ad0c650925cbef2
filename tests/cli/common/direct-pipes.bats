#!/usr/bin/env bats
# A program of sc, piped straight into a writer, has its messages stored without an option. Other input loses no element.
# shellcheck disable=SC2154,SC2086 # bats and common.bash set the variables; a command is a list of words

load ../../lib/common

setup() {
	sc_setup
	set -o pipefail
	# The first messages look like each form of a reader's line.
	printf '%s\n' '[17470,"hb"]' '[1700000000,{"temp":21}]' '["a",1,{}]' '[1,1700000000000000,{}]' '{"p":0.10}' >messages
	sc-log append -q --create --bare t <messages
}
teardown() { sc_teardown; }

stored() { sc-log read "$1" --payload; }

# Sets the array of the commands that print `messages`, with or without offsets.
start_printers() {
	sc-log create echo
	serve server --publish t echo "$@"
	mkdir archive
	sc-seal -q --force t --archive archive
	printers=('sc-log read t' 'sc-log read -p t' 'sc-log tail t' 'sc-log read t --cursor c' 'sc-catchup archive/t'
		'sc-catchup -p archive/t' "sc-sub $url/t --until-end" "sc-sub -p $url/t --until-end" 'sc-log append --bare echo'
		"sc-pub --bare $url/echo" 'sc-capture -q --exit-on-close 1000 --source-cmd ./feed')
	printf '#!/bin/sh\ncat messages\n' >feed
	chmod +x feed
}

each_into() { # WRITER...
	for printer in "${printers[@]}"; do
		$printer <messages | "$@"
		cat messages >>want
	done
}

@test "sc-log append stores the messages of every program" {
	start_printers
	each_into sc-log append -q --create copy
	prints want stored copy
}

@test "so does sc-pub, for sc-serve" {
	sc-log create copy
	start_printers copy
	each_into sc-pub -q "$url/copy"
	prints want stored copy
}

# bats test_tags=release
@test "so does sc-pub, for sc-streams, whose reader is a printer too" {
	start_printers
	ready durable sc-streams --listen 127.0.0.1:0 data
	each_into sc-pub -q --create application/json "http://127.0.0.1:$port/v1/stream/copy"
	sc-sub --until-end "http://127.0.0.1:$port/v1/stream/copy" | sc-log append -q --create copy
	prints want stored copy
}

@test "sc-serve sends the messages of a follower, whose first row comes late" {
	for option in '' --payload; do
		rm -rf live ready
		sc-log create live
		start chain setsid bash -c "sc-log read -f $option live | sc-serve -q --listen 127.0.0.1:0 --ready-fd 9 live=- 9>ready"
		group=$pid
		wait_for has ready '}'
		start sub sh -c "exec sc-sub -p --count 5 --events 9 ws://127.0.0.1:$(jq .port ready)/live 9>events"
		wait_for has events connected
		sc-log append -q --bare live <messages
		await sub
		kill_group "$group"
		same messages sub.out
		rm events
	done
}

@test "several logs, outages, a filter, a schema and the command of --exec need no option either" {
	seq 2 | sc-log append -q --create u
	sc-log create served
	serve server --publish served
	sc-log read t u | sc-log append -q --create merged
	sc-log read t u | sc-pub -q "$url/served"
	prints <(cat messages && seq 2) stored merged
	prints <(stored merged) stored served

	sc-log read t --exec-rows 2 --cursor c --exec 'sc-log append -q --create batches'
	sc-log read t -p --exec 'sc-log append -q --create single'
	prints messages stored batches
	prints messages stored single

	echo '{"n":1}' | sc-log schema >schema
	sc-log read u --filter '{n: .}' | sc-log append -q --create --evolve objects
	sc-log create empty
	sc-log read objects empty | sc-log append -q --create --schema schema typed
	prints <(printf '{"n":%s}\n' 1 2) stored typed

	for _ in 1 2; do
		sc-capture -q --source-cmd 'echo 1; exec sleep 60' --count 1 --log captured
	done
	sc-log read -q captured --outages | sc-log append -q --create mirror
	[[ $(sc-log read -q mirror --outages | grep -c sc_outage) -ge 1 && $(sc-log read -qp mirror | xargs) == '1 1' ]]
	run -65 bash -c "sc-log read -q captured --outages | sc-pub -q $url/served"
	[[ $output == *"omit the reader's --outages"* ]]
}

@test "--bare still keeps whole lines, and --times still needs its option" {
	sc-log read t | sc-log append -q --create --bare whole
	prints <(sc-log read t) stored whole
	run -64 bash -c 'sc-log read t --times | sc-log append -q --create timed'
	[[ $output == *'add --mirror'* ]]
}

@test "through a filter, a named pipe or a command's output, a pair is still refused" {
	mkfifo fifo
	mode=$(stat -c %a fifo)
	for printer in 'sc-log read t | cat' 'sc-log read t --exec cat' 'sc-log append -q --bare t <messages; sed -n 2p messages'; do
		run -64 bash -c "{ $printer; } | sc-log append --create copy"
		[[ $output == *'add --pairs'* ]]
	done
	run -64 bash -c 'sc-log read t >fifo & sc-log append --create copy <fifo'
	[[ $(stat -c %a fifo) == "$mode" && ! -e copy ]]
}

@test "a reader does not speak for the lines that another program has put before its own" {
	for _ in {1..20}; do
		run -64 bash -c '{ sed -n 2p messages; sc-log read t; } | sc-log append --create copy'
	done
}

@test "a line that follows a reader's rows and is none is refused, and the advice works" {
	run -65 bash -c "{ sc-log read t; echo '{}'; } | sc-log append -q --create mixed"
	[[ $output == *'give the reader --payload'* ]]
	{
		sc-log read --payload t
		cat messages
	} | sc-log append -q --create copy
	prints <(cat messages messages) stored copy
}

@test "a refused --create leaves no log, unless the directory was there or is in use" {
	run -64 sc-log append --create data/new <messages
	[[ -z $(ls -A data) ]]
	mkdir given
	run -64 sc-log append --create given <messages
	[[ -d given ]]

	hold writer
	start writer sc-log append --create shared
	wait_for sc-log info shared
	hold other
	start other sc-log append --create shared
	wait_for grep -q shared/index.mdb "/proc/$pid/maps"
	say writer '[1,2]'
	await writer
	[[ $ended -eq 64 ]]
	say other 7
	wait_for has other.out '[1,7]'
}

@test "a refused run does not pass a cursor's only row" {
	run -64 bash -c 'sc-log read t --times --count 1 --cursor c | sc-log append --create copy'
	sc-log read t --count 1 --cursor c | sc-log append -q --create copy
	[[ $(stored copy) == '[17470,"hb"]' ]]
}

# As `podman run -i` does: conmon copies the input to a pipe of mode 0777.
in_podman() {
	cat | python3 -c 'import os, sys; os.fchmod(0, 0o777); os.execvp(sys.argv[1], sys.argv[1:])' "$@"
}

@test "the mode of Podman's pipes is no mark, so a writer asks for --pairs or --bare" {
	sc-log create copy
	serve server --publish copy
	for writer in 'sc-log append -q copy' "sc-pub -q $url/copy"; do
		run -64 in_podman $writer < <(sc-log read t)
		[[ $output == *'add --pairs'* ]]
		sc-log read t | in_podman $writer --pairs
		run -64 in_podman $writer < <(sc-log read -p t)
		sc-log read -p t | in_podman $writer --bare
	done
	prints <(cat messages{,,,}) stored copy
}

@test "sc-sql reads rows from such a pipe" {
	[[ -f ${SC_DUCKDB-} ]] || skip 'needs DuckDB'
	seq -f '{"p":%.0f}' 5 | sc-log append -q --create prices
	run -0 in_podman sc-sql - "SELECT count(*) AS n FROM log WHERE (msg->>'p')::INT > 2" < <(sc-log read prices)
	[[ $output == '{"n":3}' ]]
}

@test "a reader can mark such a pipe" {
	for option in '' --payload; do
		python3 -c 'import os, sys; os.fchmod(1, 0o777); os.execvp(sys.argv[1], sys.argv[1:])' sc-log read t $option |
			sc-log append -q --create copy
	done
	prints <(cat messages messages) stored copy
}
