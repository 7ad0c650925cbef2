#!/usr/bin/env bash
# Show a directory through a mount that has its own locks and caches, as another machine would see it.
#
#     mount.sh KIND DIRECTORY MOUNTPOINT [OPTION]...    runs until it is unmounted or killed, and then leaves no mount
#     mount.sh --check                                  fails, and prints the reason, if it cannot mount here
#
# KIND is bindfs, sshfs or sshfs-uncached, and with the suffix -ro it is read-only. sshfs talks to sftp-server through pipes.
set -eu
PATH=$PATH:/usr/lib/openssh:/usr/libexec/openssh

unable() {
	echo "$1"
	exit 1
}

if [[ $1 == --check ]]; then
	[[ $EUID -eq 0 ]] || unable 'mounting needs root'
	{ : <>/dev/fuse; } 2>/dev/null || unable 'FUSE is not available: cannot open /dev/fuse'
	unshare --mount true 2>/dev/null || unable 'this process may not mount file systems'
	for program in bindfs sshfs sftp-server fusermount3; do
		command -v "$program" >/dev/null || unable "$program is not installed"
	done
	exit 0
fi

kind=${1%-ro} directory=$(realpath "$2") mountpoint=$(realpath "$3")
options=(-f -o auto_unmount "${@:4}")
[[ $1 != *-ro ]] || options+=(-o ro)
case $kind in
bindfs) exec bindfs "${options[@]}" "$directory" "$mountpoint" ;;
sshfs) ;;
sshfs-uncached) options+=(-o dir_cache=no) ;;
*) unable "mount.sh: no kind of mount is named '$1'" >&2 ;;
esac
coproc sftp { exec sftp-server; }
exec sshfs "${options[@]}" -o passive ":$directory" "$mountpoint" <&"${sftp[0]}" >&"${sftp[1]}"
