# Where a run with a cursor begins: a first run may not skip rows unasked, and a later one may not repeat them.
# shellcheck disable=SC2154 # common.bash and `run` set url, port and stderr
# shellcheck disable=SC2030,SC2031 # each test sets its own streams

load ../../lib/common

setup() {
	sc_setup
	seq 5 | sc-log append -q --create t
	sc-log create empty
	serve server t empty
}
teardown() { sc_teardown; }

sub() { timeout "$SC_WAIT_S" sc-sub --payload --until-end "$@"; }

# The streams t and empty of sc-streams, and the log t as "log", below $durable.
serve_durable() {
	ready durable sc-streams --listen 127.0.0.1:0 --log log=t data
	durable=http://127.0.0.1:$port/v1/stream
	seq 5 | sc-pub -q --create application/json "$durable/t"
	curl -fsS -X PUT -H 'Content-Type: application/json' "$durable/empty"
}

@test "a new cursor needs a start on a stream with rows, and the refusal leaves nothing behind" {
	serve_durable
	for stream in "$url/t" "$durable/t" "$durable/log"; do
		rm -f c c.stream-id
		set -- "$stream" --cursor c --exec cat
		run -64 --separate-stderr sub "$@"
		[[ -z $output && ${#stderr_lines[@]} == 1 && $stderr == *'--start earliest'*'--start latest to skip them' ]]
		[[ ! -e c && ! -e c.stream-id ]]
		prints <(seq 5) sub "$@" --start earliest
		prints /dev/null sub "$@"
		rm c
		prints /dev/null sub "$@" --start latest
		prints /dev/null sub "$@"
	done
}

@test "a follower is refused too, without waiting for another server" {
	run -64 timeout "$SC_WAIT_S" sc-sub "$url/t" "ws://127.0.0.1:$(free_port)/t" --cursor c
	[[ ${#lines[@]} == 1 && ! -e c ]]
}

@test "on an empty stream a new cursor needs no start, and the next run gets the first rows" {
	serve_durable
	prints /dev/null sub "$url/empty" --cursor c
	prints /dev/null sub "$durable/empty" --cursor d
	[[ -s c.stream-id && -s d.stream-id ]]
	seq 2 | sc-log append -q empty
	seq 2 | sc-pub -q "$durable/empty"
	prints <(seq 2) sub "$url/empty" --cursor c
	prints <(seq 2) sub "$durable/empty" --cursor d
}

@test "other options that select stored rows count as a start" {
	for start in '--last 5' '--since 1h' '--to 5' '--until now' '--latest .'; do
		rm -f c
		# shellcheck disable=SC2086
		prints <(seq 5) sub "$url/t" --cursor c $start
	done
}

@test "--until-end without a cursor or a start prints the stored rows" {
	serve_durable
	prints <(seq 5) sub "$url/t"
	prints <(seq 5) sub "$durable/t"
	prints /dev/null sub "$url/t" --start latest
	prints /dev/null sub "$durable/t" --start latest
	prints /dev/null sub "$url/empty"
}

@test "--from is refused if it would repeat finished rows, and both ways out work" {
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end"; do
		rm -f c
		# shellcheck disable=SC2086
		set -- $reader -q --payload --exec cat
		prints <(seq 3) "$@" --cursor c --from earliest --count 3
		for from in 1 3; do
			run -64 --separate-stderr "$@" --cursor c --from "$from"
			[[ -z $output && $(<c) == 3 && $stderr == *"'c': it holds 3"*--start*'omit --cursor' ]]
		done
		prints <(echo 4) "$@" --cursor c --start earliest --count 1
		prints <(seq 5) "$@" --from earliest
	done
}

@test "sc-sub also refuses --offset, and an offset in the URL" {
	echo 3 >c
	run -64 sub "$url/t" --cursor c --offset 3
	run -64 sub "$url/t?offset=3" --cursor c
}

@test "a job with --from earliest and a cursor resumes" {
	serve_durable
	for reader in {'sc-log read','sc-catchup'}' t --from earliest' "sub $url/t?offset=0" \
		"sub "{"$url/t","$url/t --catch-up","$durable/log"}' --'{from,offset}' earliest'; do
		rm -f c
		read -ra job <<<"$reader --payload --cursor c"
		prints <(seq 3) "${job[@]}" --count 3
		prints <(seq 4 5) "${job[@]}" 2>warnings
		prints /dev/null "${job[@]}" 2>>warnings
		[[ ! -s warnings ]]
		run -64 "${job[@]}" --start latest
	done
}

@test "a cursor behind retention is refused despite --from earliest, and the advice works" {
	serve_durable
	sc-seal -q t --force
	seq 6 8 | sc-log append -q t
	sc-log trim -q t --before 6
	for start in '--from earliest' '--start earliest' '--from earliest --start earliest'; do
		read -ra job <<<"--cursor c $start"
		for stream in "$url/t" "$durable/log"; do
			rm -f c
			sub "$stream" "${job[@]}" >/dev/null
			sed -i 's/8$/2/' c
			run -79 --separate-stderr sub "$stream" "${job[@]}"
			[[ -z $output && $stderr == *"remove cursor file 'c'"* ]]
			rm c
			prints <(seq 6 8) sub "$stream" "${job[@]}"
		done
		echo 2 >c
		rm c.stream-id
		run -79 sc-log read t "${job[@]}"
		[[ $output == *"writing 5 to cursor file 'c'" ]]
		echo 5 >c
		prints <(seq 6 8) sc-log read t --payload "${job[@]}"
	done
	echo 2 >c
	run -79 sub "$url/t" --cursor c --after 2
	[[ $output == *"--from 6, after removing cursor file 'c'" ]]
	rm c
	prints <(seq 6 8) sub "$url/t" --cursor c --from 6
}

@test "with a cursor, --offset earliest --catch-up still begins at the server's first row" {
	mkdir archive
	sc-seal -q t --force --archive archive
	seq 6 8 | sc-log append -q t
	sc-log trim -q t --before 6
	serve server --no-replay-archive t
	set -- "$url/t" --catch-up --archive archive
	prints <(seq 6 8) sub "$@" --cursor c --offset earliest
	prints <(seq 8) sub "$@" --cursor d --from earliest
}

@test "--from may continue or skip forward, and --after may go back" {
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end"; do
		echo 1 >c
		# shellcheck disable=SC2086
		set -- $reader --payload --cursor c
		run -0 "$@" --from 2 --count 1
		[[ $output == 2 ]]
		run -0 "$@" --from 5
		[[ $output == *'overrides cursor'*$'\n5' && $(<c) == 5 ]]
	done
	prints <(seq 4 5) sub -q "$url/t" --cursor c --after 3
}

@test "an existing cursor overrides --since with --from earliest" {
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub $url/t --until-end"; do
		echo 3 >c
		# shellcheck disable=SC2086
		prints <(seq 4 5) $reader -q --payload --cursor c --since 1h --from earliest
	done
}
