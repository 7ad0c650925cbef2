#!/usr/bin/env bash
# Build with current gcc, libcurl, libjq and libwebsockets from conda-forge, with warnings as errors, and run the S3, jq
# and WebSocket tests on that build. Then repeat the signing tests with Debian 13's libcurl.
# tests/interop/setup.sh pins the versions.
# The build goes to $SC_BUILD/toolchain. The last line is "N passed, N failed".
set -u
cd "$(dirname "$0")/.." || exit 70

SC_INTEROP=$(realpath -m "${SC_INTEROP:-build/interop}")
out=$(realpath -m --relative-base=. "${SC_BUILD:-build}/toolchain")
SC_BUILD=$(realpath -m "$out")
export SC_INTEROP SC_BUILD
prefix=$SC_INTEROP/toolchain
passed=0 failed=0

units=()
for source in tests/unit/{store,json/jq,net/ws}/*_test.c tests/unit/net/http/post_test.c; do
	source=${source#tests/}
	units+=("$out/${source%.c}")
done

# step COMMAND...: count its TAP lines or its totals, or else the command itself as one test.
step() {
	local output status=0 good bad

	output=$("$@" 2>&1) || status=$?
	good=$(grep '^ok ' <<<"$output" | grep -vc '# skip')
	bad=$(grep -c '^not ok ' <<<"$output")
	if [[ $output =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
		good=${BASH_REMATCH[1]} bad=${BASH_REMATCH[2]}
	fi
	[[ $output != 1..0* ]] || status=1 # a filter that selects nothing
	if [[ $status -eq 0 ]]; then
		passed=$((passed + (good ? good : 1)))
		echo "ok   $*"
	else
		passed=$((passed + good)) failed=$((failed + (bad ? bad : 1)))
		echo "FAIL $*"
		grep -v '^ok ' <<<"$output"
	fi
	return "$status"
}

build() {
	tests/interop/setup.sh s3 toolchain || return
	# make does not notice a new compiler or new system headers.
	if ! cmp -s "$prefix.stamp" "$out/stamp"; then
		rm -rf "$out"
		install -D -m 644 "$prefix.stamp" "$out/stamp"
	fi
	# conda-forge's gcc adds its own headers and libraries. RUNPATH, unlike RPATH, yields to LD_LIBRARY_PATH.
	MAKEFLAGS='' PATH=$prefix/bin:$PATH make -s -k -j"${JOBS:-$(nproc)}" V=1 OUT="$out" CC=gcc WERROR=1 CFLAGS=-O2 \
		LDFLAGS=-Wl,--enable-new-dtags all "${units[@]}" "$out/interop-bin/storeprobe"
}

# loads LIBRARY COMMAND...: the dynamic linker loads LIBRARY, by its full path, for COMMAND.
loads() {
	local trace

	trace=$(LD_DEBUG=libs "${@:2}" 2>&1 | grep 'calling init')
	echo "$trace"
	[[ $trace == *"calling init: $1"* ]]
}

# Opening a store loads libcurl. The invalid key then ends the run before any request.
loads_libcurl() { loads "$1/lib/libcurl.so" "$out/interop-bin/storeprobe" http://127.0.0.1 head ..; }

run_bats() { bats --tap --print-output-on-failure "$@"; }

if step build; then
	step loads "$prefix/lib/libjq.so" "$out/bin/sc-capture" --version
	step loads "$prefix/lib/libwebsockets.so" "$out/bin/sc-capture" --version
	step loads_libcurl "$prefix"
	for unit in "${units[@]}"; do
		step "$unit"
	done
	step run_bats tests/cli/*/s3-*.bats tests/cli/*/*jq*.bats tests/cli/*/where-{agree,quoted}.bats
	step run_bats tests/cli/*/sc-{capture,serve,sub,pub,broker}.bats
	step run_bats --filter 'SeaweedFS|signed|boto3 reads|credentials|TLS|lost|swept|web server' tests/interop/s3.bats

	export LD_LIBRARY_PATH=$SC_INTEROP/libcurl-8.14.1/lib
	step loads_libcurl "$SC_INTEROP/libcurl-8.14.1"
	step run_bats --filter 'signing|signed|SeaweedFS: (whole|listings)|swept' tests/cli/sc-seal/s3-providers.bats tests/interop/s3.bats
fi
echo "$passed passed, $failed failed"
[[ $failed -eq 0 ]]
