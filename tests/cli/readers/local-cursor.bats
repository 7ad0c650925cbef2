# --cursor, --start and --exec in sc-log read and sc-catchup, and cursors that they share with sc-sub.
# A cursor never passes a row that its consumer has not confirmed, and is refused for another stream.
# shellcheck disable=SC2154 # common.bash and `run` set url, ended and stderr
# shellcheck disable=SC2016 # the commands are expanded by their own shell

load ../../lib/common

setup() {
	sc_setup
	mkdir ar
	sc-log create t
	add 1 8
}
teardown() { sc_teardown; }

add() { seq "$1" "$2" | sc-log append -q t; }
job() { timeout "$SC_WAIT_S" sc-log read t --cursor c --payload "$@"; }
at() { [[ $(cat c) == "$1" ]]; }

@test "one cursor serves sc-log read, sc-catchup on a log and on an archive, and sc-sub" {
	sc-seal -q t --force --archive ar
	serve server t
	{
		sc-log read t -c c -n 2
		sc-sub "$url/t" -c c -n 2
		sc-catchup ar/t -c c -n 1 --exec cat
		sc-catchup t -c c
		sc-catchup t -c c
	} >out 2>err
	same out <(sc-log read t)
	[[ ! -s err ]]
	add 9 9
	job
	run -79 sc-catchup ar/t -c c
	[[ $output == *'read the log'* ]]
	run -64 sc-catchup t -c c --verify
}

@test "--start applies only without a cursor, and --from cannot go back before one" {
	run -0 job --start latest
	[[ -z $output && $(<c) == 8 ]]
	add 9 9
	[[ $(job --start latest) == 9 ]]
	rm c
	[[ $(job --start 7 -n 1) == 7 && $(job --start 7 -n 1) == 8 ]]
	run -64 job --from 2 -n 1
	[[ $output == *'would repeat'* && $(<c) == 8 ]]
	run -0 job --last 5
	[[ $output == *'cursor overrides --last'*$'\n9' ]]
	run -64 job --start 1 --last 1
	run -64 job --start soon
	[[ $(sc-catchup t --start 9 --payload) == 9 ]]
}

@test "the cursor passes rows that --where drops, but none after --count, --to or --until" {
	[[ $(job --where '. % 3 == 0' -n 1) == 3 && $(<c) == 3 ]]
	[[ $(job --where '. == 4' --to 6 --exec cat) == 4 && $(<c) == 6 ]]
	now=$(date -u +%FT%T.%6NZ)
	add 9 10
	[[ -z $(job --where false --until "$now") && $(<c) == 8 ]]
	[[ -z $(job --until "$now") && $(<c) == 8 ]]
	run -65 job --where 'if . == 10 then error else true end' --exec cat
	[[ ${lines[0]} == 9 && $(<c) == 9 ]]
}

@test "a cursor is not created before a --since in the future" {
	job --since 2200-01-01T00:00:00Z
	[[ ! -e c ]]
}

@test "a cursor of a recreated log, or with no offset, is refused" {
	job -n 4
	rm -r t
	sc-log create t
	run -79 job --json
	[[ $(jq -r .why <<<"$output") == ahead ]]
	add 1 8
	run -79 sc-catchup t -c c --json
	[[ $(jq -r .why <<<"$output") == other_log && $(<c) == 4 ]]
	echo four >c
	run -65 job
	rm c
	[[ $(job --start earliest -n 1) == 1 ]]
}

@test "a cursor behind retention is refused with its offsets, and both remedies work" {
	job -n 2
	sc-seal -q t --force --archive ar
	add 9 10
	sc-seal -q t --force --archive ar --keep-rows 1
	run -79 job --archive none
	[[ $output == *"offsets 3 to 8 from an archive, or skip them by writing 8 to cursor file 'c'" && $(<c) == 2 ]]
	[[ $(job --archive ar -n 1) == 3 && $(sc-catchup t -c c -p -n 1) == 4 ]]
	echo 8 >c
	[[ $(job -n 1) == 9 ]]
}

@test "a run that starts while the previous one is ending waits for it" {
	for total in 9 10 11; do
		start job sc-log read t -c c --follow --exec 'trap "" TERM; echo started; sleep 0.2' --exec-rows 100
		wait_for has job.out started
		kill "$pid"
		job >/dev/null
		await job
		at $((total - 1))
		add "$total" "$total"
	done
}

@test "--follow runs the command for new rows, and keeps a second run out" {
	start job sc-log read t -c c -p --follow --where '. != 10' --exec cat
	wait_for at 8
	run -75 job
	add 9 10
	wait_for at 10
	stop job
	[[ $ended == 143 ]]
	same job.out <(seq 1 9)
}

@test "--follow ends when the reader leaves, and the cursor omits its last row" {
	job --follow | { for _ in {1..8}; do read -r _; done; }
	at 7
}

@test "more rows than the buffers hold reach a pipe and a command once, in order" {
	add 9 300000
	job | cmp - <(seq 1 300000)
	at 300000
	rm c
	job --exec-rows 40000 --exec cat | cmp - <(seq 1 300000)
	at 300000
}

@test "a cursor is exact however many short rows were buffered when the output failed" {
	yes 1 | head -n 400000 | sc-log append -q --create short
	run -74 bash -c 'ulimit -f 500; sc-log read short --payload --cursor file >out'
	[[ $(<file) -eq 256000 ]]
	lines out 256000
	sc-log read short --payload --cursor pipe | dd bs=600002 count=1 iflag=fullblock of=/dev/null
	[[ $(<pipe) -eq 300000 ]]
}
