#!/usr/bin/env bats
# pyiceberg, ClickHouse and sc-sql return exactly a log's values from its tables; see table_cases.py.
# A table stays readable wherever its update is killed.
# setup: seaweedfs clickhouse
# shellcheck disable=SC2154 # bats and common.bash set the variables
# run: limit 600
# bats file_tags=release

load ../lib/common
load places

servers_options=(--no-moto)

setup() {
	places_setup
	export XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

scenario() { PYTHONPATH=$SC_TESTS/fault "${python_new[@]}" -B "$SC_TESTS/interop/table_cases.py" "$@"; }

@test "every type survives migration, compaction, retention and restore in a directory" {
	mkdir archive
	scenario life_cycle "$PWD/archive"
}

@test "every type survives migration, compaction, retention and restore in S3" {
	scenario life_cycle "$shelf"
}

# bats test_tags=long
@test "a log without a schema keeps its bytes, also after it gets a schema" {
	scenario no_schema "$shelf"
}

# bats test_tags=long
@test "ClickHouse can follow the version hint, as its older releases must" {
	seq 3 | sc-log append -q --create t
	sc-seal t --force --table
	run -0 env PYTHONPATH="$SC_TESTS/interop" "${python_new[@]}" -B -c "import table_engines, chdb
print(chdb.query(\"SELECT count() FROM icebergLocal('$PWD/t/', SETTINGS iceberg_use_version_hint = 1)\"))"
	[[ $output == 3 ]]
}

# bats test_tags=long
@test "pyiceberg lists the entries of a manifest" {
	seq 3 | sc-log append -q --create t
	sc-seal t --force --table
	run -0 "${python_new[@]}" -B -c "from pyiceberg.table import StaticTable
print([file['record_count'] for file in StaticTable.from_metadata('$PWD/t').inspect.entries()['data_file'].to_pylist()])"
	[[ $output == '[3]' ]]
}
