#!/usr/bin/env bats
# Several users work on one log: what one creates must stay usable by the others.

load ../../lib/common

setup() {
	sc_setup
	umask 022
}

teardown() {
	sc_teardown
}

# Two users in group 4200. They use relative paths, as they may not search the directories above.
alice=(setpriv --reuid 4201 --regid 4201 --groups 4200)
bob=(setpriv --reuid 4202 --regid 4202 --groups 4200)

create_log_as_alice() {
	"${alice[@]}" true 2>/dev/null || skip "switching users needs root"
	chmod 755 .
	install -m 755 "$SC_BUILD/bin/sc-log" "$SC_BUILD/bin/sc-seal" .
	install -d -o 4201 -g 4201 home
	"${alice[@]}" ./sc-log create home/t
	seq 3 | "${alice[@]}" ./sc-log append -q home/t
}

# entries_are DIRECTORY FORMAT EXPECTED: the distinct values of find's FORMAT, joined by spaces.
entries_are() {
	find "$1" -printf "$2 %p\n"
	[[ $(find "$1" -printf "$2\n" | sort -u | xargs) == "$3" ]]
}

@test "new files take the log's mode, whatever the umask" {
	(umask 027 && sc-log create t)
	for mask in 077 000; do
		umask "$mask"
		seq 3 | sc-log append -q t
		sc-seal --force t
		sc-log reindex t
		entries_are t %y%m 'd750 f640'
	done
}

@test "root seals, reindexes and trims while the owner appends" {
	create_log_as_alice
	hold appender
	start appender "${alice[@]}" ./sc-log append home/t
	umask 077
	row=3
	for command in 'sc-seal --force' 'sc-log reindex' 'sc-log trim --before 2'; do
		$command home/t
		entries_are home/t %y%m:%U:%G 'd755:4201:4201 f644:4201:4201'
		say appender $((++row))
		wait_for has appender.out "[$row,$row]"
	done
}

@test "an index that root rebuilds in order to read belongs to the owner" {
	create_log_as_alice
	cp -a home/t home/copy
	sc-log read home/copy
	entries_are home/copy %U:%G 4201:4201
}

@test "a log that root creates in a user's directory belongs to that user" {
	create_log_as_alice
	sc-log create home/feeds/new
	entries_are home %U:%G 4201:4201
}

@test "a group member with umask 022 seals without locking the owner out" {
	create_log_as_alice
	chgrp -R 4200 home/t
	chmod -R g+w home/t
	"${bob[@]}" ./sc-seal --force home/t
	"${bob[@]}" ./sc-log reindex home/t
	entries_are home/t %y%m:%G 'd775:4200 f664:4200'
	run -0 "${alice[@]}" ./sc-log append home/t <<<4
}

@test "a user who would lock the owner out reads without an index and cannot write" {
	create_log_as_alice
	rm home/t/index.*
	chmod a+w home/t home/t/journal home/t/journal/*
	run -0 "${bob[@]}" ./sc-log read home/t --payload
	[[ $output == "$(seq 3)" ]]
	run -77 "${bob[@]}" ./sc-seal --force home/t
	[[ $output == *"its owner could not write"* ]]
	entries_are home/t %U 4201
}

@test "root seals into a sealed directory that root owns" {
	create_log_as_alice
	mkdir home/t/sealed
	sc-seal --force home/t
	[[ $(stat -c %u home/t/sealed/*) == 4201 ]]
}

@test "root follows a linked directory only where the owner may write" {
	create_log_as_alice
	mkdir elsewhere
	"${alice[@]}" ln -s ../../elsewhere home/t/sealed
	run -77 sc-seal --force home/t
	entries_are elsewhere %y%U d0
	chown 4201 elsewhere
	sc-seal --force home/t
	entries_are elsewhere %y%U 'd4201 f4201'
}

@test "a link in place of the index's lock file is not written through" {
	sc-log create t
	sc-log append t <<<1
	echo kept >other
	ln -sf ../other t/index.mdb-lock
	run -74 sc-log append t <<<2
	same other <(echo kept)
}

@test "root's skip files belong to the owner of their directory" {
	create_log_as_alice
	install -d -o 4201 -g 4201 job
	run sc-log read home/t -n 1 --cursor job/cursor --exec false --exec-skip job/failed
	echo '{' | run sc-log append home/t --skip-bad job/bad
	entries_are job %U 4201
	run "${alice[@]}" ./sc-log read home/t --cursor job/cursor --exec false --exec-skip job/failed
	[[ $(wc -l <job/failed) == 3 ]]
}
