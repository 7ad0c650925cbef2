#!/usr/bin/env bats
# Servers and their files: message limits, inotify, ownership, and options that hide stored data.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

inotify_instances() {
	find "/proc/$pid/fd" -lname 'anon_inode:inotify' | wc -l
}

@test "all logs of a server share one inotify instance" {
	sc-log create u
	serve server t u again=u
	[[ $(inotify_instances) -le 1 ]]
	start sub sc-sub "$url/again"
	wait_for metric 'sc_stream_subscribers{stream="again"} 1'
	ready streams sc-streams d -l :0 --sse 1h --log t=t --log u=u --log again=u
	[[ $(inotify_instances) -le 1 ]]
	start events curl -sN "http://127.0.0.1:$port/v1/stream/u?offset=now&live=sse"
	wait_for has events.out upToDate
	echo 7 | sc-log append -q u
	wait_for has sub.out '[1,7]'
	wait_for has events.out 'data:[7]'
}

@test "without inotify a server warns once and polls" {
	# The limit applies to the new user namespace only.
	limited=(unshare -Ur sh -c 'echo 0 >/proc/sys/user/max_inotify_instances && exec "$@"' sh)
	"${limited[@]}" true || skip "needs user namespaces"
	ready server "${limited[@]}" sc-serve -l :0 t again=t
	start sub sc-sub "ws://127.0.0.1:$port/t" --offset 3
	ready streams "${limited[@]}" sc-streams d -l :0 --sse 1h --log t=t --log again=t
	start events curl -sN "http://127.0.0.1:$port/v1/stream/t?offset=now&live=sse"
	wait_for has events.out upToDate
	echo 7 | sc-log append -q t
	wait_for has sub.out '[4,7]'
	wait_for has events.out 'data:[7]'
	for name in server streams; do
		stop "$name"
		[[ $(grep -c 'polling every' "$name.err") -eq 1 ]]
	done
}

@test "sc-serve follows a message limit that is raised while it runs" {
	sc-log create small --max-message 1K
	serve server --publish --compress --ring 64K small
	start sub sc-sub "$url/small" --offset 1 --count 3 --payload --no-compress
	echo '{"n":1}' | tee want | sc-pub --compress "$url/small"
	wait_for lines sub.out 1
	sc-log migrate small --max-message 8M
	for option in --compress --no-compress; do
		printf '{"s":"%05000000d"}\n' 0 | tee -a want | sc-pub "$option" "$url/small"
	done
	await sub
	cmp want sub.out
}

# Three segments of three rows, without the one that starts at offset $1.
lose_segment() {
	sc-seal t --force
	for from in 4 7; do
		seq "$from" $((from + 2)) | sc-log append -q t
		sc-seal t --force
	done
	rm t/sealed/*0"$1"-*
}

check_hole() {
	serve server t
	start sub sc-sub "$url/t" --offset 1 --payload --json
	await sub
	[[ $ended -eq 79 && $(<sub.out) == $'1\n2\n3' ]]
	has sub.err '"earliest":7'
	has server.err missing
	ready server sc-streams d -l :0 --log t=t
	request 200 /v1/stream/t
	[[ $(<body) == '[1,2,3]' && -z $(header Stream-Up-To-Date) ]]
	request 410 "/v1/stream/t?offset=$(header Stream-Next-Offset)"
	stop server
}

@test "a replay is refused at a missing segment, before and after a reindex" {
	lose_segment 4
	check_hole
	run -1 sc-log reindex t
	check_hole
}

@test "sc-streams refuses to start a log after its lost first rows" {
	lose_segment 1
	run -1 sc-log reindex t
	ready server sc-streams d -l :0 --log t=t
	request 410 /v1/stream/t
	request 410 '/v1/stream/t?offset=-1'
	request 200 '/v1/stream/t?offset=0000000000000000_0000000000000003'
}

@test "files that root creates in a user's directory belong to that user" {
	[[ $EUID -eq 0 ]] || skip "needs root"
	install -d -o 4201 -g 4201 home
	ready server sc-streams home/d -l :0 --subscriptions
	ready server sc-broker -l :0 --state home/broker/state
	stop server
	run -0 find home ! -uid 4201
	[[ -z $output ]]
}

@test "a stream or archive that is hidden by another is reported" {
	ready server sc-streams d -l :0
	request 201 /v1/stream/a -X PUT
	ready server sc-streams d -l :0 --log a=t --log b=t
	[[ $(grep hides server.err) == *"stored stream '/v1/stream/a'; give the log another name" ]]
	mkdir one two
	sc-seal t --force --archive "file://$PWD/one"
	serve server metrics=t --archive "file://$PWD/two"
	has server.err "stream 'metrics' is served by WebSocket only"
	has server.err "--archive overrides 'file://$PWD/one/t'"
	serve server t --archive "file://$PWD/one"
	run -1 grep -E 'warning|overrides' server.err
}

queue_three() {
	ready server sc-broker -l :0 "$@"
	sc-node ctl --url "ws://127.0.0.1:$port" subscribe e c
	for n in 1 2 3; do
		sc-node pub --url "ws://127.0.0.1:$port" c s "$n"
	done
	stop server
}

@test "sc-broker counts the messages that it drops at exit and at start-up" {
	queue_three --no-state
	has server.err '3 queued messages discarded'
	queue_three --state state
	ready server sc-broker -l :0 --state state --queue-size 1
	has server.err '2 saved messages dropped'
}
