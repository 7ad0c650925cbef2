#!/usr/bin/env bats
# examples/feeds/file.options and the models of tests/rotation, against the real rotators. logrotate.bats has more of logrotate.
# setup: rotators lumberjack
# shellcheck disable=SC2154 # follow-file.bash sets record
# bats file_tags=release

load ../lib/common
load ../lib/follow-file

export PATH=$PATH:/usr/sbin:/sbin

setup() { sc_setup; }
teardown() { sc_teardown; }

records() { # ROTATOR
	python3 -B "$SC_TESTS/rotation/record.py" "$1" "${record[@]}" 3>&-
	[[ -z $(losses) ]]
}

@test "each model creates, renames and deletes the same files as its program" {
	python3 -B "$SC_TESTS/rotation/compare.py" 3>&-
}

@test "logrotate's copy" { records 'logrotate copy'; }
@test "logrotate's olddir" { records 'logrotate olddir, compress'; }
@test "lumberjack" { records lumberjack; }
@test "lumberjack with compression" { records 'lumberjack, compress'; }
@test "cronolog with a symbolic link" { records 'cronolog -S'; }
@test "cronolog with two symbolic links" { records 'cronolog -S -P'; }
@test "rotatelogs" { records rotatelogs; }
@test "rotatelogs with a hard link" { records 'rotatelogs -L'; }
@test "rsync" { records rsync; }
