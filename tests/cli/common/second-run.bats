#!/usr/bin/env bats
# A second run of a writer or a job must not silently repeat rows, pass unsynced ones or hide an alarm.
# shellcheck disable=SC2154 # common.bash sets url and port

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
	printf '%s\n' 4 5 pong 6 >in
}

teardown() { sc_teardown; }

@test "the advice of a failed append stores each row once" {
	run -65 sc-log append -q t <in
	[[ $output =~ 'already stored'.*\((tail[^\)]*)\).*--skip-bad ]]
	${BASH_REMATCH[1]} <in >rest
	run -1 sc-log append --skip-bad bad t <rest
	same <(sc-log read --payload t) <(seq 6)
	run -65 sc-log append t <rest
	[[ $output != *'already stored'* ]]
	run -65 sc-log append --source up t <<<$'[1,7]\npong'
	[[ $output != *'already stored'* ]]
}

@test "sc-pub and sc-node warn of a second run too" {
	serve server --publish t
	run -65 sc-pub "$url/t" <in
	[[ $output == *'already stored, so omit them'* ]]
	ready broker sc-broker --listen 127.0.0.1:0 --no-state
	export SC_BROKER_URL=ws://127.0.0.1:$port
	start sub sc-node sub --ready-fd 1 c
	wait_for has sub.out ready
	run -1 sc-node pub <<<$'["c","s",1]\npong'
	[[ $output == *'already published, so omit them'* ]]
}

@test "a failed sync of refused lines or of a command's output stops the run" {
	SC_FAULT=fdatasync:1:EIO run -74 sc-log append --skip-bad bad t <<<$'pong\n4'
	[[ $output == *"cannot sync file 'bad'"* && $(sc-log tail -n 1 t) == '[3,3]' ]]
	SC_FAULT=fdatasync:1:EIO run -74 sc-log append --skip-bad bad t <<<pong
	SC_FAULT=fdatasync:1:EIO run -74 sh -c 'sc-log read t -c c -e cat >out'
	[[ $(<c) == 0 ]]
}

@test "a replay under a job's name warns, and the job's own next run does not" {
	local row

	for row in 1 2; do
		for _ in first second; do
			run -1 sc-log read t -c "live$row" --name "job$row" -e "grep -v $row"
			[[ $output != *'takes over'* ]]
		done
		run -0 sc-catchup t --since 1h -e true
		run -2 sc-log check --levels t
		run -0 sc-catchup t -c "again$row" --name "job$row" --since 1h -e true
		[[ $output == *"left at offset $row, and this run takes over its name at offset 1"* ]]
	done
}

@test "sc-sub warns of such a replay too, with or without a cursor" {
	local row cursor

	serve server t
	for row in 1 2; do
		set -- sc-sub "$url/t" --name "jöb $row%" --until-end
		for _ in first second; do
			run -1 "$@" -c "live$row" --start earliest -e "grep -v $row"
			[[ $output != *'takes over'* ]]
		done
		for cursor in "again$row" ''; do
			run -0 "$@" ${cursor:+-c "$cursor"} --since 1h -e true
			[[ $output == *"'jöb $row%' was left at offset $row, and this run takes over its name at offset 1"* ]]
			run -1 "$@" -c "live$row" -e "grep -v $row"
		done
		sc-sub "$url/t" --since 1h --until-end -e true
		run -2 sc-log check --levels t
		for _ in repaired idle; do
			run -0 "$@" -c "live$row" -e true
			[[ $output != *'takes over'* ]]
		done
	done
}

@test "a server warns when a replay takes over a failed job's name" {
	serve server t
	run -1 sc-sub "$url/t" -c live --name job --start earliest --until-end -e 'grep -v 2'
	run -0 sc-sub "$url/t" -c again --name job --start latest --until-end -e true
	wait_for has server.err "consumer 'job' was left at offset 2"
}

@test "a job's next run restores a lost alarm for its skip file" {
	local name

	for name in job ''; do
		set -- sc-log read t -c "c$name" ${name:+--name "$name"} -e 'grep -v 2' --exec-skip failed
		run -1 "$@"
		rm -r t/.status
		"$@"
		run -2 sc-log check --levels t
		rm failed
		sc-log check --levels t
	done
}

@test "a row that crashes the script is set aside once its advice is followed" {
	seq 2 | sc-log append --create crashing
	echo 'grep 2 || kill -KILL $$' >crash
	run -1 sc-log read crashing --exec 'sh crash' --exec-skip failed
	[[ $output == *'end the command with || exit 1'* && ! -s failed ]]
	run -1 sc-log read crashing --exec 'sh crash || exit 1' --exec-skip failed
	[[ $output == *'[2,2]'* && $(<failed) == '[1,1]' ]]
}

@test "a job that has lost its cursor is told how to get the skipped rows" {
	local reader

	serve server t
	for reader in "sc-sub $url/t --until-end" 'sc-log read t' 'sc-catchup t'; do
		read -ra reader <<<"$reader"
		"${reader[@]}" --name "${reader[0]}" --cursor c --start earliest >/dev/null
		rm c
		seq 2 | sc-log append t >skipped
		run -0 "${reader[@]}" --name "${reader[0]}" --cursor c --start latest
		[[ $output =~ 'cursor may have been lost'.*--from\ ([0-9]+)\ --to\ ([0-9]+)' instead of --name' ]]
		same skipped <("${reader[@]}" --from "${BASH_REMATCH[1]}" --to "${BASH_REMATCH[2]}")
		rm c
	done
}
