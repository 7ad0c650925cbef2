#!/usr/bin/env bats
# Every command that reads a log or a store gives its result through a mount, and leaves the host's files as they were.
# A new program, subcommand or option that may open one must be added to `readers` or to `others`.
# shellcheck disable=SC2154 # common.bash sets port, url and ended

load ../../lib/common
load ../../lib/mounts

setup() { sc_setup; }
teardown() { mounts_teardown; }

# NAME | OUTPUT | COMMAND. The command must succeed, and its output, with spaces for line breaks, must match the pattern.
# It runs in an empty directory. $m is the mount, and $t a log in it. ALL stands for its rows 1 to 9, and LOCAL for 4 to 9.
readers() {
	cat <<-'END'
		sc-log read                | ALL                   | sc-log read $t
		sc-log read                | ALL                   | sc-log read $t --follow --count 9
		sc-log read                | ALL                   | sc-log read $t --since 1h --outages --cursor cursor
		sc-log read                | ALL                   | sc-log read $t --name job --exec cat
		sc-log read                | 4 5 6 7 8 9 1 2 3     | sc-log read $t $m/logs/u -A none | jq '.[2]'
		sc-log read --archive      | ALL                   | sc-log read $t --archive $m/archive --from 1
		sc-log tail                | ?8,8? ?9,9?           | sc-log tail -n 2 $t
		sc-log tail --archive      | ALL                   | sc-log tail -n 9 $t --archive $m/archive
		sc-log info                | *"first":4,"last":9,* | sc-log info --json $t
		sc-log info                | *"t"*"u"*             | sc-log info --json $m/logs
		sc-log info                | *"first":1,"last":6,* | sc-log info --json $m/archive/t
		sc-log check               | OK:*                  | sc-log check $t
		sc-log check               | OK:*                  | sc-log check $m/logs
		sc-log check               | OK:*                  | sc-log check $t --max-age 1h --channel . --expect <(seq 4 9)
		sc-log verify              | * 4-9 6 rows *        | sc-log verify $t
		sc-log verify              | * 1-6 6 rows *        | sc-log verify $m/archive/t
		sc-log source              | 8                     | sc-log source $t upstream
		sc-log copy                | ALL                   | sc-log copy -q $t copy && sc-log read copy
		sc-log copy --archive      | ALL                   | sc-log copy -q $t copy --archive $m/archive && sc-log read copy
		sc-log backup              | LOCAL                 | sc-log backup -q $t copy && sc-log read copy -A none
		sc-log restore --backup    | LOCAL                 | cp -a $archive A && sc-log restore -q t --backup $t -A A && sc-log read t -A none
		sc-log restore --backup    | 1 2 3                 | sc-log restore -q u --backup $m/logs/u && sc-log read -p u --to 3
		sc-log restore --archive   | *?6,6?                | sc-log restore -q t -A $m/archive --copy && sc-log read t --to 6
		sc-log migrate --dry-run   | *"dry_run":true*      | sc-log migrate $t --dry-run --max-message 32M --json
		sc-log migrate --dry-run   | ?*                    | sc-log migrate $t --dry-run --keep-rows 5
		sc-log retire --consumer   | *"changed":true*      | sc-log retire $t --consumer former --json
		sc-seal --dry-run          | *would seal*7-9*      | sc-seal $t --dry-run --force --keep-rows 1 -A $archive
		sc-seal --dry-run          | *would seal*1-3*      | sc-seal $m/logs --dry-run --force --scrub 0
		sc-catchup                 | ALL                   | sc-catchup $t
		sc-catchup                 | 9 8 7 6 5 4 3 2 1     | sc-catchup $t --reverse --payload
		sc-catchup                 | * 1-9 9 rows *        | sc-catchup $t --verify
		sc-catchup --archive       | ALL                   | sc-catchup $t --archive $m/archive
		sc-catchup --fill          | 1 2 3                 | sc-catchup -q $m/logs/u --fill $t --payload
		sc-sql                     | n 45                  | sc-sql $t --format csv 'SELECT sum(msg::INT) n FROM log'
		sc-sql --archive           | n 9                   | sc-sql $t -A $m/archive --format csv 'SELECT count(*) n FROM log'
		sc-serve                   | LOCAL                 | subscribe_to 4 $t
		sc-serve --dir             | LOCAL                 | subscribe_to 4 --dir $m/logs
		sc-serve --archive         | ALL                   | subscribe_to 1 $t --replay-archive --archive $m/archive
		sc-sub --archive           | ALL                   | catch_up $t $m/archive/t
		sc-capture --resume-from   | asked /9              | resume_from $t
		sc-streams serve --log     | ?4,5,6,7,8,9?         | get_log $t
		sc-streams ls              | */v1/stream/s*        | sc-streams ls $m/served
		sc-streams ls              | */v1/stream/s*        | sc-streams ls $m/stopped
		sc-streams verify          | 1 stream*             | sc-streams verify $m/served
		sc-streams verify          | 1 stream*             | sc-streams verify $m/stopped
		sc-streams import          | */v1/stream/s*        | import_store $m/stopped
		libsc sc_log_reader_open   | LOCAL                 | $SC_TESTS/cli/common/libsc_read.py once $t
	END
}

others() {
	cat <<-'END'
		# These write to the log, the archive or the store that they name.
		sc-capture --log
		sc-log append
		sc-log attach
		sc-log create
		sc-log detach
		sc-log migrate
		sc-log reindex
		sc-log replicate
		sc-log restore
		sc-log retire
		sc-log revive
		sc-log trim
		sc-seal
		sc-seal --archive
		sc-streams reset-ids
		sc-streams seal
		sc-streams serve
		sc-streams trim
		libsc sc_log_writer_open
		libsc sc_streams_open
		libsc sc_streams_open_bucket
		# These open none.
		sc-broker
		sc-capture
		sc-log schema
		sc-node ctl
		sc-node node
		sc-node pub
		sc-node reply
		sc-node request
		sc-node sub
		sc-pub
		sc-sql --allow-dir
		sc-sql --cache-dir
		sc-sub
		libsc sc_streams_reader_open
	END
}

# The programs, their subcommands, the options that may name a log or turn a writer into a reader, and libsc's ways to open something.
commands() {
	local path program subcommands subcommand

	for path in "$SC_BUILD"/bin/*; do
		program=${path##*/}
		subcommands=$("$program" --help | sed -nE '/^Subcommands:/,/^$/ s/^  ([a-z][a-z-]*).*/\1/p')
		[[ -n $subcommands ]] || command_and_options "$program"
		for subcommand in $subcommands; do
			command_and_options "$program" "$subcommand"
		done
	done
	grep -oE 'sc_\w+_open\w*' "$SC_ROOT/lib/sc/libsc.map" | sed 's/^/libsc /'
}

command_and_options() {
	echo "$*"
	"$@" --help | sed -nE "s/^  (-., |    )(--dry-run|--consumer|--[a-z0-9-]+ \S*(LOG|DIR|ARCHIVE))\b.*/\2/p" |
		sed "s/ .*//; s/^/$* /"
}

subscribe_to() { # FIRST ARGUMENT...
	local route

	serve server "${@:2}" || return
	sc-sub "$url/t" --from "$1" --until-end --retry 0 || return
	for route in healthz stats metrics; do
		curl -fsS -m "$SC_WAIT_S" -o "$route" "http://127.0.0.1:$port/$route" || return
	done
	stop server
}

catch_up() { # LOG ARCHIVE
	serve server "$1" || return
	sc-sub "$url/t" --from 1 --until-end --catch-up --archive "$2"
}

resume_from() { # LOG
	start_feed text 10 || return
	sc-capture "$url/{cursor}" --count 1 --resume . --resume-from "$1" >captured || return
	grep asked feed.out
}

get_log() { # LOG
	ready server sc-streams --listen 127.0.0.1:0 --log "t=$1" store || return
	curl -fsS -m "$SC_WAIT_S" "http://127.0.0.1:$port/v1/stream/t?offset=0000000000000000_0000000000000003"
}

import_store() { # DIRECTORY
	mkdir bucket
	sc-streams import -q --store "file://$PWD/bucket" "$1" >report || return
	sc-streams ls "file://$PWD/bucket"
}

# t has rows in its archive only, in a segment and its table, and in a journal whose appender runs. u has no archive.
make_logs() { # OPTION...
	archive=$PWD/host/archive
	mkdir "$archive"
	add host/logs/t 1 3 "$@"
	sc-seal host/logs/t --force --archive "$archive"
	sc-log trim -q host/logs/t --before 4
	add host/logs/t 4 6
	sc-seal host/logs/t --force --archive "$archive" --table
	rows 7 8 | sc-log append -q --source upstream host/logs/t
	sc-log read -q host/logs/t --name former >/dev/null
	start_appender host/logs/t
	commit 9
	add host/logs/u 1 3 "$@"
}

make_stores() {
	local store

	for store in stopped served; do
		ready streams sc-streams --listen 127.0.0.1:0 "host/$store"
		stream=http://127.0.0.1:$port/v1/stream/s
		curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' -X PUT -d one "$stream"
	done
}

# try_reader OUTPUT COMMAND: prints what went wrong.
try_reader() {
	# shellcheck disable=SC2034 # the table uses them
	local m=$PWD/remote t=$PWD/remote/logs/t pattern=$1 status=0 got

	pattern=${pattern/ALL/?1,1? ?2,2? ?3,3? LOCAL}
	pattern=${pattern/LOCAL/?4,4? ?5,5? ?6,6? ?7,7? ?8,8? ?9,9?}
	rm -rf scratch
	mkdir scratch
	cd scratch || return
	eval "$2" </dev/null >../out 2>../err || status=$?
	stop server
	cd ..
	got=$(paste -sd ' ' out)
	# shellcheck disable=SC2053 # a pattern
	[[ $status == 0 && $got == $pattern ]] || echo "$2: status $status, printed '$got' and '$(cat err)'"
	if ! unchanged before >changes; then
		echo "$2: changed $(awk '/^[<>]/ { print $2 }' changes | sort -u | xargs)"
		# Once a reader has replaced the index, the next one would have no reason to.
		sc-log reindex -q host/logs/t
		sc-log reindex -q host/logs/u
		host_files >before
	fi
}

try_readers() { # KIND [OPTION OF THE LOGS]...
	local name pattern command

	mounts_setup
	[[ -f ${SC_DUCKDB:-} && -f ${SC_SLATEDB:-} ]] || skip "DuckDB or SlateDB is missing; run make duckdb slatedb"
	make_logs "${@:2}"
	make_stores
	stop streams STOP # its periodic work changes the lock file
	mount_host "$1" remote
	host_files >before
	while IFS='|' read -r name pattern command; do
		[[ $name != libsc* ]] || ! is_sanitized || continue # it would need the sanitizer's runtime
		read -r pattern <<<"$pattern"
		try_reader "$pattern" "${command# }" >>wrong
	done < <(readers)
	cat wrong
	[[ ! -s wrong ]]

	stop streams CONT
	commit 10
	finish_appender
	prints <(rows 1 10) sc-catchup host/logs/t
	sc-log check host/logs
	curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: text/plain' -d two "$stream"
	[[ $(curl -fsS -m "$SC_WAIT_S" "$stream") == onetwo ]]
}

@test "every command in the help is a reader that is tested here, or is listed as no reader" {
	readers | sed 's/ *|.*//' | sort -u >tested
	diff <(others | grep -v '^#' | sort - tested) <(commands | sort)
}

@test "no reader changes a file through bindfs" { try_readers bindfs; }

# bats test_tags=release
@test "no reader changes a file through sshfs" { try_readers sshfs; }

# bats test_tags=release
@test "no reader of a log with --force-network-fs changes a file through bindfs" { try_readers bindfs --force-network-fs; }

@test "no reader of a log with --force-network-fs changes a file through sshfs" { try_readers sshfs --force-network-fs; }
