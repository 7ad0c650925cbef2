# The default build is hardened, and a packager's flags reach the compiler.

load ../lib/common

setup() { sc_setup; }

# commands VARIABLE=VALUE...: the commands that build one program, whatever the caller's own settings are.
commands() {
	env -i PATH="$PATH" make -n -C "$SC_ROOT" OUT="$PWD/out" "$@" "$PWD/out/bin/sc-log" | grep -E '^gcc .*(base/err\.c|-ljq)'
}

@test "the default build is hardened and does not stop at a warning" {
	run -0 commands
	[[ ${lines[0]} == *-fstack-protector-strong*-D_FORTIFY_SOURCE=2* && ${lines[0]} != *-Werror* ]]
	[[ ${lines[1]} == *'-z relro -z now'* ]]
	run -0 commands WERROR=1
	[[ ${lines[0]} == *-Werror* ]]
}

@test "CPPFLAGS is used, and its fortification level replaces the default" {
	run -0 commands CPPFLAGS=-D_FORTIFY_SOURCE=3
	[[ $output == *-D_FORTIFY_SOURCE=3* && $output != *-D_FORTIFY_SOURCE=2* ]]
}

@test "an unoptimized build is not fortified" {
	run -0 commands CFLAGS='-O2 -g -O0'
	[[ $output != *_FORTIFY_SOURCE* ]]
}

# hide HEADER...: with -Ihidden, the compiler cannot use them.
hide() {
	mkdir -p hidden
	for header; do
		echo '#error' >"hidden/$header"
	done
}

build() { env -i PATH="$PATH" make -s -C "$SC_ROOT" OUT="$PWD/out" CPPFLAGS="-I$PWD/hidden" "$@"; }

@test "all missing libraries are named before anything is compiled, and installing them is enough" {
	hide jq.h lmdb.h xxhash.h
	run -2 build -j2
	[[ ${lines[0]} == 'cannot build sc: missing libraries: jq, LMDB, xxHash; install '* ]]
	[[ -z $(find . -name '*.o') ]]
	rm hidden/*
	build "$PWD/out/obj/lib/base/err.o"
}

@test "CC may begin with an assignment" {
	build CC='LC_ALL=C gcc' "$PWD/out/obj/lib/base/err.o"
}

@test "another C library or kernel is refused in one line" {
	mkdir hidden tools
	touch hidden/features.h
	run -2 build
	[[ ${lines[0]} == 'cannot build sc: it needs Linux with glibc'* && ${lines[1]} == make:* ]]
	printf '#!/bin/sh\necho Darwin\n' >tools/uname
	chmod +x tools/uname
	PATH=$PWD/tools:$PATH run -2 build demo
	[[ $output == *'it needs Linux with glibc'* && ${#lines[@]} -eq 1 ]]
}

@test "make dist says at its start that it needs Debian 12" {
	run -2 build dist IS_DEBIAN_12=
	[[ $output == *'make dist needs Debian 12'* && ! -e out ]]
}
