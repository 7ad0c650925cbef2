#!/bin/sh
# Stop before anything is installed or built, if many tests would fail for a reason that they do not show.
#
#     tests/check-machine.sh BUILD-DIRECTORY
set -eu

fail() {
	echo "cannot run the tests: $1" >&2
	exit 78
}

# LD_PRELOAD, with which the tests inject faults, is a list that is split at both.
build=$(realpath -m "$1")
case $build in
*[\ :]*) fail "they need a path without spaces or colons, unlike '$build'; clone sc into another directory" ;;
esac

if [ "$(uname -m)" = x86_64 ] && [ -z "${SC_DUCKDB-}" ] && ! grep -w avx2 /proc/cpuinfo | grep -qw bmi2; then
	fail "DuckDB 2.0 needs a processor with AVX2 and BMI2; give a virtual machine the host's processor type, or set SC_DUCKDB to the file libduckdb.so of DuckDB 1.5"
fi
