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
