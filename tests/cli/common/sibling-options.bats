#!/usr/bin/env bats
# A reader that is given a sibling's option names the programs that have it. The cases come from their --help.

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

options() { $1 --help | grep -oE '^(  -., | {6})--[a-z-]+' | grep -oE -- '--.*' | sort -u; }

@test "each long option that a reader lacks is refused with exactly the readers that have it" {
	local readers=('sc-log read' 'sc-log tail' sc-catchup sc-sub) reader option code said
	local -A owners=()
	for reader in "${readers[@]}"; do
		for option in $(options "$reader"); do owners[$option]+=", $reader"; done
	done
	[[ ${owners[--reverse]} == ', sc-catchup' && ${owners[--catch-up]} == ', sc-sub' ]]
	for option in "${!owners[@]}"; do
		for reader in "${readers[@]}"; do
			[[ ${owners[$option]} != *"$reader"* ]] || continue
			code=0
			said=$($reader "$option" 2>&1) || code=$?
			[[ $code == 64 && "${said/ and /, };" == *"no option $option; it is an option of ${owners[$option]#, };"* ]] ||
				echo "$reader: expected${owners[$option]#,} in: $said"
		done
	done >wrong
	same /dev/null wrong
}

@test "the advice covers values and the environment, and keeps other hints" {
	SC_CATCHUP_OPTIONS=--until-idle=1s run -64 sc-catchup t
	[[ $output == *'--until-idle; it is an option of sc-sub'* ]]
	run -64 sc-sub -f
	[[ $output == *'sc-sub follows by default' ]]
	run -64 sc-log tail -F t
	[[ $output == *"no option -F; see 'sc-log tail -h'" ]]
	run -64 sc-sub --names
	[[ $output == *'did you mean --name?' ]]
	run -64 sc-catchup -from 1 t
	[[ $output == *'-f; long options take two dashes: --from' ]]
	run -64 sc-log append --reverse t
	[[ $output != *sc-catchup* ]]
}
