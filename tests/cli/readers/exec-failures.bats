# --exec-retries and --exec-skip: which failures are retried, narrowed or set aside, and what the cursor holds afterwards.
# With --exec-skip, every row is finished or set aside, across kills.
# shellcheck disable=SC2154 # common.bash and `run` set url, port, ended and stderr
# shellcheck disable=SC2016 # the commands are expanded by their own shell
# shellcheck disable=SC2030,SC2031 # survives calls `run` itself

load ../../lib/common

setup() {
	sc_setup
	seq 1 8 | sc-log append -q --create t
}
teardown() { sc_teardown; }

job() { timeout "$SC_WAIT_S" sc-log read t --cursor c "$@"; }

# Copies its input to the file `good`, unless it has row 5.
picky='in=$(cat); case $in in *5*) exit 3 ;; esac; echo "$in" >>good'

@test "a row is retried with backoff, and each row has its own count" {
	run -0 --separate-stderr job --to 2 --exec-retries 2 --exec 'echo >>"n$SC_OFFSET"; test "$(wc -l <"n$SC_OFFSET")" = 3'
	[[ $(<c) == 2 && $stderr == *'offset 1: it ended with status 1; retry 1 of 2 in 0.1 s'*'offset 2: '*'retry 2 of 2 in 0.2 s'* ]]
	run -1 --separate-stderr job --exec-retries 1 --exec 'echo run; false'
	[[ $output == $'run\nrun' && $(<c) == 2 && ${stderr_lines[-1]} == *'offset 3 is not finished'* ]]
}

@test "a failing batch is narrowed to its row, and only with the new options" {
	run -1 job --exec-rows 8 --exec "$picky"
	[[ $(<c) == 0 && ! -e good ]]
	run -1 job --exec-rows 8 --exec "$picky" --exec-retries 1
	[[ $(<c) == 4 && ${lines[-1]} == *'offset 5 is not finished'* ]]
	run -1 job --exec-rows 8 --exec "$picky" --exec-skip failed
	[[ $(<c) == 8 && $(<failed) == '[5,5]' ]]
	same good <(sc-log read t --where '. != 5')
}

@test "after a rewind, a failure names the offset from which to continue" {
	serve server t
	set -- sc-sub "$url/t" --until-end -c c
	echo 8 >c
	run -1 "$@" --after 1 --exec 'test $SC_OFFSET != 5'
	[[ $output == *'offset 5 is not finished; the cursor is already at 8, so continue with --after 4; '* && $(<c) == 8 ]]
	# shellcheck disable=SC2046
	[[ $("$@" -q $(grep -oP 'continue with \K[^;]+' <<<"$output") --exec cat) == "$(sc-log read t --from 5)" ]]
}

@test "a cursor inside the failed batch needs the batch's first row, and one before it needs nothing" {
	serve server t
	set -- sc-sub "$url/t" --until-end -c c
	echo 5 >c
	run -1 "$@" --after 3 --exec-rows 3 --exec false
	[[ $output == *'offsets 4 to 6 are not finished; the cursor is already at 5, so continue with --after 3; '* && $(<c) == 5 ]]
	run -1 "$@" --after 1 --exec 'test $SC_OFFSET != 7'
	[[ $output == *'offset 7 is not finished and is retried at the next start; '* && $(<c) == 6 ]]
}

@test "rows that were set aside are reported even with --quiet, and can be replayed" {
	run -1 --separate-stderr job -q --json --exec "$picky" --exec-skip new/failed
	[[ $(jq -c '[.offset, .set_aside, .status]' <<<"$stderr") == $'[5,null,null]\n[null,1,1]' ]]
	run -0 job --exec "$picky" --exec-skip new/failed
	mv new/failed replay
	[[ $(split -l 1 --filter cat replay) == '[5,5]' ]]
}

@test "sc-sub sets aside all lines of a row, as the command got them" {
	serve server t
	run -1 sc-sub "$url/t" -c c --start earliest --until-end --payload --filter '. * 10, . * 100' --exec-rows 3 \
		--exec "$picky" --exec-skip failed --events 7 7>events
	[[ $(<failed) == $'50\n500' && $(wc -l <good) == 14 && $(<c) == 8 ]]
	[[ $(jq 'select(.event == "set_aside").offset' events) == 5 ]]
}

@test "a message of a Durable Streams server is set aside" {
	ready server sc-streams --listen 127.0.0.1:0 data
	stream=http://127.0.0.1:$port/v1/stream/t
	seq 1 8 | sc-pub -q --create application/json "$stream"
	sub() { sc-sub "$stream" -c c --start earliest --until-end --payload --exec-rows 8 --exec "$picky" --exec-skip failed; }
	run -1 sub
	run -0 sub
	[[ $(<failed) == 5 ]]
	same good <(seq 1 8 | grep -v 5)
}

@test "a command that cannot run or is killed sets nothing aside" {
	touch not-executable
	for command in ./missing ./not-executable 'kill -KILL $$' 'sh -c "kill -TERM \$\$"; exit $?'; do
		run -1 job --exec-rows 4 --exec "$command" --exec-skip failed
		[[ $(<c) == 0 && ! -s failed && $output == *'no row is set aside'*'offset 1 is not finished'* ]]
	done
}

@test "a signal during the backoff or the command leaves the row unfinished" {
	serve server t
	for reader in "sc-log read t" "sc-sub $url/t --start earliest"; do
		# shellcheck disable=SC2086
		start job $reader -c c --exec false --exec-retries 1000 --exec-skip failed
		wait_for has job.err 'retry 2 of'
		stop job
		[[ $ended == 143 && $(<c) == 0 && ! -s failed ]]
		# Like Ctrl-C with a script that handles it and exits with status 1.
		# shellcheck disable=SC2086
		run -143 $reader -c c --exec 'kill -TERM $PPID; exit 1' --exec-skip failed
		[[ $(<c) == 0 && ! -s failed ]]
	done
}

@test "the cursor does not pass a row that cannot be written or synced to the skip file" {
	echo 4 >c
	for fault in fdatasync:1:EIO fsync:1+:EIO; do
		job --to 4 # writes the stream id, which needs syncs of its own
		SC_FAULT=$fault run -74 job --exec "$picky" --exec-skip failed
		[[ $(<c) == 4 && ${lines[-1]} == *"skip file 'failed'"* ]]
	done
	printf '%1020s\n' x | tee before >failed
	full() { ulimit -f 1 && job --exec "$picky" --exec-skip failed; }
	run -74 full
	[[ $(<c) == 4 ]]
	same before failed
	run -1 job --exec "$picky" --exec-skip failed
	[[ $(<c) == 8 && $(tail -n 1 failed) == '[5,5]' ]]
}

@test "a row is not joined to half a line in the skip file" {
	printf '[2,' >failed
	run -1 job --exec "$picky" --exec-skip failed
	[[ $(<failed) == $'[2,\n[5,5]' && $output == *'incomplete line'* ]]
}

@test "an unusable skip file is refused before any row" {
	mkfifo fifo
	for file in . fifo /dev/null; do
		run -73 job --exec 'cat >>good' --exec-skip "$file"
	done
	run -64 job --exec 'cat >>good' --exec-skip c
	run -64 job --exec-skip failed
	run -64 job --exec-retries 1
	[[ ! -e good ]]
}

# survives COMMAND...: it follows the log. Kill it and its script 50 times while rows are waiting, and then let it finish.
survives() {
	local options=(--cursor c --start earliest --exec ./work --exec-rows 3 --exec-retries 1 --exec-skip failed)
	local round runs

	touch finished runs
	cat >work <<-'END'
		#!/bin/bash
		echo >>runs
		mapfile -t rows
		[[ ${rows[*]} != *37]* ]] && ((RANDOM % 4)) || exit 1
		printf '%s\n' "${rows[@]}" >>finished
	END
	chmod +x work
	for round in {0..49}; do
		seq $((round * 7 + 9)) $((round * 7 + 15)) | sc-log append -q t
		runs=$(($(wc -l <runs) + 1 + RANDOM % 3))
		start job setsid "$@" "${options[@]}"
		wait_for lines runs "$runs"
		kill -KILL -- "-$pid"
		await job
		[[ $ended == 137 ]]
		wait_for flock -n c.lock true
		[[ $(sc-log read t | head -n "$(<c)" | grep -cvxFf finished -f failed) == 0 ]]
	done
	run "$@" "${options[@]}" --to 358
	[[ $status -le 1 && $(<c) == 358 ]]
	same <(sc-log read t | sort) <(sort -u finished failed)
	[[ $(sort -u failed | grep -c '37]') == 4 ]]
}

@test "sc-sub, killed 50 times, finishes or sets aside every row of a script that fails at random" {
	serve server t
	survives sc-sub "$url/t"
}

# bats test_tags=release
@test "sc-log read, killed 50 times, finishes or sets aside every row of a script that fails at random" {
	survives sc-log read t --follow
}
