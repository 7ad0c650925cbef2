#!/usr/bin/env bats
# A service with a cursor prints rows to a real journald, whose socket is also its standard error.
# setup: journal
# shellcheck disable=SC2154,SC2016 # common.bash sets pid; the service expands its own variables

load ../lib/common

# In these namespaces, neither journald nor journalctl can see the system's journal.
setup() {
	local root=$SC_INTEROP/journal libraries

	sc_setup
	unshare --map-root-user --mount --net true || skip "cannot create namespaces"
	libraries=$root/usr/lib/$(uname -m)-linux-gnu
	mkdir bin
	find "$root" -type f -executable \( -name journalctl -o -name systemd-journald -o -name systemd-cat \) -exec ln -s {} bin \;
	export PATH=$PWD/bin:$PATH LD_LIBRARY_PATH=$libraries/systemd:$libraries
	printf '%032d\n' 1 >machine-id
	start journald unshare --map-root-user --mount --net sh -ec '
		mount -t tmpfs none /run
		mount -t tmpfs none /var/log
		mount --bind machine-id /etc/machine-id
		mkdir -p /run/systemd/journald.conf.d
		printf "[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\nForwardToSyslog=no\n" >/run/systemd/journald.conf.d/zz-test.conf
		touch isolated
		exec systemd-journald'
	journald=$pid
	wait_for test -e isolated
	wait_for inside journalctl --sync
}

teardown() { sc_teardown; }

inside() { nsenter --target "$journald" --user --mount --net --preserve-credentials --wd="$PWD" "$@"; }
entries() { inside journalctl --identifier service --all --output cat >entries; }
has_ended() { entries && grep -qx ended entries; }

@test "each row is one entry, whatever else the service prints meanwhile, and a second run repeats none" {
	awk 'BEGIN { for (n = 1; n <= 600; n++) printf "\"%0" (n % 3 ? 20 : n * 40) "d\"\n", n }' | sc-log append -q --create t
	inside systemd-cat --identifier service bash -ec '
		while [[ ! -e read ]]; do echo warning >&2; sleep 0.002; done &
		sc-log read t --cursor c --count 500
		sc-log read t --cursor c
		touch read
		wait
		echo ended'
	wait_for has_ended
	same <(sc-log read t) <(grep -vx -e warning -e ended entries)
	[[ $(<c) == 600 ]]
}
