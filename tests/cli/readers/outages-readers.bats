#!/usr/bin/env bats
# --outages: every reader gives each outage before its row, in the output and to a command.
# A cursor passes no outage that was not delivered.
# shellcheck disable=SC2154,SC2016 # bats and the library set the variables; the commands are expanded by their own shell

load ../../lib/common

EPOCH=1700000000
ALL='1 2 disconnect@3 3 4 5 gap@6 start@6 6 7 8 9'

record() { # ARGUMENTS...: each for outage_line(kind, began, ended, next_offset, ...)
	PYTHONPATH=$SC_TESTS/books python3 -B -c 'import sys, recorders
for arguments in sys.argv[1:]:
    sys.stdout.buffer.write(eval(f"recorders.outage_line({arguments})"))' "$@" >>t/outages.jsonl
}

# Row N is appended at second 10 N.
setup() {
	sc_setup
	for n in {1..9}; do echo "[$n,$((EPOCH + 10 * n))000000,$n]"; done | sc-log append -q --create --mirror t
	record '"start", 0, 9, 1' '"disconnect", 21, 29, 3' '"start", 52, 59, 6' '"gap", 51, 59, 6, key="BTC"' \
		'"disconnect", 71, 79, 8, resumed=True' '"disconnect", 71, 79, 8, last_offset=8, resumed=True, confirmed=True'
	serve server t
}
teardown() { sc_teardown; }

brief() { sed -E 's/^\[([0-9]+),.*/\1/; s/.*"kind":"(\w+)".*"next_offset":([0-9]+).*/\1@\2/' "$@" | xargs; }
shows() { [[ $(brief "$2") == "$1" ]]; }
gives() { # BRIEF COMMAND...
	"${@:2}" --outages >out
	echo "${*:2}: $(brief out)"
	shows "$1" out
}
sub() { sc-sub "$url/t" --until-end "$@"; }
read_log() { sc-log read t "$@"; }
catchup() { sc-catchup t "$@"; }
all_give() { for reader in read_log catchup sub; do gives "$1" "$reader" "${@:2}"; done; }

@test "the four readers give the same lines from every tier, also if no row matches" {
	agree() { # BRIEF OPTION...
		gives "$1" catchup "${@:2}"
		prints out read_log "${archive[@]}" --outages "${@:2}"
		prints out sc-log tail t -n +1 "${archive[@]}" --outages "${@:2}"
		prints out sub --from 1 --catch-up --outages "${@:2}"
		[[ ! -d A/t ]] || prints out sc-catchup A/t --outages "${@:2}"
	}
	mkdir A
	archive=()
	for step in true 'sc-seal t --force --archive A' 'sc-log trim t --before '{3,5,6,10}; do
		$step
		serve server --no-replay-archive t
		[[ ! -d A/t ]] || archive=(--archive A)
		agree "$ALL"
		agree 'disconnect@3 gap@6 start@6' --where '. < 0'
	done
	[[ $(head -n 1 out) == '{"sc_outage":{"kind":"disconnect","began":"2023-11-14T22:13:41.000000Z","ended":"2023-11-14T22:13:49.000000Z","next_offset":3}}' ]]
}

# bats test_tags=release
@test "outages fall between the rows of one large commit" {
	seq 10 50000 | sc-log append -q t
	record '"gap", 91, 92, '{10,11,999,1000,25001,50000}
	read_log --outages --where true >expected
	[[ $(grep -A 1 ':25001}' expected | brief) == 'gap@25001 25001' ]]
	for step in true 'sc-seal t --force'; do
		$step
		prints expected read_log --outages
		prints expected sub --from 1 --outages
	done
}

@test "consecutive ranges give each outage, and --count counts only rows" {
	all_give '1 2' --to 2
	all_give 'disconnect@3 3 4 5' --from 3 --count 3
	all_give 'gap@6 start@6 6 7 8 9' --last 4
	all_give '7 8 9' --from 7 --unique .
	all_give '1 2 disconnect@3' --until "@$((EPOCH + 25))"
	all_give 'disconnect@3' --since "@$((EPOCH + 25))" --until "@$((EPOCH + 26))"
	all_give 'disconnect@3 3 4' --since "@$((EPOCH + 26))" --until "@$((EPOCH + 45))"
	gives "$ALL" catchup --speed 1000x
	gives '1 2 disconnect@3 3 4 5 gap@6 start@6' sub --speed 1000x --until "@$((EPOCH + 55))"
}

@test "a command runs for each outage, between batches and without input" {
	script='echo "${SC_OUTAGE:-rows}$(tr -d "\n")${SC_OFFSET:+/}"'
	SC_OUTAGE=inherited all_give 'rows1/ rows2/ disconnect@3 rows3/' --from 1 --to 3 --payload --exec "$script"
	gives 'rows12/ disconnect@3 rows345/ gap@6 start@6 rows6789/' read_log --payload --exec-rows 10 --exec "$script"
}

@test "a failed outage is retried, is not set aside, and holds the cursor although no later row matches" {
	for reader in read_log sub; do
		rm -f c runs
		job=("$reader" --cursor c --start earliest --where '. < 3')
		run -1 "${job[@]}" --outages --exec 'echo >>runs; read -r row' --exec-retries 1 --exec-skip skipped
		[[ $output == *'never set aside'*SC_OUTAGE* && $(wc -l <runs) == 4 && $(<c) == 2 && ! -s skipped ]]
		gives 'disconnect@3 gap@6 start@6' "${job[@]}" --exec 'echo "$SC_OUTAGE"'
		gives '' "${job[@]}"
	done
}

@test "an outage needs no acknowledgement, but must be read" {
	mkfifo acks
	job() { read_log --cursor c --outages --where '. == 2' --ack-fd 4 4<acks; }
	job | { read -r && echo 2; } >acks
	[[ $(<c) == 2 ]]
	job | cat 5>acks >out
	shows 'disconnect@3 gap@6 start@6' out
	[[ $(<c) == 9 ]]
}

@test "followers get new outages and revisions, and none twice when the record is replaced" {
	start local sc-log read t --follow --from 9 --outages
	start remote sc-sub "$url/t" --from 9 --outages
	both_show() { wait_for shows "$1" local.out && wait_for shows "$1" remote.out; }
	both_show 9
	record '"disconnect", 91, 95, 10'
	echo 10 | sc-log append -q t
	both_show '9 disconnect@10 10'
	record '"disconnect", 91, 99, 10, last_offset=10, revised_offset=11'
	both_show '9 disconnect@10 10 disconnect@10'
	sed -i 1d t/outages.jsonl
	echo 11 | sc-log append -q t
	both_show '9 disconnect@10 10 disconnect@10 11'
	same local.out remote.out
}

@test "after a --since in the future, a filter in the URL hides no outage" {
	since=$((EPOCHSECONDS + 600))
	second=$((since - EPOCH))
	job=(--since "@$since" --until "@$((since + 25))" --outages -v)
	start one sc-sub "$url/t?where=%7B%22a%22:1%7D" "${job[@]}"
	start none sc-sub "$url/t?where=%7B%22b%22:1%7D" "${job[@]}"
	for name in one none; do wait_for grep -q connected $name.err; done
	record '"gap", 91, 92, 10' "'start', $((second + 1)), $((second + 2)), 11"
	printf '[%s,%s000000,%s]\n' 10 $((since - 10)) '{}' 11 $((since + 10)) '{}' \
		12 $((since + 20)) '{"a":1}' 13 $((since + 30)) '{"a":1,"b":1}' | sc-log append -q --mirror t
	wait_for shows 'start@11 12' one.out
	wait_for shows start@11 none.out
}

@test "a reader that was stopped during a revision gets it, but an idle job does not get it in every run" {
	record '"start", 52, 95, 6, last_offset=6, revised_offset=10'
	all_give '7 8 start@6 9' --from 7
	all_give 'start@6' --from 10
	echo 9 >c
	all_give '' --cursor c
	seq 10 11 | sc-log append -q t
	gives 'start@6 10 11' sub --cursor c
	all_give '11' --from 11
}

@test "without the option, followers warn as they pass an outage, and sc-sub counts as sc-catchup does" {
	start local sc-log read t --follow --contiguous
	start remote sc-sub "$url/t" --from 1 -v
	for name in local remote; do
		wait_for shows "$(seq -s ' ' 9)" "$name.out"
		[[ $(grep -c 'recorded an outage before offset [36], from 2023' "$name.err") == 2 ]]
	done
	for reader in catchup sub; do
		run -0 --separate-stderr "$reader" --from 1 --contiguous
		[[ ${#lines[@]} == 9 && ${#stderr_lines[@]} == 1 && $stderr == *'recorded 1 gap and 2 outages in this range'* ]]
	done
	run -0 --separate-stderr sub --from 1 --outages --events 6 6>events
	[[ -z $stderr && $(grep '"outage"' events | brief) == 'disconnect@3 gap@6 start@6' ]]
	jq -se 'last.messages == 10' events
}

@test "a missing record is reported once, and a damaged one despite -q" {
	sed -i '2s/disconnect/disconneck/' t/outages.jsonl
	for reader in read_log sub; do
		run -0 --separate-stderr "$reader" -q --from 1 --outages
		[[ ${#lines[@]} == 11 && $stderr == *'damaged lines'* ]]
	done
	rm t/outages.jsonl
	for reader in read_log sub; do
		run -0 --separate-stderr "$reader" --from 1 --outages
		[[ ${#lines[@]} == 9 && ${#stderr_lines[@]} == 1 && $stderr == *'no record of outages'* ]]
	done
}

@test "an unreadable record stops only a reader with --outages, before its cursor moves" {
	mkdir A
	sc-seal t --force --archive A
	for record in t/outages.jsonl A/t/outages.jsonl; do
		[[ $record == t/* ]] || sc-log trim t --before 10
		serve server --no-replay-archive t
		mv $record saved
		ln -s outages.jsonl $record
		run -0 --separate-stderr sub --catch-up --from 1 --contiguous
		[[ ${#lines[@]} == 9 && $stderr == *'cannot read'*outages.jsonl* ]]
		echo 0 >c
		run -74 sub --catch-up --cursor c --outages
		[[ $record == A/* || $(sc-log info t 2>&1) == *'symbolic links'* ]]
		mv saved $record
		gives "$ALL" sub --catch-up --cursor c
	done
}

@test "a server that cannot read the record is left for one that can" {
	good=$url
	mkdir other
	cp -r t other
	ln -sf outages.jsonl other/t/outages.jsonl
	serve second other/t
	gives "$ALL" sub "$good/t" --from 1
}

@test "options that would hide an outage's place are refused" {
	for command in {read_log,catchup,sub}' --'{payload,latest=.} 'catchup --'{reverse,verify} 'sc-log tail t -p'; do
		# shellcheck disable=SC2086
		run -64 $command --outages
		[[ $output == *--outages* ]]
	done
}

# Row N of u is appended at second 10 N + 5, so rows 2 and 5 lie in the outages of t.
add_second_log() {
	for n in {1..6}; do echo "[$n,$((EPOCH + 10 * n + 5))000000,$n]"; done | sc-log append -q --create --mirror u
	mv t/outages.jsonl saved
	record '"disconnect", 36, 44, 4'
	mv t/outages.jsonl u/
	mv saved t/outages.jsonl
}

merged() { "$@" --outages | jq -r 'if type == "array" then "\(.[0])\(.[1])" else .sc_outage | "\(.log):\(.kind)" end' | xargs; }

@test "in a merge, each outage has its log's name, and precedes the other log's rows during it" {
	local all='t1 u1 t2 t:disconnect u2 t3 u3 u:disconnect t4 u4 t5 t:gap t:start u5 t6 u6 t7 t8 t9'

	add_second_log
	for reader in 'sc-log read' sc-catchup 'sc-catchup --contiguous --times' 'sc-catchup --unique null'; do
		# shellcheck disable=SC2086
		[[ $(merged $reader t u) == "$all" ]]
	done
	[[ $(merged sc-catchup t u --count 3) == 't1 u1 t2' ]]
	[[ $(merged sc-catchup t u --where '. == 2') == 't2 t:disconnect t:gap t:start u2 u:disconnect' ]]
	[[ $(merged sc-catchup t --names --to 3) == 't1 t2 t:disconnect t3' ]]
	run -0 sc-catchup t u --outages --payload --exec 'printf %s "$SC_OUTAGE" | jq -r .log'
	[[ $(xargs <<<"$output") == 't u t t' ]]
}

# bats test_tags=release
@test "a merge that ends inside an outage gives it, whichever operand its log is" {
	add_second_log
	[[ $(merged sc-catchup t u --until $((EPOCH + 26))) == 't1 u1 t2 t:disconnect u2' ]]
	[[ $(merged sc-catchup u t --until $((EPOCH + 26))) == 't1 u1 t2 t:disconnect u2' ]]
}

# bats test_tags=release
@test "a follower of several logs gives their new outages, and names a log that has no record" {
	sc-log create u
	start follower sc-log read -f u t --since $((EPOCH + 90)) --outages
	wait_for lines follower.out 1
	record '"disconnect", 91, 99, 10'
	echo 10 | sc-log append -q t
	wait_for lines follower.out 3
	[[ $(sed -n 2p follower.out | jq -c '.sc_outage | [.log, .next_offset]') == '["t",10]' ]]
	has follower.err 'u: the log has no record of outages'
}

@test "sc-pub explains that it cannot publish an outage" {
	echo '{"sc_outage":{"kind":"gap"}}' >in
	sc-log create published
	serve server --publish published
	run -64 sc-pub "$url/published" <in
	[[ $output == *"a line of --outages; omit the reader's --outages"* ]]
	run -65 sc-pub --pairs "$url/published" <in
	[[ $output == *"omit the reader's --outages"* ]]
}

@test "a reader warns once of a damaged record" {
	seq 5 | sc-log append -q --create junk
	echo junk >junk/outages.jsonl
	for option in --follow --outages --count=1; do
		run -0 --separate-stderr sc-log read junk "$option" --to 1 --contiguous
		[[ $output == '[1,1]' && $stderr == *'damaged lines'*'--scrub 0'*'sc-log check'* && $stderr != *$'\n'* ]]
	done
	run sc-seal junk --scrub 0 # there is no other copy
	run sc-log check junk
	[[ $output == *outages.jsonl* ]]
}
