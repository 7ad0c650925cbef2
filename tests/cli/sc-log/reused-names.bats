#!/usr/bin/env bats
# A source or producer refuses another input under its name, and still skips the same input.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

pairs() { for n in "${@:2}"; do echo "[$n,{\"$1\":$n}]"; done; }
rows() { for n in "${@:2}"; do echo "{\"$1\":$n}"; done; }
count() { sc-log read t | wc -l; }

server() {
	sc-log create t
	serve server --publish t "$@"
}

@test "a source refuses a longer and a shorter input, also with --skip-bad" {
	pairs old 1 2 3 | sc-log append -q --create --batch-rows 1 --source s t
	for offsets in '1 2 3 4' '1 2'; do
		# shellcheck disable=SC2086 # a list
		run -79 sc-log append -q --skip-bad bad --source s t < <(pairs new $offsets)
		[[ $output == *'new --source name'*'after offset 3' ]]
	done
	[[ $(count) -eq 3 && ! -s bad ]]
	pairs new 4 | sc-log append -q --source s t
	pairs new 1 2 | sc-log append -q --source other t
	[[ $(count) -eq 6 ]]
}

# A reader with a cursor repeats rows after a restart, and jq gives them a new stamp.
stamped_runs() { # WRITER...
	local total

	sc-log create src
	for total in 1 1 100 3000 3000; do
		seq $(($(sc-log read src | wc -l) + 1)) "$total" | sed 's/.*/{"n":&}/' | sc-log append -q src
		rm -f job.in
		mkfifo job.in
		start job bash -o pipefail -c 'jq -c --unbuffered ".[1].seen = now" | "$@"' - "$@"
		start reader sh -c 'exec sc-log read -f src --cursor c >job.in'
		wait_for holds "$total"
		wait_for test -e c
		stop reader
		await job
		[[ $ended -eq 0 ]]
	done
	same <(seq 3000) <(sc-log read -p t | jq .n)
}

holds() { [[ $(count) -eq $1 ]]; }

@test "a source continues after a restart that repeats rows with a new stamp" {
	sc-log create t
	stamped_runs sc-log append -q --source etl t
}

@test "so does a producer" {
	server
	stamped_runs sc-pub -q -P etl "$url/t"
}

@test "an input that begins after the first line is skipped with a notice, whatever it holds" {
	server
	pairs old 1 2 3 | sc-log append -q --source s t
	run -0 --separate-stderr sc-log append --source s t < <(pairs new 2 3 4)
	[[ $output == '[4,{"new":4}]' && $stderr == *'2 skipped'* ]]
	pairs old 1 2 3 | sc-pub -q -P p "$url/t"
	run -0 --separate-stderr sc-pub -P p "$url/t" < <(pairs new 2 3 4)
	[[ $output == '[8,{"new":4}]' && $stderr == *skip* ]]
}

@test "a source refuses lines before its first, and both remedies work" {
	seq 1000 | sc-log append -q --create all
	sc-log read all --last 10 | sc-log append -q --create --source all t
	run -79 sc-log append --source all t < <(sc-log read all)
	[[ $output == *"source 'all' began at 991"*'before offset 991'*'after offset 1000' && $(count) -eq 10 ]]
	sc-log read all --to 990 | sc-log append -q --source backfill t
	echo 1001 | sc-log append -q all
	sc-log read all --from 1001 | sc-log append -q --source all t
	same <(seq 1001) <(sc-log read -p t | sort -n)
}

@test "so does a source with --skip-bad, although its first line was set aside" {
	sc-log create --max-message 1KiB t
	printf '[3,"%02000d"]\n[4,0]\n' 0 >input
	run -1 sc-log append -q --skip-bad bad --source s t <input
	sc-log append -q --skip-bad bad --source s t <input
	run -79 sc-log append -q --skip-bad bad --source s t < <(pairs old 2 && cat input)
	[[ $output == *'offset 2'*'never stored'* && $(count) -eq 1 && $(wc -l <bad) -eq 1 ]]
}

@test "a producer refuses lines before its first, also after a seal and a restart, and both remedies work" {
	seq 1000 | sc-log append -q --create all
	server
	sc-log read all --last 10 | sc-pub -q -P p "$url/t"
	sc-log read all --last 10 | sc-pub -q -P p --epoch 1 "$url/t"
	echo 1001 | sc-log append -q all
	sc-log read all --last 5 | sc-pub -q -P p --epoch 2 "$url/t"
	stop server
	sc-seal -q --force t
	sc-log reindex t
	serve server --publish t
	run -79 sc-pub -P p "$url/t" < <(sc-log read all)
	[[ $output == *'began at 991'*'before offset 991'*'after offset 1001'* && $(count) -eq 11 ]]
	sc-log read all --to 990 | sc-pub -q -P backfill "$url/t"
	echo 1002 | sc-log append -q all
	sc-log read all --from 1002 | sc-pub -q -P p "$url/t"
	same <(seq 1002) <(sc-log read -p t | sort -n)
}

@test "numbered lines may begin with empty ones, and a producer that begins with 1 uses no note" {
	server
	rows old 1 2 | sc-pub -q -P first --numbered "$url/t"
	run ! grep -rqa 'producer first' t/journal
	for _ in 1 2; do
		printf '\n\n3\n' | sc-pub -q -P p --numbered "$url/t"
	done
	[[ $(count) -eq 3 ]]
}

@test "empty arrays and set-aside lines may precede the first stored line, and --latest may jump over the last" {
	for _ in 1 2; do
		printf '%s\n' '[1,[]]' '[2,[ ]]' '[3,[7]]' | sc-log append -q --create --unnest --source s t
	done
	sc-log create --max-message 1KiB small
	printf '[1,"%02000d"]\n[2,0]\n' 0 >input
	run -1 sc-log append -q --skip-bad bad --source s small <input
	sc-log append -q --skip-bad bad --source s small <input
	pairs old 2 5 | sc-log append -q --sparse --source latest t
	pairs old 2 7 | sc-log append -q --sparse --source latest t
	[[ $(count) -eq 4 && $(sc-log read small | wc -l) -eq 1 ]]
}

@test "a first run that another has overtaken does not move the source's first line" {
	sc-log create t
	hold late
	start late sc-log append --source s --sparse --unnest --batch-rows 1 --skip-bad bad t
	say late '[1,[]]' 'not JSON'
	wait_for test -s bad # it has read the source's position
	printf '%s\n' '[2,[2]]' '[3,[3]]' | sc-log append -q --source s --unnest --batch-rows 1 t
	say late '[2,[2]]' '[3,[3]]' '[4,[4]]'
	close_input late
	await late
	printf '%s\n' '[2,[2]]' '[3,[3]]' '[4,[4]]' '[5,[5]]' | sc-log append -q --source s --unnest t
	same <(seq 2 5) <(sc-log read -p t)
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
