# For dist.bats and dist-arm64.bats, which set arch: the files of `make dist`, and roots to run them in.
# shellcheck disable=SC2154 # common.bash sets port and url; the test file sets arch

load ../lib/common
load ../interop/s3mock

export BATS_TEST_TIMEOUT=${SC_TEST_LIMIT_S:-600}

make_for_arch() { make -s --no-print-directory -C "$SC_ROOT" OUT="$SC_BUILD" ARCH="$arch" "$@"; }

can_build() {
	[[ $arch == "$(dpkg --print-architecture)" || $(uname -m) == x86_64 ]] &&
		grep -qx VERSION_CODENAME=bookworm /etc/os-release && [[ -w $SC_BUILD ]]
}

setup_file() {
	can_build || return 0
	"$SC_TESTS/interop/setup.sh" glibc compose
	make_for_arch dist >"$BATS_FILE_TMPDIR/made"
}

setup() {
	can_build || skip "needs Debian 12, a writable build directory and, to cross-build, x86-64"
	sc_setup
	bwrap --unshare-user --unshare-pid --ro-bind / / --proc /proc true || skip "cannot create namespaces"
	full=$(grep "$arch\.tar\.gz$" "$BATS_FILE_TMPDIR/made")
	core=${full%.tar.gz}-core.tar.gz
	image=${full%.tar.gz}-oci.tar
	debian=$SC_BUILD/dist/$arch/debian/root
	find_emulator
	mkdir home
}

teardown() { sc_teardown; }

# Sets emulator to a prefix for commands. The programs start each other, so the kernel must know the emulator. Since
# Linux 6.7, a user namespace can register it for itself.
find_emulator() {
	local machine=${arch/amd64/x86_64}

	machine=${machine/arm64/aarch64}
	emulator=()
	[[ $machine != "$(uname -m)" ]] || return 0
	# qemu never frees its record of a mapped page, and ignores SIGTERM once it is out of memory. Under a limit, sc maps less.
	emulator=(timeout -s KILL 550 prlimit --as=$((8 << 30)))
	[[ ! -e /proc/sys/fs/binfmt_misc/qemu-$machine ]] || return 0
	# shellcheck disable=SC2016 # for the inner shell
	emulator+=(unshare --map-root-user --mount sh -ec 'mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
		cat "$0" >/proc/sys/fs/binfmt_misc/register; exec "$@"' "/usr/lib/binfmt.d/qemu-$machine.conf")
	# That namespace has one user, and a test that runs as root expects to switch to another.
	emulator+=(unshare --map-user 1000 --map-group 1000)
	"${emulator[@]}" true || skip "cannot register qemu; install binfmt-support"
}

# root/ gets glibc 2.34 and BusyBox.
create_bare_root() {
	local applet

	mkdir -p root/{bin,etc,lib64,proc,dev,tmp,home,opt}
	cp "$SC_INTEROP/glibc-$arch"/*/sysroot/lib64/{ld-linux*,lib{c,m,dl,rt,pthread,resolv}.so.*} root/lib64/
	mkdir -p root/usr/lib64/gconv # the distributions' smallest package of glibc has these
	cp "$SC_INTEROP/glibc-$arch"/*/sysroot/usr/lib64/gconv/{UTF-{16,32}.so,gconv-modules} root/usr/lib64/gconv/
	ln -s lib64 root/lib
	cp "$debian/bin/busybox" root/bin/
	for applet in sh cat cmp find grep id ln mkdir sed sleep tar wc; do
		ln -s busybox "root/bin/$applet"
	done
}

# Sets sandbox to a prefix for commands, after which more options of bwrap may follow. Only home/ is writable.
sandbox_of() { # ROOT HOME
	local name

	sandbox=("${emulator[@]}" bwrap --unshare-all --share-net --die-with-parent --clearenv --ro-bind "$1" / --proc /proc
		--dev /dev --tmpfs /tmp --bind home "$2" --chdir "$2")
	for name in FEED FEED_TLS "${!AWS_@}"; do
		sandbox+=(--setenv "$name" "${!name-}")
	done
}

# in_bare_root [OPTION]... COMMAND...
in_bare_root() {
	sandbox_of root /home
	"${sandbox[@]}" --uid 1000 --gid 1000 --setenv PATH /home/bin:/bin "$@" 3>&-
}

# unpack ARCHIVE: as its user would, into a path with spaces, and with links to the programs in PATH.
unpack() {
	# shellcheck disable=SC2016 # for the inner shell
	in_bare_root sh -ec 'mkdir bin "my programs"; tar -x -C "my programs"; ln -s "$PWD/my programs"/*/bin/* bin/' < <(pigz -dc "$1")
	top=$(echo "home/my programs"/*)
}

# Unpacks the image into bundle/, and sets sandbox to run it as its configuration says, up to the entry point.
unpack_image() {
	local process entrypoint

	mkdir layout bundle
	tar -xf "$image" -C layout
	umoci raw unpack --rootless --image "layout:$(umoci list --layout layout)" bundle/rootfs
	skopeo inspect --config --raw oci:layout | jq .config >config.json
	sandbox_of bundle/rootfs "$(jq -r .WorkingDir config.json)"
	process=$(jq -r '["--uid", "--gid", (.User | split(":"))[]] | .[0, 2, 1, 3]' config.json &&
		jq -r '.Env[] | "--setenv", split("=")[]' config.json)
	mapfile -t -O "${#sandbox[@]}" sandbox <<<"$process"
	mapfile -t entrypoint < <(jq -r '.Entrypoint[]' config.json)
	as_init=(--as-pid-1 "${entrypoint[@]}")
}

# behind_tls NAME PORT: sets port.
behind_tls() {
	start "$1" socat -d -d "OPENSSL-LISTEN:0,bind=127.0.0.1,fork,cert=mock.pem,key=mock.key,verify=0" "TCP:127.0.0.1:$2"
	wait_for has "$1.err" listening
	port=$(sed -n 's/.*listening on .*://p' "$1.err")
}

# The feed and S3, with certificates from ca.pem.
start_mocks() {
	self_signed ca
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=mock -CA ca.pem -CAkey ca.key \
		-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -keyout mock.key -out mock.pem 2>/dev/null
	start feed python3 "$SC_ROOT/examples/feed.py" 0 200
	wait_for has feed.out ws://
	FEED=$(grep -o 'ws://[0-9.:]*' feed.out)
	behind_tls feed-tls "${FEED##*:}"
	FEED_TLS=wss://127.0.0.1:$port
	s3_mock
	behind_tls s3-tls "${AWS_ENDPOINT_URL##*:}"
	AWS_ENDPOINT_URL=https://127.0.0.1:$port
	export FEED FEED_TLS
}

trust_at() { install -D -m 644 ca.pem "$1"; }

job_in_bare_root() {
	start_mocks
	create_bare_root
	trust_at root/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
	unpack "$full"
	in_bare_root sh -s "/$top/share/sc" <"$SC_TESTS/package/dist-job.sh"
}
