#!/usr/bin/env bash
# Run `make demo`, `make check` and `make deb` on a clone of HEAD, in a minimal Debian 13 that has only make and git.
# Only `make check` gets Python 3.15 and Node.js 26, from conda-forge. It needs root and micromamba.
# The system stays in $SC_BUILD/debian13/root, for examining a failure.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/package/root.bash
repository=$PWD
SC_BUILD=$(realpath -m "${SC_BUILD:-build}")
PATH=$PATH:/usr/sbin:/sbin

if [[ $EUID -ne 0 ]]; then
	echo "$0: debootstrap needs root; run it with sudo" >&2
	exit 77
fi

# The host may reach its package registries through a mirror with a certificate authority of its own.
share_registries() {
	local file

	for file in /usr/local/share/ca-certificates /etc/pip.conf /etc/npmrc /root/.npmrc; do
		[[ ! -e $file ]] || cp -rL --parents "$file" root
	done
}

# The tests need devices, and namespaces of their own, which a chroot forbids. The shell remains as process 1, to reap orphans.
run_make() { # TARGET
	local path=/usr/sbin:/usr/bin

	[[ $1 != check ]] || path=/opt/languages/bin:$path
	echo "== Debian 13: make $*"
	# shellcheck disable=SC2016 # the inner shell expands it
	isolated env -i PATH="$path" HOME=/root LANG=C.UTF-8 WERROR=1 CFLAGS=-O2 \
		http_proxy="${http_proxy-}" https_proxy="${https_proxy-}" NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt \
		bash -ec '
		mount --bind root root
		mount --rbind /dev root/dev
		mount --rbind /sys root/sys
		mount -t proc proc root/proc
		pivot_root root root/mnt
		cd /srv/sc
		umount --lazy /mnt
		make "$@"
		exit' bash "$@" </dev/null
}

rm -rf "$SC_BUILD/debian13"
mkdir -p "$SC_BUILD/debian13"
cd "$SC_BUILD/debian13"
create_root trixie
share_registries
in_root apt-get -qq -o Acquire::Languages=none update
in_root apt-get -qq -o Dpkg::Use-Pty=0 install --no-install-recommends make git >/dev/null
micromamba create --quiet --yes --prefix "$PWD/root/opt/languages" --relocate-prefix /opt/languages --always-copy \
	--override-channels --channel conda-forge python=3.15 nodejs=26
git clone --quiet "$repository" root/srv/sc

status=0
for target in demo check deb; do
	run_make "$target" || status=1
done
exit "$status"
