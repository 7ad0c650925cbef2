# sc-sub's cursor: --start, unusable files, and the stream id, against sc-serve and sc-streams.
# shellcheck disable=SC2154 # common.bash and `run` set url, port, ended and stderr
# shellcheck disable=SC2030,SC2031 # each test sets its own stream

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

add() { seq "$1" "$2" | sc-log append -q t; }

# new_log ROWS [OPTION...]: replace the log with a new one, served at $stream.
new_log() {
	stop server
	rm -rf t
	sc-log create t
	add 1 "$1"
	serve server t "${@:2}"
	stream=$url/t
}

durable_server() {
	ready server sc-streams --listen 127.0.0.1:0 "$@" data
	stream=http://127.0.0.1:$port/v1/stream/t
}

post() { seq "$1" "$2" | sc-pub -q --create application/json "$stream"; }
sub() { timeout "$SC_WAIT_S" sc-sub "$stream" --cursor c --payload "$@"; }

# refused STATUS OPTION...: no row is printed, the error names the cursor, and the cursor is unchanged.
refused() {
	cp c before
	run "-$1" --separate-stderr sub --until-end "${@:2}"
	[[ -z $output && ${stderr_lines[-1]} == *"cursor file 'c'"* ]]
	same before c
}

# killed_before_first_row APPEND OPTION...
killed_before_first_row() {
	rm -f c
	start sub sc-sub "$stream" --cursor c "${@:2}"
	wait_for test -e c
	stop sub KILL
	"$1" 7 8
	run -0 sub --until-end "${@:2}"
	[[ $output == $'7\n8' ]]
}

@test "--start applies only while there is no cursor" {
	new_log 5
	for want in 1 2; do
		run -0 sub --start earliest --count 1
		[[ $output == "$want" ]]
	done
	rm c
	for want in 3 4; do
		run -0 sub --start 3 --count 1
		[[ $output == "$want" ]]
	done
	run -0 sub --start latest --until-end
	[[ $output == 5 && $(<c) == 5 ]]
}

@test "--start refuses other words and competing positions" {
	new_log 1
	run -64 sub --start first
	[[ $output == *"'first' is not a position; specify earliest, latest or an offset" ]]
	run -64 sub --start earliest --offset 1
	[[ $output == *'already specifies the start'* ]]
	run -64 sub --start 5 --to 4
	run -64 sc-sub "$stream?offset=1" --start latest
	run -79 sub --start 9
	[[ ! -e c ]]
}

@test "a subscriber killed before its first row misses none" {
	new_log 0
	killed_before_first_row add --start latest
	killed_before_first_row add --start latest
	new_log 0
	killed_before_first_row add
}

@test "rows trimmed before the first one was finished are not skipped" {
	new_log 5
	run -1 sub --start earliest --exec false
	sc-log trim t --before 3
	run -79 sub --start earliest --until-end
}

@test "an unusable cursor is an error and stays unchanged" {
	new_log 5
	for text in '' '\n' abc -1 1.5 '1\n2' '\0\0' '\xff\xfex\0' 18446744073709551616 "$(seq 2000)"; do
		printf %b "$text" >c
		refused 65
	done
	refused 65 --start earliest
	refused 65 --offset 1
	ln -sf missing c
	run -65 sub --until-end
	[[ -L c && ! -e c.stream-id ]]
}

@test "a URL is refused as a cursor" {
	new_log 1
	run -64 sc-sub "$stream" --until-end --cursor s3://bucket/c
	[[ ! -e s3: ]]
}

@test "a cursor without an id, saved by an editor, is resumed and adopts the id" {
	new_log 5
	printf '\xef\xbb\xbf4\r\n\r\n' >c
	run -0 sub --until-end
	[[ $output == 5 && $(<c.stream-id) == "$(sc-log info t --json | jq -r .stream_id)" ]]
	: >c.stream-id
	run -65 sub --until-end
	[[ $output == *"'c.stream-id'"* && ! -s c.stream-id ]]
}

@test "the cursor of a recreated log is refused until it or its id is removed" {
	new_log 5
	sub --offset earliest --until-end
	new_log 2
	refused 79
	refused 79 --offset 1
	new_log 9
	refused 79 --start earliest
	refused 79 --offset earliest
	echo 8 >c
	refused 79 --json
	jq -e '.why == "other_log" and .cursor == "c"' <<<"$stderr"
	rm c.stream-id
	run -0 sub --until-end
	[[ $output == 9 ]]
	new_log 2
	rm c
	for want in 1 2; do
		run -0 sub --start earliest --count 1
		[[ $output == "$want" ]]
	done
}

@test "--catch-up checks and records the id before it reads the archive" {
	mkdir archive
	new_log 2
	sub --offset earliest --until-end
	new_log 9 --max-replay 1
	sc-seal t --force --archive "file://$PWD/archive"
	refused 79 --catch-up --archive "file://$PWD/archive"
	rm c
	run -0 sub -q --start 1 --count 1 --catch-up --archive "file://$PWD/archive"
	[[ $output == 1 && $(<c.stream-id) == "$(sc-log info t --json | jq -r .stream_id)" ]]
}

@test "a restored log is the same stream" {
	mkdir archive
	new_log 5
	sub --start earliest --count 3
	sc-seal t --force --archive "file://$PWD/archive"
	stop server
	rm -r t
	sc-log restore t --archive "file://$PWD/archive"
	add 6 6
	serve server t --replay-archive
	stream=$url/t
	run -0 --separate-stderr sub -q --start earliest --until-end
	[[ $output == $'4\n5\n6' ]]
}

@test "stopping at any step of the first save never pairs a cursor with a stale id" {
	new_log 2
	for step in unlink:1 rename:{1,2} fsync:{1..5}; do
		rm -f c
		echo stale >c.stream-id
		SC_FAULT=$step+:EIO run -74 sub --start earliest --until-end
		[[ ! -e c || -s c.stream-id ]]
		run -0 sub --start earliest --until-end
		[[ $output == $'1\n2' ]]
	done
}

@test "the cursor does not move after a failed sync of the output" {
	new_log 2
	echo 0 >c
	start sub env SC_FAULT=fdatasync:1:EIO sc-sub "$stream" --cursor c
	await sub
	[[ $ended -eq 74 && $(<c) == 0 ]]
}

@test "files deleted under a running subscriber come back together" {
	new_log 0
	start sub sc-sub "$stream" --cursor c --count 1
	wait_for test -e c
	rm c c.stream-id
	add 1 1
	await sub
	[[ $(<c) == 1 && -s c.stream-id ]]
}

@test "an explicit offset overrides the cursor with a warning" {
	new_log 5
	echo 3 >c
	run -0 --separate-stderr sub --after 0 --count 1
	[[ $output == 1 && $stderr == *"overrides cursor file 'c', which holds 3"* ]]
	[[ $(<c) == 3 ]]
	stream+='?offset=5'
	run -0 --separate-stderr sub --count 1
	[[ $output == 5 && $stderr == *"overrides cursor file 'c'"* && $(<c) == 5 ]]
}

@test "Durable Streams: --start, overrides and unusable cursors" {
	durable_server
	post 1 3
	for want in 1 2; do
		run -0 sub --start earliest --count 1
		[[ $output == "$want" ]]
	done
	mv c saved
	run -0 sub --start "$(<saved)" --until-end
	[[ $output == 3 ]]
	run -0 --separate-stderr sub --at -1 --count 1
	[[ $output == 1 && $stderr == *"overrides cursor file 'c'"* ]]
	killed_before_first_row post --start latest
	killed_before_first_row post --start latest --live sse
	for text in '' 'a b' '\0' "$(seq -s '' 200)"; do
		printf %b "$text" >c
		refused 65
	done
	echo abc >c
	refused 79
}

@test "Durable Streams: a recreated stream is refused, a restarted server is not" {
	durable_server
	post 1 2
	sub --offset earliest --count 1
	durable_server
	run -0 sub --until-end
	[[ $output == 2 ]]
	start live sc-sub "$stream" --offset earliest --retry-refused --retry-wait 10ms
	wait_for lines live.out 2
	stop live STOP
	curl -sf -X DELETE "$stream"
	post 1 5
	refused 79
	stop live CONT
	await live
	[[ $ended -eq 79 ]]
}

@test "a log has one identity in sc-streams and sc-serve" {
	new_log 2
	durable_server --log t=t
	sub --start earliest --count 1
	serve server t
	stream=$url/t
	run -0 sub --until-end
	[[ $output == 2 ]]
}
