# Appending rows to a file never joins one to half a line, after a failed write or a power failure.
# shellcheck disable=SC2154 # common.bash and `run` set url and output

load ../../lib/common

setup() {
	sc_setup
	seq 1 5000 | sed 's/.*/{"n":&}/' | sc-log append -q --create t
	serve server t
}
teardown() { sc_teardown; }

limited() { ulimit -f 10 && "$@" >>out; }
appending() { "$@" >>out; }

each_printer() {
	"$1" sc-log read t
	"$1" sc-log read t --where true
	"$1" sc-catchup t
	"$1" sc-sub "$url/t" --from earliest --until-end
	"$1" sc-capture --url "$url/t?offset=1" --count 2000
	[[ ! -f ${SC_DUCKDB:-} ]] || "$1" sc-sql t --format json 'FROM log'
}

@test "a failed write leaves only whole lines" {
	fails() {
		echo '"mine"' >out
		run -74 limited "$@"
		[[ $(head -n 1 out) == '"mine"' && -z $(tail -c 1 out) && $(wc -c <out) -gt 9000 ]]
		jq empty out
	}
	each_printer fails
}

@test "with a cursor, the run after a failed write completes the file" {
	sub() { sc-sub "$url/t" --cursor c --start earliest --until-end; }
	read_log() { sc-log read t --cursor c; }
	for reader in sub read_log; do
		rm -f c out
		run -74 limited "$reader"
		"$reader" >>out
		same out <(sc-log read t)
	done
}

@test "an incomplete line that was there before is kept, ended and reported" {
	ends() {
		printf '[7,{"n' >out
		run -0 appending "$@"
		[[ $output == *'incomplete line at byte 6'* && $(head -n 1 out) == '[7,{"n' ]]
		tail -n +2 out | jq empty
	}
	each_printer ends
}

@test "a prefix in a file that is not appended to stays on its line" {
	{ printf 'first: ' && sc-log read t -n 1; } >out
	[[ $(<out) == 'first: [1,{"n":1}]' ]]
}

@test "sc-log append prints whole lines too" {
	printf '%10239900s' x >out
	append() { ulimit -f 10000 && seq 1 100 | sc-log append --create --journal-size 4096 small >>out; }
	run -74 append
	[[ $output == *'incomplete line'* && $(sed -n 2p out) == '[1,1]' && -z $(tail -c 1 out) ]]
}

@test "a job that prints no whole lines continues its file without a newline, warning or refusal" {
	for _ in 1 2 3; do
		run -0 appending sc-log read t --cursor c --start earliest --count 1 --exec 'cat >/dev/null; printf "a\nb"'
		[[ -z $output ]]
	done
	same out <(printf 'a\nba\nba\nb')
}
