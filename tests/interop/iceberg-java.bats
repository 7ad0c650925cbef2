#!/usr/bin/env bats
# Iceberg's Java library, the reference reader, returns a table's rows and logs no warning.
# setup: none
# shellcheck disable=SC2154 # bats and common.bash set the variables
# run: limit 900
# bats file_tags=release

load ../lib/common

setup() {
	sc_setup
	"$SC_TESTS/interop/setup.sh" java
}

teardown() { sc_teardown; }

# Hadoop warns on every machine that lacks its optional native library, and Java 25 warns of the attempt to load it.
java_rows() {
	java --source 25 --enable-native-access=ALL-UNNAMED -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
		-Dorg.slf4j.simpleLogger.log.org.apache.hadoop.util.NativeCodeLoader=error \
		-cp "${SC_INTEROP:-$SC_TESTS/../build/interop}/java/*" "$SC_TESTS/interop/java/ReadTable.java" "$@"
}

@test "the Java library reads the tables of a log and its archive without a warning" {
	local table

	echo '{"x":1.5,"s":"a","l":[1,2]}' >first
	sc-log schema <first >schema.json
	sc-log append -q --create --schema schema.json t <first
	mkdir archive
	sc-seal t --force --table --archive archive
	echo '{"x":-0.0,"s":"b","l":[]}' | sc-log append -q t
	sc-seal t --force --archive archive
	for table in t archive/t; do
		run -0 --separate-stderr java_rows "$PWD/$table" litelink_offset x s l
		[[ $(sort <<<"$output") == $'1\t1.5\ta\t[1, 2]\n2\t-0.0\tb\t[]' && -z $stderr ]]
	done
}
