#!/usr/bin/env bats
# sc-sql and sc-seal with copies of DuckDB that lack what later versions may remove.

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
	echo '{"n":1}' | sc-log append -q --create t
}

teardown() { sc_teardown; }

# without NAME...: selects a copy of the library in which these names are misspelled.
# The new spelling has the same ELF hash, so that the library still finds its own symbols.
without() {
	python3 -c 'import sys
library = sys.stdin.buffer.read()
for name in map(str.encode, sys.argv[1:]):
    assert name in library
    library = library.replace(name, name[:-2] + bytes([name[-2] + 1, name[-1] - 33]))
sys.stdout.buffer.write(library)' "$@" <"$SC_DUCKDB" >later.so
	export SC_DUCKDB=$PWD/later.so
}

@test "tables and queries need no deprecated setting or function" {
	without lambda_syntax legacy_disable_null_type duckdb_pending_prepared_streaming
	sc-seal t --force --table
	run -0 sc-sql t 'SELECT [msg] l FROM log'
	[[ $output == '{"l":["{\"n\":1}"]}' ]]
}

@test "a version in which ~ could match other rows is refused for queries, but writes tables" {
	without regex_match_operator_semantics
	sc-seal t --force --table
	run -78 sc-sql t 'FROM log'
	[[ $output == *'lacks the setting regex_match_operator_semantics'*'1.5.1 to 2.0'* ]]
}
