# Writers are refused on a file system that is not known to be local, and the command that the refusal prints works.
# The type is faked, so this needs no root. mount-writers.bats uses real mounts.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common
load ../../lib/mounts

setup() {
	sc_setup
	unknown=(env "LD_PRELOAD=$SC_BUILD/fault/fstype.so" "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0")
}

teardown() { sc_teardown; }

# refused COMMAND...: sets advice to the command with which the refusal ends.
refused() {
	run -78 --separate-stderr "${unknown[@]}" "$@" </dev/null
	[[ $stderr == *'of type 0x6a656a63, is not known to be local'* ]]
	advice=${stderr##*: }
	[[ $advice == sc-*--force-network-fs* ]]
}

follow_advice() { "${unknown[@]}" sh -c "$advice"; }

# accepts_row LOG: without any option.
accepts_row() {
	echo '"new"' | "${unknown[@]}" sc-log append -q "$1"
	[[ $("${unknown[@]}" sc-log tail -n 1 "$1") == *',"new"]' ]]
}

archive_log() {
	mkdir ar
	add t 1 3
	sc-seal -q t --archive ar --ship
}

@test "a new log" {
	refused sc-log create 'a b'
	refused sc-log append --create 'a b'
	refused sc-capture --log 'a b' --source-cmd 'echo 1'
	follow_advice
	accepts_row 'a b'
}

@test "an existing log can be read without the option, and written after it" {
	add t 1 3
	"${unknown[@]}" sc-log read t | diff - <(rows 1 3)
	refused sc-log append t
	refused sc-log reindex t
	refused sc-capture --log t --source-cmd 'echo 1'
	refused sc-seal --force t
	follow_advice
	"${unknown[@]}" sc-seal -q --force t
	accepts_row t
	sc-log verify t
}

@test "append records the option and stores its rows in one run" {
	add t 1 3
	seq 4 5 | "${unknown[@]}" sc-log append -q --force-network-fs t
	prints <(rows 1 5) sc-log read t
	accepts_row t
}

@test "a retired log stays retired" {
	add t 1 3
	sc-log retire -q t
	refused sc-log revive t
	follow_advice
	run ! "${unknown[@]}" sc-log append --force-network-fs t <<<4
	[[ $output == *'it is retired'* ]]
	"${unknown[@]}" sc-log revive t
	accepts_row t
}

@test "a restore from an archive" {
	archive_log
	refused sc-log restore new/t --archive ar
	follow_advice
	prints <(rows 1 3) sc-log read new/t
	accepts_row new/t
}

@test "a restore of all logs needs the option only once" {
	archive_log
	add u 1 2
	sc-seal -q u --archive ar --ship
	run -78 "${unknown[@]}" sc-log restore new --all --archive ar
	[[ $output == *'2 of 2 not restored'*'add --force-network-fs' ]]
	"${unknown[@]}" sc-log restore -q new --all --archive ar --force-network-fs
	accepts_row new/t
	accepts_row new/u
}

@test "a trial restore still leaves the archive to its owner" {
	archive_log
	refused sc-log restore trial --archive ar/t --copy
	follow_advice
	prints <(rows 1 3) sc-log read trial
	add t 4 4
	sc-seal -q t --archive ar --ship
}

@test "a backup needs no option, but returning to it does" {
	add t 1 3
	"${unknown[@]}" sc-log backup -q t saved
	refused sc-log append saved
	refused sc-log restore new/t --backup saved
	follow_advice
	prints <(rows 1 3) sc-log read new/t
	accepts_row new/t
}

@test "a restore from a backup whose archive has later rows" {
	archive_log
	sc-log backup -q t saved
	add t 4 6
	sc-seal -q t --archive ar --ship
	refused sc-log restore new/t --backup saved
	follow_advice
	prints <(rows 1 6) sc-log read new/t
	accepts_row new/t
}

@test "a restore in place accepts the option" {
	add t 1 3
	refused sc-log restore t --backup t
	"${unknown[@]}" sc-log restore -q t --backup t --force-network-fs
	accepts_row t
}

@test "a new replica and a moved one, while another process leads" {
	local store=file://$PWD/bucket

	[[ -e $SC_SLATEDB ]] || skip 'SlateDB is not installed'
	mkdir bucket
	sc-log create --store "$store" a/t
	start_appender a/t --store "$store"
	commit 1
	sc-log replicate -q --once --store "$store" moved/t
	for replica in new/t moved/t; do
		refused sc-log replicate --once --store "$store" "$replica"
		follow_advice
		"${unknown[@]}" sc-log replicate -q --once --store "$store" "$replica"
		prints <(rows 1 1) sc-log read "$replica"
	done
	commit 2
}

# serves STREAM COMMAND...: the server creates STREAM.
serves() {
	ready server "${unknown[@]}" "${@:2}" -q --listen 127.0.0.1:0
	curl -fsS -X PUT -d x "http://127.0.0.1:$port/v1/stream/$1"
	stop server
}

@test "a new store" {
	refused timeout 10 sc-streams st --listen 127.0.0.1:0
	[[ ! -e st/streams.mdb ]]
	read -ra words <<<"$advice"
	serves a "${words[@]}"
	serves b sc-streams st
}

@test "an existing store can be read without the option, and written after it" {
	ready server sc-streams -q st --listen 127.0.0.1:0
	curl -fsS -X PUT -d x "http://127.0.0.1:$port/v1/stream/a"
	stop server
	"${unknown[@]}" sc-streams verify st
	read -r _ next _ < <("${unknown[@]}" sc-streams ls st)
	refused sc-streams trim st /v1/stream/a "$next"
	refused sc-streams seal st /v1/stream/a
	refused sc-streams reset-ids st
	read -ra words <<<"$advice"
	serves b "${words[@]}"
	"${unknown[@]}" sc-streams trim st /v1/stream/a "$next"
	"${unknown[@]}" sc-streams reset-ids st
	[[ $(sc-streams ls st | wc -l) == 2 ]]
}

@test "a store in memory needs no option" {
	serves a sc-streams --store memory
}
