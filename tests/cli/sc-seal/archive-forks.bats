# A log and an archive with different histories are told apart, even if one of them is damaged.
# shellcheck disable=SC2154,SC2034 # bats and the helpers set and read variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }

teardown() { sc_teardown; }

@test "a takeover compares the rows after a missing local segment" {
	seq 3 | sc-log append -q --create t
	mkdir same other
	cp -a t same/
	cp -a t other/
	add 4 6
	for log in same/t other/t; do
		sc-seal "$log" --force --archive none
		rm "$(segment "$log" 1)"
	done
	seq 14 17 | sc-log append -q other/t
	run -65 --separate-stderr sc-seal other/t --archive A --take-over --json
	jq -se 'any(.why == "diverged" and .first == 4)' <<<"$stderr"
	seq 4 7 | sc-log append -q same/t
	sc-seal same/t --archive A --take-over
	has_rows same/t 7
}

@test "damaged rows just before a fork are taken from the archive only if the copy got them from its owner" {
	add 1 3
	mkdir plain
	cp -a t plain/
	sc-log backup t appended/t
	seq 4 6 | sc-log append -q t
	sc-log backup t unchanged/t
	sc-seal t --force --archive A
	add 7 9
	seq 14 16 | sc-log append -q plain/t
	seq 14 16 | sc-log append -q appended/t
	for log in {plain,appended,unchanged}/t; do
		sc-seal "$log" --force --archive none
		flip "$(segment "$log" 4)"
	done
	for log in {plain,appended}/t; do
		run ! sc-seal "$log" --scrub 0
		run -65 --separate-stderr sc-catchup "$log"
		equal "${lines[-1]}" '[3,3]'
	done
	has_rows unchanged/t 6
	mkdir B
	sc-seal plain/t --archive B --move-archive --accept-loss
	run -65 --separate-stderr sc-catchup plain/t
	equal "${lines[-1]}" '[3,3]'
}

@test "a takeover compares the rows after a damaged frame of the archive" {
	seq -f '"%01000g"' 3000 | sc-log append -q --create t
	mkdir other
	cp -a t other/
	add 1 3
	flip "$(segment A/t 1)"
	seq 11 14 | sc-log append -q other/t
	sc-log trim other/t --before 2
	run -65 --separate-stderr sc-seal other/t --archive A --take-over --json
	reported '.why == "diverged" and .first == 3001'
}

@test "a move away from another history names the unreadable rows that it leaves behind" {
	add 1 3
	seq 4 6 | sc-log append -q t
	mkdir other B
	cp -a t other/
	add 7 9
	sc-seal other/t --force --archive none
	rm "$(segment other/t 4)"
	seq 17 19 | sc-log append -q other/t
	run -65 sc-seal other/t --archive B --move-archive
	[[ $output == *"cannot read rows 4 to 6, and the former archive, 'file://$PWD/A/t', may have their only copy"* ]]
	[[ $output != *repaired* && -s B/t/list.json ]]
	equal "$(sc-catchup A/t --from 4 --to 6 --payload)" "$(seq 4 6)"
}

@test "a move away from another history names the deleted rows that it leaves behind" {
	sc-log create t
	sc-seal t --archive A
	seq 3 | sc-log append -q t
	sc-log backup t other/t
	add 4 6
	sc-log trim other/t --before 4 --drop-unarchived
	has_rows other/t 3
	mkdir B
	run -0 sc-seal other/t --archive B --move-archive
	[[ $output == *"it has deleted rows 1 to 3, "*"keep the former archive"* ]]
	seq 4 6 | sc-log append -q other/t
	sc-seal other/t --archive B --force
	run -79 sc-catchup other/t --from 1
	run -79 sc-catchup other/t --since 1h
	[[ $output == *'reaches back into removed rows'* ]]
}

@test "an older copy of the owner learns of a hole that was accepted since" {
	add 1 3
	add 4 6
	add 7 9 --keep-rows 1
	mkdir older
	cp -a t older/
	rm "$(segment A/t 4)"
	sc-seal t --archive A --accept-loss
	sc-seal older/t --archive A
	sc-log info older/t --json | jq -e '.losses == [{first: 4, last: 6, state: "accepted"}]'
}

@test "a takeover names the rows that another copy's new archive lacks" {
	add 1 3
	add 4 6 --keep-rows 1
	mkdir other
	sc-log backup t other/t
	mv A/t former
	sc-seal other/t --archive A --new-archive
	run -0 sc-seal t --archive A --take-over
	[[ $output == *'lacks offsets 1 to 3, which the log had archived'* ]]
	has_rows former 6
	run -0 sc-seal other/t --archive A --take-over
	[[ $output != *lacks* ]]
}

@test "a move after a fork repairs the only segment of an archive that began late" {
	add 1 3
	add 4 6 --keep-rows 1
	mv A/t former
	sc-seal t --archive A --new-archive
	sc-log restore other/t --archive A
	seq 17 19 | sc-log append -q other/t
	sc-seal other/t --force --archive A
	flip A/t/sealed/*04-*06.*
	mkdir B
	sc-seal t --archive B --move-archive
	equal "$(sc-catchup B/t --payload)" "$(seq 4 6)"
}

@test "an older archive whose last index is damaged can be taken over with its loss" {
	add 1 3
	cp -a A/t older
	add 4 6
	add 7 9 --keep-rows 1
	rm -r A/t
	mv older A/t
	truncate -s -1 "$(segment A/t 1)"
	run -65 sc-seal t --archive A --take-over
	[[ $output == *'lacks offsets 4 to 6'*--accept-loss* ]]
	sc-seal t --archive A --take-over --accept-loss
	equal "$(sc-catchup A/t --from 7 --payload)" "$(seq 7 9)"
}
