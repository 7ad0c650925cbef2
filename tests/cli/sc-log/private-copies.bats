# A local copy of a log's rows is no more open than its original.
# shellcheck disable=SC2154 # common.bash sets url

load ../../lib/common

setup() {
	sc_setup
	umask 022
	seq 9 | sc-log append -q --create own
	mkdir ar other
}

teardown() {
	sc_teardown
	[[ -z ${top:-} ]] || rm -rf "$top"
}

mode() { stat -c %a "$@"; }

@test "a new archive has no permission that the log's directory lacks" {
	for wanted in 700 750 755; do
		seq 9 | sc-log append -q --create "l$wanted"
		chmod "$wanted" "l$wanted"
		sc-seal "l$wanted" --force --archive ar
		[[ $(mode "ar/l$wanted") == "$wanted" ]]
	done
	[[ $(mode ar) == 755 ]]
}

@test "an existing archive keeps its permissions, and a moved one is private" {
	chmod -R go= own
	sc-seal own --force --archive ar
	chmod 755 ar/own
	sc-log append -q own <<<10
	sc-seal own --force --archive ar
	[[ $(mode ar/own) == 755 ]]
	sc-seal own --archive other --move-archive
	[[ $(mode other/own) == 700 ]]
}

@test "a log that is restored or copied from a private archive is private" {
	sc-seal own --force --archive ar
	chmod 700 ar/own
	sc-log restore other/own --archive ar --copy
	rm -r own
	sc-log restore own --archive ar
	[[ $(mode own) == 700 && $(mode other/own) == 700 ]]
}

@test "the owner of a private log can read the archive that root has created" {
	alice=(setpriv --reuid 4201 --regid 4201 --clear-groups)
	"${alice[@]}" true 2>/dev/null || skip "switching users needs root"
	chown -R 4201:4201 own
	chmod -R go= own
	sc-seal own --force --archive ar
	"${alice[@]}" cat ar/own/*.json >/dev/null
	run ! setpriv --reuid 4202 --regid 4202 --clear-groups ls ar/own
}

@test "a store in a directory, and a replica of it, are as private as the attached log" {
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	chmod 700 own
	sc-log attach own --store "file://$PWD/ar"
	[[ $(mode ar/data/*) == 700 ]]
	serve server other/own --store "file://$PWD/ar"
	[[ $(mode other/own) == 700 ]]
}

@test "a log in a closed directory gets a closed archive and backup, however they are made" {
	mkdir -p home/data all moved
	mv own home/data/t
	chmod 700 home
	sc-log backup -q home/data/t copy
	ln -s home/data/t link
	sc-log backup -q link linked
	sc-seal home/data --archive all
	sc-seal home/data/t --archive moved --move-archive
	[[ $(mode copy linked all/t moved/t | xargs) == '700 700 700 700' && $(mode home/data/t all) == $'755\n755' ]]
}

@test "a log that is restored from a closed location is closed" {
	sc-seal own --force --archive ar
	sc-log backup -q own other/own
	chmod 700 ar other
	sc-log restore trial/own --archive ar --copy
	sc-log restore --all every --archive ar --copy
	rm -r own
	sc-log restore own --archive ar
	sc-log restore back/own --backup other/own --archive none
	[[ $(mode {trial,every,.,back}/own | xargs) == '700 700 700 700' ]]
}

@test "a copy loses only what a directory above its original denies, and nothing for one that they share" {
	local case

	for case in 755:755 711:755 750:750 710:750 705:705 744:700; do
		sc-log create "d${case%:*}/t${case%:*}"
		chmod "${case%:*}" "d${case%:*}"
		sc-log append -q "d${case%:*}/t${case%:*}" <<<1
		sc-seal "d${case%:*}" --archive ar
		[[ $(mode "ar/t${case%:*}") == "${case#*:}" ]]
	done
	chmod 700 .
	sc-seal own --archive ar
	[[ $(mode ar/own) == 755 ]]
}

@test "the mask of an ACL opens no copy to the group" {
	sc-log create above/t
	sc-log append -q above/t <<<1
	echo '{"reason":"test","message":"1"}' >own/refused.jsonl
	chmod 700 own above
	chmod 600 own/refused.jsonl
	setfacl -m u:4203:rX own above own/refused.jsonl || skip "this needs setfacl, and a file system with ACLs"
	[[ $(mode own above own/refused.jsonl | xargs) == '750 750 640' ]]
	sc-seal own above/t --archive ar
	sc-log backup -q own copy
	[[ $(mode ar/own ar/t copy | xargs) == '700 700 700' ]]
	[[ $(mode ar/own/refused/* copy/refused.jsonl | xargs) == '600 600' ]]
}

# A directory that other users can reach, with the programs, and with logs as the shipped units create them.
set_up_service() {
	service=(setpriv --reuid 4201 --regid 1 --clear-groups)
	stranger=(setpriv --reuid 4202 --regid 4202 --clear-groups)
	member=(setpriv --reuid 4202 --regid 4202 --groups 1)
	"${service[@]}" true 2>/dev/null || skip "switching users needs root"
	top=$(mktemp -d /tmp/sc-users.XXXXXX)
	cd "$top" || return 1
	chmod 755 .
	install -m 755 -D -t bin "$SC_BUILD"/bin/sc-{log,seal,sub,catchup}
	PATH=$top/bin:$PATH
	install -d -m 750 -o 4201 -g 1 lib
	install -d -m 755 -o 4201 -g 1 backups
	seq 9 | "${service[@]}" sc-log append -q --create lib/t
}

@test "a service's archive is closed to other users, whose refusal names the group that may read it" {
	local group

	set_up_service
	group=$(stat -c %G lib)
	"${service[@]}" sc-seal lib/t --force --archive backups
	seq 10 12 | "${service[@]}" sc-log append -q lib/t
	"${service[@]}" sc-seal lib/t --force --archive backups --keep-rows 1
	serve server lib/t --archive backups --no-auth
	for reader in 'sc-catchup backups/t' "sc-sub $url/t --catch-up --from 1 --until-end"; do
		# shellcheck disable=SC2086 # it has arguments
		run -77 "${stranger[@]}" $reader
		[[ $output == *"group '$group' may read '"*"backups/t'"*"usermod -aG $group USER"* ]]
		# shellcheck disable=SC2086
		[[ $("${member[@]}" $reader | wc -l) -eq 12 ]]
	done
}

@test "a refusal names no group that could not read the directory either" {
	set_up_service
	"${service[@]}" sc-seal lib/t --force --archive backups
	chmod 740 backups/t
	run -77 "${stranger[@]}" sc-catchup backups/t
	[[ $output != *usermod* ]]
	chmod 700 backups/t
	setfacl -m u:4203:rX backups/t || skip "this needs setfacl, and a file system with ACLs"
	run -77 "${member[@]}" sc-catchup backups/t
	run -77 "${stranger[@]}" sc-catchup backups/t
	[[ $output != *usermod* ]]
}

@test "what root archives, backs up and restores for a service passes the service's check" {
	set_up_service
	install -d -m 755 roots
	sc-seal lib --archive roots
	sc-log backup -q lib/t roots/copy
	[[ $(stat -c %u:%g:%a roots/t roots/copy | uniq) == 4201:1:750 ]]
	"${service[@]}" sc-log check lib/t
	chmod 750 backups
	sc-seal lib --archive backups --move-archive
	rm -r lib/t
	sc-log restore lib/t --archive backups
	"${service[@]}" sc-log append -q lib/t <<<10
	"${service[@]}" sc-seal lib/t --archive backups
	"${service[@]}" sc-log check lib/t
	"${member[@]}" sc-log check lib/t
}

@test "a backup is not opened to another group than its original's" {
	set_up_service
	install -d -m 755 -o 4202 -g 4202 theirs
	"${member[@]}" sc-log backup -q lib/t theirs/t
	[[ $(stat -c %g:%a theirs/t) == 1:750 ]]
	chgrp 4202 lib
	"${stranger[@]}" sc-log backup -q lib/t theirs/other
	[[ $(mode theirs/other) == 700 ]]
}
