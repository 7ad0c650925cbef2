#!/usr/bin/env bats
# A log in containers and under process limits.

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() {
	sc_teardown
}

# Runs a command as process 1 of a new namespace.
container=(unshare --map-root-user --pid --fork --kill-child)

need_namespaces() {
	"${container[@]}" true 2>/dev/null || skip "user namespaces are not available"
}

@test "processes with the same id append and seal at once" {
	need_namespaces
	for name in a b c; do
		hold "$name"
		start "$name" "${container[@]}" sc-log append --batch-rows 5 t
		say "$name" "\"${name}0\""
		wait_for lines "$name.out" 1
	done
	for name in a b c; do
		say "$name" "\"$name"{1..300}'"'
	done
	"${container[@]}" sc-seal --force t
	for name in a b c; do
		wait_for lines "$name.out" 301
	done
	same <("${container[@]}" sc-log read t) <(sort -k 1.2n a.out b.out c.out)
	stop a KILL
	say b 1
	wait_for has b.out '[904,1]'
	sc-log verify t
}

@test "an sc-streams subcommand with the server's process id opens its store" {
	need_namespaces
	ready server "${container[@]}" sc-streams store --listen 127.0.0.1:0
	curl -fsS -X PUT -H 'Content-Type: text/plain' -d a "http://127.0.0.1:$port/v1/stream/a"
	"${container[@]}" sc-streams verify store
	"${container[@]}" sc-streams seal store /v1/stream/b
}

@test "read --follow warns and polls when there is no inotify instance" {
	need_namespaces
	# the limit belongs to the new user namespace
	forbid='echo 0 >/proc/sys/user/max_inotify_instances'
	"${container[@]}" sh -c "$forbid" || skip "namespace limits are read-only"
	start reader "${container[@]}" sh -c "$forbid && exec sc-log read t --follow"
	wait_for has reader.err fs.inotify.max_user_instances
	sc-log append t <<<1
	wait_for has reader.out '[1,1]'
}

@test "logs open under an address space limit" {
	limited=(prlimit --as=$((2 << 30)))
	if grep -qa '__[at]san_init' "$SC_BUILD/bin/sc-log"; then
		skip "sanitizers need unlimited address space"
	fi
	sc-log append t <<<1
	"${limited[@]}" sc-log append t <<<2
	same <("${limited[@]}" sc-log read t --payload) <(seq 2)
	for name in log{1..10}; do
		cp -a t "$name"
	done
	ready server "${limited[@]}" sc-serve --listen 127.0.0.1:0 log{1..10}
}
