# examples/copy-archive copies only an archive, and deletes only that archive's obsolete files.
# setup: rclone
# shellcheck disable=SC2154 # common.bash sets pid and ended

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

has_links() { [[ $(find backup -type f -links +1) ]]; }

start_slow_copy() {
	head -c 100000 /dev/urandom | base64 | sc-log append -q --wrap data/t
	sc-seal data/t --force
	start copy setsid env RCLONE_BWLIMIT=1k "$SC_ROOT/examples/copy-archive" backup/t remote
	wait_for test -d remote
	has_links
}

@test "a stopped copy removes its snapshot" {
	start_slow_copy
	kill -TERM -- "-$pid"
	await copy
	[[ $ended -eq 143 ]]
	run ! has_links
}

@test "sc-seal works beside a copy, and the run after a killed copy removes its snapshot" {
	start_slow_copy
	echo 2 | sc-log append -q data/t
	sc-seal data/t
	kill_group "$pid"
	has_links
	"$SC_ROOT/examples/copy-archive" backup/t remote
	run ! has_links
	prints <(sc-log read data/t) sc-catchup remote
}
