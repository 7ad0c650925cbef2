# The programs under a kernel that differs from Linux as gVisor does.
# shellcheck disable=SC2154 # common.bash sets port and ended

load ../../lib/common

setup() {
	sc_setup
	seq 3 | sc-log append -q --create t
	gvisor=(env "LD_PRELOAD=$SC_BUILD/fault/signalfd.so" "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0")
}

teardown() { sc_teardown; }

has_rows() { [[ $(sc-log read "$1" | wc -l) == "$2" ]]; }

@test "if signalfd returns 0 for an existing descriptor, a server starts and SIGTERM stops it and its clients" {
	ready server "${gvisor[@]}" sc-serve t -l 127.0.0.1:0
	start sub "${gvisor[@]}" sc-sub "ws://127.0.0.1:$port/t" --from earliest
	start capture "${gvisor[@]}" sc-capture --source-cmd 'echo 7; exec sleep 1000' --log u
	wait_for has sub.out '[3,3]'
	wait_for has_rows u 1
	for name in sub capture server; do
		stop "$name"
		statuses+=("$ended")
	done
	[[ ${statuses[*]} == '143 143 0' ]]
}

@test "without pidfd_open, --exec names the version of Linux that it needs, and the cursor stays" {
	run -70 env ASAN_OPTIONS=detect_leaks=0 strace -f -o /dev/null -e inject=pidfd_open:error=ENOSYS sc-log read t -c c --exec cat
	[[ $output == *'Linux 5.3'* ]]
	[[ "$(sc-log read t -c c | wc -l)" == 3 ]]
}
