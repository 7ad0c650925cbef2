#!/usr/bin/env bats
# sc-catchup --reverse prints what a forward replay does, newest first, and reports the same faults when it reaches them.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

# stops_at_middle STATUS ARGUMENT...: of 3,000 rows, 1001 to 2000 are unreadable. The advice leads to the older ones.
stops_at_middle() {
	run "-$1" --separate-stderr sc-catchup "${@:2}" --reverse --payload --json
	equal "$output" "$(seq 3000 -1 2001)"
	reported '.first == 1001 and .last == 2000'
	follow '[-]-reverse' "s|^|sc-catchup ${*:2} --payload |" >older
	seq 1000 -1 1 | cmp - older
	sc-catchup "${@:2}" --reverse --count 1000 >newer
}

@test "seeded histories give the rows, gaps and statuses of a forward replay" {
	# shellcheck disable=SC2046 # one argument for each seed
	python3 -B "$SC_TESTS/cli/sc-catchup/reversed.py" "$archive" $(seq "${SC_REVERSE_SEEDS:-1}")
}

# bats test_tags=release
@test "so does another seed" {
	python3 -B "$SC_TESTS/cli/sc-catchup/reversed.py" "$archive" 2
}

# bats test_tags=release
@test "so does a history in S3" {
	use_s3
	python3 -B "$SC_TESTS/cli/sc-catchup/reversed.py" "$archive" 3
}

# bats test_tags=asan:long
@test "damaged and missing segments end the replay after all newer rows, unless the archive has them" {
	three
	for harm in flip rm; do
		"$harm" "$(segment t 1001)"
		stops_at_middle 65 t --archive none
		run -0 --separate-stderr sc-catchup t --reverse --payload
		equal "$output" "$(seq 3000 -1 1)"
		equal "$(grep -c 'reading these rows from the archive' <<<"$stderr")" 1
	done
	for harm in flip rm; do
		"$harm" "$(segment A/t 1001)"
		stops_at_middle 65 A/t
		stops_at_middle 65 t
	done
}

@test "an accepted loss is reported, also at the start of a log" {
	three
	rm "$(segment t 1001)"
	run sc-log reindex t
	stops_at_middle 65 t --archive none
	rm "$(segment t 1)"
	run sc-log reindex t
	run -65 --separate-stderr sc-catchup t --archive none --reverse --payload
	equal "$output" "$(seq 3000 -1 2001)"
}

@test "rows that were trimmed before they were archived are reported" {
	add 1 1000
	seq 1001 3000 | sc-log append -q t
	sc-log trim t --before 2001 --drop-unarchived
	stops_at_middle 79 t
}

@test "a damaged block of a journal is reported" {
	for first in 1 1001 2001; do
		seq "$first" $((first + 999)) >rows
		sc-log append -q --create t <rows
	done
	local journal
	journal=$(grep -rlF '[1500,1500]' t)
	flip "$journal" "$(grep -abo '1500,1500' "$journal" | cut -d : -f 1)"
	stops_at_middle 65 t
}

@test "a failing filter and --contiguous stop at the newest fault, and only if it is reached" {
	printf '%s\n' '[1,"a"]' '[2,{"n":1}]' '[3,"b"]' '[4,{"n":1}]' '[8,{"n":1}]' | sc-log append -q --create --mirror --sparse t
	run -65 --separate-stderr sc-catchup t --reverse --where .n
	[[ $output == $'[8,{"n":1}]\n[4,{"n":1}]' && $stderr == *'from 5 to 7'*"row '3'"* ]]
	sc-catchup t --reverse --where .n --count 2
	run -79 --separate-stderr sc-catchup t --reverse --contiguous
	[[ $output == '[8,{"n":1}]' && $stderr == *'from 5 to 7'* ]]
	sc-catchup t --reverse --contiguous --count 1
}

@test "a search reads only recent segments, and no archive while the log has matches" {
	use_s3
	three
	add 3001 4000 --keep-rows 1
	: >s3.log
	equal "$(sc-catchup t --reverse --where '. < 3500' --count 1)" '[3499,3499]'
	[[ ! -s s3.log ]]
	equal "$(sc-catchup "$archive/t" --reverse --where '. < 2900' --count 1)" '[2899,2899]'
	grep -F "$(segment "$objects" 2001 | xargs basename)" s3.log
	run -1 grep -E '^GetObject .*/sealed/0*(1|1001)-' s3.log
}

@test "a search tests little more than the rows since its oldest match" {
	seq -f '{"n":%g,"pad":"'"$(printf %0300d 0)"'"}' 50000 | sc-log append -q --create t
	run -0 --separate-stderr sc-catchup t --reverse --where '.n == 30000' --count 1 -v
	[[ $stderr =~ tested\ ([0-9]+)\ rows ]]
	((BASH_REMATCH[1] > 20000 && BASH_REMATCH[1] < 28000))
}

@test "memory stays bounded when the older rows are far larger than the newer ones" {
	if is_sanitized; then skip 'the sanitizer keeps freed memory'; fi
	seq -f '"%050000g"' 2000 | sc-log append -q --create t
	seq 100000 | sc-log append -q t
	equal "$(/usr/bin/time -f %M -o peak_kb sc-catchup t --reverse | wc -l)" 102000
	(($(<peak_kb) < 64000))
}

@test "an empty log prints nothing, and what needs ascending order is refused" {
	sc-log create t
	run -0 sc-catchup t --reverse
	[[ -z $output ]]
	run -79 sc-catchup t --reverse --from 5
	for option in --cursor=c --start=1 --exec=cat --name=n --ack-fd=0 --unique=. --latest=. --speed=1x --time-from=. --verify t; do
		run -64 sc-catchup t --reverse "$option"
		[[ $output == *--reverse* && $output == *"${option%=*}"* ]]
	done
	[[ ! -e c ]]
}
