#!/usr/bin/env bats
# A source or producer refuses another input under its name, and still skips the same input.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

pairs() { for n in "${@:2}"; do echo "[$n,{\"$1\":$n}]"; done; }
rows() { for n in "${@:2}"; do echo "{\"$1\":$n}"; done; }
count() { sc-log read t | wc -l; }

server() {
	sc-log create t
	serve server --publish t "$@"
}

@test "a source refuses a longer, a shorter and a later input, also with --skip-bad" {
	pairs old 1 2 3 | sc-log append -q --create --batch-rows 1 --source s t
	for offsets in '1 2 3 4' '1 2' '2 3 4'; do
		# shellcheck disable=SC2086 # a list
		run -79 sc-log append -q --skip-bad bad --source s t < <(pairs new $offsets)
		[[ $output == *'new --source name'*'after offset 3' ]]
	done
	[[ $(count) -eq 3 && ! -s bad ]]
	pairs new 4 | sc-log append -q --source s t
	pairs new 1 2 | sc-log append -q --source other t
	[[ $(count) -eq 6 ]]
}

@test "a source skips the same messages in another layout, and after --unnest" {
	echo '[1,[{"a":1,"b":2},3]]' | sc-log append -q --create --unnest --source s t
	printf '%s\n' '[1, [{"b": 2, "a": 1}, 3]]' '[2,[4]]' | sc-log append -q --unnest --source s t
	run -79 sc-log append --unnest --source s t <<<'[1,[3,{"a":1,"b":2}]]'
	[[ $(count) -eq 3 ]]
}

@test "a source with the longest name is recognized after a seal, a reindex and a restore" {
	name=$(printf '%0255d' 0)
	pairs old 1 2 | sc-log append -q --create --source "$name" t
	mkdir archive
	sc-seal -q --force t --archive archive
	sc-log reindex t
	run -79 sc-log append --source "$name" t < <(pairs new 1 2 3)
	sc-log restore restored --copy --archive archive/t
	run -79 sc-log append --source "$name" restored < <(pairs new 1 2 3)
	pairs old 1 2 3 | sc-log append -q --source "$name" restored
	[[ $(sc-log source restored "$name") -eq 3 ]]
}

@test "a producer refuses other numbered lines, and skips the same ones" {
	server
	rows old 1 2 3 | sc-pub -q -P load --numbered "$url/t"
	run -79 sc-pub -P load --numbered "$url/t" < <(rows new 1 2 3 4)
	[[ $output == *'line 3'*'new --producer name'* ]]
	run -79 sc-pub -P load --numbered "$url/t" < <(printf '1\n2\n\n4\n')
	run -79 sc-pub -P load --numbered "$url/t" < <(rows new 1 2)
	[[ $output == *'ends at line 2'*'send all of it'* ]]
	sc-pub -P load --numbered "$url/t" </dev/null
	rows old 1 2 3 | sc-pub -P load --numbered "$url/t"
	[[ $(count) -eq 3 ]]
	rows new 1 2 3 4 | sc-pub -q -P load-2 --numbered "$url/t"
	[[ $(count) -eq 7 ]]
}

@test "a producer refuses other pairs, also after a seal, and continues after --last" {
	server
	pairs old 1 2 3 | sc-pub -q -P p "$url/t"
	sc-seal -q --force t
	run -79 sc-pub -P p "$url/t" < <(pairs new 1 2 3 4)
	[[ $output == *'sc-pub --last'* && $(count) -eq 3 ]]
	pairs new $(($(sc-pub --last -P p "$url/t") + 1)) | sc-pub -q -P p "$url/t"
	[[ $(count) -eq 4 ]]
}

@test "a producer compares rows as they are stored: wrapped, or in the schema's form" {
	echo '{"type":"object","properties":{"a":{"type":"integer"},"b":{"type":["string","null"]},"c":{"type":"integer"}},"required":["a","c"]}' >schema
	sc-log create --schema schema typed
	server typed
	for _ in 1 2; do
		printf 'text\n{\n' | sc-pub -q -P p --numbered --wrap "$url/t"
		sc-pub -q -P p --numbered "$url/typed" <<<'{"c": 2, "a": 1}'
	done
	run -79 sc-pub -P p --numbered --wrap "$url/t" < <(printf 'text\nother\n')
	run -79 sc-pub -P p --numbered "$url/typed" <<<'{"c":1,"a":2}'
	sed 's/"c":{/"d":{"type":["string","null"]},&/' schema >wider
	sc-log migrate --schema wider typed
	sc-pub -q -P p --numbered "$url/typed" <<<'{"c": 2, "a": 1}'
	[[ $(count) -eq 2 && $(sc-log read typed | wc -l) -eq 1 ]]
}

@test "a token that may not read cannot test a guess of the last row" {
	echo writer-0123456789abcdef >writer
	echo owner-0123456789abcdef >owner
	printf 'publish %s\nall %s\n' "$(<writer)" "$(<owner)" >tokens
	chmod 600 writer owner tokens
	server --token-file tokens
	rows old 1 | sc-pub -q -P p --numbered --token-file writer "$url/t"
	run -79 sc-pub -P p --numbered --token-file owner "$url/t" < <(rows new 1)
	run -0 sc-pub -P p --numbered --token-file writer "$url/t" < <(rows new 1)
	[[ $(count) -eq 1 ]]
}
