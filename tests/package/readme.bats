# Execute the README's shell blocks in order, in one shell, with only the programs that they install.

load ../lib/common

setup() { sc_setup; }

blocks() { awk '/^```/ { on = $0 == "```sh"; next } on' "$SC_ROOT/README.md"; }

@test "the README's commands run" {
	# The ports are fixed, and background jobs must end with the test.
	isolated=(unshare --net --pid --fork --kill-child --mount-proc)
	[[ $EUID -eq 0 ]] || isolated+=(--map-root-user)
	"${isolated[@]}" true || skip "cannot create network and PID namespaces"

	mkdir home
	ln -s "$SC_ROOT/examples" "$SC_ROOT/lib" .
	ln -s "$SC_BUILD" build
	{
		echo 'make() { command make -s -C "$SC_ROOT" OUT="$SC_BUILD" -o all -o installable "$@"; }'
		echo 'ip link set lo up'
		# .ci/run and deb.bats cover the omitted commands.
		blocks | grep -vE '^(sudo |git clone |cd sc$|make (check|demo|deb)\b)'
	} >readme.sh
	HOME=$PWD/home PATH=${PATH//"$SC_BUILD/bin:"/} env -u SC_DUCKDB \
		timeout -s KILL 200 "${isolated[@]}" bash -ex -o pipefail readme.sh </dev/null 3>&-

	[[ $(sc-log read data/trades | wc -l) -ge 10 ]]
	sc-log verify data/trades
	[[ $(sc-log read data/prices) == '[1,{"price":101.5}]' ]]
}
