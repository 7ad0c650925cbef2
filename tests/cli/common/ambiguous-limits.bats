# A retention limit such as 6m is refused before anything is deleted or recorded, and the advised spellings work.
# shellcheck disable=SC2154,SC2086 # bats sets output; commands and options are split on purpose

load ../../lib/common

# A log with two segments, which are 400 and 2 days old.
setup() {
	local days

	sc_setup
	mkdir A
	for days in 400 2; do
		echo "[null,\"$(date -d "-${days}days" +%s)\",$days]" | sc-log append -q --create --mirror t
		sc-seal t --force
	done
}

teardown() { sc_teardown; }

rows() { sc-catchup -q "$1" | jq -sc 'map(.[1])'; }

@test "sc-seal refuses 6m, and each advised spelling does what it says" {
	run -64 sc-seal t --keep-local 6m
	[[ $output == *"--keep-local: '6m' is ambiguous; write 6min, 6mo or 6MiB" ]]
	[[ $(rows t) == '[400,2]' ]]
	[[ $(sc-seal t --keep-local 6MiB 2>&1; rows t) == '[400,2]' ]]
	[[ $(sc-seal t --keep-local 6mo 2>&1; rows t) == '[2]' ]]
	[[ $(sc-seal t --keep-local 6min 2>&1; rows t) == '[]' ]]
}

@test "any number of m is refused, and as many M as could be months" {
	for limit in 500m 1.5m '6 m' 6M 48M; do run -64 sc-seal t --keep-local "$limit"; done
	for limit in 500m 49M 120M; do run -64 sc-seal t -A A --keep-archive $limit; done
	run -64 sc-seal t --keep-local 1y6m
	[[ $output == *'write 1y6min or 1y6mo' ]]
	for limit in 49M 6MB 500d30m; do sc-seal t --keep-local $limit; done
	sc-seal t -A A --keep-archive 121M
	[[ $(rows t) == '[400,2]' ]]
}

@test "sc-log and sc-serve refuse it with the same advice, and record nothing" {
	sc-seal t -A A
	for command in 'sc-log create new' 'sc-log migrate t' 'sc-serve t -l 127.0.0.1:0 --maintain'; do
		for option in --keep-local --keep-archive; do
			run -64 timeout "$SC_WAIT_S" $command $option 6m
			[[ $output == *'write 6min, 6mo or 6MiB'* ]]
		done
	done
	run -64 sc-log restore new --archive A/t --copy --keep-local 6m
	SC_SEAL_OPTIONS='--keep-local 6m' run -64 timeout "$SC_WAIT_S" sc-serve t -l 127.0.0.1:0 --maintain
	[[ ! -e new && $(sc-log info t) != *--keep* ]]
}

@test "a recorded limit is printed in a spelling that is accepted" {
	run -0 --separate-stderr sc-log migrate t --keep-local 1800s --keep-local 8192K
	[[ $output == 'retention is --keep-local 30min --keep-local 8MiB' ]]
	sc-log create -q u ${output#retention is }
	[[ $(sc-log info --json u | jq -c .retention) == "$(sc-log info --json t | jq -c .retention)" ]]
}
