#!/usr/bin/env bats
# sc-capture sends no text frame that is not UTF-8, and such a mistake does not end a running capture.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture

setup() {
	sc_setup
	latin=$'{"city":"Z\xfcrich"}'
	echo "$latin" >send
}

teardown() { sc_teardown; }

@test "an option or file that is not UTF-8 is refused before connecting, and the advice works" {
	feed want 1 text 1
	run -78 capture --send-file send --log t
	[[ $output == *"'send'"*'line 1: '*'not UTF-8'*iconv*base64* && ! -e t ]]
	for option in --send --heartbeat --reply; do
		run -78 capture "$option" "$latin"
		[[ $output == *"$option"*'not UTF-8'* ]]
	done
	run ! has feed.out asked
	iconv -f latin1 -t utf-8 send >converted
	capture --send-file converted -n 1
	saw got '{"city":"Zürich"}'
	capture --send-encoding base64 --send "$(printf 'Z\xfc' | base64)" -n 1
	saw binary 5afc
}

@test "such output of --send-cmd fails the attempt" {
	feed text 1
	run -69 capture --send-cmd 'cat send' --retry 0
	[[ $output == *--send-cmd*'not UTF-8'* ]]
}

@test "a file that is spoilt during a capture is reported, and its previous content is sent" {
	echo good >live
	feed want 1 run 'cp send live' text 1 cut next want 1 text 2
	run -0 capture --send-file live -n 2
	[[ $output == *'not UTF-8'* ]]
	saw got good good
}
