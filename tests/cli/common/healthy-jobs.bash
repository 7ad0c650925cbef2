# Runs the table of ordinary jobs in healthy-jobs-*.bats. One more job is one more case with one of these lines:
#
#     cron    JOB RESULT EXPECTED    JOB ends by itself, and continues its earlier work
#     service JOB RESULT EXPECTED    JOB runs until its process group gets SIGTERM
#     replay  JOB EXPECTED           JOB ends by itself, and its whole output is the result
#
# The arguments are shell commands. RESULT must print the same as EXPECTED, which must not use sc. A job has three rounds, in New York's
# time zone: on a new log; after a few more rows and a burst; and after the log's writer was killed, and the job and the servers were
# stopped. In each, the job must succeed and write nothing to standard error. Afterwards, the logs in data must pass the check.
# A cron job also runs once with nothing new, unless it uses the variable count.
#
# The commands can use:
#
#     data/t, data/u    the log that gets the rows, and an empty one
#     rows, new         files with all messages so far, and with those of this round
#     $last, $count     the numbers of lines in these two files
#     $round            1, 2 or 3
#     out               a file with the output of all runs
#     $url              sc-serve for the logs in data, as in $url/t
#     $streams          sc-streams, as in $streams/a
#     $feed             the event streams of healthy-jobs-feed.py, as in $feed/exact
#
# A server runs only if JOB names it. These variables, set before the line, change a job's circumstances:
#
#     message    an awk expression for message number n, in place of a trade
#     store      a command that stores its input in data/t, in place of sc-log append; `dated` is one
#     between    a command that runs before the third round's rows arrive, such as an operator's work
#     failure    a run that fails, after those rows have arrived
#     first_rows the number of rows in the first round, in place of 12
#     notice     a regular expression for a message that the job must be allowed to print
# shellcheck disable=SC2016,SC2154 # the jobs expand their own variables, and common.bash sets port and pid

setup() {
	sc_setup
	mkdir data backup
	export TZ=America/New_York XDG_CACHE_HOME=$PWD/cache last=0 count round url streams feed
	[[ $(date +%z) == -0[45]00 ]]
}

teardown() {
	[[ -z ${sc_pids[job]-} ]] || kill_group "${sc_pids[job]}" || :
	sc_teardown
}

# --- for the table ---

stored() { sc-log read -q --payload "$@"; }

# For a job that may repeat rows after a stop.
once() { awk '!seen[$0]++' "$@"; }

await_row() { until [[ $(sc-log tail -q -n 1 "$1") == "[$2,"* ]]; do sleep 0.02; done; } # LOG OFFSET

# Message n gets the time n minutes after 2024-07-01 00:00 UTC.
dated() {
	awk -v before=$((last - count)) '{ printf "[null,%d000000,%s]\n", 1719792000 + (before + NR) * 60, $0 }' |
		sc-log append -q --mirror data/t
}

export -f stored once await_row

# --- the rounds ---

cron() { untraced job_rounds run_to_end "$@"; }
service() { untraced job_rounds run_until_complete "$@"; }
replay() { untraced job_rounds run_afresh "$1" 'cat out' "$2"; }

# bats' trap on every command would cost more than the jobs.
untraced() {
	local -

	set +T
	"$@"
}

job_rounds() { # RUNNER JOB RESULT EXPECTED
	local runner=$1 job=$2 result=$3 expected=$4 log

	for log in data/{t,u}; do
		[[ -e $log ]] || sc-log create -q $log
	done
	touch out rows
	if [[ $job == *'$feed'* ]]; then
		start feed python3 -B "$SC_TESTS/cli/common/healthy-jobs-feed.py"
		wait_for lines feed.out 1
		feed=$(<feed.out)
	fi
	start_servers

	begin_round 1 "${first_rows:-12}"
	store_rows <new
	$runner

	begin_round 2 2000
	store_rows <new
	$runner
	if [[ $runner == run_to_end && $job != *[!-]count* ]]; then
		begin_round 2 0
		run_to_end
	fi

	stop_job
	stop_servers
	eval "${between-}"
	begin_round 3 200
	store_and_die
	start_servers
	[[ -z ${failure-} ]] || run ! bash -o pipefail -c "$failure"
	$runner
	stop_job
	is_complete || show_difference
	sc-log check -q data
}

begin_round() { # ROUND COUNT
	local trade='sprintf("{\"n\":%d,\"sym\":\"%s\",\"price\":\"%d.50\",\"text\":\"an error in the request\"}",
		n, n % 3 ? "BTC" : "ETH", 90 + n % 20)'

	round=$1 count=$2
	echo "round $round, $count new rows"
	awk "BEGIN { for (n = $last + 1; n <= $last + $count; n++) print (${message:-$trade}) }" >new
	last=$((last + count))
	cat new >>rows
	(eval "$expected") >expected
}

store_rows() { eval "${store:-sc-log append -q data/t}"; }

store_and_die() {
	if [[ -n ${store-} ]]; then
		store_rows <new
		return
	fi
	hold writer
	start writer sc-log append data/t
	say writer "$(<new)"
	wait_for lines writer.out "$count"
	stop writer KILL 2>/dev/null
	close_input writer
}

start_servers() {
	[[ $job != *'$url'* ]] || serve server --publish --dir data
	if [[ $job == *'$streams'* ]]; then
		ready streams sc-streams streams --listen 127.0.0.1:0
		streams=http://127.0.0.1:$port/v1/stream
	fi
}

stop_servers() {
	stop server
	stop streams
}

run_to_end() {
	local status=0

	timeout -k 5 "$SC_WAIT_S" bash -e -o pipefail -c "$job" </dev/null >>out 2>job.err 3>&- || status=$?
	is_quiet
	[[ $status -eq 0 ]] || fail_with "the job ended with status $status"
	is_complete || show_difference
}

run_afresh() {
	: >out
	run_to_end
}

# The trap makes the shell outlast the job's programs.
run_until_complete() {
	[[ -n ${sc_pids[job]-} ]] || start job setsid bash -c "exec >>out; trap : TERM; $job"
	wait_for is_complete_or_failed || show_difference
	is_quiet
	running job || fail_with 'the job has ended'
}

stop_job() {
	[[ -n ${sc_pids[job]-} ]] || return 0
	kill -TERM -- "-${sc_pids[job]}"
	await job
	is_quiet
}

is_complete() { (eval "$result") >result && cmp -s expected result; }
has_complained() { [[ -s job.err ]] && grep -qv -e "${notice:-^$}" -e ^Terminated job.err; }
is_complete_or_failed() { has_complained || ! running job || is_complete; }
is_quiet() { ! has_complained || fail_with "the job printed: $(<job.err)"; }
show_difference() { fail_with "the expected (<) and the actual result (>) differ: $(diff expected result | head -n 8)"; }

fail_with() {
	echo "$1" >&2
	return 1
}
