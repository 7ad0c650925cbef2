# examples/copy-archive copies only an archive, and deletes only that archive's obsolete files.
# setup: rclone

load ../lib/common

setup() {
	sc_setup
	export PATH=$SC_INTEROP/rclone/bin:$PATH RCLONE_CONFIG=$PWD/rclone.conf
	touch rclone.conf
	mkdir backup
	echo 1 | sc-log append -q --create data/t
	sc-seal data/t --archive backup
}

teardown() { sc_teardown; }

@test "a log is refused in place of its archive" {
	run -66 "$SC_ROOT/examples/copy-archive" data/t remote
	[[ $output == *backup/NAME && ! -e remote ]]
}

@test "a copy deletes shipped files whose rows are sealed, and keeps the remote's other files" {
	mkdir -p remote/other/journal
	touch remote/notes.json remote/other/journal/1
	"$SC_ROOT/examples/copy-archive" backup/t remote
	[[ $(find remote/journal -type f) ]]
	sc-seal data/t --force
	"$SC_ROOT/examples/copy-archive" backup/t remote
	[[ ! $(find remote/journal -type f) && -e remote/notes.json && -e remote/other/journal/1 ]]
	prints <(sc-log read data/t) sc-catchup remote
}
