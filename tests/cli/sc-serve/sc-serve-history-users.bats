#!/usr/bin/env bats
# Another local user may read a log that is open to all, but gets no row of its private archive. The users are real.
# shellcheck disable=SC2154 # the libraries set port and the users

load ../../lib/common
load ../../lib/users

setup() {
	sc_setup
	setup_users sc-log sc-seal sc-serve sc-sub
	install -d -m 700 -o 4201 A
	owned_log t '"archived"'
	"${owner[@]}" sc-seal -q t --force --archive A
	owned_log t '"local"'
	"${owner[@]}" sc-seal -q t --force --archive A --keep-rows 1
}

teardown() { teardown_users; }

run_server() {
	ready server "${serving[@]}" sc-serve -l 127.0.0.1:0 "$@" t
	sub=(timeout "$SC_WAIT_S" sc-sub "ws://127.0.0.1:$port/t" -q --until-end --raw)
}

outsider_gets_no_archived_row() {
	for start in --from=earliest --from=1 --last=2 --since=1d; do
		run -79 --separate-stderr "${outsider[@]}" "${sub[@]}" "$start"
		[[ -z $output ]]
		run -77 --separate-stderr "${outsider[@]}" "${sub[@]}" "$start" --catch-up
		[[ -z $output ]]
	done
	for header in 'Last-Event-ID: 0' 'X-Other: 0'; do
		run -0 "${outsider[@]}" curl -s -m "$SC_WAIT_S" -H 'Accept: text/event-stream' -H "$header" "http://127.0.0.1:$port/t?offset=0"
		[[ $output == '{"error":"not_replayable"'* ]]
	done
	[[ $("${outsider[@]}" "${sub[@]}" --from 2) == local ]]
}

@test "the server's user and group get the archive, and other users only the log" {
	run -77 "${outsider[@]}" sc-log read t
	run_server
	[[ $("${owner[@]}" "${sub[@]}" --from earliest) == $'archived\nlocal' ]]
	[[ $("${member[@]}" "${sub[@]}" --from earliest) == $'archived\nlocal' ]]
	outsider_gets_no_archived_row
}

@test "--no-auth does not open the archive" {
	run_server --no-auth
	outsider_gets_no_archived_row
}

@test "--replay-archive opens it to every user who may read the log" {
	run_server --replay-archive
	[[ $("${outsider[@]}" "${sub[@]}" --from earliest) == $'archived\nlocal' ]]
}

@test "on a public address, the archive goes only to the clients of a Unix socket" {
	ready server unshare --net sh -c 'ip link set lo up && exec "$@"' sh "${serving[@]}" sc-serve -l 0.0.0.0:0 -l unix:socket t
	sub=(nsenter --net --target "$pid" "${owner[@]}" timeout "$SC_WAIT_S" sc-sub "ws://127.0.0.1:$port/t" -q --until-end --raw)
	run -79 "${sub[@]}" --from earliest
	[[ $("${sub[@]}" --from 2) == local ]]
	start events "${owner[@]}" curl -sN --unix-socket socket -H 'Accept: text/event-stream' 'http://localhost/t?offset=0'
	wait_for has events.out '[1,"archived"]'
}
