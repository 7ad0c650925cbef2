# Reading a copy must leave nothing that a synchronizer could carry back to the log as newer. rsync is the synchronizer.
# The times of the files are set, so that no test has to wait for the clock.

load ../../lib/common
load ../../lib/mounts

setup() { sc_setup; }

teardown() { sc_teardown; }

journal=journal/00000000000000000001.journal

# date_back SECONDS DIRECTORY
date_back() { find "$2" -exec touch -d "@$(($(date +%s) - $1))" {} +; }

# The copy c has rows 1 to 3. The log t has got rows 4 to 6 since, and the copy is read later still.
outdated_copy() {
	add t 1 3
	date_back 20 t
	rsync -a t/ c/
	add t 4 6
	date_back 10 t
}

log_is_unharmed() {
	rsync -au c/ t/
	[[ $(echo 7 | sc-log append t) == '[7,7]' ]]
	prints <(rows 1 7) sc-log read t
}

# Files that are neither the index nor a reader's report.
files_of() { find "$1" -type f ! -name 'index.*' ! -name damage.state ! -name '.spare.*' -exec md5sum {} + | sort; }

@test "no reader makes a copy's journal newer than the log's" {
	local reader

	for reader in 'sc-log read c' 'sc-log tail c' 'sc-log info c' 'sc-log check c' 'sc-log verify c' 'sc-log backup -q c b' \
		'sc-catchup c' 'sc-seal -q --dry-run c' "sc-sql c 'FROM log'"; do
		rm -rf t c b
		outdated_copy
		eval "$reader" >/dev/null
		[[ c/$journal -ot t/$journal ]]
		log_is_unharmed
	done
}

@test "nor does a reader that may write the journal but does not own it" {
	local user=(setpriv --reuid 4201 --regid 4201 --clear-groups)

	"${user[@]}" true || skip "cannot switch users"
	outdated_copy
	chmod -R a+rwX c
	# The directories above are private, so the user gets a program and a path that it can reach.
	cp "$SC_BUILD/bin/sc-log" .
	chmod a+rx .
	prints <(rows 1 3) "${user[@]}" ./sc-log read c
	[[ $(stat -c %u c/index.mdb) == 4201 && c/$journal -ot t/$journal ]]
	log_is_unharmed
}

@test "a rebuild in the log itself keeps its journal's time" {
	local before

	add t 1 3
	date_back 20 t
	before=$(stat -c %y t/$journal)
	prints <(rows 1 3) env SC_BOOT_ID=after-a-reboot sc-log read t
	[[ $(stat -c %y t/$journal) == "$before" ]]
}

@test "after a read, rsync copies a write that it would have missed within a second" {
	add t 1 3
	date_back 20 t
	touch -r t/$journal that-second
	rsync -a t/ c/
	prints <(rows 1 3) sc-log read c
	add t 4 6
	touch -r that-second t/$journal
	rsync -a t/ c/
	prints <(rows 1 6) sc-log read c
}

@test "a copy whose record has arrived before its rows gets no journal, and has the rows later" {
	add t 1 3
	rsync -a t/ c/
	add t 4 6
	rsync -aI --exclude journal t/ c/
	files_of c >before
	run -65 --separate-stderr sc-log read c
	[[ $output == "$(rows 1 3)" ]]
	run -2 sc-log check c
	files_of c | diff before -
	add t 7 9
	rsync -aI t/ c/
	prints <(rows 1 9) sc-log read c
	sc-log verify c
}

@test "nor does one whose record has arrived before index.mdb" {
	add t 1 3
	rsync -a --exclude 'index.mdb*' t/ c/
	add t 4 6
	cp t/index.state c
	files_of c >before
	run -65 sc-log read c
	files_of c | diff before -
}

@test "rsync also repeats a missed write in a copy that it keeps without an index" {
	add t 1 3
	date_back 20 t
	touch -r t/$journal that-second
	rsync -a --exclude 'index.*' t/ c/
	add t 4 6
	touch -r that-second t/$journal
	prints <(rows 1 3) sc-log read c
	rsync -a --delete-excluded --exclude 'index.*' t/ c/
	prints <(rows 1 6) sc-log read c
}

# The copy c has rows 1 to 3 in a segment, and the position 3 of a source.
sealed_copy() { # [LAST]: of further rows
	rows 1 3 | sc-log append -q --create --source feed t
	sc-seal -q --force t
	if [[ $# -gt 0 ]]; then add t 4 "$1"; fi
	cp -a t c
}

@test "a copy that lacks its active journal is described and restored, with the loss" {
	sealed_copy 6
	rm c/journal/*
	files_of c >before
	[[ $(sc-log info --json c | jq -c '[.health, .sources.feed]') == '["critical",3]' ]]
	run -1 sc-log backup c b
	run -0 sc-log restore r --backup c
	[[ $output == *'4 to 6'* && $(sc-log source r feed) == 3 ]]
	run -65 --separate-stderr sc-log read r
	[[ $output == "$(rows 1 3)" ]]
	files_of c | diff before -
}

@test "a copy that lacks only an empty journal is whole" {
	sealed_copy
	rm c/journal/*
	[[ $(sc-log verify c) == "$(sc-log verify t)" ]]
	sc-log check c
	sc-log backup -q c b
	[[ $(sc-log verify b) == "$(sc-log verify t)" && $(sc-log source b feed) == 3 ]]
}

@test "info describes a copy whose active journal is damaged" {
	sealed_copy 6
	sed -i 's/\[5,5\]/[5,X]/' c/journal/*
	[[ $(sc-log info --json c | jq -c '[.health, .sources.feed]') == '["critical",3]' ]]
}

@test "a copy whose log.json has not arrived yet keeps the old one as it is" {
	echo '{"type":"object","properties":{"n":{"type":"integer"}},"required":["n"]}' >first
	jq '.properties.m = {type: ["integer", "null"]}' first >second
	sc-log create t --schema first
	echo '{"n":1}' | sc-log append -q t
	rsync -a t/ c/
	sc-log migrate -q t --schema second
	echo '{"n":2,"m":3}' | sc-log append -q t
	rsync -aI --exclude 'log.*' t/ c/
	files_of c >before
	[[ $(sc-log info --json c | jq -c '[.rows, .schema_version]') == '[2,2]' ]]
	files_of c | diff before -
}

@test "a follower of such a copy gets the rows of the next refresh" {
	add t 1 3
	rsync -a t/ c/
	touch c/journal/00000000000000000004.journal # it was being created
	start follower sc-log read -f c
	wait_for lines follower.out 3
	[[ -e c/journal/00000000000000000004.journal ]]
	add t 4 6
	rsync -aI --delete --exclude 'index.*' t/ c/
	rsync -aI t/ c/
	wait_for lines follower.out 6
	same <(rows 1 6) follower.out
}

@test "in the log itself, a reader still records a loss" {
	add t 1 3
	cp t/$journal old
	add t 4 6
	cp old t/$journal
	run -65 env SC_BOOT_ID=after-a-reboot sc-log read t
	rm t/index.*
	[[ $(echo 7 | sc-log append t) == '[7,7]' ]]
}
