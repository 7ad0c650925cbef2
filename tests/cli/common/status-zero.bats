#!/usr/bin/env bats
# The status and the level of a message agree: status 0 comes with no error, and with no loss that the user did not accept.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	export HOME=$PWD XDG_STATE_HOME=
}

teardown() { sc_teardown; }

warns() { # TEXT COMMAND...
	run -0 --separate-stderr "${@:2}"
	[[ $stderr == *" warning: "*"$1"* && $stderr != *' error: '* ]]
}

# discard BROKER...: it stops with one queued message.
discard() {
	ready broker "$@"
	export SC_BROKER_URL=ws://127.0.0.1:$port
	sc-node ctl subscribe worker jobs
	sc-node pub jobs new 7
	stop broker
}

@test "with -q, every reader's report of an outage is a warning" {
	run -1 sc-capture -q --source-cmd 'printf "%s\n" 1 2 7 8; exec sleep 60' --sequence . --count 4 --log t
	warns missing sc-log read -q t
	warns missing sc-catchup -q t
	serve server t
	warns missing sc-sub -q "$url/t" --until-end
	run -0 --separate-stderr sc-catchup -q --json t
	[[ $(jq -r .level <<<"$stderr" | sort -u) == warning ]]
}

@test "with -q, a writer's report of doubtful input is a warning" {
	warns truncated sc-log append -q --create t < <(printf 12)
	serve server --publish t
	warns truncated sc-pub -q "$url/t" < <(printf 12)
}

@test "with -q, the repair of an output file is a warning" {
	seq 1 | sc-log append -q --create t
	printf half >out
	warns 'incomplete line' sh -c 'sc-log read -q t >>out'
}

@test "a broker fails if it discards messages without --no-state" {
	discard env -u HOME sc-broker --listen "127.0.0.1:$(free_port)"
	[[ $ended == 1 ]]
	discard sc-broker -q --listen 127.0.0.1:0
	[[ $ended == 1 ]]
	has broker.err '1 queued message discarded; use --state FILE to keep them, or --no-state'
	discard sc-broker --listen 127.0.0.1:0 --no-state
	[[ $ended == 0 ]]
	discard sc-broker --listen 127.0.0.1:0 --state s
	[[ $ended == 0 ]]
	ready broker sc-broker --listen 127.0.0.1:0 --state s
	run -0 sc-node sub jobs --url "ws://127.0.0.1:$port" --endpoint worker --format data --count 1 --timeout 1m
	[[ $output == 7 ]]
}
