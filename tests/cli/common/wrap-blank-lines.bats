#!/usr/bin/env bats
# --wrap and sc-serve NAME=- with a mixture of JSON and text: which blank lines are rows, and which line can refuse the input.
# shellcheck disable=SC2154 # common.bash sets url and port

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

# all_store INPUT EXPECTED: each of the three writers turns the file INPUT into the lines of EXPECTED.
all_store() {
	sc-log append -q --create --wrap appended <"$1"
	prints "$2" sc-log read --raw appended
	hold server
	serve server --publish t in=-
	sc-pub -q --wrap "$url/t" <"$1"
	prints "$2" sc-log read --raw t
	start sub sc-sub -q "$url/in" --raw --count $(($(wc -l <"$2") + 1))
	wait_for sh -c "curl -s http://127.0.0.1:$port/stats | jq -e 'any(.streams[]; .subscribers == 1)'"
	say server "$(cat "$1" && echo end)"
	await sub
	prints <(cat "$2" && echo end) cat sub.out
}

@test "a line of text does not make rows of a JSON feed's keep-alives" {
	printf '%s\n' '{"a":1}' 'timed out' '{"a":2}' '' $'\r' '[1,2,3]' ' ' '{ "a":3}' '' '{"truncated' '' >feed
	grep '[^[:space:]]' feed >expected
	all_store feed expected
}

@test "a blank line is a row after text, also if that is a number or begins with a bracket" {
	printf '%s\n' one '' 42 '' '[music]' '' '[1] note' '' '{"a":1}' two '' '' >text
	all_store text text
}

@test "an object that is printed on several lines among rows is text" {
	printf '%s\n' '{"a":1}' '{' '  port: 80' '}' >printed
	all_store printed printed
}

@test "indented JSON is refused on the first line that is not blank, and the advice stores it" {
	local blank

	jq -n '{a: 1}' >indented
	for blank in '' '\n' ' \r\n'; do
		run -65 sc-log append --wrap t < <(printf %b "$blank" && cat indented)
		[[ $output == *'begin the input with a line of text'*'jq -c .'* ]]
	done
	jq -c . indented | sc-log append -q --wrap t
	echo started | cat - indented | sc-log append -q --wrap t
	prints <(printf '{"a":1}\nstarted\n' && cat indented) sc-log read --raw t
}

@test "a producer that resumes at any line stores what one run does" {
	local count

	printf '%s\n' '[1,2,3]' '' one '' '{"a":1}' '' '[4,5,6]' '' '{"b' '' 42 '' two >mixed
	serve server --publish t
	sc-log append -q --create --wrap whole <mixed
	for count in {1..13}; do
		head -n "$count" mixed | sc-pub -q --wrap --producer p --numbered "$url/t"
	done
	prints <(sc-log read whole) sc-log read t
}

@test "a blank row that a reader with a cursor sends on its own is stored" {
	local writer

	printf 'a\n\n' >text
	sc-log append -q --create --wrap source <text
	serve server --publish t
	for writer in 'sc-log append -q t' "sc-pub $url/t"; do
		sc-log read source --raw -c "cursor.${writer%% *}" | $writer --wrap
	done
	prints <(cat text text) sc-log read --raw t
	sc-log read source --raw -c cursor.cat | cat >copy
	same text copy
}

@test "sc-sql's advice for text between objects keeps it" {
	printf '%s\n' '{"a":1}' 'timed out' '{"a":2}' >mixed.jsonl
	run -65 sc-sql mixed.jsonl 'FROM log'
	[[ $output == *'to keep it, store the file with `sc-log append --wrap`'* ]]
	sc-log append -q --wrap t <mixed.jsonl
	prints mixed.jsonl sc-log read --raw t
}
