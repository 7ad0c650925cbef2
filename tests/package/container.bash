# For deb.bats: boot root/ with systemd-nspawn, in a network that has only loopback, and follow the guide in it.
# shellcheck disable=SC2154 # common.bash sets pid

load ../lib/guide

# Print the command's output only if it fails, so that a report begins with the failure.
quietly() { "$@" >quietly.out 2>&1 || { tail -n 30 quietly.out && false; }; }

# The page installs these and sc's dependencies from apt's cache, because the container has no network.
prepare_container() {
	mkdir root/root/build
	cp sc.deb root/root/build/sc_1.deb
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
	run_block "$(guide print $page "$1" "${2-1}")"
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
