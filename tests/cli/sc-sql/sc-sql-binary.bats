#!/usr/bin/env bats
# The binary formats of sc-sql, without third-party readers; see also tests/interop/arrow.bats.
# shellcheck disable=SC2154 # stderr and ended come from bats and common.bash

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
	sc-log create t
}

teardown() { sc_teardown; }

arrow() { sc-sql t --format arrow "$@"; }

# Prints the kind of each message on standard input, and a batch's rows and buffers in hexadecimal.
messages() {
	python3 -c '
import struct, sys
def number(kind, at): return struct.unpack_from("<" + kind, header, at)[0]
def follow(at): return at + number("I", at)
def field(table, n): return table + number("H", table - number("i", table) + 4 + 2 * n)
read = sys.stdin.buffer.read
while True:
    assert read(4) == b"\xff" * 4
    size = read(4)
    header = read(int.from_bytes(size, "little"))
    if not header:
        assert size and not read()
        print("end")
        break
    message = follow(0)
    body = read(number("q", field(message, 3)))
    if len(body) < number("q", field(message, 3)):
        print("cut")
        break
    assert number("h", field(message, 0)) == 4 and len(header) % 8 == len(body) % 8 == 0
    if number("B", field(message, 1)) == 1:
        print("schema")
        continue
    batch = follow(field(message, 2))
    buffers = follow(field(batch, 2))
    spans = [struct.unpack_from("<qq", header, buffers + 4 + 16 * n) for n in range(number("I", buffers))]
    print("batch", number("q", field(batch, 0)), [body[at:at + size][:12].hex() for at, size in spans])'
}

@test "an Arrow stream is a schema, the batches and an end" {
	arrow "FROM (VALUES (1::SMALLINT, 'ab'), (258::SMALLINT, 'c'))" >out
	[[ $(messages <out) == "schema
batch 2 ['', '01000201', '', '000000000200000003000000', '616263']
end" ]]
	arrow 'FROM log' >out
	[[ $(messages <out) == $'schema\nend' ]]
	arrow 'SELECT {} AS no_bytes' >out
	[[ $(messages <out) == $'schema\nbatch 1 [\'\']\nend' ]]
}

@test "an Arrow stream stops inside the body of a batch after a failure" {
	start query sc-sql t --threads 1 --format arrow "SELECT if(range < 300000, range, error('late')) FROM range(400000)"
	await query
	[[ $ended == 65 && $(<query.err) == *late* ]]
	[[ $(messages <query.out) == schema*batch*cut ]]
}

@test "types and values that Arrow would not hold exactly are refused, and can be cast" {
	local value

	for value in "'a'::ENUM('a')" "[{'t': '10:00:00+02'::TIMETZ}]" 'MAP {1: to_hours(3000000)}' "[1::UHUGEINT]::UHUGEINT[1]" \
		"'24:00'::TIME" "[NULL, ('-1' || repeat('0', 38))::HUGEINT]"; do
		run -65 --separate-stderr arrow "SELECT 1, $value AS odd"
		[[ -z $output && $stderr == *"column 'odd'"*::VARCHAR* ]]
	done
	arrow "SELECT 'a'::ENUM('a')::VARCHAR" >out
	[[ $(messages <out) == *"'61']"*end ]]
}

@test "Arrow is one result, never for a terminal, and ends quietly when its reader leaves" {
	start query sc-sql t --format arrow 'CREATE TABLE x AS SELECT 1; FROM x; FROM x'
	await query
	[[ $ended == 64 && $(messages <query.out) == schema*batch*end ]]
	run -64 script -qec "sc-sql t --format arrow 'FROM log'" /dev/null </dev/null
	[[ $output == *binary* ]]
	arrow 'FROM range(1000000000000)' 2>err | head -c 100000 >out
	[[ ${PIPESTATUS[0]} == 0 && ! -s err ]]
}

@test "Parquet output keeps the sign of zero" {
	sc-sql t --format parquet "SELECT x, x::FLOAT f, [{'x': x}] l
		FROM (SELECT if(range % 2 = 0, '-0.0', '0.0')::DOUBLE x FROM range(100))" >z.parquet
	run -0 sc-sql t --allow-dir . "SELECT [countif(signbit(x)), countif(signbit(f)), countif(signbit(l[1].x))] n FROM 'z.parquet'"
	[[ $output == '{"n":[50,50,50]}' ]]
}
