# sc-log on a directory of logs, and on the archive of one of them.
# One broken log does not hide the others of its directory.
# shellcheck disable=SC2154 # bats sets output, lines and stderr

load ../../lib/common

setup() {
	sc_setup
	mkdir ar
	seq 20 | sc-log append -q --create data/b
	sc-log create data/a
}

teardown() { sc_teardown; }

only() { sc-log info --json data/b | jq -c .archive.only; }

@test "info lists the logs in order, one a line, with their archives" {
	sc-log create data/journal --keep-local 90min
	sc-log create data/.hidden
	sc-log create $'data/two\nlines'
	mkdir data/empty data/lost+found
	touch data/notes
	sc-seal data/b --force --archive ar
	run -0 sc-log info data/
	[[ ${#lines[@]} == 4 && ${lines[0]} == 'data/a: 0 rows; no archive' ]]
	[[ ${lines[1]} == 'data/b: 20 rows, last 20 at '*"; archive file://$PWD/ar/b, up to offset 20, 0 unarchived" ]]
	[[ ${lines[2]} == 'data/journal: 0 rows; --keep-local 90min; no archive' ]]
	[[ $(sc-log info --json data | jq -sc 'map(.name)') == '["a","b","journal","two\nlines"]' ]]
}

@test "a broken log is listed with its error, and hides no other" {
	sc-log create data/c
	rm data/c/log.json
	echo junk | tee data/a/log.json >data/a/log.copy.json
	ln -s /nonexistent/disk data/d
	run -65 --separate-stderr sc-log info data
	[[ ${lines[0]} == 'data/a: error: '*JSON* && ${lines[1]} == 'data/b: 20 rows'* ]]
	[[ ${lines[2]} == 'data/c: error: '*'--scrub 0' && ${lines[3]} == 'data/d: error: '* ]]
	run -65 --separate-stderr sc-log info --json data
	[[ $(jq -sc 'map([.name, .error.status])' <<<"$output") == '[["a",65],["b",null],["c",66],["d",66]]' ]]

	echo junk >data/b/archive.json
	run -65 --separate-stderr sc-log info data
	[[ ${lines[1]} == *'; archive unknown, '*'cannot be read' ]]
}

@test "check gives a summary and the status of the worst log" {
	run -0 sc-log check data
	[[ ${lines[0]} == 'OK: data: 2 of 2 logs healthy | ok=2 critical=0 unknown=0 warning=0' && ${#lines[@]} == 3 ]]
	run -0 sc-log check -q data
	[[ -z $output ]]

	echo junk | tee data/a/log.json >data/a/log.copy.json
	run -3 sc-log check -q data
	[[ ${lines[0]} == 'UNKNOWN: data: 1 of 2 logs healthy; the worst is a |'* && ${#lines[@]} == 2 ]]

	sc-seal data/b --force --archive ar --keep-local 1B
	rm -r ar/b
	sc-log create data/c
	rm data/c/log.json
	run -2 sc-log check data
	[[ ${lines[0]} == 'CRITICAL: data: 0 of 3 logs healthy; the worst is b | ok=0 critical=1 unknown=2 warning=0' ]]
	[[ ${lines[2]} == 'CRITICAL: data/b: '* && $(grep -c '|' <<<"$output") == 1 ]]
	run -2 sc-log check --json data
	[[ $(jq -sc 'map(.status)' <<<"$output") == '["unknown","critical","unknown"]' ]]

	mkdir empty
	run -3 sc-log check -q empty
	[[ $output == 'UNKNOWN: empty: '* ]]
}

@test "other subcommands name a log in the directory" {
	for verb in retire append; do
		run -66 sc-log "$verb" data </dev/null
		[[ $output == *'a directory of logs'*'such as data/a' ]]
	done
	sc-log read "${output##* }"
	run -73 sc-log create data
	[[ $output == *'a directory of logs'*'data/NAME' ]]
	sc-log create "${output##* }"
}

@test "info shows the offsets that only the archive has, without expired and lost ones" {
	sc-seal data/b --force --archive ar
	[[ $(only) == '[]' ]]
	for _ in 1 2 3; do
		sc-seal data/b --archive ar --keep-local 1B
		seq 20 | sc-log append -q data/b
		sc-seal data/b --force --archive ar
	done
	sc-log info data/b | grep -x ' *offsets 1 to 60 are only in the archive'
	rm ar/b/sealed/*21-*
	run ! sc-seal data/b --archive ar --check-archive
	[[ $(only) == '[[1,20],[41,60]]' ]]
	sc-seal data/b --archive ar --accept-loss --keep-archive 1B
	[[ $(only) == '[]' ]]
}

@test "restore accepts the archive's own location" {
	sc-log backup data/b copy
	mv data/b 'data/b c'
	sc-seal 'data/b c' --force --archive ar
	sc-log restore -q 'r1/b c' --archive 'ar/b c/'
	sc-log restore -q 'r2/b c' --archive "file://$PWD/ar/b%20c" --backup copy
	for log in r1 r2; do
		same <(sc-log read 'data/b c') <(sc-log read "$log/b c")
	done
	sc-seal 'r2/b c' --archive ar
	run -66 sc-log restore r3/other --archive 'ar/b c'
	[[ $output == *"original log's name" ]]

	# The location of the archives may have the log's name too.
	mkdir a
	sc-seal data/a --archive a
	sc-log restore --json r4/a --archive a | jq -e '.archive | endswith("/a/a")'
}

@test "a recreated log is refused its predecessor's archive, and each way out works" {
	sc-seal data/b --force --archive ar
	rm -r data/b
	echo 1 | sc-log append -q --create data/b
	run -78 sc-seal data/b --force --archive ar
	[[ $output == *'or rename this one'*'move the archive aside'* ]]
	cp -a data/b data/renamed
	sc-seal data/renamed --archive ar
	mv ar/b ar/b.old
	sc-seal data/b --archive ar
	[[ $(sc-catchup ar/b.old | wc -l) == 20 && $(sc-catchup ar/b) == '[1,1]' ]]
}
