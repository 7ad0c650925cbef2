# What the demo prints is what it runs: its commands work in a new shell, also from a path that needs quotes.
# bats file_tags=asan:never

load ../../lib/common

setup() { sc_setup; }

teardown() { [[ -z ${pid-} ]] || kill -KILL -- "-$pid" 2>/dev/null || :; }

@test "the demo gives no warning at a terminal, and its commands can be copied" {
	mkdir "Joe's \$ources" copy
	cp "$SC_ROOT"/examples/{demo.sh,feed.py} Joe*/
	script -qec 'Joe*/demo.sh >shown' /dev/null </dev/null >terminal 3>&-
	run -1 grep -e warning -e error terminal
	sed -n 's/^\$ //p' shown >commands
	start copy env -i -C copy PATH=/usr/bin:/bin setsid bash -e ../commands
	await copy
	[[ ${ended-} -eq 0 ]]
	for output in shown copy.out; do
		[[ $(grep -E '^(row [0-9]+: [0-9.]+|100 live.jsonl|identical)$' $output | cut -c -5 | xargs) == 'row 2 row 3 row 4 row 5 100 l ident' ]]
	done
	[[ $(find copy/backup -name '*.zst') ]]
}
