#!/usr/bin/env bats
# Nested and binary columns, and the import example, against the real streamcast packages.
# setup: python
# shellcheck disable=SC2154 # common.bash sets url and the python arrays
# bats file_tags=release

load ../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

nested() { "${python_new[@]}" "$SC_TESTS/interop/nested.py" "$@"; }
import() { "${python_new[@]}" "$SC_ROOT/examples/import_streamcast.py" "$@"; }

@test "schemas, rows and filters match streamcast, and old clients read binary as text" {
	nested validate
	serve new --wire 5 --publish t
	nested clients "$url/t"
	serve old --wire 1 t
	"${python_old[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 --count 15 "$url/t" >got
	[[ $(head -1 got | jq -c .info.schema) == "$(jq -c .schema t/log.json)" ]]
	sc-log read t --count 15 | cmp - <(tail -n +2 got)
}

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

# Release 0.31 moved that module. The pinned release is older, so the test moves it.
@test "the import finds streamcast's codec in the package streamcast_client" {
	nested migrated >frames
	"${python_new[@]}" - "$SC_ROOT/examples/import_streamcast.py" root book data/book <<-'END'
		import runpy, sys, types, streamcast
		sys.modules["streamcast_client"] = types.SimpleNamespace(_codec=streamcast._codec)
		sys.modules["streamcast._codec"] = None
		del streamcast._codec, sys.argv[0]
		runpy.run_path(sys.argv[0], run_name="__main__")
	END
	sc-log read data/book --times | cmp - frames
}

@test "a streamcast client gets the stored values of sc's own types, and follows an evolving schema" {
	sc-log create t --schema - <<-'END'
		{"properties":{"j":{"x-sc-type":"json"},"d":{"x-sc-type":"decimal(9,2)"},"t":{"x-sc-type":"timestamp(s)"}}}
	END
	sc-log append t <<<'{"j":[1,{"a":"x"}],"d":"1.50","t":5}'
	serve server --wire 5 t
	start subscriber "${python_new[@]}" "$SC_TESTS/interop/streamcast_client.py" --offset 1 --count 3 "$url/t"
	wait_for lines subscriber.out 2
	printf '%s\n' '{"j":true,"d":2.5,"n":{"a":1}}' '{"n":{"a":1.5,"b":null}}' | sc-log append --evolve t
	wait_for lines subscriber.out 4
	[[ $(head -1 subscriber.out | jq -r '.info.schema.properties.d["x-sc-type"]') == 'decimal(9,2)' ]]
	same <(sc-log read t --payload) <(tail -n +2 subscriber.out | jq -c '.[-1]')

	# The client decodes binary columns only if it can read the whole schema.
	jq '.schema | .properties.b = {type: "string", contentEncoding: "base16"}' t/log.json | sc-log migrate t --schema -
	sc-log append t <<<'{"b":"0aff"}'
	"${python_new[@]}" - "$url/t" <<-'END'
		import asyncio, sys, streamcast
		async def main():
		    async with streamcast.connect(sys.argv[1], offset=4) as rows:
		        assert (await rows.recv())[-1]["b"] == b"\x0a\xff"
		asyncio.run(main())
	END
}
