#!/usr/bin/env bats
# A command that outlives sc gets whole lines, and a consumer that dies loses none.
# shellcheck disable=SC2154,SC2016 # common.bash sets url; the commands are expanded by their own shell

load ../../lib/common
load ../../lib/guide

setup() { sc_setup; }
teardown() { sc_teardown; }

is_waiting() { [[ -e begun && $(<"/proc/$pid/stat") == *') S '* ]]; }

# outlive SIGNAL LOG OPTION...: the command reads its input into `got` once sc has ended.
outlive() {
	rm -f begun got c
	mkfifo go
	start job sc-log read "${@:2}" --payload --cursor c --exec 'touch begun; cat go; cat >input; mv input got'
	wait_for is_waiting
	stop job "$1"
	: >go
	wait_for test -e got
	rm go
}

@test "the input of a batch ends after a whole line, and the pipe is not enlarged for it" {
	seq 80000 99999 | sc-log append -q --create t
	for signal in TERM KILL; do
		outlive "$signal" t --exec-rows 20000
		[[ -s got && $(wc -c <got) -le $((16 * $(getconf PAGESIZE))) ]]
		same got <(seq 80000 "$(tail -n 1 got)")
	done
}

@test "a row that exceeds the pipe arrives whole" {
	for bytes in 65530 65536 300000; do
		jq -n "\"x\" * ($bytes - 3)" >row
		sc-log append -q --create "t$bytes" <row
		outlive KILL "t$bytes"
		same got row
	done
}

@test "the guide's Python consumer loses no item of a row when it dies" {
	jq -nc 'range(2000) | {data: [{price: (10 * . + range(10))}]}' | sc-log append -q --create t
	serve server t
	guide print recipes.md 'Resume a Python consumer' | sed -n '/^import/,/^END/p' | sed '$d' >consume.py
	sed '/json.loads/a\            if str(row["price"]) == os.environ["AT"]: os.kill(os.getpid(), 9)' consume.py >dying.py
	consume() { sc-sub -q "$url/t" --cursor c --start earliest --until-end --filter '.data[]' --ack-fd 4 4<acks | python3 "$1"; }
	mkfifo acks
	for price in $(seq 3400 3400 17000); do
		rm -f c py.prices
		AT=$price run -137 consume dying.py
		consume consume.py
		same <(sort -nu py.prices) <(seq 0 19999)
	done
}

@test "a command that reads blocks and stops early finishes a large batch, as it does a small one" {
	seq 5000 | jq -c '{n: ., text: "an error in the request"}' | sc-log append -q --create short
	seq 100 | jq -c '{n: ., text: ("error" * 600)}' | sc-log append -q --create long
	for log in short long; do
		for command in 'if grep -q error; then echo ALERT; fi' 'head -n 2 >/dev/null; echo ALERT'; do
			rm -f c
			sc-log read "$log" -c c --exec-rows 5000 --exec "$command" >out
			prints <(echo ALERT) uniq out # a slow read starts a batch before it has all rows
			prints /dev/null sc-log read "$log" -c c --exec-rows 5000 --exec "$command"
		done
	done
}

@test "a command that reads only its first line, or a few short ones, still fails" {
	seq 100 | sc-log append -q --create short
	seq 100 | jq -c '"error" * 600' | sc-log append -q --create long
	run -1 sc-log read long -c c --exec-rows 100 --exec 'read -r a'
	[[ $output == *'read only some of its lines'* && $(<c) == 0 ]]
	run -1 sc-log read short -c d --exec-rows 100 --exec 'read -r a; read -r b'
	[[ $output == *'read only some of its lines'* && $(<d) == 0 ]]
}
