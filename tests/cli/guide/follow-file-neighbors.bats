# examples/feeds/file.options beside names that look like its rotated files: other logs, directories and dumps.
# shellcheck disable=SC2154 # follow-file.bash sets record

load ../../lib/common
load ../../lib/follow-file

setup() { sc_setup; }
teardown() { sc_teardown; }

# both LINE...: writes them to app.log and to its daily twin.
both() { printf '%s\n' "$@" | tee -a app-2024-01-09.log >>app.log; }

# stores LINE...: one run stores these lines next, without a message or a loss.
stores() {
	run -0 record_rows $#
	[[ -z $output && -z $(losses) ]]
	[[ $(sc-log tail -q -r -n $# t | paste -sd ' ') == "$*" ]]
}

@test "a program that also writes a daily file has each line stored once" {
	local n

	seq 2 >app.log
	record_rows 2
	cp app.log app-2024-01-09.log
	follow
	for n in 3 4 5; do
		both $n
		await_text app.log
	done
	stop capture
	[[ ! -s capture.err ]]
	both 6
	stores 6
	has_lines {1..6}
}

@test "the daily file stays another log while the last row is in FILE.1, compressed or not" {
	seq 2 >app.log
	record_rows 2
	both 3
	mv app.log app.log.1
	touch -d '-3 minutes' app.log.1
	both 4
	stores 3 4
	both 5
	mv app.log.1 app.log.2
	mv app.log app.log.1
	touch -d '-2 minutes' app.log.1
	gzip app.log.1
	both 6
	stores 5 6
	has_lines {1..6}
}

@test "writes to an unrelated dated log leave no outage" {
	write app.log a b
	record_rows 2
	write app-2024-01-09.log other
	write app.log c
	stores c
	write app-2024-01-09.log more
	write app.log d
	stores d
	has_lines a b c d
}

@test "a first run names the files that it omits for a newer one, and its advice includes them" {
	echo 1 | gzip >app-2024-01-08.log.gz
	write app-2024-01-09.log 2
	write app.log 3
	touch -d '-3 minutes' app-2024-01-08.log.gz
	touch -d '-2 minutes' app.log
	touch -d '-1 minute' app-2024-01-09.log
	run -0 record_rows 1
	[[ ${#lines[@]} -eq 1 && $output == *"omitting 'app-2024-01-08.log.gz', 'app-2024-01-09.log' as"*"touch 'app.log'"* ]]
	has_lines 3
	touch app.log
	rm -r t
	stores 1 2 3
}

@test "so it does for a copy of the beginning of FILE" {
	write app-2024-01-08.log 1
	touch -d '-3 minutes' app-2024-01-08.log
	both 2 3
	backdate app-2024-01-09.log
	write app.log 4
	run -0 record_rows 3
	[[ ${#lines[@]} -eq 1 && $output == *"omitting 'app-2024-01-08.log', 'app-2024-01-09.log' as"*'move away any copy'* ]]
	has_lines 2 3 4
	mv app-2024-01-09.log copy
	rm -r t
	stores 1 2 3 4
}

@test "of many omitted files, the newest are named and the others counted" {
	write app.log a
	backdate app.log
	touch app-2024-01-0{1..7}.log
	run -0 record_rows 1
	[[ $output == *"omitting 'app-2024-01-03.log', "*"'app-2024-01-07.log' and 2 more as"* ]]
}

# A file with a date before its extension is rotated, and then gets a line that no run stores.
late_write_leaves_outage() {
	write app-2024-01-09.log a b
	touch -d '-2 minutes' app-2024-01-09.log
	write app.log c
	record_rows "$1"
	write app-2024-01-09.log late
	write app.log d
	run -0 record_rows 1
	[[ $output == *"'app-2024-01-09.log' was changed after its lines were recorded"* && $(losses) == $(($1 + 1)) ]]
}

@test "a late write under logrotate's dateext and extension leaves an outage" {
	late_write_leaves_outage 3
}

@test "it also does if an earlier configuration has left a FILE.1" {
	write app.log.1 old
	touch -d yesterday app.log.1
	late_write_leaves_outage 4
}

@test "a link to a dated file does not make it another log, even if the link is outdated" {
	local option

	for option in -s ''; do
		rm -rf t app*
		write app-2024-01-08.log 1 2
		write app-2024-01-09.log 3
		touch -d '-3 minutes' app-2024-01-08.log
		touch -d '-2 minutes' app-2024-01-09.log
		ln $option app-2024-01-08.log app.log
		stores 1 2
		stores 3
	done
}

@test "a directory or a dump with a date in its name is no rotated file" {
	mkdir app-20240107 app.log-20240107 app-20240107.log
	echo dump | gzip >app-20240108.gz
	write app-20240109 dump
	backdate app[-.]*
	write app.log a b
	stores a b
	has_lines a b
}

@test "a FILE without an extension has its dated files" {
	record=("${record[@]/#FILE=*/FILE=app}")
	write app 1 2
	stores 1 2
	write app 3
	mv app app-20240108
	backdate app-20240108
	write app 4
	stores 3 4
}
