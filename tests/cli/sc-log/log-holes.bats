# Lost and damaged files: reads report a hole, reindex accepts it once, and the file heals it.
# shellcheck disable=SC2154 # bats sets variables

load ../../lib/common
load ../../interop/clock

setup() { sc_setup; }
teardown() { sc_teardown; }

add() { # FIRST LAST: commits of 50 rows; a journal of 4 KiB holds two
	seq "$1" "$2" | sed 's/.*/{"n":&,"pad":"xxxxxxxxxxxxxxxxxxxxxxxx"}/' |
		sc-log append --quiet --batch-rows 50 t
}

journals() { # rows 1 to 400, 100 in each file
	sc-log create t --journal-size 4K
	add 1 400
	[[ $(cd t/journal && echo *) == *01.journal*101.journal*201.journal*301.journal ]]
}

segments() { # the same
	sc-log create t
	for first in 1 101 201 301; do
		add "$first" $((first + 99))
		sc-seal t --force
	done
}

reboot() { export SC_BOOT_ID=boot-$((++boots)); }

offsets() { # OPTION...: the first and last offset, and the count
	sc-log read --quiet t "$@" | jq -sc 'map(.[0]) | [first, last, length]'
}

# A rebuild does not accept the loss, but reindex does.
accept() {
	local before
	before=$(jq -c .holes t/log.json)
	reboot
	sc-log info t
	[[ $(jq -c .holes t/log.json) == "$before" ]]
	run -1 sc-log reindex t
	[[ $(jq -c .holes t/log.json) != "$before" ]]
}

# The end of the log is lost, so the next rebuild is refused. Runs the command that the error advises.
accept_end() {
	reboot
	run -65 --separate-stderr sc-log append t <<<0
	[[ $stderr == *': sc-log reindex t' && $stderr != *trim* ]]
	run -1 sc-log reindex t
}

lost() { # the first rows that a read finds to be lost
	run -65 --separate-stderr sc-log read --json t
	[[ $(jq -c '[.first, .last]' <<<"$stderr") == "[$1,$2]" ]]
}

# The log accepts rows after each kind of rebuild, and lacks only the rows from FIRST to LAST.
continues_without() { # FIRST LAST
	reboot
	add 401 410
	rm t/index.*
	add 411 420
	run -65 --separate-stderr sc-log read t --from 1
	[[ ${#lines[@]} == $(($1 - 1)) && $stderr == *missing* ]]
	lost "$1" "$2"
	[[ $(offsets --from $(($2 + 1))) == "[$(($2 + 1)),420,$((420 - $2))]" ]]
}

healed() {
	sc-log reindex t
	[[ $(offsets) == '[1,420,420]' && $(jq .holes t/log.json) == null ]]
	sc-log verify t
}

@test "a missing segment is accepted once, also at either end, and heals" {
	for first in 1 101 301; do
		rm -rf t
		segments
		mv t/sealed/*0"$first"-* .
		accept
		continues_without "$first" $((first + 99))
		mv ./*.zst t/sealed
		healed
	done
}

# bats test_tags=release
@test "a truncated segment is accepted once, also the first, and heals" {
	for first in 1 101; do
		rm -rf t
		segments
		cp t/sealed/*0"$first"-* .
		truncate -s 100 t/sealed/*0"$first"-*
		accept
		continues_without "$first" $((first + 99))
		mv ./*.zst t/sealed
		healed
	done
}

@test "a damaged segment does not stop appends after a reboot" {
	segments
	truncate -s -200 t/sealed/*101-*
	continues_without 101 200
	[[ $(jq .holes t/log.json) == null && $(find t/sealed -type f | wc -l) == 4 ]]
}

@test "a read that finds a segment missing advises a repair, and then reindex" {
	segments
	rm t/sealed/*101-*
	run -65 --separate-stderr sc-log read t
	[[ $stderr == *': sc-seal t --scrub 0; '*': sc-log reindex t' ]]
	run -1 sc-log reindex t
	continues_without 101 200
}

@test "a hole survives sealing and compaction, and a trim past it removes it" {
	segments
	rm t/sealed/*101-*
	accept
	sc-seal t --compact
	continues_without 101 200
	sc-log trim t --before 201
	reboot
	sc-log verify t
	[[ $(jq .holes t/log.json) == null ]]
}

@test "a further loss is not accepted, nor is a healed hole that returns" {
	segments
	mv t/sealed/*101-* .
	accept
	rm t/sealed/*201-*
	accept
	cp ./*.zst t/sealed
	continues_without 201 300
	rm t/sealed/*101-*
	accept
}

# bats test_tags=release
@test "a missing journal is accepted once, and heals" {
	journals
	mv t/journal/*101.journal .
	accept
	continues_without 101 200
	mv ./*.journal t/journal
	healed
}

@test "a trim to the start of a missing journal leaves its rows lost" {
	journals
	rm t/journal/*101.journal
	accept
	sc-log trim t --before 101
	reboot
	lost 101 200
	[[ $(offsets --from 201) == '[201,400,200]' ]]
}

@test "the journals on both sides of a hole are sealed" {
	journals
	rm t/journal/*101.journal
	accept
	sc-seal t --force
	[[ $(cd t/sealed && echo *) == *01-*100.ndjson.zst\ *201-*400.ndjson.zst ]]
	continues_without 101 200
}

@test "after reindex, an older journal is sealed around its damaged block" {
	for row in 101 151; do
		rm -rf t
		journals
		sed -i "s/\"n\":$row,/\"N\":$row,/" t/journal/*101.journal
		run -65 sc-seal t --force
		run -1 sc-log reindex t
		reboot
		sc-seal t --force
		continues_without "$row" $((row + 49))
	done
}

@test "damage in the active journal is accepted once, and stays a loss in the archive" {
	journals
	sed -i 's/"n":301,/"N":301,/' t/journal/*301.journal
	accept
	continues_without 301 350
	mkdir A
	sc-seal t --force --archive A
	lost 301 350
	run -65 --separate-stderr sc-catchup --json A/t
	[[ ${#lines[@]} == 300 && $(jq -c '[.first, .last]' <<<"$stderr") == '[301,350]' ]]
}

@test "a lost active journal is accepted once, and its offsets are not reused" {
	journals
	rm t/journal/*301.journal
	accept_end
	continues_without 301 400
}

# bats test_tags=release
@test "a truncated active journal stops neither appends nor reading" {
	journals
	add 401 410
	truncate -s 300 t/journal/*401.journal
	[[ $(sc-log append t <<<0) == '[411,0]' ]]
	lost 401 410
	run -1 sc-log reindex t
	[[ $(sc-log append t <<<0) == '[412,0]' ]]
}

@test "reindex finds a hole that a release's trim has counted as trimmed" {
	segments
	rm t/sealed/*101-*
	run -1 sc-log reindex t
	sc-log trim t --before 101
	jq -c '.floor.rows = 200 | del(.checksum)' t/log.json >log.json
	mv log.json t/log.json
	run -1 sc-log reindex t
	run -65 --separate-stderr sc-log read t --from 101 --json
	jq -e '[.first, .last] == [101, 200]' <<<"$stderr"
}

@test "a row that is lost with its anchor is not sought in the offset gap before it" {
	sc-log append --create t <<<1
	mkdir a
	sc-seal t --force --archive "file://$PWD/a"
	rm -r t
	sc-log restore t --archive "file://$PWD/a"
	offset=$(sc-log append t <<<2 | jq '.[0]')
	truncate -s 0 t/journal/*"$offset.journal"
	run -1 sc-log reindex t
	run -65 --separate-stderr sc-log read t --json
	jq -e "[.first, .last] == [$offset, $offset]" <<<"$stderr"
	run -0 sc-seal t --scrub 0
	[[ $output != *repaired* ]]
}

@test "a log that has lost its sources reports the risk of repeated rows before a reindex" {
	sc-log append --create t --source feed <<<'[1,"a"]'
	sc-seal t --force
	sc-log trim t --before 2
	truncate -s 0 t/journal/*
	rm t/index.mdb
	run -65 sc-log append t --source feed <<<'[2,"b"]'
	[[ $output == *'would be stored twice'*': sc-log reindex t' ]]
	sc-log reindex t
	[[ $(sc-log append t --source feed <<<'[2,"b"]') == '[2,"b"]' ]]
}

@test "times do not go back after the loss of an emptied log's only journal" {
	shift_clock 7200
	"${with_clock[@]}" sc-log append --create t <<<1
	before=$(sc-log read t --times | jq '.[1]')
	sc-seal t --force
	sc-log trim t --before 2
	truncate -s 0 t/journal/*
	sc-log reindex t
	sc-log append t <<<2
	[[ $(sc-log read t --times | jq '.[1]') == "$before" ]]
}

@test "a trim that rebuilds the index does not accept the loss of later rows" {
	for file in 'sealed/*201-*' 'journal/*401.journal'; do
		rm -rf t
		segments
		add 401 410
		find t -path "t/$file" -delete
		reboot
		sc-log trim t --before 101
		[[ $(jq .holes t/log.json) == null ]]
		run -2 sc-log check t
		run -65 sc-log read t
		run -65 sc-seal t --scrub 0
		sc-seal t --accept-loss
		sc-log check t
	done
}

@test "a trim warns if it makes a log forget its sources" {
	sc-log append --create t --source feed <<<'[1,"a"]'
	sc-seal t --force
	sc-log trim t --before 2
	truncate -s 0 t/journal/*
	reboot
	run -0 sc-log trim t --before 2
	[[ $output == *'would be stored twice'*'run: sc-log verify t' ]]
	sc-log verify t
}

@test "the check names the rows of a missing journal, after which offsets were skipped" {
	seq 3 | sc-log append -q --create t
	sc-seal t --force
	seq 4 6 | sc-log append -q t
	sc-log restore t --backup t
	rm t/journal/*04.journal
	run -2 sc-log check t
	[[ $output == *'offsets 4 to '*'is damaged or missing'* ]]
}
