# The guide says that you need not stop the services for an upgrade. So an append and a capture of the last release, which is
# built from git history, must keep recording while today's sc-seal rewrites their log's settings and deletes its old rows.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=long

load ../lib/common

setup_file() {
	# The two programs link nothing from these modules, which are a third of the library.
	git -C "$SC_ROOT" archive "$(<"$BATS_TEST_DIRNAME/last")" ':!lib/'{cast,durable,maintain,msg,sc,sql}'/*.c' |
		tar -x -C "$BATS_FILE_TMPDIR"
	env -u WERROR make -s -C "$BATS_FILE_TMPDIR" -j"$(nproc)" CFLAGS=-O0 build/bin/{sc-log,sc-capture}
}

setup() {
	sc_setup
	last=$BATS_FILE_TMPDIR/build/bin
	mkdir archive
}

teardown() { sc_teardown; }

newest_is() { [[ $(sc-log tail -n 1 t) == "[$1,$1]" ]]; }

# survives_upkeep NAME: that writer stores the numbers 1 to 200 from its input, with a run of sc-seal after every 20.
# Half way, the limit is recorded in the log, which changes its format from 7 to 8.
survives_upkeep() {
	local row limit=(--keep-rows 30)

	for ((row = 20; row <= 200; row += 20)); do
		say "$1" "$(seq $((row - 19)) $row)"
		wait_for newest_is $row
		sc-seal t --force --archive archive "${limit[@]}"
		if ((row == 100)); then
			[[ $(jq .format t/log.json) -eq 7 ]]
			sc-log migrate -q t "${limit[@]}"
			limit=()
		fi
	done
	[[ $(jq .format t/log.json) -eq 8 ]]
	running "$1"
	[[ $(sc-log read -q t --archive none | wc -l) -eq 40 ]]
	stop "$1"
	same <(seq 200) <(sc-catchup t --payload)
	sc-log verify t
}

@test "an append of the last release keeps every row" {
	"$last/sc-log" create t
	hold writer
	start writer "$last/sc-log" append t
	survives_upkeep writer
}

@test "a capture of the last release keeps every row" {
	"$last/sc-log" create t
	hold writer
	start writer "$last/sc-capture" --source-cmd "exec cat writer.in" --log t
	survives_upkeep writer
}

@test "the last release reads the rows that today's record places in the archive" {
	seq 5 | sc-log append -q --create t
	sc-seal t --force --archive archive
	seq 6 7 | sc-log append -q t
	sc-seal t --force --keep-rows 2
	has t/archive.json home_born_us
	same <(seq 7) <("$last/sc-log" read t --payload)
	"$last/sc-log" check t
}
