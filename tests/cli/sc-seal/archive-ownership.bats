# The owner and permissions of the files in a file:// archive.

load ../../lib/common

setup() { sc_setup; }

teardown() {
	sc_teardown
	[[ -z ${top:-} ]] || rm -rf "$top"
}

@test "what root archives into a user's directory stays usable by that user" {
	alice=(setpriv --reuid 4201 --regid 4201 --clear-groups)
	"${alice[@]}" true 2>/dev/null || skip "switching users needs root"
	install -d -m 750 -o 4201 -g 4201 archive
	sc-log create t
	seq 3 | sc-log append --quiet t
	umask 077
	sc-seal t --force --archive "file://$PWD/archive"
	[[ $(find archive -printf '%U:%G:%y%m\n' | sort -u | xargs) == '4201:4201:d750 4201:4201:f640' ]]
}

@test "root follows the advice for a service's deleted archive, and the service can archive again" {
	alice=(setpriv --reuid 4201 --regid 4201 --clear-groups)
	"${alice[@]}" true 2>/dev/null || skip "switching users needs root"
	top=$(mktemp -d /tmp/sc-ownership.XXXXXX) # the archive's path is absolute, so the service must reach it
	chmod 755 "$top"
	install "$SC_BUILD/bin/sc-log" "$SC_BUILD/bin/sc-seal" "$top"
	cd "$top" || return 1
	PATH=$top:$PATH
	install -d -m 750 -o 4201 -g 4201 data archive
	echo 1 | "${alice[@]}" sc-log append --quiet --create data/t
	"${alice[@]}" sc-seal data/t --force --archive archive
	rm -r archive
	run -1 "${alice[@]}" sc-log check data/t
	eval "$(sed 's/.*if it is lost, run: //; s/ |.*//' <<<"$output")"
	echo 2 | "${alice[@]}" sc-log append --quiet data/t
	"${alice[@]}" sc-seal data/t --force --archive archive
	[[ $(sc-catchup archive/t | wc -l) -eq 2 ]]
}

@test "in one's own directory, the umask applies" {
	mkdir -m 755 archive
	umask 077
	sc-log create t
	seq 3 | sc-log append --quiet t
	sc-seal t --force --archive "file://$PWD/archive"
	[[ $(find archive -mindepth 1 -printf '%y%m\n' | sort -u | xargs) == 'd700 f600' ]]
}
