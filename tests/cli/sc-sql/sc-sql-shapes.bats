#!/usr/bin/env bats
# --infer finds the columns in the indexes of segments, with the same result as from their rows.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

# segment ROW...: seals them after 250 incompressible rows.
segment() {
	{
		head -c 750000 /dev/urandom | base64 -w 4000 | sed 's/.*/{"text":"x&"}/'
		printf '%s\n' "$@"
	} | sc-log append -q --create t
	sc-seal -q t --force --level 1 --target 1M
}

read_bytes() { # OPERAND
	ASAN_OPTIONS=detect_leaks=0 strace -y -s0 -o calls -e trace=read,pread64 sc-sql --infer "$1" 'DESCRIBE log' >got
	awk '/ndjson.zst/ {n += $NF} END {print n}' calls
}

is_small() { # BYTES
	echo "read $1 bytes"
	(($1 > 0 && $1 * 20 <= $(cat t/sealed/*.zst | wc -c)))
	[[ $(jq -j '.column_name, " "' got) == *' text k1 k2 k3 k4 k5 k6 k7 k8 ' ]]
}

@test "DESCRIBE reads a twentieth of a log or archive, also after repair and compaction" {
	for i in {1..8}; do
		segment "{\"k$i\":1}"
	done
	is_small "$(read_bytes t)"
	mkdir remote compacted archive
	cp -a t remote
	cp -a t compacted
	sc-seal -q compacted/t --compact --level 1
	is_small "$(read_bytes compacted/t)"
	sc-seal -q t --target 1M --archive archive
	is_small "$(read_bytes archive/t)"
	rm -f t/sealed/*0252-*
	sc-seal -q t --target 1M --archive archive --scrub 0
	is_small "$(read_bytes t)"
	s3_mock
	sc-seal -q remote/t --target 1M --archive s3://bucket
	: >s3.log
	sc-sql --infer s3://bucket/t 'DESCRIBE log' >got
	is_small "$(awk '{n += $4} END {print n}' s3.log)"
}

@test "a table reports the row that changed a type" {
	segment '{"a":1}'
	sc-seal -q t --table --infer --target 1M
	printf '%s\n' '{"text":"y"}' '{"text":1}' | sc-log append -q t
	head -c 90000 /dev/urandom | base64 | sed 's/.*/{"text":"&"}/' | sc-log append -q t
	run -0 sc-seal t --force --table --infer --target 1M
	[[ $output == *' 253'* && $output == *"'text'"* ]]
}

@test "a narrow type of the log's schema is tested against every row" {
	segment '{"a":1}' '{"a":3000000000}'
	sc-log migrate -q t --schema - <<<'{"properties":{"a":{"type":"integer","format":"int32"}}}'
	[[ $(sc-sql --infer t 'SELECT max(a) a FROM log') == '{"a":3000000000}' ]]
}

@test "a small segment has no shapes" {
	sc-log append -q --create t <<<'{"a":1}'
	sc-seal -q t --force
	run -1 grep -c shapes t/sealed/*.zst
}

@test "drifting feeds have the columns and answers of a scan" {
	python3 -B "$SC_TESTS/drift/shapes.py" 1
}

# bats test_tags=release
@test "so do two more drifting feeds" {
	python3 -B "$SC_TESTS/drift/shapes.py" 2-3
}
