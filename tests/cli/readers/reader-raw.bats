#!/usr/bin/env bats
# --raw: every reader prints the same plain text, exact in a pipe, and escaped after a prefix or on a terminal.
# shellcheck disable=SC2154,SC2016 # common.bash sets url; $text is a key, and commands are for another shell

load ../../lib/common

setup() {
	sc_setup
	export TZ=UTC
}

teardown() { sc_teardown; }

# put LOG MESSAGE...: row N is appended N.000250 seconds after 2024-07-01T12:00:00Z.
put() {
	local n=0 message

	for message in "${@:2}"; do
		printf '[null,%d000250,%s]\n' $((1719835200 + ++n)) "$message"
	done | sc-log append -q --create --mirror "$1"
}

# all_print FORMAT OPTION...: every reader of t prints what printf does.
all_print() {
	# shellcheck disable=SC2059
	printf "$1" >want
	prints want sc-log read t --raw "${@:2}"
	prints want sc-log tail t -n +1 -r "${@:2}"
	prints want sc-catchup t -r "${@:2}"
	prints want sc-sub -q "$url/t" --until-end -r "${@:2}"
}

at_terminal() { SHELL=/bin/sh script -qec "$1" /dev/null </dev/null | tr -d '\r'; }

@test "strings and wrapped messages become their exact bytes, and any other message stays JSON" {
	put t '"a\tb\u001b\u0000\u00e9\\"' '""' '{"$text":"x\ny\n"}' '{ "\u0024text" : "spaced" }' '{"$base64":"/wAN"}' \
		'{"$text":"t","more":1}' '{"$text":5}' '{"$base64":"*"}' '{"p":0.10}' '["$text"]' null
	serve server t
	for _ in journal segment; do
		all_print 'a\tb\033\0\303\251\\\n\nx\ny\n\nspaced\n\377\0\r\n{"$text":"t","more":1}\n{"$text":5}\n{"$base64":"*"}\n{"p":0.10}\n["$text"]\nnull\n'
		sc-seal -q t --force
	done
}

@test "wrapped lines come back as they were, also from Durable Streams" {
	printf 'ERROR "disk" \\ \033[1m\n\377\376 binary\n{"a": 1}\n' >lines
	sc-log append -q --create --wrap t <lines
	ready durable sc-streams --listen 127.0.0.1:0 --log t=t data
	prints lines sc-log read -r t
	prints lines sc-sub -q -r --until-end "http://127.0.0.1:$port/v1/stream/t"
}

@test "the position of a recorded file's line is omitted, and no other member" {
	put t '{"sc_at":[1,22,333],"$text":"line"}' '{"sc_at":[0,0,7], "a":1}' '{"sc_at":[0,0,7],"$base64":"/w=="}' \
		'{"sc_at":["],"],"a":1}' '{"sc_at":[1]}' '{"a":1,"sc_at":[1],"b":2}'
	serve server t
	all_print 'line\n{ "a":1}\n\377\n{"sc_at":["],"],"a":1}\n{"sc_at":[1]}\n{"a":1,"sc_at":[1],"b":2}\n'
}

@test "a recorded file's line that is not UTF-8 is printed from its bytes alone" {
	put t '{"sc_at":[0,0,-8],"$base64":"/w==","$text":"?"}' '{"sc_at":[0,0,-8],"$base64":"e30=", "a":1}' '{"$base64":"/w==","a":1}'
	serve server t
	all_print '\377\n{}\n{"$base64":"/w==","a":1}\n'
}

@test "the nulls that a schema adds to a wrapped message are omitted" {
	printf 'one\ncaf\351\ntwo\n{"a":1}\nthree\n\377\n' >lines
	sc-capture -q --source-cmd 'cat lines; exec sleep 600' --count 6 --evolve --log t 3>&-
	serve server t
	for _ in journal segment; do
		all_print 'one\ncaf\351\ntwo\nthree\n\377\n' --where '.a == null'
		sc-seal -q t --force
	done
}

@test "a captured message's own \$text is printed with its nulls" {
	echo '{"$text":"a","id":null}' >lines
	echo '{"id":null,"$text":"a"}' >>lines
	sc-capture -q --source-cmd 'cat lines; exec sleep 600' --count 2 --log t 3>&-
	prints lines sc-log read -r t
}

@test "it applies after --filter and --latest, and --count counts results" {
	put t '{"s":"BTC","q":"x,\ny"}' '{"s":"ETH","q":"z"}' '{"s":"BTC","q":"w"}'
	serve server t
	all_print '"BTC","x,\ny"\n"ETH","z"\n' --where '.q != "w"' --filter '[.s, .q] | @csv'
	all_print 'ETH\nz\n' --filter 'select(.q == "z") | .s, .q'
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --until-end"; do
		# shellcheck disable=SC2086
		set -- $reader -r --filter .q
		prints <(printf 'x,\ny\nz\n') "$@" --count 2
		prints <(printf 'z\nw\n') "$@" --latest .s
	done
	prints <(printf 'w\nz\n') sc-catchup t -r --filter .q --reverse --count 2
	run -64 sc-catchup t -r --verify
}

@test "--times puts the local time before each line, in a form that --since accepts" {
	put t '"one\ntwo\n"' '{"a":1}'
	serve server t
	all_print '2024-07-01T12:00:01.000250+00:00 %s\n2024-07-01T12:00:02.000250+00:00 {"a":1}\n' --times --filter 'strings |= ""'
	for zone in 'CET-1CEST,M3.5.0,M10.5.0/3 14:00 +02:00' 'NST3:30 08:30 -03:30'; do
		read -r TZ clock east <<<"$zone"
		first=2024-07-01T$clock:01.000250$east second=2024-07-01T$clock:02.000250$east
		all_print "$first one\n$first two\n$first \n$second {\"a\":1}\n" --times
		[[ $(sc-log read t -r --since "$second") == '{"a":1}' ]]
	done
}

@test "each line of several logs has its log's name, unless --payload is given" {
	put a '"x\ny"' 2
	put b '"\u001b"'
	for reader in 'sc-log read' 'sc-log tail' sc-catchup; do
		# shellcheck disable=SC2086
		set -- $reader a b -r
		prints <(printf '%s\n' 'a: x' 'a: y' 'b: \x1b' 'a: 2') "$@"
		prints <(printf 'x\ny\n\033\n2\n') "$@" --payload
		prints <(echo '2024-07-01T12:00:02.000250+00:00 a: 2') "$@" --times --filter numbers
		prints <(echo '2024-07-01T12:00:02.000250+00:00 2') "$@" --times --filter numbers --payload
	done
}

@test "control characters and invalid UTF-8 are escaped after a prefix and on a terminal, but not for --exec" {
	local escaped=$'\\x1b[2J\t\\x0d\\x00\\x7f\\xc2\\x9b\303\251\\xff\\xe2\\x82'

	printf '\033[2J\t\r\0\177\302\233\303\251\377\342\202' >bytes
	put t "{\"\$base64\":\"$(base64 <bytes)\"}"
	echo >>bytes
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --until-end"; do
		[[ $($reader -r --times | cut -d ' ' -f 2-) == "$escaped" ]]
		[[ $(at_terminal "$reader -qr") == "$escaped" ]]
		at_terminal "$reader -qr --exec 'cat >input'"
		same bytes input
	done
}

@test "a cursor and a command get a row of several lines as one" {
	put t '"a\nb"' '""' '"c"'
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --start earliest --until-end"; do
		rm -f c
		# shellcheck disable=SC2086
		set -- $reader -r --cursor c
		[[ $("$@" --count 2 --exec 'echo "$SC_OFFSET:$(wc -l)"' | xargs) == '1:2 2:1' ]]
		[[ $("$@" | cat) == c && $(<c) == 3 ]]
	done
}

@test "--outages needs --times or --exec, so that no message can pass for an outage" {
	for _ in 1 2; do
		sc-capture -q --log t --count 1 --source-cmd "printf '%s\n' '\"x\\n{\\\"sc_outage\\\":{}}\"'"
	done
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --until-end"; do
		# shellcheck disable=SC2086
		set -- $reader -r --outages
		run -64 "$@"
		[[ $output == *'with --raw'*'add --times' ]]
		"$@" --times >out
		[[ $(grep -c sc_outage out) == 3 && $(grep -n '^{' out) == '3:{"sc_outage":{"kind":"start"'* ]]
		[[ $("$@" --exec 'echo "${SC_OFFSET:-outage}"' | xargs) == '1 outage 2' ]]
	done
}

@test "a follower prints each new row at once" {
	put t '"old"'
	serve server t
	start local sc-log tail -f -r t
	start remote sc-sub -r --last 1 "$url/t"
	wait_for has local.out old
	wait_for has remote.out old
	echo 'new line' | sc-log append -q --wrap t
	wait_for grep -qx 'new line' local.out
	wait_for grep -qx 'new line' remote.out
}

@test "a writer that gets the lines directly stores them whole, also if they look like rows" {
	set -o pipefail
	put t '"[7,{\"a\":1}]"' '[8,"b"]' '{"$text":"{\"p\":0.10}"}'
	printf '%s\n' '[7,{"a":1}]' '[8,"b"]' '{"p":0.10}' >want
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --until-end"; do
		for option in '' --wrap --bare --skip-bad=bad; do
			rm -rf copy
			# shellcheck disable=SC2086
			$reader -r | sc-log append -q --create $option copy
			prints want sc-log read -p copy
		done
		rm -r copy
		$reader -r --exec 'sc-log append -q --create copy'
		prints want sc-log read -p copy
	done
}

@test "a writer stores plain text only with --wrap, which its error names" {
	set -o pipefail
	put t '"ERROR disk"' '"[7,8]"'
	put u '"second"'
	run -65 bash -c 'sc-log read -r t | sc-log append -q --create refused'
	[[ $output == *--wrap* ]]
	for options in t 't --times' 't u'; do
		rm -rf copy
		# shellcheck disable=SC2086
		set -- sc-log read -r $options
		"$@" | sc-log append -q --create --wrap copy
		prints <("$@") sc-log read -r copy
	done
}

@test "a consumer acknowledges a row of several lines by its offset" {
	put t '"a\nb"' '"c"' '"d"'
	mkfifo acks
	sc-log read t -r --cursor c --ack-fd 4 4<acks | { head -n 4 >out && echo 2; } >acks
	[[ $(xargs <out) == 'a b c d' && $(<c) == 2 ]]
}
