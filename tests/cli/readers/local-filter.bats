# --filter in the local readers, with the options that sc-sub lacks. readers-agree.bats compares them with sc-sub.
# shellcheck disable=SC2016,SC2086,SC2154 # a reader is several words; the commands expand their own variables; run sets stderr

load ../../lib/common

setup() {
	sc_setup
	sc-log append -q --create --mirror t <<-'END'
		[1,1700000001000000,{"k":"a","data":[1,2]}]
		[2,1700000003000000,{"k":"b","data":[3,4]}]
		[3,1700000005000000,{"k":"a","data":[]}]
	END
}

teardown() { sc_teardown; }

@test "a command gets a row's lines together, and the cursor passes a dropped row" {
	local reader

	for reader in 'sc-log read' sc-catchup; do
		rm -f cursor*
		run -0 $reader t --cursor cursor --start earliest -p -F '.data[]' --exec 'echo "$SC_OFFSET:" $(cat)'
		[[ $output == $'1: 1 2\n2: 3 4' && $(<cursor) == 3 ]]
	done
}

@test "a failure leaves the cursor before its row" {
	run -65 --separate-stderr sc-log read t --cursor cursor --start earliest --exec cat \
		-F '.data[] | if . == 4 then error("no") else . end'
	[[ $output == $'[1,1]\n[1,2]' && $stderr == *"row '2'"* && $(<cursor) == 1 ]]
}

@test "several logs keep their names and times, and an error names its log and row" {
	echo '[1,1700000002000000,{"k":"c","data":["x"]}]' | sc-log append -q --create --mirror 'u,v'
	run -0 sc-catchup t u,v --times --filter '.data[0]'
	[[ $output == $'["t",1,1700000001000000,1]\n["u,v",1,1700000002000000,"x"]\n["t",2,1700000003000000,3]' ]]
	echo '{"k":"d","data":[]}' | sc-log append -q u,v
	run -65 sc-log read t u,v --latest .k --filter '.data[] + 1'
	[[ $output == *"on row '1' in log 'u,v'"* ]]
}

@test "--reverse keeps the order of a row's lines, and --verify refuses a filter" {
	run -0 sc-catchup t --reverse --count 1 --filter '.data[]'
	[[ $output == $'[2,3]\n[2,4]' ]]
	run -64 sc-catchup t --verify --filter .k
	[[ $output == *'--verify and --filter exclude each other'* ]]
}

@test "tail follows with a filter, but -F is not its letter" {
	start tail sc-log tail -n 2 -f t --filter '.data[]'
	wait_for lines tail.out 2
	echo '{"data":[5]}' | sc-log append -q t
	wait_for lines tail.out 3
	[[ $(<tail.out) == $'[2,3]\n[2,4]\n[4,5]' ]]
	run -64 sc-log tail -F .k t
}
