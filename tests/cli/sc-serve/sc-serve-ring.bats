# Rows that are appended while sc-serve runs, and so reach subscribers through its ring.

load ../../lib/common

setup() {
	sc_setup
	echo 1 | sc-log append --create log
	serve server log --wire 1
}

teardown() { sc_teardown; }

# append_live LINE: mirrors the file "in", whose last row is LINE as a subscriber gets it.
append_live() {
	start sub sc-sub "$url/log" --start earliest
	wait_for lines sub.out 1
	sc-log append --quiet --mirror log <in
	wait_for grep -qxF "$1" sub.out
}

@test "an unpaired surrogate is replaced in a commit that also has plain rows" {
	printf '%s\n' '[2,"plain"]' '[3,"cut \ud83d"]' >in
	append_live '[3,"cut \ufffd"]'
}

@test "a subscriber can start at the last row of a commit with offset gaps" {
	printf '%s\n' '[2,2]' '[50,3]' '[900,4]' >in
	append_live '[900,4]'
	run -0 --separate-stderr timeout 20 sc-sub "$url/log" --start 900 --count 1
	[ "$output" = '[900,4]' ]
}
