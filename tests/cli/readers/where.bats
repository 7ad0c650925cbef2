#!/usr/bin/env bats
# --where must give the output, messages and status of a full read, whatever it skips.

load ../../lib/common

setup() {
	sc_setup
	mkdir backup
	schema '"n":{"type":["integer","null"]},"x":{"type":["number","null"]},"s":{"type":["string","null"]}'
	sc-log create t --schema schema.json
}

teardown() { sc_teardown; }

schema() { echo "{\"type\":\"object\",\"properties\":{$1}}" >schema.json; }

# segment [APPEND_OPTION...]: seal standard input. Callers write enough to prevent compaction.
segment() {
	sc-log append -q t "$@"
	sc-seal -q t --force --target 4K --archive backup
}

repeat() { for _ in {1..45}; do printf '%s\n' "$@"; done; }
numbered() { seq "$@" | sed 's/.*/[&,{"n":&}]/'; }

# agrees PROGRAM COMMAND...: a definition keeps the reference on libjq, which skips nothing.
agrees() {
	local program=$1
	shift
	"$@" --where "def f: $program; f" >want 2>&1 || echo "status $?" >>want
	"$@" --where "$program" >got 2>&1 || echo "status $?" >>got
	sed -Ei 's/ [0-9T:.-]+Z / /' want got # the times of warnings
	sed -i '/missing or mistyped value/d' got # libjq does not notice it
	diff want got
}

# skips COUNT PROGRAM: in both the log and the archive.
skips() {
	echo "$2"
	agrees "$2" sc-log read t
	sc-catchup backup/t -v --where "$2" >got 2>report
	same want got
	cat report
	grep -q "skipped $1 of" report
}

@test "large integers, close decimals and nulls" {
	repeat '{"n":9007199254740992,"x":0.1}' '{"n":1,"x":0.10000000000000000001}' | segment
	repeat '{"n":9007199254740993,"x":5}' '{"n":9223372036854775807,"x":6}' | segment
	repeat '{"n":7}' '{}' | segment
	skips 2 '.n == 9007199254740993'
	grep -q 'uses the fast path' report
	skips 2 '.n > 9007199254740992'
	skips 1 '.x > 0.1'
	skips 2 '.n < 0'
	skips 1 '.x != null'
	skips 0 '.n < []'
	skips 2 '.n > "9007199254740992"'
	agrees '.n > "a1"' sc-log read t
	grep -q 'status 65' got
	skips 0 'def f: false; f'
	grep -q 'uses libjq' report
	agrees '.n.a == 1 and .n < 0' sc-log read t
	grep -q 'status 65' got
}

@test "truncated and escaped string bounds" {
	local long
	long=$(printf 'm%.0s' {1..63})
	repeat "{\"s\":\"${long}éa\"}" | head -20 | segment
	repeat '{"s":"\u0061"}' '{"s":"b\n"}' | segment
	skips 1 ".s == \"${long}éa\""
	skips 1 ".s > \"${long}é\""
	skips 1 '.s == "a"'
	skips 2 '.s > "n"'
}

@test "columns that a migration added or removed are null elsewhere" {
	numbered 1 100 | segment
	schema '"b":{"type":["boolean","null"]}'
	sc-log migrate -q t --schema schema.json
	repeat '{"b":true}' '{"b":false}' '{}' | segment
	skips 1 '.b'
	skips 1 '.n == null'
	skips 0 '.b == null'
}

@test "gaps and missing segments are reported among skipped rows" {
	numbered 1 100 | segment --mirror
	numbered 201 300 | segment --mirror
	{ numbered 301 350 && numbered 361 410; } | segment --mirror
	numbered 411 500 | segment --mirror
	for source in t backup/t; do
		for option in --contiguous --from=50 --from=150 --to=150 --to=250 --from=241 --count=1; do
			agrees '.n == 450' sc-catchup "$source" "$option"
		done
		grep -q '101 to 200' got
		grep -q '351 to 360' got
	done
	rm t/sealed/*0201-*
	agrees '.n == 250' sc-catchup t
	grep -q '"n":250' got # from the archive
	rm backup/t/sealed/*0201-*
	for source in t backup/t; do
		agrees '.n == 450' sc-catchup "$source"
		grep -q 'status 65' got
	done
}

@test "skipping continues from the archive through the log into its journal" {
	for first in 1 101 201; do numbered "$first" $((first + 99)) | segment; done
	sc-seal -q t --target 4K --archive backup --keep-rows 100
	numbered 301 302 | sc-log append -q t
	run -0 --separate-stderr sc-log read t -A backup -v -w '.n == 1 or .n == 302'
	[[ ${#lines[@]} -eq 2 && $stderr == *'skipped 2 of 3 segments, and 200 rows'* ]]
}

# bats test_tags=release
@test "parts of a large segment are skipped" {
	seq 3500 | sed "s/.*/{\"n\":&,\"s\":\"$(printf '%01000d' 0)\"}/; 2500s/2500/null/" | sc-log append -q t
	sc-seal -q t --force --archive backup
	for program in '.n == 1' '.n == 1500' '.n == null' '.n == 3500'; do
		skips 0 "$program"
		[[ $(wc -l <got) -eq 1 ]]
		grep -Eq 'and [23][0-9]{3} rows' report
	done
	skips 0 '.n > 900 and .n < 1100'
	skips 1 '.n > 3500'
}

@test "segments of the released format are skipped" {
	cp -r "$SC_TESTS/golden/log-2-sealed" old
	run -0 --separate-stderr sc-log read old -v --where '.absent > 0'
	[[ -z $output && $stderr == *'skipped '[1-3]' of 3 segments'* ]]
}
