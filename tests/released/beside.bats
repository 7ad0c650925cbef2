# The guide says that you need not stop the services for an upgrade. So an append and a capture of the last release, which is
# built from git history, must keep recording while today's sc-seal rewrites their log's settings and deletes its old rows.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../lib/common

setup_file() {
	git -C "$SC_ROOT" archive "$(<"$BATS_TEST_DIRNAME/last")" | tar -x -C "$BATS_FILE_TMPDIR"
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
survives_upkeep() {
	local limit row=0

	for limit in none 30 30 30 none 30 30 30 30 30; do
		say "$1" "$(seq $((row + 1)) $((row + 20)))"
		row=$((row + 20))
		wait_for newest_is $row
		if [[ $limit == none ]]; then
			sc-log migrate -q t --keep-rows forever
			sc-seal t --force --archive archive
		else
			sc-seal t --force --archive archive --keep-rows $limit
		fi
		running "$1"
	done
	[[ $(sc-log read -q t --archive none | wc -l) -lt 100 ]]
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
	[[ $ended -eq 0 ]]
}
