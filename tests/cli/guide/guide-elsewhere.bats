#!/usr/bin/env bats
# The advice and the limits that sc-log(1), sc-recovery(7) and sc-upgrade(7) give for mounts, copies and moves.
# cli/common/mount-* tests the guarantees.

load ../../lib/common
load ../../lib/mounts

setup() { mounts_setup; }
teardown() { mounts_teardown; }

# refresh LOG COPY: the command of sc-log(1), taken from the page.
refresh() {
	local command

	read -ra command < <(sed -n 's|^\.Ql \(rsync .*\) HOST:LOG/ COPY/ \.$|\1|p' "$SC_ROOT/man/sc-log.1")
	grep -qF "\`${command[*]}\`" "$SC_ROOT/man/guide/03-pipelines.md"
	"${command[@]}" "$1/" "$2/"
}

# without_write DIRECTORY COMMAND...: DIRECTORY stays on its local file system, but is read-only.
without_write() {
	# shellcheck disable=SC2016 # for the inner shell
	unshare --mount sh -ec 'mount --bind -o ro "$0" "$0"; exec "$@"' "$@"
}

# outdate_index LOG: the log has the rows 1 to 6, and its index the first three.
outdate_index() {
	add "$1" 1 3 "${@:2}"
	mkdir -p kept
	cp "$1"/index.{mdb,state} kept
	add "$1" 4 6
	cp kept/* "$1"
}

@test "the advised rsync finds a write in the second of its last run, which plain rsync and --append miss" {
	add t 1 3
	touch -d @1700000000.1 t/journal/*
	for copy in plain appended advised; do refresh t $copy; done
	add t 4 6
	touch -d @1700000000.9 t/journal/*
	rsync -a t/ plain/
	rsync -a --append t/ appended/
	refresh t advised
	run ! cmp {t,plain}/journal/*
	run ! cmp {t,appended}/journal/*
	prints <(rows 1 6) sc-log read advised
}

@test "a copy that a seal has overtaken is whole after the next refresh, and follows a trim" {
	add t 1 3
	sc-seal --force t
	add t 4 6
	refresh t copy
	sc-seal --force t
	add t 7 9
	rsync -aI --delete --exclude sealed t/ copy/
	run -65 sc-log read copy
	refresh t copy
	prints <(rows 1 9) sc-log read copy
	sc-log check copy
	sc-log trim -q t --before 5
	refresh t copy
	prints <(rows 5 9) sc-log read copy
}

@test "reading a copy rebuilds its index, and dates its journal two seconds back" {
	add t 1 3
	touch -d @1700000000 t/journal/*
	refresh t copy
	prints <(rows 1 3) sc-log read copy
	diff -r -x 'index.*' t copy
	[[ $(stat -c %Y copy/journal/*) == 1699999998 ]]
}

@test "a fresh copy that lacks a file gives 75 and UNKNOWN, and its real status after 90 seconds" {
	for first in 1 6 11; do
		add host/t $first $((first + 4))
		sc-seal --force host/t
	done
	rm host/t/sealed/*06-*
	mount_host bindfs remote
	touch -d '60 seconds ago' host/t/index.state
	run -75 sc-log read remote/t
	run -3 sc-log check remote/t
	touch -d '91 seconds ago' host/t/index.state
	run -65 sc-log read remote/t
	run -2 sc-log check remote/t
}

# bats test_tags=release
@test "through a mount, verify finds a segment of another copy among more than 256" {
	local segments

	sc-log create -q host/t --journal-size 4K
	cp -a host/t other
	for log in host/t other; do
		seq 100001 220000 | sed "s/^1/${#log}/" | append_whole -q --batch-rows 400 $log
		sc-seal --force --target 4K $log
	done
	segments=(host/t/sealed/*)
	((${#segments[@]} > 256))
	cp "other/sealed/${segments[100]##*/}" "${segments[100]}"
	touch -d '1 hour ago' host/t/index.state
	mount_host bindfs remote
	sc-log tail remote/t >/dev/null
	run -65 sc-log verify remote/t
}

@test "the log's machine sees a running consumer and its cursor's lock, and a mount sees neither" {
	add host/t 1 3
	mount_host bindfs remote
	start job sc-log read -f host/t --name job --cursor host/cursor
	wait_for consumer_is running host/t
	consumer_is stopped remote/t
	sc-log check host/t
	run -75 sc-log read host/t --cursor host/cursor
	sc-log read host/t --cursor remote/cursor
}

consumer_is() { [[ $(sc-log info --json "$2" | jq -r '.consumers[0].state') == "$1" ]]; } # STATE LOG

@test "a reader that cannot rebuild an outdated index gets the later rows once a writer has opened the log" {
	outdate_index t
	prints <(rows 1 3) without_write t sc-log read t
	sc-log append t </dev/null
	prints <(rows 1 6) without_write t sc-log read t

	outdate_index forced --force-network-fs
	prints <(rows 1 3) sc-log read forced
	sc-log append forced </dev/null
	prints <(rows 1 6) sc-log read forced
}

@test "a log whose writer was stopped moves to another disk with every row" {
	mount_local tmpfs disk
	start_appender t --create
	commit 1
	finish_appender
	mv t disk/t
	add disk/t 2 3
	prints <(rows 1 3) sc-log read disk/t
	sc-log check disk/t
}

@test "rows that an older copy lacks come back from a segment of the former directory" {
	start_appender t --create
	commit 1
	cp -a t older
	commit 2
	sc-seal --force t
	mv t former
	mv older t
	sleep 1.5 # a writer need not look at its path before every commit
	commit 3
	run -65 sc-log read t
	cp -a former/sealed t
	sc-seal t --scrub 0
	prints <(rows 1 3) sc-log read t
	sc-log check t
}

@test "only the saved lines reveal reused offsets, and verify reveals a damaged journal" {
	seq 3 | sc-log append --create t >saved
	cp -a t older
	seq 4 6 | sc-log append t >>saved
	sc-catchup t --from 1 --to 6 | diff - saved

	rm -r t
	mv older t
	seq 7 9 | sc-log append -q t
	sc-log verify t
	sc-seal t --scrub 0
	sc-catchup t --verify
	run -1 diff <(sc-catchup t --from 1 --to 6) saved
	[[ $output == *'> [4,4]'* ]]

	sed -i 's/\[2,2\]/[2,X]/' t/journal/*
	run -65 sc-log verify t
}

@test "without write permission, check finds damage in a copy's newest journal" {
	for first in 1 4 7; do add t $first $((first + 2)); done
	sed -i 's/\[5,5\]/[5,X]/' t/journal/*
	cp -a t copy
	run -2 without_write copy sc-log check copy
	rm copy/index.*
	run -2 without_write copy sc-log check copy
}

@test "without write permission, --resume-from finds the saved cursor" {
	start_feed text '{"n":41}' text '{"n":42}'
	sc-capture -q "$url/?c={cursor}" --count 2 --resume .n --log t
	sc-log trim -q t --before 3
	start_feed text '{"n":43}'
	without_write t sc-capture -q "$url/?c={cursor}" --count 1 --resume .n --resume-from t
	grep -xF 'asked /?c=42' feed.out
}
