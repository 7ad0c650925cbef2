# sc-serve --dir and --maintain: logs that come and go, and the supervised sc-seal.

load ../../lib/common

setup() {
	sc_setup
	mkdir data archive
	export SC_SEAL_OPTIONS='--interval 50ms --age 1ms'
}

teardown() { sc_teardown; }

new_log() {
	sc-log create "$1"
	seq "${2:-3}" | sc-log append --quiet "$1"
}

get() { curl -s -m "$SC_WAIT_S" "http://127.0.0.1:$port/$1" "${@:2}"; }
stats() { get stats | jq -e "$1"; }
sealed() { compgen -G "$1/sealed/*.zst"; }
archived() { [[ $(sc-catchup "$1" | wc -l) == "$2" ]]; }

@test "mistakes stop the server at start-up" {
	new_log data/a
	run -66 sc-serve -l :0 --dir missing
	[[ $output == *'mkdir -p missing' ]]
	run -64 sc-serve -l :0 --dir data/a
	[[ $output == *'omit --dir'* ]]
	run -66 sc-serve -l :0 archive
	run -64 sc-serve -l :0 --dir data --keep-local 7d
	[[ $output == *'--keep-local needs --maintain'* ]]
	run -64 sc-serve -l :0 --dir data --maintain --keep-local soon
	[[ $output == *soon*'rejected its options'* ]]
	echo --drop-table >options
	run -64 sc-serve -l :0 --dir data --maintain --seal-options options
	[[ $output == *'would repeat --drop-table'* ]]
	run -64 sc-serve -l :0 --maintain feed=- </dev/null
}

@test "a directory of logs as an operand stands for --dir" {
	new_log data/a
	new_log single
	serve server single data
	new_log data/b
	for name in single a b; do
		[[ $(sc-sub "ws://127.0.0.1:$port/$name" --from 1 --until-end | wc -l) -eq 3 ]]
	done
}

@test "a second directory of logs is refused, and its logs can be named instead" {
	new_log data/a
	new_log more/b
	run -66 sc-serve -l :0 data more
	[[ $output == *more/b* ]]
	serve server data more/b
	stats '[.streams[].name] | sort == ["a", "b"]'
}

@test "--ready-fd may be standard output" {
	start server sc-serve -l :0 --dir data --ready-fd 1
	wait_for grep '"ready"' server.out
	stop server
	[[ $ended == 0 ]]
}

@test "a new log is usable at once, and other entries are not served" {
	serve server --dir data --publish
	mkdir data/stray
	touch data/a.events
	new_log data/.hidden
	new_log outside
	new_log data/a
	sc-pub "$url/a" <<<'{"n":4}'
	run -0 sc-sub -q "$url/a" --from 4 --count 1
	[[ $output == '[4,{"n":4}]' ]]
	for name in stray a.events .hidden ../outside stray/../../outside; do
		[[ $(get "$name" --path-as-is) == *no_such_stream* ]]
	done
	stats '[.streams[].name] == ["a"] and .unavailable == 0 and .maintenance == null'
}

@test "every route that names a new or replaced log finds it at once" {
	serve server --dir data
	new_log a
	new_log b
	mv a data/
	[[ $(get a/consumers/job -X DELETE) == retired* ]]
	mv data/a data/.old
	mv b data/a
	[[ $(get a/consumers/job -X DELETE) == *'not listed'* ]]
	mv data/.old data/c
	get 'stats?detail=c' | jq -e '.end_offset == "4"'
	mv data/c data/d
	get 'healthz?stream=d' -f
}

@test "replacing a log closes only its own clients" {
	new_log data/a
	new_log data/b
	new_log next 1
	serve server --dir data --publish
	start kept curl -sN "http://127.0.0.1:$port/a"
	start events curl -sN "http://127.0.0.1:$port/b"
	start sub sc-sub "$url/b"
	hold pub
	start pub sc-pub "$url/b"
	say pub '{}'
	wait_for stats '[.streams[].subscribers] == [1,2] and .streams[1].end_offset == 5'
	mv data/b old
	mv next data/b
	run -0 sc-sub -q "$url/b" --from 1 --until-end
	[[ $output == '[1,1]' ]]
	await events
	wait_for grep 'stream removed' sub.err
	sc-log append -q data/a <<<4
	wait_for grep -F '[4,4]' kept.out
	stop server
	[[ $ended == 0 ]]
}

@test "the scan finds repaired, broken, restored and deleted logs" {
	new_log data/a
	new_log b
	sc-seal --force --archive archive b
	mv data/a/log.json saved
	echo broken | tee data/a/log.json >data/a/log.copy.json
	serve server --dir data
	stats '.unavailable == 1'
	[[ $(get a -o /dev/null -w '%{http_code}') == 503 ]]
	mv saved data/a/log.json
	sc-log restore data/b --archive archive
	wait_for stats '.unavailable == 0 and (.streams | length) == 2'
	stop server STOP
	rm -r data/b data/a/index.* data/a/journal
	stop server CONT
	wait_for stats '.unavailable == 1 and .streams == []'
	wait_for grep "stream 'b' was removed" server.err
}

@test "too many logs leave descriptors for clients" {
	for i in {1..20}; do sc-log create "data/$i"; done
	ready server prlimit --nofile=128 sc-serve -l :0 --dir data
	stats '.unavailable > 0 and .unavailable + (.streams | length) == 20'
	grep 'ulimit -Hn' server.err
}

@test "--maintain uses a recorded archive, covers new logs, and stops with the server" {
	new_log data/a
	ln -s a data/0-link
	sc-seal --force --archive archive data/a
	sc-log append -q data/a <<<4
	serve server --dir data --maintain
	wait_for archived archive/a 4
	new_log data/b
	get b --head
	wait_for sealed data/b
	stats '.maintenance | .running and .restarts == 0 and .failing == []'
	child=$(stats .maintenance.pid)
	stop server
	[[ $ended == 0 ]]
	sc_gone "$child"
	run -1 grep ^sc-seal: server.err
}

@test "--maintain passes on archive and retention options" {
	new_log data/a
	serve server --maintain --archive archive --keep-local 1ms --keep-archive 1d data/a
	wait_for stats '.streams[0].first_offset == 4'
	archived archive/a 3
}

@test "a locked or failing log does not stop shipping of the others" {
	for name in a b c d; do new_log "data/$name"; done
	unset SC_SEAL_OPTIONS
	sc-seal --archive archive data/a data/d
	mkdir data/b/seal.lock
	start cron sc-seal -v --watch data/a
	wait_for grep watching cron.err
	SC_SEAL_OPTIONS='--interval 50ms' serve server --dir data --maintain --ship
	wait_for archived archive/d 3
	wait_for stats '.maintenance.failing == ["b","c"]'
	get metrics | grep -Fx 'sc_stream_maintenance_failing{stream="b"} 1'
	grep "data/c': it has no archive" server.err
	stop cron
	wait_for archived archive/a 3
	stats '.maintenance.restarts == 0'
}

@test "sc-seal inherits no socket and ends when the server is killed" {
	new_log data/a
	NOTIFY_SOCKET=$PWD/notify serve server --maintain data/a
	wait_for sealed data/a
	child=$(stats .maintenance.pid)
	run -1 grep -z ^NOTIFY_SOCKET= "/proc/$child/environ"
	[[ -z $(find "/proc/$child/fd" -lname 'socket:*' -o -lname '*.ready') ]]
	stop server KILL
	wait_for sc_gone "$child"
}

@test "sc-seal is restarted with backoff" {
	new_log data/a
	serve server --maintain data/a
	for n in 1 2; do
		wait_for stats .maintenance.pid
		kill -KILL "$(stats .maintenance.pid)"
		wait_for grep "signal 9; restarting it in $n s" server.err
		wait_for stats ".maintenance | .running and .restarts == $n"
	done
	get metrics | grep -x 'sc_maintenance_restarts_total 2'
}

@test "unsealed data causes a warning unless the log was sealed recently" {
	new_log data/a
	new_log data/b
	sc-seal --force data/a
	printf '"%01048576d"\n' {1..65} >rows
	sc-log append -q data/a <rows
	sc-log append -q data/b <rows
	serve server --dir data
	wait_for grep "unsealed data .*'data/b': 65 MiB.*--maintain" server.err
	run -1 grep data/a server.err
}
