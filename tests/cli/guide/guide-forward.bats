# The guide's chain from sc-sub through jq to sc-pub stores each row once, whichever stage or server is killed.
# shellcheck disable=SC2154 # serve and start set url, port and pid

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	sc-log create trades
	sc-log create prices
	serve source trades
	source_port=$port
	serve target --publish prices
	target_port=$port
	export url=ws://127.0.0.1:$source_port/trades to=ws://127.0.0.1:$target_port/prices
	guide print 03-pipelines.md 'Send rows to another server' | sed -n '/^forward() {/,/^}/p' >forward.sh
	[[ -s forward.sh ]]
	# shellcheck disable=SC2016 # its own shell expands it
	start feed bash -c 'n=0; until [[ -e enough ]]; do echo "{\"price\":$((n += 1))}"; sleep 0.002; done | sc-log append -q trades'
}

teardown() {
	touch enough
	[[ -z ${chain-} ]] || end_chain
	sc_teardown
}

stored() { sc-log info --json prices | jq .rows; }
has_more_than() { [[ $(stored) -gt $1 ]]; }

start_chain() {
	start chain setsid bash -c 'source forward.sh; forward'
	chain=$pid
	wait_for has_more_than $(($(stored) + 20))
}

# The other stages may have ended by themselves.
end_chain() {
	pkill -KILL -g "$chain" || :
	wait_for group_gone "$chain"
	await chain
	chain=
}

is_complete() {
	touch enough
	await feed
	bash -o pipefail -c 'source forward.sh; forward --until-end'
	prints <(sc-log read trades --payload | jq .price) sc-log read prices --payload
}

@test "each stage is killed, with rows waiting in the pipeline" {
	local stage

	for stage in sc-sub jq sc-pub; do
		start_chain
		stop target STOP
		wait_for sc-log read trades --since now --follow --count 20
		pkill -KILL -g "$chain" -x "$stage"
		stop target CONT
		end_chain
	done
	is_complete
}

@test "each server is killed, and the chain is also run while one is down" {
	start_chain
	stop source KILL
	ready source sc-serve --listen "127.0.0.1:$source_port" trades
	wait_for has_more_than $(($(stored) + 20))
	stop target KILL
	wait_for sc-log read trades --since now --follow --count 20
	end_chain
	start chain setsid bash -c 'source forward.sh; forward'
	chain=$pid
	wait_for test -s chain.err
	end_chain
	ready target sc-serve --listen "127.0.0.1:$target_port" --publish prices
	start_chain
	end_chain
	is_complete
}
