# For deb.bats and deb-drill.bats: boot root/ with systemd-nspawn, in a network that has only loopback, and follow the guide in it.
# shellcheck disable=SC2154 # common.bash sets pid

load ../lib/guide

can_build() { command -v dpkg >/dev/null && [[ -w $SC_BUILD ]]; }

# Both files build into the same directory, and may run at once.
build_packages() {
	can_build || return 0
	local packages

	{
		flock 8
		packages=$(make -s --no-print-directory -C "$SC_ROOT" OUT="$SC_BUILD" deb)
		cp "$(grep '/sc_.*\.deb$' <<<"$packages")" "$BATS_FILE_TMPDIR/sc.deb"
		cp "$(grep '/sc-dev_.*\.deb$' <<<"$packages")" "$BATS_FILE_TMPDIR/sc-dev.deb"
	} 8>"$SC_BUILD/deb.lock"
}

# Writes the package of the last release to last.deb. It is built once.
build_last_package() {
	local commit cache

	commit=$(<"$SC_TESTS/released/last")
	cache=$SC_BUILD/released-$commit.deb
	if [[ ! -f $cache ]]; then
		git -C "$SC_ROOT" archive "$commit" | tar -x --one-top-level=last-source
		mkdir -p last-source/build/lib
		cp -r "$SC_BUILD/lib/sc" last-source/build/lib/ # to avoid downloading DuckDB and SlateDB again
		# That release's rules would find the libraries of a locally installed GCC before Debian's.
		LD_LIBRARY_PATH=/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH) quietly make -C last-source OUT="$PWD/last-source/build" deb
		mv last-source/build/sc_*.deb "$cache"
	fi
	cp "$cache" last.deb
}

setup_packages() {
	can_build || skip "needs Debian and a writable build directory"
	sc_setup
	ln "$BATS_FILE_TMPDIR"/*.deb .
}

teardown_container() {
	if [[ -n ${init-} ]]; then
		[[ -n ${BATS_TEST_COMPLETED-} ]] || inside journalctl --no-pager -n 60 -u 'sc-*' || :
		shut_down
	fi
	sc_teardown
}

# Print the command's output only if it fails, so that a report begins with the failure.
quietly() { "$@" >quietly.out 2>&1 || { tail -n 30 quietly.out && false; }; }

# prepare_container PACKAGE
# The page installs these and sc's dependencies from apt's cache, because the container has no network.
prepare_container() {
	mkdir root/root/build
	cp "$1" root/root/build/sc_1.deb
	echo 'APT::Install-Recommends false; APT::Get::Assume-Yes true; Dpkg::Use-Pty false; quiet 2;' >root/etc/apt/apt.conf.d/test
	quietly in_root apt-get -o Acquire::Languages=none update
	quietly in_root apt-get install systemd-sysv curl openssl
	quietly in_root apt-get install --download-only /root/build/sc_1.deb nginx haproxy prometheus
	echo '127.0.0.1 localhost sc.example.com' >root/etc/hosts
}

boot() {
	local scope=()

	[[ -d /run/systemd/system ]] || scope=(--keep-unit) # no systemd here to create one
	start container systemd-nspawn --quiet --directory root --machine "sc-test-$$" --boot --private-network \
		--register no "${scope[@]}" --link-journal no --console pipe
	wait_for find_init "$pid" || { cat container.err && false; }
	wait_for inside test -S /run/systemd/private
	inside systemctl is-system-running --wait
}

find_init() { init=$(pgrep --exact --parent "$1" systemd); }

shut_down() {
	stop container # systemd-nspawn passes SIGTERM on as a request to power off
	init=
}

inside() {
	nsenter --target "$init" --all --wdns=/root env -i PATH=/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive "$@" 3>&-
}

# beside NAME COMMAND...: start a program of the host in the container's network.
beside() { start "$1" nsenter --target "$init" --net "${@:2}"; }

get() { inside curl -fsS --max-time 10 "$@"; }
metrics_have() { get http://127.0.0.1:8765/metrics | grep -E "$1"; }
last_offset() { inside sc-log tail -n 1 "$1" | jq '.[0]'; }
is_after() { [[ $(last_offset "$1") -gt $2 ]]; }
is_archived() { inside sc-catchup "$1" --last 1 | jq -en "input[0] >= $2"; }

# run_block COMMANDS: their output is in block.out.
run_block() {
	[[ -n $1 ]]
	inside timeout 300 bash -ex -o pipefail -c "$1" </dev/null >block.out 2>block.err ||
		{ echo "status $?, at $SECONDS s" && tail -n 12 block.err block.out && false; }
}

# follow HEADING [N]: run the first or Nth block under that heading, and look for the output that it shows.
follow() {
	local page=07-service.md

	grep -qFx "## $1" "$SC_ROOT/man/guide/$page" || page=service-tasks.md
	run_block "$(guide print $page "$1" "${2-1}" | sed s,https://monitor.example.com,http://127.0.0.1:8000,)"
	guide shows $page "$1" "${2-1}" <block.out
	echo "$1" >>followed
}

# Prints the heading of each block that was not run.
not_followed() { { guide list 07-service.md && guide list service-tasks.md; } | sort | comm -3 - <(sort followed); }

# prove_backup N: that block of the chapter on backups, with the service's paths.
prove_backup() {
	run_block "$(guide print 05-backup.md 'Prove the backup' "$1" | sed 's, data/, /var/lib/sc/,; s, backup, /var/backups/sc,')"
}

# Replace the package in the container's build/ with one of release 9, in its control file and in every program.
offer_upgrade() {
	local version

	version=$(dpkg-deb -f sc.deb Version)
	version=${version#1:}
	upgraded=9${version#?}
	dpkg-deb -R sc.deb newer
	LC_ALL=C sed -i "s/${version//./\\.}/$upgraded/g" newer/DEBIAN/control newer/usr/bin/*
	rm root/root/build/* newer/DEBIAN/md5sums
	dpkg-deb -Znone -b newer root/root/build/sc_2.deb
}

# install_in_container [PACKAGE]
install_in_container() {
	[[ $EUID -eq 0 ]] || skip "debootstrap needs root"
	isolated --net true || skip "cannot create namespaces"
	create_root
	prepare_container "${1-sc.deb}"
	boot
	mkdir -p s3/bucket
	echo '{}' >s3.rules
	follow 'Install the Debian package'
}

# start_recording [PACKAGE]
# Install the package in a booted container and start recording, with a feed, an S3 server and a monitor beside it.
start_recording() {
	install_in_container "$@"
	start_mocks
	follow 'Start recording'
	wait_for is_archived /var/backups/sc/trades 3
}

# The later steps would each wait a minute for an upload.
move_archive() {
	follow 'Move the archive to S3'
	has root/etc/sc/serve '--ship 1m'
	sed -i 's/--ship 1m/--ship/' root/etc/sc/serve
	inside systemctl reset-failed sc-serve # systemd allows five starts in ten seconds
	inside systemctl restart sc-serve
}

start_mocks() {
	beside feed python3 "$SC_ROOT/examples/feed.py" 9001
	beside s3 python3 "$SC_TESTS/interop/s3mock.py" --port 9000 --ready s3.ready
	beside peers python3 -B "$SC_TESTS/package/drill_peers.py"
	wait_for has peers.out listening
}

stop_mocks() {
	stop feed
	stop s3
	stop peers
}
