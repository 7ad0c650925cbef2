#!/usr/bin/env bats
# Unless it comes straight from a reader, every writer refuses a first line that may be a reader's, and stores all lines whole after any other.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

stored() { sc-log read "$1" --payload; }

@test "every writer refuses each form, before it stores anything, and --bare keeps the lines" {
	sc-log create t
	serve server --publish t
	for line in '[1700000000,{"temp":21}]' '[17470,"hb"]' '[null,2]' '[1,1700000000000000,{}]' \
		'[null,1700000000000000,{}]' '[null,"2024-01-01T00:00:00Z",{}]' '["a",1,{}]' '["a",1,1700000000000000,{}]'; do
		printf '\n%s\n{}\n' "$line" >in
		for writer in 'sc-log append t' "sc-pub $url/t" 'sc-serve --listen 127.0.0.1:0 t=-'; do
			# shellcheck disable=SC2086 # a command with its options
			run -64 $writer -q <in
			[[ $output == *'line 2 may be a message'*--bare* ]]
			$writer -q --bare <in
		done
		cat in in >>want
	done
	same <(grep . want) <(stored t)
}

@test "--pairs copies a reader's messages, with each writer" {
	seq 3 | sc-log append -q --create t
	sc-log read t >in
	sc-log create rows
	serve server --publish rows
	ready durable sc-streams --listen 127.0.0.1:0 data
	stream=http://127.0.0.1:$port/v1/stream/rows
	for writer in 'sc-log append --create copy' "sc-pub $url/rows" "sc-pub --create application/json $stream"; do
		# shellcheck disable=SC2086 # a command with its options
		run -64 $writer <in
		[[ $output == *'add --pairs'* ]]
		$writer -q --pairs <in
	done
	same in <(sc-log read copy)
	same in <(sc-log read rows)
	same <(seq 3) <(sc-sub --offset earliest --until-end --payload "$stream")
}

@test "--mirror, as advised, keeps the times" {
	for offset in 1 null; do
		echo "[$offset,1700000000000000,{}]" >in
		run -64 sc-log append --create "t$offset" <in
		[[ $output == *'add --mirror'* ]]
		sc-log append -q --create --mirror "t$offset" <in
		[[ $(sc-log read --times "t$offset") == '[1,1700000000000000,{}]' ]]
	done
}

@test "--evolve, --wrap, --skip-bad and earlier rows make no exception" {
	sc-log append -q --create --bare t <<<'[17470,"hb"]'
	sc-log append -q --create --evolve e <<<'{"a":1}'
	printf '%s\n' '[17470,"hb"]' '[17471,{"a":2}]' >in
	run -64 sc-log append t <in
	run -64 sc-log append --wrap t <in
	run -64 sc-log append --skip-bad bad t <in
	run -64 sc-log append --evolve e <in
	run -64 sc-log append --create --evolve new <in
	[[ ! -s bad && $(stored t) == '[17470,"hb"]' && $(stored e) == '{"a":1}' && ! -e new ]]
}

@test "after any other first line, every line is stored whole and without a message" {
	printf '%s\n' '[101.5,2]' '[101,2]' '[7,{"a":1}]' '[1,1700000000000000,{}]' '["a",1,{}]' >in
	sc-log create t
	serve server --publish t
	for writer in 'sc-log append t' "sc-pub $url/t"; do
		# shellcheck disable=SC2086 # a command with its options
		run -0 --separate-stderr $writer <in
		[[ -z $stderr ]]
	done
	same <(cat in in) <(stored t)
	printf '%s\n' '{"a":1}' '[7,{"a":2}]' | sc-log append -q --create --evolve e
	[[ $(stored e) == *'[7,{"a":2}]'* ]]
}

@test "a fixed schema takes the message of a pair" {
	echo '{"type":"object","properties":{"a":{"type":"integer"}},"required":["a"]}' >schema
	sc-log create --schema schema t
	serve server --publish t
	sc-log append -q t <<<'[7,{"a":1}]'
	sc-pub -q "$url/t" <<<'[7,{"a":2}]'
	[[ $(stored t) == $'{"a":1}\n{"a":2}' ]]
}
