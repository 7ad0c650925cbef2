# The system calls of a small commit.

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "a commit does not read the journal's timestamps, which would cost a device write" {
	sc-log create t
	sc-log info t
	seq 50 >in
	ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -P t/journal/*.journal -e trace=%%stat sc-log append -q --batch-rows 1 t <in
	(($(grep -c 'STATX_NLINK|STATX_INO, ' trace) >= 49))
	(($(grep -vc 'STATX_NLINK|STATX_INO, ' trace) < 10))
}

@test "appending works where statx is refused" {
	seq 3 >in
	ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -e inject=statx:error=EPERM sc-log append -q --create --batch-rows 1 t <in
	has trace INJECTED
	same <(sc-log read t --payload) in
}
