# sc-log copy stores each row of a log, an archive or a server once, with its time, however often it is run.
# copy-selection.bats changes its options, copy-faults.bats kills it, and cli/guide/derive-service.bats runs it as the unit does.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/clock
load copy

setup() {
	sc_setup
	add 1 3
}

teardown() { sc_teardown; }

# bats test_tags=quick, asan:long
@test "a second run adds only the new rows, with their times" {
	run -0 sc-log copy a b
	[[ $output == "copied 3 new rows to 'b'" ]]
	run -0 sc-log copy a b
	[[ $output == "copied 0 new rows to 'b'" ]]
	add 4 4
	[[ $(sc-log copy --json a b) == '{"rows":1}' ]]
	prints <(sc-log read a --times) sc-log read b --times
	sc-log check -q b
}

@test "a log, its archive and its server are one source, in any order" {
	mkdir disk
	sc-seal -q a --archive disk --force
	copy disk/a b
	add 4 4
	sc-seal -q a --force --keep-rows 1
	add 5 5
	serve server a
	for from in "$url/a" disk/a a; do
		copy "$from" b
		copy "$from" c
	done
	numbers_are b '1 2 3 4 5'
	numbers_are c '1 2 3 4 5'
}

@test "--follow waits for new rows, and a stop ends its reader in order" {
	serve server a
	expected='1 2 3' last=3
	for from in a "$url/a"; do
		start job setsid sc-log copy "$from" "b$last" --follow --name "job$last"
		job=$pid
		wait_for numbers_are "b$last" "$expected"
		add $((last + 1)) $((last + 1))
		wait_for numbers_are "b$last" "$expected $((last + 1))"
		stop job
		[[ $ended -eq 143 ]]
		wait_for group_gone "$job"
		expected+=" $((last += 1))"
	done
	sc-log info --json a | jq -e '[.consumers[].state] == ["stopped", "stopped"]'
}

@test "a filter and a count mean what they mean in a reader" {
	sc-log append -q a <<<'{"p":0.10, "id":12345678901234567890}'
	serve server a
	for from in a "$url/a"; do
		for program in .n '.n > 2' '.p == 0.1' '.n, false, .id # a comment' 'def f: .n; f' '[.n]'; do
			rm -rf b
			copy "$from" b --filter "$program"
			prints <(timed a --filter "$program") timed b
		done
		rm -r b
		copy "$from" b -F 'select(.n > 1).n' --count 1
		numbers_are b 2
	done
	run -64 copy a d -F 'select(.n > 1)' -F .n
	[[ ! -e d ]]
}

@test "an outage is copied once, from a log and from a server" {
	sc-log append -q --mirror a <<<'{"sc_outage":{"kind":"disconnect","began":"2024-01-01T03:10:00.000000Z","ended":"2024-01-01T03:20:00.000000Z"}}'
	add 4 4
	serve server a
	for from in a "$url/a"; do
		rm -rf b
		[[ -z $(copy "$from" "since${#from}" --since '2024-01-01 03:05 UTC' 2>&1) ]]
		copy "$from" b --to 3
		copy "$from" b
		copy "$from" b
		[[ $(sc-log info --json b | jq -c '[.outages[].next_offset]') == '[4]' ]]
	done
}

@test "a recreated log is a new source, also through a server" {
	serve server a
	copy a b
	copy "$url/a" c
	stop server
	rm -r a
	add 4 8
	serve server a
	copy a b
	copy "$url/a" c
	numbers_are b '1 2 3 4 5 6 7 8'
	numbers_are c '1 2 3 4 5 6 7 8'
}

@test "a mistake creates no log" {
	mkdir logs
	ln -s ../a logs/a
	run -64 copy a
	run -64 copy a a b
	run -64 copy a b --payload
	run -64 copy a b --wher .n
	run -64 copy a b --start 2 --last 1
	run -64 copy logs b
	run -64 copy a ws://127.0.0.1:1/b
	run -66 copy missing b
	run -78 copy a b --filter '.n +'
	serve server a
	run -78 copy "$url/a" b --where '.n +'
	run -66 copy "$url/missing" b
	stop server
	run -69 copy "$url/a" b --retry-for 100ms
	[[ ! -e b ]]
	run -64 copy a ./a/
	numbers_are a '1 2 3'
}

@test "a new log has no schema, and one that TO has applies" {
	sc-log read a --payload | sc-log schema >schema.json
	sc-log create typed --schema schema.json
	copy a typed
	copy typed text --filter '"n=\(.n)"'
	[[ $(sc-log read text --last 1) == '[3,"n=3"]' ]]
	sc-log append -q a <<<'{"n":4,"more":true}'
	run -65 copy a typed
	[[ $output == *"source offset '4'"*--evolve* && $output != *--skip-bad* && $output != *line* ]]
	copy a typed --evolve
	numbers_are typed '1 2 3 4'
}

@test "rows that are older than those of TO need --no-times" {
	sc-log append -q --create b <<<0
	run -65 copy a b
	[[ $output == *--no-times* ]]
	copy a b --no-times
	numbers_are b '0 1 2 3'
}

@test "so do rows from the future" {
	shift_clock 7200
	echo 4 | "${with_clock[@]}" sc-log append -q a
	run -65 copy a b
	[[ $output == *'in the future'*--no-times* ]]
	copy a b --no-times
	numbers_are b '1 2 3 4'
}

@test "the options of a file and of the environment reach the reader, and a header stays off its command line" {
	echo 'read secret' >tokens
	serve server a --token-file tokens
	printf '%s\n' "--header 'Authorization: Bearer secret'" "--header \"X-Note: it's $(printf %02000d 0)\"" >options
	SC_LOG_OPTIONS="--where '.n > 1' --payload" start job sc-log copy "$url/a" b --follow --options-file options
	wait_for numbers_are b '2 3'
	[[ $(ps -ww -o args= --ppid "$pid") == sc-sub*--where* && $(ps -ww -o args= --ppid "$pid") != *secret* ]]
	SC_LOG_OPTIONS=--payload start local sc-log copy a c --follow
	wait_for numbers_are c '1 2 3'
}

@test "the rows that only a backup has are added once, for each rollback" {
	mkdir nas
	sc-seal -q a --archive nas --force
	for n in 4 5; do
		cp -a a "clone$n"
		echo "{\"n\":$n}" | sc-log append -q "clone$n"
	done
	run -64 copy clone4 a
	for n in 4 4 5 5; do
		copy "clone$n" a --from 4
	done
	numbers_are a '1 2 3 4 5'
}

@test "another --from does not copy a backup's rows twice" {
	sc-log backup -q a saved
	add 4 6
	copy a saved --from 4
	add 7 8
	run -79 copy a saved --from 5
	[[ $output == *'use --from 7;'* ]]
	copy a saved --from 7
	copy a saved --from 4
	numbers_are saved '1 2 3 4 5 6 7 8'
}

@test "copy-log is the same command, without the summary" {
	run -0 "$SC_ROOT/examples/copy-log" a b --where '.n > 1'
	[[ -z $output ]]
	numbers_are b '2 3'
}

@test "the messages of append and backup name the command" {
	run -64 sc-log append --create b <<<'[1,1704067200000000,{}]'
	[[ $output == *'sc-log copy'* ]]
	sc-log backup a saved
	run -73 sc-log backup a saved
	[[ $output == *'sc-log copy'* ]]
}
