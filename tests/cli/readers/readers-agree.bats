#!/usr/bin/env bats
# Readers of the same data agree on its rows, and on whether any are lost.
#
# Each case builds a log of four batches, with a gap or a deleted file before, at or after the boundary below which only
# the archive has rows. Every reader then starts at each offset of interest and is compared with what the case declares.
# shellcheck disable=SC2030,SC2031,SC2154 # common.bash sets url, port and pid; each run sets output

load ../../lib/common

setup() {
	sc_setup
	mkdir archive
	sc-log create t
	: >all
	starts=(earliest)
	archived=4      # the number of batches that are archived
	floor=1         # the log has given up the offsets below this one
	history_floor=1 # and the archive below this one
	replica_floor=1 # a new replica lacks the rows below, which were shipped but never sealed
	log_lost=()     # first and last offset of the rows that are missing from the log
	history_lost=() # the same for rows that are in neither the log nor the archive
}

teardown() { sc_teardown; }

# batch FIRST [--ship]: three rows from that offset on, sealed or shipped. Each message is the row's offset.
batch() {
	local archive=(--archive archive)

	((${#firsts[@]} < archived)) || archive=(--archive none)
	seq "$1" $(($1 + 2)) | sed 's/.*/[&,&]/' | tee -a all | sc-log append -q --mirror t 2>/dev/null
	sc-seal -q t "${archive[@]}" --age none "${2:---force}"
	firsts+=("$1")
	starts+=("$1")
}

# build GAP [--ship]: four batches. GAP is none, leading, or that of a mirror or a restore after the second batch.
build() {
	local first=1 third=7

	[[ $1 != leading ]] || first=100 third=106
	batch "$first" "${@:2}"
	batch $((first + 3)) "${@:2}"
	case $1 in
	leading) starts+=(1 50) ;;
	mirror) third=100 starts+=(7 50) ;;
	restore)
		rm -r t
		sc-log restore -q t --archive archive >/dev/null 2>&1
		third=$(sc-log info --json t | jq .next) starts+=(7 50)
		;;
	esac
	batch "$third" "${@:2}"
	batch $((third + 3)) "${@:2}"
}

# expire N: retention deletes the first N segments from the log.
expire() {
	sc-seal -q t --archive archive --keep-rows $((12 - 3 * $1))
	floor=$((firsts[$1 - 1] + 3))
}

trim() { # BEFORE [OPTION]
	sc-log trim -q t --before "$@"
	floor=$1
}

# delete DIRECTORY N: the file that ends with batch N.
delete() {
	rm "$1"/*-"$(printf %020d $((firsts[$2 - 1] + 2)))".*
}

# The readers print the rows from offset $1 on, which may be "earliest".
log_read() { sc-log read --archive none t --from "$1"; }
sub() { sc-sub "$plain/t" --from "$1" --until-end --retry 0; }
streams() {
	local offset=-1

	[[ $1 == earliest ]] || printf -v offset %016d_%016d 0 $(($1 - 1))
	while [[ $(curl -s -o page -D headers -w '%{http_code}' "$durable/v1/stream/t?offset=$offset") == 200 ]]; do
		grep -o '[0-9]\+' page | sed 's/.*/[&,&]/'
		grep -qi '^stream-up-to-date' headers && return
		offset=$(grep -i '^stream-next-offset' headers | grep -o '[0-9_]\+')
	done
	# sc-seal can repair a hole in the log if the archive has lost nothing.
	if [[ ${#log_lost[@]} -gt 0 && ${#history_lost[@]} -eq 0 ]] && ((${1/earliest/$floor} >= floor)); then
		has headers ' 503 ' && return 65
	else
		has headers ' 410 ' && return 79
	fi
}
log_read_archive() { sc-log read t --archive archive --from "$1"; }
catchup() { sc-catchup t --from "$1"; }
sub_catch_up() { sc-sub "$plain/t" --from "$1" --until-end --catch-up; }
sub_replay() { sc-sub "$replaying/t" --from "$1" --until-end --retry 0; }
sql() {
	sc-sql t --from "$1" --format csv 'SELECT litelink_offset, msg FROM log ORDER BY 1' >result || return
	sed '1d; s/.*/[&]/' result
}

replays() { sc-sub "$url/t" --from 1 --until-end --retry 0 | cmp - "$1"; } # FILE

descriptors() { find "/proc/$pid/fd" -mindepth 1 | wc -l; }
descriptors_below() { (($(descriptors) < $1)); }

# between FIRST END: the rows that were appended from offset FIRST up to END.
between() { awk -F '[[,]' -v first="$1" -v end="$2" '$2 >= first && $2 < end' all; }

# expect READER FROM FLOOR [FIRST LAST]: READER has the offsets from FLOOR on, except for the lost FIRST to LAST.
# A reader that meets a loss may stop early, but must not succeed or print a row after it.
expect() {
	local from=${2/earliest/$3} status=0 verdict=refused

	"$1" "$2" >got 2>err || status=$?
	if ((from < $3)); then
		: >want
	elif ((from <= ${5:-0})); then
		between "$from" "$4" | head -n "$(wc -l <got)" >want
	else
		verdict=complete
		between "$from" 1e18 >want
	fi
	[[ $verdict-$status == @(complete-0|refused-65|refused-79) ]] && cmp -s want got && return
	echo "$1 from $2: expected $verdict, got status $status and rows $(xargs <got): $(<err)" >>failures
}

# A new replica has all rows after the last one that is gone, and reports how many it lacks.
check_replica() {
	local store=file://$PWD/bucket first=$((${history_lost[1]:-0} + 1)) lacking

	first=$((first > history_floor ? first : history_floor))
	first=$((first > replica_floor ? first : replica_floor))
	lacking=$(between 1 "$first" | wc -l)
	mkdir bucket
	sc-log attach -q --store "$store" t
	sc-log replicate --once --store "$store" new/t 2>err
	same <(between "$first" 1e18) <(sc-log read --archive none new/t 2>/dev/null)
	[[ $(grep -o 'without the [0-9]*' err || echo 'without the 0') == "without the $lacking" ]]
}

readers_agree() {
	local from reader history_readers=(log_read_archive catchup sub_catch_up sub_replay)

	[[ ! -f ${SC_DUCKDB:-} ]] || history_readers+=(sql)
	serve plain t --no-replay-archive
	plain=$url
	serve replaying t --replay-archive
	replaying=$url
	ready durable sc-streams --listen 127.0.0.1:0 --log t=t streams
	durable=http://127.0.0.1:$port
	: >failures
	for from in "${starts[@]}"; do
		for reader in log_read streams; do
			expect "$reader" "$from" "$floor" "${log_lost[@]}"
		done
		expect sub "$from" "$floor" "${history_lost[@]}" # the archive fills the log's holes
		for reader in "${history_readers[@]}"; do
			expect "$reader" "$from" "$history_floor" "${history_lost[@]}"
		done
	done
	cat failures
	[[ ! -s failures ]]
	[[ ! -f ${SC_SLATEDB:-} || ${#log_lost[@]} -gt 0 ]] || check_replica # only an intact log can be attached
}

@test "no gap" {
	build none
	expire 2
	readers_agree
}

# bats test_tags=release
@test "a mirror's gap before the boundary" {
	build mirror
	expire 3
	readers_agree
}

@test "a mirror's gap at the boundary" {
	build mirror
	expire 2
	readers_agree
}

# bats test_tags=release
@test "a mirror's gap at the boundary and at the archive's end" {
	archived=2
	build mirror
	trim 7
	readers_agree
}

# bats test_tags=release
@test "a mirror's gap after the boundary" {
	build mirror
	expire 1
	readers_agree
}

# bats test_tags=release
@test "a mirror's gap before its first row" {
	build leading
	expire 2
	readers_agree
}

# bats test_tags=release
@test "a restore's gap before the boundary" {
	build restore
	expire 3
	readers_agree
}

# bats test_tags=release
@test "a restore's gap at the boundary" {
	build restore
	expire 2
	readers_agree
}

# bats test_tags=release
@test "a restore's gap at the boundary and at the archive's end" {
	archived=2
	build restore
	trim 7
	readers_agree
}

# bats test_tags=release
@test "a restore's gap after the boundary" {
	build restore
	expire 1
	readers_agree
}

# bats test_tags=release
@test "a trim into a gap" {
	build mirror
	trim 50
	readers_agree
}

# bats test_tags=release
@test "a trim into a gap at the archive's end" {
	archived=2
	build mirror
	trim 50
	readers_agree
}

# bats test_tags=release
@test "a trim to the end of a gap at the archive's end" {
	archived=2
	build mirror
	trim 100
	readers_agree
}

# bats test_tags=release
@test "a trim into a restore's gap at the archive's end" {
	archived=2
	build restore
	trim 50
	readers_agree
}

# bats test_tags=release
@test "a trim into a gap between pieces" {
	build mirror --ship
	trim 50
	replica_floor=50
	readers_agree
}

# bats test_tags=release
@test "a trim of unarchived rows before a gap" {
	archived=1
	build mirror
	trim 50 --drop-unarchived
	history_lost=(4 49)
	readers_agree
}

# bats test_tags=release
@test "a trim of unarchived rows after a gap" {
	archived=2
	build mirror
	trim 103 --drop-unarchived
	history_lost=(7 102)
	readers_agree
}

# displace: a restore elsewhere takes the archive over, and skips the offsets of the log's unarchived rows.
displace() { sc-log restore -q other/t --archive archive >/dev/null 2>&1; }

# bats test_tags=release
@test "a trim of unarchived rows at offsets that a restore elsewhere skips" {
	local archived_us selection

	archived=2
	build none
	displace
	trim 10 --drop-unarchived
	history_lost=(7 9)
	readers_agree
	archived_us=$(sc-catchup archive/t --times --last 1 | cut -d, -f2)
	for selection in --last=6 --since=@$((archived_us + 1)); do
		run -79 sc-catchup t "$selection"
		run -79 sc-sub "$plain/t" "$selection" --until-end --catch-up
		run -79 sc-sub "$replaying/t" "$selection" --until-end --retry 0
	done
}

# bats test_tags=release
@test "a local segment deleted at offsets that a restore elsewhere skips" {
	archived=2
	build none
	displace
	rm t/sealed/*-*0[369].*
	log_lost=(1 9) history_lost=(7 9)
	readers_agree
}

@test "--catch-up leaves an archive where it continues with the rows of a restore elsewhere" {
	archived=2
	build none
	displace
	echo 0 | sc-log append -q other/t
	sc-seal -q other/t --archive archive --ship
	trim 7 --drop-unarchived
	serve server --no-replay-archive t
	sc-sub "$url/t" --from 1 --until-end --catch-up >got
	cmp got all
	trim 10 --drop-unarchived
	run -79 --separate-stderr sc-sub "$url/t" --from 1 --until-end --catch-up --catch-up-rounds 1
	[[ $output == "$(between 1 7)" && $stderr == *'offset 7 to 9'*'--from 10'* ]]
	sc-sub "$url/t" --from 10 --until-end --catch-up >got
	same got <(between 10 13)
	run -79 --separate-stderr sc-sub "$url/t" --last 6 --until-end --catch-up --catch-up-rounds 1
	[[ $stderr == *'offset 7 to 9'*'--from 10'* ]]
}

@test "a restored log that was trimmed into its gap is read with --max-replay, and from a time in the gap" {
	local since

	archived=2
	build restore
	trim "${firsts[2]}"
	since=@$(($(sc-catchup archive/t --times --last 1 | cut -d, -f2) + 1))
	serve server --no-replay-archive t --max-replay 6
	sc-sub "$url/t" --from 1 --until-end --catch-up >got
	cmp got all
	serve replaying t --replay-archive --max-replay 6
	sc-sub "$url/t" --since "$since" --until-end --contiguous >got
	same got <(between 7 1e18)
}

# bats test_tags=release
@test "a replay ends if the log has no row after a restore's gap, and was trimmed into it" {
	batch 1
	rm -r t
	sc-log restore -q t --archive archive >/dev/null 2>&1
	trim 50
	serve server t --replay-archive
	timeout 60 sc-sub "$url/t" --from 1 --until-end >got
	cmp got all
}

@test "rows that have expired from the archive" {
	build none
	expire 2
	sc-seal -q t --archive archive --keep-archive $(($(cat archive/t/sealed/* | wc -c) - 1))B
	history_floor=4
	readers_agree
}

# bats test_tags=release
@test "an archived segment deleted before the boundary" {
	build none
	expire 3
	delete archive/t/sealed 2
	history_lost=(4 6)
	readers_agree
}

@test "an archived segment deleted at the boundary" {
	build none
	expire 2
	delete archive/t/sealed 2
	history_lost=(4 6)
	readers_agree
}

# bats test_tags=release
@test "an archived segment deleted at the boundary, before a gap" {
	build mirror
	expire 2
	delete archive/t/sealed 2
	history_lost=(4 6)
	readers_agree
}

# bats test_tags=release
@test "an archived segment deleted after the boundary and a gap" {
	build mirror
	expire 2
	delete archive/t/sealed 3
	readers_agree
}

# bats test_tags=release
@test "a local segment deleted at the boundary" {
	build none
	expire 1
	delete t/sealed 2
	log_lost=(4 6)
	readers_agree
}

# bats test_tags=release
@test "a local segment deleted after the boundary" {
	build mirror
	expire 1
	delete t/sealed 3
	log_lost=(7 102)
	readers_agree
}

# bats test_tags=release
@test "a local segment deleted before a reindex" {
	build none
	delete t/sealed 1
	run -1 sc-log reindex t
	log_lost=(1 3)
	readers_agree
}

# bats test_tags=release
@test "a local segment without a copy deleted after a gap" {
	archived=2
	build mirror
	trim 50
	delete t/sealed 3
	run -1 sc-log reindex t
	log_lost=(50 102) history_lost=(7 102)
	readers_agree
}

# bats test_tags=release
@test "every local segment deleted before a reindex" {
	build none
	expire 2
	rm t/sealed/*
	run -1 sc-log reindex t
	log_lost=(7 12)
	readers_agree
}

@test "both copies of a segment deleted" {
	build none
	expire 1
	delete t/sealed 3
	delete archive/t/sealed 3
	log_lost=(7 9) history_lost=(7 9)
	readers_agree
}

# bats test_tags=release
@test "a piece deleted before the boundary" {
	build none --ship
	trim 10
	delete archive/t/journal 2
	history_lost=(4 6)
	replica_floor=10
	readers_agree
}

# bats test_tags=release
@test "a piece deleted at the boundary" {
	build none --ship
	trim 7
	delete archive/t/journal 2
	history_lost=(4 6)
	readers_agree
}

# bats test_tags=release
@test "a piece deleted at the boundary and at the archive's end" {
	build none --ship
	trim 13
	delete archive/t/journal 4
	history_lost=(10 12)
	readers_agree
}

# bats test_tags=release
@test "a piece deleted after the boundary" {
	build none --ship
	trim 4
	delete archive/t/journal 2
	replica_floor=4
	readers_agree
}

# bats test_tags=release
@test "a cursor before a restore's gap gets a warning and the rows, whatever --max-replay makes of its offsets" {
	build restore
	expire 2
	serve server t --max-replay 6
	echo 6 >cursor
	run -0 --separate-stderr sc-sub "$url/t" --cursor cursor --until-end
	[[ $output == "$(between 7 1e18)" && $stderr == *" 7 to $((firsts[2] - 1))"* ]]
}

@test "--catch-up trusts the row count of a refusal only for the server's own archive" {
	archived=2
	build mirror
	trim 100
	serve server --no-replay-archive t
	run -0 curl -s -H 'Accept: text/event-stream' "http://127.0.0.1:$port/t?offset=7"
	[[ $output == *'"offset":7,"earliest":100,"archive":null,"removed":6}'* ]]
	run -0 --separate-stderr sc-sub "$url/t" --from 1 --until-end --catch-up --archive archive
	[[ $output == "$(<all)" && $stderr == *' 7 to 99'* ]]
	mkdir copies
	between 1 7 | sc-log append -q --create --mirror copy/t
	sc-seal -q copy/t --force --archive copies
	run -79 --separate-stderr sc-sub "$url/t" --from 1 --until-end --catch-up --archive copies
	[[ $output == "$(between 1 7)" && $stderr == *'accept the loss with --from 100' ]]
}

@test "a missing local segment is read from the archive with a warning, and fails a proof" {
	build none
	delete t/sealed 2
	run -0 --separate-stderr sc-catchup t
	[[ $output == "$(<all)" && $stderr == *'warning: '*'the segment is missing'* ]]
	run -65 sc-catchup t --verify
	run -65 sc-catchup t --verify --from 4
}

@test "a replay reads the log and archive that have replaced those of an earlier replay" {
	mkdir logs
	serve server --dir logs --replay-archive
	for first in 1 11; do
		wait_for rm -rf logs/t archive/t # the server may create a file there meanwhile
		seq "$first" $((first + 2)) | sc-log append -q --create next/t
		sc-seal -q next/t --force --archive archive --keep-local 1B
		sc-catchup next/t >want
		mv next/t logs/t
		wait_for replays want
	done
}

# bats test_tags=release
@test "replays of many logs leave a bounded number of descriptors open" {
	for name in {1..40}; do
		echo 1 | sc-log append -q --create "logs/$name"
		sc-seal -q "logs/$name" --force --archive archive --keep-local 1B
	done
	serve server --dir logs --replay-archive
	before=$(descriptors)
	for name in {1..40}; do
		[[ $(sc-sub "$url/$name" --from 1 --until-end) == '[1,1]' ]]
	done
	wait_for -t 30 descriptors_below $((before + 4 * 8 * 3 + 1)) # they all close after a minute
}

# filters_agree STATUS OUTPUT OPTION...: each reader that has the options prints these lines, and names the same row if it fails.
filters_agree() {
	local reader readers=('sc-log read t' 'sc-catchup t' 'sc-catchup archive/t' "sc-sub $url/t --from 1 --until-end")

	[[ $* == *--@(count|latest|unique)* ]] || readers+=('sc-log tail t -n +1')
	for reader in "${readers[@]}"; do
		# shellcheck disable=SC2086 # a command and its arguments
		run "-$1" --separate-stderr $reader "${@:3}"
		[[ ${output//$'\n'/ } == "$2" ]]
		[[ $1 != 65 || $stderr == *"on row '2'"* ]]
	done
}

@test "--filter gives the same lines and status in every reader" {
	sc-log append -q --mirror t <<-'END'
		[1,1700000001000000,{"k":"a", "d":[1,null,0.10]}]
		[2,1700000002000000,{"k":"b","d":"text"}]
		[3,1700000003000000,{"k":"b","d":[2,3]}]
		[4,1700000004000000,{"k":"a","d":[]}]
	END
	sc-seal -q t --archive archive --force
	serve server t
	filters_agree 0 '[1,[1,null,0.10]] [2,"text"] [3,[2,3]] [4,[]]' --filter .d
	filters_agree 0 '[1,{"k":"a", "d":[1,null,0.10]}] [4,{"k":"a","d":[]}]' --filter '.k == "a"'
	filters_agree 0 '"a" "b" "b" "a"' --filter .k --payload
	filters_agree 0 '[3,1700000003000000,2] [3,1700000003000000,3]' --filter '.d[]?' --where '.k == "b"' --times
	filters_agree 0 '' --filter empty
	filters_agree 0 '[1,"a"] [2,"b"]' --filter .k --unique .k
	filters_agree 0 '[1,1] [1,2]' --filter '1, 2' --count 1
	filters_agree 0 '[1,1] [1,2] [2,1] [2,2]' --filter '1, 2' --count 3
	filters_agree 0 '[3,2] [3,3]' --filter '.d[]' --latest .k # row 2 is never filtered, and row 4 replaces row 1
	filters_agree 65 '[1,3]' --filter '.d | length, (.[] | empty)'
	filters_agree 78 '' --filter '.d |'
}
