# A local copy of a log's rows is no more open than its original.

load ../lib/common

setup() {
	sc_setup
	umask 022
	seq 9 | sc-log append -q --create own
	mkdir ar other
}

teardown() { sc_teardown; }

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
