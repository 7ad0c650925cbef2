#!/usr/bin/env bats
# Nested and binary columns, and the import example, against the real streamcast packages.
# shellcheck disable=SC2154 # common.bash sets url and the python arrays

load ../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

nested() { "${python_new[@]}" "$SC_TESTS/interop/nested.py" "$@"; }
import() { "${python_new[@]}" "$SC_ROOT/examples/import_streamcast.py" "$@"; }

# bats test_tags=long
@test "schemas, rows and filters match streamcast, and old clients read binary as text" {
	nested validate
	serve new --wire 5 --publish t
	nested clients "$url/t"
	serve old --wire 1 t
	"${python_old[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 --count 15 "$url/t" >got
	[[ $(head -1 got | jq -c .info.schema) == "$(jq -c .schema t/log.json)" ]]
	sc-log read t --count 15 | cmp - <(tail -n +2 got)
}

# bats test_tags=long
@test "an interrupted import of a migrated stream resumes and keeps offsets, times and values" {
	nested migrated >frames
	mkdir cut
	# The input ends in the middle of row 14, as if the importer had been killed.
	cat >cut/sc-log <<-END
		#!/bin/sh
		[ "\$1" = append ] || exec "$(command -v sc-log)" "\$@"
		sed '/^\[14,/ { s/"bids".*//; q; }' | "$(command -v sc-log)" "\$@"
	END
	chmod +x cut/sc-log
	PATH=$PWD/cut:$PATH run -65 import root book data/book
	run -0 import root book data/book
	[[ $output == *"'note' is imported as"*'imported 7 rows'* ]]
	sc-log read data/book --times | cmp - frames
	[[ $(sc-log info --json data/book | jq -c '[.schemas[].from]') == '[1,11]' ]]
	sc-log append data/book <<<'{"n":1}'
	run -1 import root book data/book
	[[ $output == *'import into a new log'* ]]
}
