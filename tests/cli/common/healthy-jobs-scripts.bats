#!/usr/bin/env bats
# Ordinary scripts that get rows from sc-sub or a local reader. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

@test "a service runs a script for batches of rows" {
	service 'sc-sub -q $url/t -p -c c --start earliest --name billing --exec-rows 500 --exec cat' 'awk 1 out c' 'cat rows; echo $last'
}

@test "cron runs a script for each rare row" {
	cron 'sc-sub -q $url/t -c c --start earliest --until-end --where ".n % 200 == 5" --exec "read -r row; echo \$SC_OFFSET"' \
		'cat out' 'seq 5 200 $last'
}

@test "an alert stops reading at its first match" {
	cron 'sc-log read data/t -c c --exec-rows 5000 --exec "if grep -q error; then echo ALERT; fi"' \
		'uniq out; awk 1 c' 'echo ALERT; echo $last'
}

# bats test_tags=release
@test "a digest shows the first two rows of a batch" {
	cron 'sc-log read data/t -p -c c --exec-rows 5000 --exec "head -n 2"' 'grep -Fxf <(head -n 2 new) out; awk 1 c' 'head -n 2 new; echo $last'
}

@test "a script fails once, and is retried" {
	cron 'sc-log read -q data/t -p -c c --exec-rows 1000 --exec-retries 1 --exec-skip skipped --exec "[ -e ok ] || { touch ok; exit 1; }; cat"' \
		'cat out' 'cat rows'
}

@test "a script's database is down for one run" {
	failure='sc-sub $url/t -c c --name loader --until-end --exec-rows 5000 --exec "exit 126"' \
		cron 'sc-sub -q $url/t -p -c c --name loader --start earliest --until-end --exec-rows 5000 --exec cat' 'cat out' 'cat rows'
}

@test "sc-sub has a cursor and --from earliest" {
	cron 'sc-sub -q $url/t -p --from earliest --cursor c --until-end' 'cat out' 'cat rows'
}

# bats test_tags=release
@test "a service has a cursor and --offset earliest" {
	service 'sc-sub -q $url/t -p --offset earliest --cursor c' 'cat out' 'cat rows'
}

# bats test_tags=release
@test "local readers have a cursor and --from earliest" {
	cron 'sc-log read -q data/t -p --from earliest -c c; sc-catchup -q data/t -p --from earliest -c d >>other' 'cat out other' 'cat rows rows'
}

@test "a script states the offset that follows its cursor" {
	cron 'sc-log read data/t -p -c c --from $((last - count + 1))
		sc-sub -q $url/t -p -c d --from $((last - count + 1)) --until-end >>other' 'cat out other' 'cat rows rows'
}

@test "a run starts while the one before still has the cursor" {
	cron 'rm -f begun; sc-log read data/t -p -c c --count 1 --exec "cat; touch begun; sleep 0.1" &
		until [[ -e begun ]]; do sleep 0.02; done
		sc-log read data/t -p -c c --count $((count - 1)); wait $!' 'cat out' 'cat rows'
}

@test "a cursor wins over --since and --last" {
	cron 'sc-sub -q $url/t -p --since 1h -c c --until-end; sc-log read -q data/t -p --last 20 -c d >>other' 'cat out other' 'cat rows rows'
}

@test "a service with a new cursor and no start begins on an empty stream" {
	sc-log create data/t
	serve early data/t
	sc-sub -q "$url/t" -c c --until-end
	stop early
	service 'sc-sub -q $url/t -p -c c' 'cat out' 'cat rows'
}

@test "a script takes as many rows as it asked for" {
	cron 'sc-log read data/t -p -c c --count 1 | head -n 1; sc-log read data/t -p -c c --count $((count - 1)) | head -n $((count - 1))' \
		'awk 1 out c' 'cat rows; echo $last'
}

@test "a follower's pipeline is stopped as a whole" {
	service 'sc-log read -f data/t -p -c c | cat' 'once out' 'cat rows'
}

# bats test_tags=release
@test "a shell loop reads from sc-sub" {
	service 'sc-sub -q $url/t -p -c c --start earliest --filter .n | while read -r n; do echo "$n"; done' 'once out' 'seq $last'
}

@test "a script acknowledges every row" {
	mkfifo acks
	cron 'sc-sub -q $url/t -c c --start earliest --until-end --ack-fd 4 4<acks |
		while IFS="[," read -r _ offset _; do echo "$offset"; echo "$offset" >&5; done 5>acks' 'awk 1 out c' 'seq $last; echo $last'
}

@test "a cursor is at the last row that retention has removed" {
	between='sc-seal data/t --force; sc-log trim -q data/t --before $((last + 1))' \
		cron 'sc-sub -q $url/t -p -c c --start earliest --until-end' 'cat out' 'cat rows'
}

@test "a cursor is behind the log, and catches up from the archive" {
	cron 'sc-seal data/t --force --archive backup --target 4K --keep-rows 1
		sc-sub -q $url/t -p -c c --start 1 --catch-up --archive backup --until-end' 'cat out' 'cat rows'
}

@test "a cursor outlives the restore of its log" {
	between='sc-seal data/t --archive backup; rm -r data/t; sc-log restore -q data/t --archive backup 2>restore.err' \
		notice='offsets 2013 to .* are skipped' cron 'sc-sub -q $url/t -p -c c --start earliest --until-end' 'cat out' 'cat rows'
}

@test "a cursor moves from a local reader to sc-sub, and is saved by an editor" {
	between='printf "%s\r\n" $last >c' \
		cron 'if ((round == 1)); then sc-log read data/t -p -c c; else sc-sub -q $url/t -p -c c --until-end; fi' 'cat out' 'cat rows'
}

# bats test_tags=release
@test "a cursor follows a stream of sc-streams" {
	cron 'sc-pub -q --create application/json $streams/a <new; sc-sub -q $streams/a -p -c c --start earliest --until-end' \
		'cat out' 'cat rows'
}

@test "a filter meets empty prices, heartbeats and long ids" {
	message='n % 3 == 0 ? "{\"id\":9007199254740993" n ",\"p\":\"101.5\"}" : n % 3 == 1 ? "{\"p\":\"\"}" : "{\"ping\":1}"' \
		cron 'sc-sub -q $url/t -p -c c --start earliest --until-end --filter "select(.p > 100) | .id"' \
		'cat out' 'seq 3 3 $last | sed s/^/9007199254740993/'
}

@test "a script leaves a notification running in the background" {
	cron 'deliver() { sc-log read data/t -p -c c --exec-rows 5000 --exec "cat; tail -f --pid=$$ -s 0.1 /dev/null >/dev/null 2>&1 &"; }
		deliver; deliver' 'cat out' 'cat rows'
}

# bats test_tags=release
@test "a script reads long and short rows from a Unix socket" {
	export consumer=$SC_TESTS/cli/readers/socket_consumer.py
	message='sprintf("\"%0" (n % 50 ? 9 : 2100) "d\"", n)' \
		cron '((count == 0)) || python3 "$consumer" copy sc-log read data/t -p -c c 2>report' 'awk 1 out c' 'cat rows; echo $last'
}

@test "a condition looks its value up in an object" {
	cron 'sc-log read data/t -p -c c --where "{\"ETH\": true}[.sym]"' 'cat out' 'grep ETH rows'
}
