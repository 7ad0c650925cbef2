# On an x86-64 processor without AVX2, as qemu's default model is, each program works or says why not.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=release, asan:never

load ../../lib/common

# old/ has each program, under qemu with the model in CPU.
setup() {
	[[ $(uname -m) == x86_64 ]] || skip "needs x86-64"
	command -v qemu-x86_64-static >/dev/null || skip "needs qemu-user-static"
	sc_setup
	mkdir old
	for program in "$SC_BUILD"/bin/sc-*; do
		printf '#!/bin/sh\nexec qemu-x86_64-static -cpu "$CPU" "%s" "$@"\n' "$program" | install /dev/stdin "old/${program##*/}"
	done
	export CPU=qemu64 PATH=$PWD/old:$PATH
}

teardown() { sc_teardown; }

@test "the demo's programs work" {
	"$SC_ROOT/examples/demo.sh" >shown 3>&-
	has shown "PATH='$PWD/old'"
	grep -x identical shown
}

@test "so do publishing, a replicated log, streams and the broker" {
	sc-log create t
	serve server t --publish
	sc-pub "$url/t" <<<1
	[[ $(sc-sub "$url/t" --from 1 --until-end --compress) == '[1,1]' ]]

	mkdir bucket streams
	sc-log create --store "file://$PWD/bucket" replica
	[[ $(sc-log append --store "file://$PWD/bucket" replica <<<2) == '[1,2]' ]]

	address=127.0.0.1:$(free_port)
	ready streams sc-streams --store "file://$PWD/streams" --listen "$address" --advertise "http://$address" local
	wait_for curl -fsS -X PUT -H 'Content-Type: text/plain' -d three "http://$address/v1/stream/a"
	[[ $(curl -fsS "http://$address/v1/stream/a") == three ]]

	ready broker sc-broker --no-state --listen 127.0.0.1:0
	run -81 sc-node request nobody listens 1 --url "ws://127.0.0.1:$port"
}

@test "SQL names AVX2, and a newer model helps" {
	sc-log append -q --create t <<<'{"n":1}'
	run -78 sc-sql t 'SELECT count(*) n FROM log'
	[[ $output == *AVX2*"host's processor type"*'DuckDB 1.5' ]]
	run -78 env --ignore-signal=CHLD qemu-x86_64-static -cpu "$CPU" "$SC_BUILD/bin/sc-sql" t 'FROM log'
	[[ $(CPU=max sc-sql t 'SELECT count(*) n FROM log') == '{"n":1}' ]]
}

# sc-seal starts itself for a table, so the kernel must know the emulator. Since Linux 6.7, a user namespace can register it.
with_emulator() {
	QEMU_CPU=$CPU unshare --map-root-user --mount sh -ec 'mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
		echo ":old:E::emulated::$0:" >/proc/sys/fs/binfmt_misc/register; exec "$@"' "$(command -v qemu-x86_64-static)" "$@"
}

@test "so does a table, and its rows are still sealed and verified" {
	with_emulator true || skip "cannot register qemu"
	cp "$SC_BUILD/bin/sc-seal" sc-seal.emulated
	sc-log append -q --create t <<<'{"n":1}'
	mkdir archive
	run -78 with_emulator ./sc-seal.emulated t --force --table --archive archive
	[[ $output == *AVX2* && $(sc-catchup archive/t) == '[1,{"n":1}]' ]]
	CPU=max with_emulator ./sc-seal.emulated t --table
	run -0 sc-log verify t
	[[ $output == *'not checked'*AVX2* ]]
}

@test "SQL gives the same advice on a processor that has AVX2 but lacks BMI2" {
	sc-log append -q --create t <<<'{"n":1}'
	CPU=max,-bmi2 run -78 sc-sql t 'SELECT count(*) n FROM log'
	[[ $output == *BMI2*"host's processor type"* ]]
	[[ $(CPU=max sc-sql t 'SELECT count(*) n FROM log') == '{"n":1}' ]]
}
