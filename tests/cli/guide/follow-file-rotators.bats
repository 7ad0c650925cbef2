# examples/feeds/file.options with rotators other than logrotate's usual ones: held files, names, links and copies.
# follow-file-simulation.bats has random runs, and interop/rotators.bats the real programs.
# shellcheck disable=SC2154 # follow-file.bash sets record, and common.bash pid

load ../../lib/common
load ../../lib/follow-file

setup() { sc_setup; }
teardown() { sc_teardown; }

# aged MINUTES NAME: stores standard input as a file that was written so long ago. It appears at once.
aged() {
	cat >.part
	touch -d "-$1 minutes" .part
	mv .part "$2"
}

script_pid() { pgrep -P "$pid" -f follow-file; }
holds() { find -L "/proc/$(script_pid)/fd" -maxdepth 1 -samefile "$1" | grep .; }

# Each look ends in a sleep.
sleeps() { awk '/^voluntary_ctxt_switches/ { print $2 }' "/proc/$(script_pid)/status"; }
has_slept() { (($(sleeps) >= $1)); }
await_looks() { wait_for has_slept $(($(sleeps) + 3)); }

is_quiet() { [[ -z $(losses) && ! -s capture.err ]]; }

@test "files that are moved out of sight in a burst are all read" {
	local n

	mkdir old
	write app.log 0 1
	follow
	await_lines 0 1
	for n in 2 3 4 5; do
		mv app.log old/$n
		write app.log $n
		await_looks
	done
	await_lines {0..5}
	is_quiet
}

@test "a file that is compressed with the present time keeps its place" {
	seq 2 | aged 9 app.log.20240108-100000
	seq 3 4 | aged 5 app.log
	follow
	await_lines {1..4}
	gzip <app.log.20240108-100000 | aged 0 app.log.20240108-100000.gz
	rm app.log.20240108-100000
	mv app.log app.log.20240108-110000
	write app.log 5
	await_lines {1..5}
	is_quiet
}

# bats test_tags=release
@test "a new time does not make the compressed file of the last row look deleted" {
	seq 2 | gzip | aged 9 app.log.1.gz
	: >app.log
	follow
	await_lines 1 2
	touch -d '-8 minutes' app.log.1.gz
	await_looks
	write app.log 3
	await_lines {1..3}
	is_quiet
}

@test "a compressed FILE.2 precedes an uncompressed FILE.1, whatever their times" {
	seq 2 | gzip | aged 5 app.log.2.gz
	echo 3 | aged 6 app.log.1
	write app.log 4
	record_rows 4
	has_lines {1..4}
}

@test "after a stop, a date is found before or after the extension" {
	local n=2 name

	seq 2 >app.log
	record_rows 2
	for name in app.log.2024-01-08.0.gz app-2024-01-09T10-00-00.000.log.gz app-2024-01-10-1.log.gz app.2024-01-11.log.gz; do
		write app.log $((++n))
		gzip <app.log | aged $((20 - n)) $name
		rm app.log
	done
	write app.log 7
	record_rows 5
	has_lines {1..7}
	[[ -z $(losses) ]]
}

# bats test_tags=release
@test "a program that writes a file for each day is followed without FILE" {
	seq 2 | aged 9 app_2024-01-08.log
	follow
	await_lines 1 2
	write app_2024-01-09.log 3
	await_lines 1 2 3
	is_quiet
}

@test "a number before the extension is another process's log" {
	echo no | aged 9 app-1.log
	echo no | aged 8 app.2.log
	echo no | aged 7 app-31337.log
	write app.log a b
	record_rows 2
	has_lines a b
}

@test "the rotated files of a link are found beside its target" {
	mkdir pod
	seq 2 >pod/0.log
	ln -s pod/0.log app.log
	record_rows 2
	write pod/0.log 3
	mv pod/0.log pod/0.log.20240108-100000
	backdate pod/0.log.*
	write pod/0.log 4
	record_rows 2
	has_lines {1..4}
	[[ -z $(losses) ]]
}

@test "a symbolic or hard link to the current file is that file" {
	local option

	for option in -s ''; do
		rm -rf t app.log*
		seq 2 | aged 9 app.log.20240108
		ln $option app.log.20240108 app.log
		follow
		await_lines 1 2
		write app.log.20240109 3
		ln -f $option app.log.20240109 app.log
		await_lines 1 2 3
		write app.log 4
		await_lines 1 2 3 4
		is_quiet
		stop capture
	done
}

# bats test_tags=release
@test "a link that is not updated hides no later file" {
	seq 2 | aged 9 app.log.20240108
	ln -s app.log.20240108 app.log
	record_rows 2
	echo 3 | gzip | aged 5 app.log.20240109.gz
	write app.log.20240110 4
	record_rows 2
	write app.log.20240110 5
	follow
	await_lines {1..5}
	rm app.log.20240108
	write app.log.20240110 6
	await_lines {1..6}
	is_quiet
}

@test "a copy that is made while the capture runs is skipped, however short" {
	write app.log 1 2
	follow
	await_lines 1 2
	aged 1 app.log.20240108 <app.log
	write app.log 3
	await_lines 1 2 3
	is_quiet
}

@test "copies of 4 KiB that no capture saw are skipped with an outage" {
	seq 2000 >app.log
	record_rows 2000
	aged 2 app.log.20240107 <app.log
	aged 1 app.log.20240108 <app.log
	write app.log 2001
	run -0 record_rows 1
	[[ $output == *"'app.log' begins with all of 'app.log.20240108'"* ]]
	has_text app.log
	[[ $(losses) == 2001 ]]
}

@test "a shorter beginning that recurs is stored again" {
	write app.log started 'done'
	record_rows 2
	mv app.log app.log.1
	backdate app.log.1
	write app.log started 'done' more
	record_rows 3
	has_lines started 'done' started 'done' more
	[[ -z $(losses) ]]
}

@test "a file that was seen to be rotated is no copy, however much recurs" {
	seq 2000 | aged 1 app.log
	follow
	await_text app.log
	mv app.log app.log.1
	seq 2001 | aged 0 app.log
	cat app.log.1 app.log >expected
	await_text expected
	is_quiet
}

@test "an empty copy does not make the copy before it look rotated" {
	write app.log 1 2
	follow
	await_lines 1 2
	aged 1 app.log.1 <app.log
	write app.log 3
	await_lines 1 2 3
	mv app.log.1 app.log.2
	: >app.log.1
	write app.log 4
	await_looks
	aged 1 app.log.1 <app.log
	write app.log 5
	await_lines {1..5}
	is_quiet
}

@test "each update by rsync adds only its new lines" {
	local n

	seq 2 | aged 9 remote
	rsync -t remote app.log
	follow
	for n in 3 4 5; do
		await_text remote
		seq $n | aged $((9 - n)) remote
		rsync -t remote app.log
	done
	await_text remote
	[[ -z $(losses) ]]
}

@test "a held file does not stand in for a longer compressed one" {
	seq 2000 | aged 9 app.log
	follow
	await_text app.log
	kill -STOP "$(script_pid)"
	seq 2001 | gzip | aged 5 app.log.1.gz
	echo 2002 | aged 0 app.log
	kill -CONT "$(script_pid)"
	seq 2002 >expected
	await_text expected
}

# bats test_tags=release
@test "a held file does not stand in for the next file, which has the same output" {
	local script

	write app.log started 'done'
	follow
	await_lines started 'done'
	script=$(script_pid)
	mv app.log app.log.1
	touch app.log
	wait_for holds app.log
	await_looks
	kill -STOP "$script"
	rm app.log.1
	write app.log started 'done'
	mv app.log app.log.1
	gzip app.log.1
	write app.log next
	kill -CONT "$script"
	await_lines started 'done' started 'done' next
}

@test "an empty file that is rotated and compressed is no reason to restart" {
	write app.log a b
	follow
	await_lines a b
	mv app.log app.log.2
	backdate app.log.2
	touch app.log
	wait_for holds app.log
	mv app.log app.log.1
	gzip app.log.1
	write app.log c
	await_lines a b c
	is_quiet
}

@test "a hole of any size is skipped" {
	truncate -s 1T app.log
	write app.log a
	record_rows 1
	has_lines a
}

# bats test_tags=release
@test "the NUL bytes of a hole are skipped in a compressed file too" {
	{ head -c 600000 /dev/zero && echo a; } | gzip | aged 1 app.log.1.gz
	write app.log b
	record_rows 2
	has_lines a b
}

@test "a log continues if older files are found that it began without" {
	write app.log a b
	record_rows 2
	echo older | aged 9 app-2024-01-08.log
	write app.log c
	record_rows 1
	has_lines a b c
	[[ -z $(losses) ]]
}
