#!/usr/bin/env bats
# A reader prints the whole period that it was asked for, from the log or its archive, or refuses before the first row.
# shellcheck disable=SC2154 # common.bash sets url, and bats sets stderr

load ../../lib/common

# Row N of log t is from 2020-01-0N. Each pair of rows is a segment.
setup() {
	sc_setup
	mkdir ar
	for day in 1 3 5; do
		printf '[null,"2020-01-0%sT00:00:00Z",%s]\n' $day $day $((day + 1)) $((day + 1)) | sc-log append -q --create --mirror t
		sc-seal -q t --force
	done
}

teardown() { sc_teardown; }

day() { echo "2020-01-0$1T00:00:00Z"; }

# gives FIRST COMMAND...: it prints rows FIRST to 6, and no message.
gives() {
	run -0 --separate-stderr "${@:2}" --payload -q
	[[ $output == "$(seq "$1" 6)" && -z $stderr ]]
}

# refuses FIRST COMMAND...: the rows before FIRST are gone. Follows both ways out.
refuses() {
	run -79 --separate-stderr "${@:2}" --since "$(day $(($1 - 1)))"
	[[ -z $output && $stderr =~ use\ --since\ ([^,]+),\ or\ add\ --from\ earliest ]]
	[[ ${BASH_REMATCH[1]} == "2020-01-0$(($1 - 1))T00:00:00.000001Z" ]]
	gives "$@" --since "${BASH_REMATCH[1]}"
	gives "$@" --since "$(day 1)" --from earliest
	gives "$@" --last 9
}

@test "sc-log read and tail -n include the archived rows" {
	sc-seal -q t --archive ar --keep-rows 1
	gives 1 sc-log read t
	gives 2 sc-log read t --since "$(day 2)"
	gives 3 sc-log tail t -n 4
	gives 5 sc-log read t --archive none
	echo 2 >behind
	gives 3 sc-log read t --cursor behind
	gives 1 sc-log read t --cursor new --exec cat
	seq 2 | sc-log append -q --create u
	[[ $(sc-log read t u | wc -l) -eq 8 ]]
}

@test "without its archive, a read fails and names --archive none, and a plain tail works" {
	sc-seal -q t --archive ar --keep-rows 1
	mv ar away
	for reader in 'sc-log read t' 'sc-log tail t -n 3' 'sc-catchup t'; do
		read -ra words <<<"$reader"
		run -66 --separate-stderr "${words[@]}"
		[[ -z $output && $stderr == *'use --archive none' ]]
		gives 5 "${words[@]}" --archive none
	done
	echo 7 | sc-log append -q --create u
	run -66 sc-catchup u t
	[[ $output == *'use --archive none' ]]
	[[ $(sc-catchup u t --archive none --payload | paste -sd ' ') == '5 6 7' ]]
	gives 5 sc-log read t --since 2020-01-04T12:00:00Z
	run -0 --separate-stderr sc-log tail t --payload
	[[ $output == $'5\n6' && $stderr == *'offsets 1 to 4 are only in the archive'*'add -n 10' ]]
	mv away ar
	gives 1 sc-log tail t -n 10
}

@test "--since is refused if the log has removed rows of the period" {
	gives 1 sc-catchup t --since 2001-01-01T00:00:00Z
	sc-seal -q t --keep-rows 1
	serve server t
	refuses 5 sc-log read t
	refuses 5 sc-catchup t
	refuses 5 sc-sub "$url/t" --until-end
	run -79 sc-catchup t --since "$(day 1)" --reverse
	run -79 sc-catchup t --since "$(day 1)" --from 1
	run -79 sc-sub "$url/t" --since "$(day 1)" --after 1 --until-end
}

@test "--since is refused if the archive has removed them too" {
	sc-seal -q t --archive ar --keep-rows 1
	serve server --no-replay-archive t
	direct=$url
	run -79 sc-sub "$url/t" --until-end --since "$(day 1)"
	[[ $output == *'add --catch-up'* ]]
	gives 1 sc-sub "$url/t" --until-end --since "$(day 1)" --catch-up
	sc-seal -q t --archive ar --keep-archive "$(($(date +%s) - $(date -d "$(day 3)" +%s)))s"
	serve replayer --replay-archive t
	refuses 3 sc-log read t
	refuses 3 sc-catchup ar/t
	refuses 3 sc-sub "$url/t" --until-end
	refuses 3 sc-sub "$direct/t" --until-end --catch-up
}

@test "sc-sql refuses such a period too" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "needs DuckDB"
	sc-seal -q t --keep-rows 1
	run -79 sc-sql t --since "$(day 1)" 'SELECT count(*) AS n FROM log'
	run -0 sc-sql t --since "$(day 1)" --from earliest 'SELECT count(*) AS n FROM log'
	[[ $output == '{"n":2}' ]]
}

@test "a cursor overrides --since with --from earliest" {
	sc-seal -q t --keep-rows 1
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end"; do
		read -ra words <<<"$reader --cursor c --since $(day 1)"
		rm -f c c.*
		run -79 "${words[@]}"
		[[ ! -e c ]]
		gives 5 "${words[@]}" --from earliest
		echo 5 >c
		gives 6 "${words[@]}" --from earliest
	done
}

@test "--from earliest beside --since works with several logs and with --fill" {
	sc-catchup t --times | sc-log append -q --create --mirror u
	sc-seal -q t --keep-rows 1
	run -79 sc-catchup u t --since "$(day 4)"
	[[ $output == *"log 't'"* ]]
	run -0 sc-catchup u t --since "$(day 4)" --from earliest
	[[ ${#lines[@]} -eq 5 ]]
	run -79 sc-catchup t --fill u --since "$(day 4)"
	run -0 --separate-stderr sc-catchup t --fill u --since "$(day 4)" --from earliest --payload
	[[ $output == $'5\n6' ]]
}
