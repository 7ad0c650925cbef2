#!/usr/bin/env bats
# sc-log read and tail with several logs.
# shellcheck disable=SC2154 # common.bash sets pid and ended

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create a
	seq 11 15 | sc-log append -q --create b
	sc-log create idle
}

teardown() { sc_teardown; }

put() { printf '%s\n' "${@:2}" | sc-log append -q "$1"; } # LOG MESSAGE...

by_log() { sort -s -t, -k1,1; }

@test "without --follow, the logs are merged as by sc-catchup, and the last rows are each log's" {
	put a 4
	sc-catchup a idle b --times >want
	prints want sc-log read a idle b --times
	prints want sc-log read a idle b --times --from earliest
	prints want sc-log tail -n +1 a idle b --times
	printf '%s\n' '["b",5,15]' '["a",4,4]' >want
	prints want sc-log tail -n 1 a idle b
	prints want sc-log read --last 1 a idle b
	prints /dev/null sc-log tail -n 0 a idle b
}

@test "lines are whole and each log is in order, while the logs are written and sealed" {
	start read sc-log read --follow idle a b
	start tail sc-log tail -f idle a b
	wait_for lines tail.out 8
	for _ in 1 2 3; do
		seq 3000 | sc-log append -q a
		printf '"%0100000d"\n' 1 2 | sc-log append -q b
		sc-seal --force a b
	done
	sc-catchup a b | by_log >want
	for reader in read tail; do
		wait_for lines "$reader.out" 9014
		by_log <"$reader.out" | same want -
		stop "$reader"
		[[ $ended == 143 && ! -s $reader.err ]]
	done
}

@test "-n 0 and --start latest begin at each log's own end, with --where, --exec and a shared --count" {
	start tail sc-log tail -f -n 0 -v --where '. != 0' b a idle
	start read sc-log read -f --start latest -v --where '. != 0' --exec cat --count 2 a b idle
	wait_for has tail.err where
	wait_for has read.err where
	put a 0 7
	put b 8
	await read
	[[ $ended == 0 ]]
	wait_for lines tail.out 2
	printf '%s\n' '["a",5,7]' '["b",6,8]' >want
	by_log <read.out | same want -
	by_log <tail.out | same want -
}

@test "a busy log does not hold back another, even behind a slow command" {
	seq 20000 | sc-log append -q a
	sc-log read -f a b --count 2000 >got
	has got '["b",5,15]'
	sc-log read -f a idle --count 60 --exec 'cat; [ -e sent ] || echo 1 | sc-log append idle >sent' >got
	has got '["idle",1,1]'
}

@test "--unique and --latest compare the rows of all logs by time" {
	start unique sc-log read -f a b idle --start latest --unique . --unique-within 1h --count 2 -p -v
	wait_for has unique.err unique
	put a 15 20
	wait_for lines unique.out 1
	put b 20 1 21
	await unique
	[[ $(xargs <unique.out) == '20 21' ]]

	put a 23
	start latest sc-log read -f a b idle --latest '. % 2' --count 4 -p
	wait_for lines latest.out 2
	put idle 31 33
	await latest
	[[ $(xargs <latest.out) == '20 23 31 33' ]]
}

@test "--until ends the command once every log has passed it" {
	for log in c d; do
		printf '[1,1700000000000000,1]\n[2,1700100000000000,2]\n' | sc-log append -q --create --mirror "$log"
	done
	printf '%s\n' '["c",1,1]' '["d",1,1]' >want
	prints want sc-log read -f c d --until 2023-11-15T00:00:00Z
	prints want sc-log read -f c d --until 2023-11-15T00:00:00Z --unique null
}

@test "--archive has the earlier rows of each log" {
	mkdir shelf
	sc-catchup a b >want
	sc-seal --force --archive shelf a b
	sc-log trim a --before 4
	sc-log trim b --before 6
	prints want sc-log read -f a b --archive shelf --count 8
}

@test "a gap and a removed log are reported by name" {
	start strict sc-log tail -f -n 0 --contiguous -v --where true a b
	start tail sc-log tail -f a b
	wait_for has strict.err where
	wait_for lines tail.out 8
	echo "[9,${EPOCHREALTIME/./},1]" | sc-log append -q --mirror b
	await strict
	[[ $ended == 79 ]]
	has strict.err "'b'"
	wait_for has tail.out '["b",9,1]'
	stop tail STOP # so that it cannot see half a log
	rm -r a
	stop tail CONT
	await tail
	[[ $ended == 66 ]]
	has tail.err "'a'"
}

@test "offsets and cursors are refused, and a stray word is explained" {
	for option in --cursor=c --name=n --ack-fd=0 --from=2 --to=2 --start=2; do
		run -64 sc-log read -f a b "$option"
		[[ $output == *"${option%=*} "*'applies to one log'*'once for each log'* ]]
	done
	[[ ! -e c ]]
	run -64 sc-log tail -f -n +2 a b
	run -64 sc-log tail -f a "file://$PWD/b"
	run -64 sc-log read a --cursor c --exec sh job
	[[ $output == *'quote the whole command' ]]
	run -66 sc-log read a --exec sh job
	[[ $output == *'quote the whole command' ]]
	run -66 sc-log read a --since 2024-01-01 10:00
	[[ $output == *"'10:00'"*'quote the whole value' ]]
}

# bats test_tags=release
@test "100 logs share one inotify instance, and fit 1024 descriptors and 64 MiB" {
	seq -f '"%0100g"' 10000 | sc-log append -q a
	sc-log read a --payload >messages
	mkdir many
	for i in {1..100}; do
		sc-log append -q --create "many/$i" <messages
		sc-seal --force --level 1 "many/$i"
	done
	start tail prlimit --nofile=1024 sc-log tail -f many/*
	wait_for lines tail.out 1000
	put many/50 7
	wait_for has tail.out '["many/50",10004,7]'
	(($(find "/proc/$pid/fd" -lname '*inotify' | wc -l) <= 1))
	is_sanitized || (($(awk '/VmHWM/ { print $2 }' "/proc/$pid/status") < 65536))
}
