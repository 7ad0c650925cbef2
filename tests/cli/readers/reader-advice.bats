#!/usr/bin/env bats
# One table of situations. Every reader meets each of them with and without -q and a terminal, and must print the same
# rows and the same advice. The other cases follow that advice.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../../lib/common

# Every log has one row a day from 2020-01-01 on. The first two rows of "aged" are only in its archive.
setup() {
	sc_setup
	export TERM=dumb TZ=UTC
	mkdir A
	add prices 1 '{"p":101}' '{"ping":1}' '{"p":99}' '{"p":98,"q":"5"}'
	add aged 1 1 2
	sc-seal -q aged --force
	add aged 3 3
	sc-seal -q aged --force --archive A --keep-rows 1
	serve server --no-replay-archive prices aged
}

teardown() { sc_teardown; }

add() { # LOG DAY MESSAGE...
	local day=$2 message

	for message in "${@:3}"; do
		echo "[null,\"2020-01-0$((day++)) UTC\",$message]"
	done | sc-log append -q --create --mirror "$1"
}

# Each line is: readers; log; options; status and offsets; when the message appears; a pattern for it.
# "ranged" is all but tail, which has no such options. "loud" is without -q, and "terminal" is loud at a terminal.
# "range" is loud for sc-catchup, and terminal for the others.
situations() {
	cat <<-'END'
		all;prices;--last 2;0 3 4;never;
		all;aged;--last 1;0 3;never;
		read tail;aged;--last 2;0 2 3;never;
		catchup;aged;--last 2;0 3;never;
		sub;aged;--last 2;0 3;loud;--catch-up
		read;aged;--since 2020-01-02;0 2 3;never;
		catchup sub;aged;--since 2020-01-02;79;always;use --since 2020-01-02T00:00:00.000001Z
		catchup sub;aged;--since 2020-01-02 --from earliest;0 3;never;
		ranged;aged;--since '2020-01-02 00:00:01';0 3;never;
		ranged;prices;--from 1 -w '.p < 100';0 2 3 4;loud;missing or mistyped*tonumber[?]
		ranged;prices;--from 1 -w '(.p | tonumber?) < 100';0 3 4;never;
		ranged;prices;--from 1 -w '.q > 100';0;never;
		tail;prices;-n +1 -w '.p < 100';0 2 3 4;loud;missing or mistyped*tonumber[?]
		tail;prices;-n +1 -w '(.p | tonumber?) < 100';0 3 4;never;
		tail;prices;-n +1 -w '.q > 100';0;never;
		catchup sub;prices;--last 4 --unique '.p < 100' --unique-within 9d;0 1 2;loud;missing or mistyped
		catchup sub;prices;--last 4 --latest '.p < 100';0 1 4;loud;missing or mistyped
		ranged;prices;-w '.p = 1';78;always;has an assignment
		tail;prices;-n +1 -w '.p = 1';78;always;has an assignment
		read tail catchup;prices;--last 1 -w '.p == 101';0 1;never;
		read catchup;prices;--last 2 --to 3;0 2 3;never;
		read catchup;prices;--last 2 --until 2020-01-04;0 2 3;never;
		read tail catchup;prices;--last 1 -w '.p == 0';0;never;
		sub;prices;--last 1 -w '.p == 101';64;always;--where keeps*sc-catchup
		ranged;prices;--since '2020-01-03 14:30' --until 14:35;0 4;terminal;means today*2020-01-03T14:30:00Z to *T14:35:00Z
		ranged;prices;--since 2020-01-04 --until 5m;0 4;terminal;counts from now
		ranged;prices;--since 2020-01-04 --until today;0 4;never;
		ranged;prices;--since 2020-01-04 --until now;0 4;never;
		ranged;prices;--since 2021-01-01;0;range;no rows in that range
		ranged;prices;--cursor c --last 1;0 2 3 4;loud;the cursor overrides --last: resuming at offset 2
		read;aged;--cursor c;0 2 3;never;
		catchup sub;aged;--cursor c;79;always;@(--archive|--catch-up)
		read;aged;--from earliest;0 1 2 3;never;
		sub;aged;--from earliest;0 3;loud;--catch-up
		sub;aged;--until 2020-01-04;0 3;always;--catch-up
		sub;aged;--from 2;79;always;--catch-up
		tail;aged;;0 3;loud;offsets 1 to 2 are only in the archive*-n 10
		ranged;prices;--to 2;0 1 2;never;
		sub;prices;;0 1 2 3 4;never;
		tail;aged;-n 10;0 1 2 3;never;
		tail;aged;-n +2;0 2 3;never;
		tail;aged;-n +1 --archive none;0 3;never;
	END
}

# check_situation COMMAND RESULT WHEN PATTERN MODE. Standard error is a terminal in the modes that say so.
check_situation() {
	local command="$1 >rows" status=0 result messages

	[[ $5 != quiet* ]] || command+=' -q'
	echo 1 >c
	if [[ $5 == *terminal ]]; then
		SHELL=/bin/sh script -qec "$command" /dev/null </dev/null >said || status=$?
	else
		eval "$command" </dev/null 2>said || status=$?
	fi
	result=$status
	while IFS='[,' read -r _ offset _; do result+=" $offset"; done <rows
	mapfile -t messages < <(grep -v 'notice: connected' said)
	case $3:$5 in
	always:* | loud:loud* | terminal:loud-terminal) [[ $result == "$2" && ${#messages[@]} -eq 1 && ${messages[0]} == *$4* ]] ;;
	*) [[ $result == "$2" && ${#messages[@]} -eq 0 ]] ;;
	esac || echo "$command ($5): result '$result', messages: ${messages[*]}"
}

# check_reader NAME COMMAND: the log's name is appended to COMMAND.
check_reader() {
	local readers log options result when pattern mode

	situations | while IFS=';' read -r readers log options result when pattern; do
		[[ $readers == all || ${readers/ranged/read catchup sub} == *$1* ]] || continue
		trap - DEBUG # bats' tracing would cost more than the readers
		[[ $1 != catchup ]] || when=${when/range/loud}
		rm -f c c.*
		for mode in loud quiet loud-terminal quiet-terminal; do
			check_situation "$2$log $options" "$result" "${when/range/terminal}" "$pattern" "$mode"
		done
	done >failures
	cat failures
	[[ ! -s failures ]]
}

@test "the table holds for sc-log read" { check_reader read 'sc-log read '; }
# bats test_tags=release
@test "the table holds for sc-log tail" { check_reader tail 'sc-log tail '; }
# bats test_tags=release
@test "the table holds for sc-catchup" { check_reader catchup 'sc-catchup --archive none '; }
@test "the table holds for sc-sub" { check_reader sub "sc-sub --until-end $url/"; }

@test "the archive has the removed rows" {
	for start in --last=2 --since=2020-01-02 --from=2 --cursor=c; do
		echo 1 >c
		[[ "$(sc-log read aged "$start" 2>&1)" == $'[2,2]\n[3,3]' ]]
		echo 1 >c
		[[ "$(sc-sub -q "$url/aged" "$start" --until-end --catch-up --archive A 2>&1)" == $'[2,2]\n[3,3]' ]]
	done
}

@test "sc-sql's ranges get the same advice" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	run -79 sc-sql -q aged --archive none --since 2020-01-02 'FROM log'
	[[ $output == *'--from earliest'* ]]
	run -0 script -qec "sc-sql prices --since 'yesterday 14:30' --until 14:35 'FROM log'" /dev/null </dev/null
	[[ $output == *'means today'*'no rows in that range'* ]]
}

@test "an archive's expired rows are reported only if they are in the range" {
	add aged 4 4
	sc-seal -q aged --force --archive A --keep-rows 1
	add aged 5 5
	sc-seal -q aged --force --archive A --keep-rows 1 --keep-archive "$(($(date +%s) - $(date -d '2020-01-03 12:00' +%s)))s"
	direct=$url
	serve replayer --replay-archive aged
	for reader in 'sc-catchup aged' 'sc-catchup A/aged' 'sc-log read aged --archive A' "sc-sub --until-end $url/aged" \
		"sc-sub --until-end --catch-up --archive A $direct/aged"; do
		[[ $($reader -q --since '2020-01-03 00:00:01' 2>&1) == $'[4,4]\n[5,5]' ]]
		[[ $($reader -q --since 2020-01-03 2>&1) == *'none from before 2020-01-03T00:00:00.000001Z'* ]]
	done
}

@test "a trim inside a journal records the age of its rows, and a backup keeps that" {
	sc-log trim prices --before 3
	sc-log backup prices copy
	for log in prices copy; do
		[[ -z $(sc-log read -q $log --since '2020-01-02 00:00:01' 2>&1 >/dev/null) ]]
		[[ $(sc-log read -q $log --since 2020-01-02 2>&1) == *'none from before 2020-01-02T00:00:00.000001Z'* ]]
	done
}

@test "after a trim of shipped rows, readers report that the archive has them" {
	seq 5 | sc-log append -q --create shipped
	mkdir pieces
	sc-seal -q shipped --archive pieces --ship
	for before in 3 4; do
		sc-log trim -q shipped --before $before
		[[ $(sc-log info shipped) == *"offsets 1 to $((before - 1)) are only in the archive"* ]]
	done
	run -0 sc-log tail shipped
	[[ $output =~ 'offsets 1 to 3 are only in the archive'.*' add -n '([0-9]+) ]]
	[[ $(sc-log tail shipped -n "${BASH_REMATCH[1]}" | jq '.[1]') == "$(seq 5)" ]]
	cp shipped/archive.json trimmed.json
	sc-seal -q shipped --archive pieces --ship
	[[ $(jq -c .pieces trimmed.json) == "$(jq -c .pieces shipped/archive.json)" ]]
}

@test "a first start that left no journal is not taken for a lost log.json" {
	mkdir -p full/journal
	for command in 'sc-log check' 'sc-log read' 'sc-log info' sc-seal; do
		run $command full
		[[ $status -ne 0 && $output == *'create it with: sc-log create '?("$PWD/")full* && $output != *restore* ]]
	done
	sc-log create full
	sc-log append -q full <<<1
	sc-log check full

	mv full/log.json full/log.copy.json .
	find full -mindepth 1 -maxdepth 1 ! -name journal -exec rm -r {} +
	run -66 sc-log read full
	[[ $output == *'restore its log.json'* ]]
	mv log.json full
	[[ $(sc-log read full) == '[1,1]' ]]
}

@test "a trim that records its shipped rows makes no sc-seal fail" {
	seq 200 | sc-log append -q --create u
	mkdir ar
	sc-seal -q u --archive ar --ship
	# shellcheck disable=SC2016 # its own shell expands it
	start trims bash -c 'for n in {2..100}; do sc-log trim -q u --before "$n"; done; touch trimmed'
	bash -ec 'until [[ -e trimmed ]]; do sc-seal -q u --archive ar --ship; done'
}
