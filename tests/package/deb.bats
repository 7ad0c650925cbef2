# The Debian packages: lintian, the units, and installation, use and removal in a minimal Debian root.
# run: limit 1800

load ../lib/common

export BATS_TEST_TIMEOUT=1200 PATH=$PATH:/usr/sbin:/sbin

can_build() { command -v dpkg >/dev/null && [[ -w $SC_BUILD ]]; }

setup_file() {
	can_build || return 0
	local packages

	packages=$(make -s --no-print-directory -C "$SC_ROOT" OUT="$SC_BUILD" deb)
	cp "$(grep '/sc_.*\.deb$' <<<"$packages")" "$BATS_FILE_TMPDIR/sc.deb"
	cp "$(grep '/sc-dev_.*\.deb$' <<<"$packages")" "$BATS_FILE_TMPDIR/sc-dev.deb"
}

setup() {
	can_build || skip "needs Debian and a writable build directory"
	sc_setup
	ln "$BATS_FILE_TMPDIR"/*.deb .
}

# Unpack a minimal system of the host's release into root/. It is built once, from the mirror that apt uses.
create_root() {
	local release mirror cache

	release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $release" | head -n 1)
	[[ -n $mirror ]] || skip "apt has no package list of Debian $release; run apt-get update"
	eval "$(apt-config shell http_proxy Acquire::http::Proxy https_proxy Acquire::https::Proxy)"
	export http_proxy https_proxy
	cache=$SC_BUILD/debian-$release.tar
	if [[ -f $cache ]]; then
		tar -xf "$cache" --numeric-owner
	else
		isolated debootstrap --variant=minbase "$release" root "$mirror" | tail -n 5
		[[ -x root/usr/bin/apt-get && ! -e root/debootstrap ]]
		tar -cf "$cache.new" --numeric-owner --exclude '*.deb' root
		mv "$cache.new" "$cache"
	fi
	echo "deb $mirror $release main" >root/etc/apt/sources.list
	echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/no-sync
	cp /etc/resolv.conf /etc/hosts root/etc/
}

# Mounts exist only in the command's own namespace, so deleting the root afterwards cannot descend into one.
isolated() { unshare --mount --propagation private --pid --fork --kill-child "$@" 3>&-; }

in_root() {
	isolated --root root --mount-proc env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \
		http_proxy="${http_proxy-}" https_proxy="${https_proxy-}" "$@"
}

data_checksums() { find root/var/lib/sc root/etc/sc -type f -exec sha256sum {} + | sort; }

@test "lintian finds no error" {
	lintian --allow-root --fail-on error sc.deb sc-dev.deb
}

@test "apt does not upgrade the package to Debian's spreadsheet of the same name" {
	dpkg --compare-versions "$(dpkg-deb -f sc.deb Version)" gt 999
}

@test "the units pass systemd-analyze verify" {
	make -s -C "$SC_ROOT" OUT="$SC_BUILD" -o all -o installable install PREFIX="$PWD/my prefix"
	run -0 systemd-analyze verify --man=no --recursive-errors=no 'my prefix'/lib/systemd/system/*
	[[ $output != *sc-* ]]
}

@test "the development package builds its examples" {
	dpkg-deb -x sc.deb root
	dpkg-deb -x sc-dev.deb root
	libdir=$PWD/root/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)
	read -ra flags < <(PKG_CONFIG_SYSROOT_DIR=$PWD/root PKG_CONFIG_PATH=$libdir/pkgconfig pkg-config --cflags --libs sc)
	for example in root/usr/share/doc/sc/examples/*.c; do
		gcc "$example" "${flags[@]}"
		readelf -d a.out | grep -F '[libsc.so.0]'
	done
}

@test "on a minimal system, the package runs the main job, and a purge leaves only the data" {
	[[ $EUID -eq 0 ]] || skip "debootstrap needs root"
	isolated --net true || skip "cannot create namespaces"
	create_root
	cp sc.deb "$BATS_TEST_DIRNAME/main-job.sh" root/tmp/
	in_root apt-get -qq -o Acquire::Languages=none update
	in_root apt-get -qq -o Dpkg::Use-Pty=0 install --no-install-recommends /tmp/sc.deb >/dev/null
	[[ -z $(find root/etc -name 'sc-*') ]] # no unit is enabled
	[[ -f root/usr/share/man/man1/sc-log.1.gz && -f root/usr/share/zsh/vendor-completions/_sc-log ]]
	[[ -f root/usr/share/sc/alerts.yml ]]
	grep -q 'DuckDB Foundation' root/usr/share/doc/sc/copyright

	# The feed runs outside the root, which has no Python.
	echo 'SC_CAPTURE_OPTIONS=--options-file /usr/share/sc/feeds/mock.options' >root/etc/sc/capture-trades
	isolated --net --mount-proc sh -ec '
		ip link set lo up
		mount -t proc proc root/proc
		python3 root/usr/share/sc/feed.py 9001 100 &
		feed=$!
		{ until [ -e root/tmp/stop-feed ]; do sleep 0.1; done; kill $feed; } &
		timeout 200 chroot --userspec sc:sc root /usr/bin/env -i PATH=/usr/bin bash /tmp/main-job.sh'

	systemctl --root root enable sc-serve.socket sc-serve.service sc-capture@trades sc-seal@trades.timer
	before=$(data_checksums)
	[[ $before == *var/lib/sc/trades/* ]]
	in_root dpkg --remove sc
	in_root dpkg --purge sc
	[[ $(data_checksums) == "$before" ]]
	in_root id sc
	run -0 find root/usr root/etc/systemd root/var/lib/systemd -name sc -o -name 'sc[-.]*' -o -name 'libsc.*'
	[[ -z $output ]]
}
