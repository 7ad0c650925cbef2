# Follow the README, with only the programs that it installs.

load ../lib/common
load ../lib/guide

setup() { sc_setup; }

# .ci/run covers the omitted targets.
make() { [[ $1 == @(demo|check) ]] || command make -s -C "$SC_ROOT" OUT="$SC_BUILD" -o all -o installable "$@"; }

@test "the README's commands run, and print what it shows" {
	mkdir home
	HOME=$PWD/home PATH=${PATH//"$SC_BUILD/bin:"/}
	unset SC_DUCKDB
	[[ $(guide list ../../README.md | uniq) == $'sc\nBuild and test\nExample' ]]
	eval "$(guide print ../../README.md 'Build and test')"
	[[ $(command -v sc-log) == "$HOME"/* ]]

	follow_guide ../../README.md Example
	[[ $(sc-log read data/feed | wc -l) -eq 10 && $(<job.cursor) -eq 3 ]]
	sc-log verify data/feed
	follow_guide recipes.md 'Use a log from C'
}
