# A cursor on a plain pipe never passes the row on which the consumer died, although the consumer reads through a buffer.
# run: large SC_PIPE_TRIALS=200
# shellcheck disable=SC2154,SC2086 # common.bash sets url; a reader is a list of words

load ../../lib/common

ROWS=1500

setup() {
	sc_setup
	# Short and ordinary rows, and a few that are longer than a page.
	awk -v rows=$ROWS 'BEGIN {
		for (n = 1; n <= rows; n++) {
			printf "\""
			for (i = n % 211 ? n * 7 % 60 : 5000 + n; i > 0; i--) printf "x"
			print "\""
		}
	}' | sc-log append -q --create t
}
teardown() { sc_teardown; }

# Each consumer dies on the row whose offset is $1.
in_python() {
	python3 -c 'import sys
for line in sys.stdin:
    if line.startswith(f"[{sys.argv[1]},"): sys.exit(1)' "$1"
}

in_node() {
	node -e '(async () => {
		for await (const line of require("readline").createInterface({ input: process.stdin }))
			if (JSON.parse(line)[0] == process.argv[1]) process.exit(1);
	})()' "$1"
}

in_shell() {
	local line

	while read -r line; do
		[[ $line != "[$1,"* ]] || return 1
	done
}

# dies_at ROW CONSUMER READER...: the next run begins at that row, or at most a page before it.
dies_at() {
	local status=0

	rm -f c
	"${@:3}" --cursor c | "$2" "$1" || status=$?
	echo "${*:3} | $2 died on row $1, and the cursor holds $(<c)"
	((status == 1 && $(<c) < $1))
	(($(<c) == $1 - 1 || $(sc-log read t --from $(($(<c) + 1)) --to $(($1 - 1)) | tail -n +2 | wc -c) <= 4096))
}

trials() { # CONSUMER
	local trial row readers

	serve server t
	readers=('sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --start earliest --until-end")
	RANDOM=1
	for ((trial = 0; trial < ${SC_PIPE_TRIALS:-6}; trial++)); do
		row=$((trial < 3 ? ROWS - 1 : RANDOM % (ROWS - 1) + 1))
		dies_at "$row" "$1" ${readers[trial % 3]}
	done
}

@test "a Python consumer gets the row on which it died again" {
	trials in_python
}

# bats test_tags=release
@test "a Node consumer gets the row on which it died again" {
	command -v node >/dev/null || skip 'needs node'
	trials in_node
}

# bats test_tags=release
@test "a shell consumer gets the row on which it died again" {
	trials in_shell
}

@test "a shell loop repeats no finished row, and the next run finishes all" {
	dies_at 3 in_shell sc-log read t --to 20
	[[ $(<c) == 2 ]]
	sc-log read t --cursor c | cat >rest
	same rest <(sc-log read t --from 3)
	[[ $(<c) == "$ROWS" ]]
}

@test "a consumer that closes the pipe fails the reader, and both remedies repeat no row" {
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --start earliest --until-end"; do
		rm -f c
		run -1 --separate-stderr bash -o pipefail -c "$reader --cursor c | head -n 3"
		[[ $stderr == *'next run may repeat rows'*--count*--exec* && $(<c) == 0 ]]
		$reader --cursor c --count 3 | cat >got
		run -1 $reader --cursor c --exec 'grep -v "^.6," >>got'
		same got <(sc-log read t --to 5)
		[[ $(<c) == 5 ]]
	done
}

@test "a consumer whose buffer is smaller than a page loses no row" {
	sc-log read t --cursor c | dd bs=500 count=1 status=none >got
	[[ $(<c) == 0 && $(wc -l <got) -gt 1 ]]
}

# bats test_tags=release
@test "nor does one whose small buffer ends with a line" {
	seq -f '"%057.0f"' 9 | sc-log append -q --create even
	sc-log read even --cursor c | dd bs=128 count=1 status=none >got
	same got <(sc-log read even --to 2)
	[[ $(<c) == 0 ]]
}

@test "it also holds if the consumer enlarges the pipe, or another program has filled it" {
	enlarging() {
		python3 -c 'import fcntl, sys
for line in sys.stdin:
    fcntl.fcntl(0, fcntl.F_SETPIPE_SZ, 1 << 20)
    if line.startswith(f"[{sys.argv[1]},"): sys.exit(1)' "$1"
	}
	after_header() {
		seq 5000
		sc-log read t "$@"
	}

	dies_at 3 in_python after_header
	rm c
	sc-log read t --cursor c | enlarging 700 || true
	(($(<c) > 0 && $(<c) < 700))
}

@test "a consumer may exit once it has read the last row" {
	serve server t
	for reader in 'sc-log read t' 'sc-catchup t' "sc-sub -q $url/t --start earliest"; do
		rm -f c
		for ((row = 1; row <= ${SC_PIPE_TRIALS:-12}; row++)); do
			bash -o pipefail -c "$reader --cursor c --count 1 | head -n 1" >got 2>errors
			[[ ! -s errors && $(<c) == "$row" && $(<got) == "[$row,"* ]]
		done
	done
}

@test "a consumer on a socket that exits without reading finishes no row" {
	run -1 python3 -c 'import socket, subprocess, sys
ours, theirs = socket.socketpair()
reader = subprocess.Popen(sys.argv[1:], stdout=theirs)
ours.recv(1, socket.MSG_PEEK)
ours.close()
sys.exit(reader.wait())' sc-log read t --cursor c --count 3
	[[ $output == *'closed the pipe'* && $(<c) == 0 ]]
}

@test "grep -q fails the reader, and the advice to read to the end works" {
	run -1 bash -o pipefail -c 'sc-log read t --cursor c | grep -q xxx'
	[[ $output == *'read to the end'*'grep WORD >/dev/null'* ]]
	bash -o pipefail -c 'sc-log read t --cursor c | grep xxx >/dev/null'
	[[ $(<c) == "$ROWS" ]]
}

@test "a reader that is stopped together with its consumer reports no error" {
	serve server t
	for reader in 'sc-log read -f t' "sc-sub -q $url/t --start earliest"; do
		for ((trial = 0; trial < ${SC_PIPE_TRIALS:-5}; trial++)); do
			echo $((ROWS - 3)) >c
			start job setsid sh -c "$reader --cursor c | cat"
			wait_for lines job.out 3
			kill -TERM "-$pid"
			wait_for group_gone "$pid"
			await job
			[[ ! -s job.err && $(<c) -lt $ROWS ]]
		done
	done
}
