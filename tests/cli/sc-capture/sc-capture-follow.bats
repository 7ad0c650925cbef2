#!/usr/bin/env bats
# sc-capture --send-follow sends each new message once, however its file is written.
# shellcheck disable=SC2154 # capture.bash sets url

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

follow() { start capture sc-capture "$url" --retry-wait 10ms --send-file subs --send-follow "$@"; }
got() { wait_for has feed.out "got $1"; }
warned() { wait_for has capture.err "$1"; }

replace() { # LINE...
	printf '%s\n' "$@" >subs.new
	mv subs.new subs
}

@test "appended lines are sent on the same connection, and the whole file on the next" {
	feed want 4 cut next
	: >subs
	follow --send login --send-delay 1ms
	got login
	echo +a >>subs
	got +a
	printf '%s\n' -a +a >>subs
	wait_for lines feed.out 11
	echo +b >>subs
	got +b
	saw got login +a -a +a login +a -a +a +b
	saw asked / /
}

@test "a half-written message waits, and whole JSON needs no newline" {
	feed
	printf '\xef\xbb\xbfone\r\ntw' >subs
	follow --resume-start 7
	got one
	warned "message file 'subs': line 2: the message is incomplete"
	printf 'o\r\n{\r\n  "a": 1\r\n' >>subs
	warned 'line 3: the message is incomplete'
	printf '}\r\n{"from":{cursor}}' >>subs
	got '{"from":7}'
	printf '\r\nend\r\n' >>subs
	got end
	saw got one two '{"a": 1}' '{"from":7}' end
}

@test "a file that is replaced, deleted or truncated sends only what is new" {
	feed
	replace a b
	follow
	got b
	replace c a b
	got c
	rm subs
	warned "'subs'"
	replace c a b d
	got d
	: >subs
	warned "removed from 'subs' stay in effect"
	printf '%s\n' a end >>subs
	got end
	saw got a b c d a end
	saw asked /
}

@test "a file that is rewritten in steps repeats nothing" {
	feed
	replace a
	follow
	got a
	echo b >subs
	got b
	printf '%s\n' a end >>subs
	got end
	saw got a b end
}

@test "a line that cannot be sent does not end the capture, and can be corrected" {
	feed
	replace a
	follow --send-encoding escaped
	got a
	replace a 'b\q' c
	warned 'line 2: a message has an invalid escape; use'
	replace a "$(printf '%05000000d' 0)"
	warned 'line 2: the message is larger'
	replace a 'b\\q' c
	got c
	saw got a 'b\q' c
}

@test "a regular file is required, and a pipe beside it is read once" {
	feed
	run -64 capture --send-follow
	run -64 capture --send-follow --send-file -
	[[ $output == *'append the messages to a file'* ]]
	: >subs
	printf login >capture.in
	follow --send-file -
	got login
	echo a >>subs
	got a
	saw got login a
}
