#!/usr/bin/env bats
# Arguments that can mean two things are refused before anything is done, and the advised spelling works.
# shellcheck disable=SC2154,SC2088 # bats sets the variables; ~ must reach the programs

load ../../lib/common

setup() {
	sc_setup
	printf '[null,"2024-07-01T%s:00:00Z",%s]\n' 10 1 14 2 15 3 | sc-log append -q --create --mirror t
}

teardown() { sc_teardown; }

@test "two programs for one option are refused in each place, and can be combined" {
	run -64 sc-log read -q t --where '. > 1' --where '. < 3'
	[[ $output == *"command line has two different values for --where"*"'and'"* ]]
	echo "--where '. > 1' -w '. < 3'" >options
	run -64 sc-log read t --options-file options
	[[ $output == *'options file has two'* ]]
	SC_LOG_OPTIONS=$(<options) run -64 sc-log read t
	[[ $output == *'SC_LOG_OPTIONS has two'* ]]
	run -0 sc-log read t --where '. > 1 and . < 3'
	[[ $output == '[2,2]' ]]
}

@test "two paths or commands are refused before anything is written" {
	mkdir disk1 disk2
	: >a
	: >b
	run -64 sc-seal t --archive disk1 --archive disk2 --ship
	[[ $output == *'--archive; specify it once' ]]
	run -64 sc-log read t --exec 'touch disk1/ran' --exec 'touch disk2/ran'
	run -64 sc-log check t --options-file a --options-file b
	[[ -z $(find disk1 disk2 -mindepth 1) ]]
	sc-seal t --archive disk1 --ship
	[[ $(sc-catchup disk1/t | wc -l) -eq 3 ]]
}

@test "a ~ that no shell has expanded is refused in options, option files and operands" {
	refused() {
		run -64 "$@" </dev/null
		[[ $output == *"'~' in "*' was not expanded by a shell; specify the full path'* ]]
	}
	echo '--log ~/feed' >options
	refused sc-capture --source-cmd 'echo 1' -n 1 --log=~/feed
	refused sc-capture --source-cmd 'echo 1' -n 1 --options-file options
	refused sc-log read t --cursor '~/c'
	refused sc-log create '~nobody/t'
	refused sc-log backup t '~'
	refused sc-log restore '~/t' --archive ar
	refused sc-seal t --archive '~'
	refused sc-serve 'a=~/t' --listen 127.0.0.1:0
	refused sc-sql '~/t' 'SELECT 1'
	refused sc-streams '~/store' --listen 127.0.0.1:0
	[[ -z $(find . -name '~*') ]]
	sc-capture -q --source-cmd 'echo 1' -n 1 --log=./~/feed
	[[ $(sc-log read ./~/feed) == '[1,1]' ]]
}
