#!/usr/bin/env bats
# The guide's loader, with a real PostgreSQL on a Unix socket. After each accident, the table must equal the log byte for byte.
# setup: postgresql

load ../lib/common
load ../lib/guide

# PostgreSQL refuses to run as root. In a user namespace it has another id, and can still reach the test's files.
not_root=()
[[ $EUID -ne 0 ]] || not_root=(unshare --map-user=1)

setup_file() {
	"${not_root[@]}" true || skip "cannot create a user namespace"
	unset "${!PG@}"
	"${not_root[@]}" "$SC_INTEROP/postgresql/bin/initdb" --no-sync --auth trust --username postgres --encoding UTF8 --no-locale \
		"$BATS_FILE_TMPDIR/db"
}

setup() {
	sc_setup
	export PATH=$SC_INTEROP/postgresql/bin:$PATH PGHOST=$PWD PGUSER=postgres
	cp -a "$BATS_FILE_TMPDIR/db" db
	start_server
	follow_guide recipes.md 'More recipes' 'Load rows into PostgreSQL'
}

teardown() {
	stop server QUIT # unlike SIGKILL, this frees the shared memory
	sc_teardown
}

start_server() {
	start server "${not_root[@]}" postgres -D db -k "$PWD" -c listen_addresses= -c fsync=off -c shared_buffers=8MB
	wait_for pg_isready
}

sql() { psql -XAtq -c "$1"; }

gives() { [[ $(sql "$1") == "$2" ]]; }

add_rows() { seq -f '{"n":%.0f}' "$1" | sc-log append -q data/trades; }

table_equals_log() {
	sc-catchup data/trades --times >expected
	prints expected sql "SELECT format('[%s,%s,%s]', sc_offset, (extract(epoch FROM sc_time) * 1000000)::bigint, msg)
		FROM messages ORDER BY sc_offset"
}

# An uncommitted row stops every loader inside a batch after the first, until `close_input blocker`.
block_loaders() {
	add_rows 10200
	hold blocker
	start blocker psql -X
	say blocker 'BEGIN; INSERT INTO messages SELECT stream_id, 10100, sc_time, msg FROM messages LIMIT 1;'
	wait_for has blocker.out INSERT
}

blocked() { gives "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'transactionid'" "$1"; }

@test "awkward JSON keeps its bytes, also with --follow; a recreated log is another stream" {
	start loader env PGCLIENTENCODING=LATIN1 sh load data/trades --follow
	sc-log append -q --bare data/trades <<-'END'
		{"path":"C:\\new\\.\n\t\"x\", 'y'); -- :id $(z)"}
		{"nul":"\u0000\u0001\u0002","half":"\ud83d","text":"é𝄞"}
		{"id":123456789012345678901234567890,"p":0.10,"e":1e999999,"z":-0.0}
		{"t":1, "T":2,	"t":3}
		[1,2,[3]]
		null
		""
		"\\N"
	END
	printf '{"a":\r1}\n"%0200000d"\n' 0 | sc-log append -q data/trades
	wait_for gives 'SELECT count(*) FROM messages' 13
	table_equals_log
	stop loader

	rm -r data/trades
	echo 1 | sc-log append -q --create data/trades
	sh load data/trades
	gives 'SELECT count(*), count(DISTINCT stream_id) FROM messages' '14|2'
}

@test "a loader is killed inside a batch, and two more start at once" {
	block_loaders
	start killed sh load data/trades
	wait_for blocked 1
	stop killed KILL
	start first sh load data/trades
	start second sh load data/trades
	wait_for blocked 3 # the server has yet to notice the kill
	close_input blocker
	for name in first second; do
		await "$name"
		[[ $ended -eq 0 ]]
	done
	table_equals_log
}

@test "the server is killed inside a batch, and later loses its newest rows" {
	block_loaders
	start loader sh load data/trades
	wait_for blocked 1
	mapfile -t backends < <(pgrep -P "${sc_pids[server]}")
	stop server KILL
	kill -KILL "${backends[@]}" 2>/dev/null || : # some have ended by themselves
	for backend in "${backends[@]}"; do
		wait_for sc_gone "$backend"
	done
	await loader
	[[ $ended -ne 0 ]]
	run ! sh load data/trades

	start_server
	gives 'SELECT count(*) BETWEEN 4 AND 10099 FROM messages' t
	sh load data/trades
	table_equals_log
	sql 'DELETE FROM messages WHERE sc_offset > 9000' # as after a restore
	sh load data/trades
	table_equals_log
}

@test "a failing reader fails the run, and leaves no hole or partial row" {
	run ! sh load data/absent
	for cut in '[4,1,12' '[4,1,[12]' '[4,'; do
		run -3 psql -Xq -v id="$(sql 'SELECT DISTINCT stream_id FROM messages')" -f insert.sql < <(printf %s "$cut")
	done
	table_equals_log

	printf '%s\n' '{"n":1}' '"no object"' '{"n":2}' | sc-log append -q data/trades
	run -65 sh load data/trades --where .n
	mkdir backup
	sc-seal data/trades --archive backup --force
	add_rows 2
	rm data/trades/sealed/*.zst
	run ! sh load data/trades --archive none
	sc-seal data/trades --scrub 0
	sc-log trim data/trades --before 7
	run ! sh load data/trades --archive none
	gives 'SELECT max(sc_offset) <= 4 FROM messages' t
	sh load data/trades
	table_equals_log
}
