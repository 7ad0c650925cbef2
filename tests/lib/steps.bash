# Steps for .ci/run and tests/release.sh. A failed step does not stop the others. At its exit, the script prints the time of
# each step and every failure, and its status is 1 if there was one.

steps_work=$(mktemp -d)
declare -A steps_background=()
: >"$steps_work/summary"

steps_finish() {
	local status=$? pid

	for pid in "${steps_background[@]}"; do
		kill -- "-$pid" 2>/dev/null || :
	done
	wait
	printf '== summary\n%8s %8s  %s\n' 'wall s' 'CPU s' step
	cat "$steps_work/summary"
	printf '%8d %8s  total\n' "$SECONDS" ''
	if [[ -e $steps_work/failures ]]; then
		echo '== failed'
		cat "$steps_work/failures"
		[[ $status -ne 0 ]] || status=1
	fi
	rm -rf "$steps_work"
	exit "$status"
}
trap steps_finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# steps_record_failure LINE [FILE]. The lock keeps LINE and FILE together when a step in the background fails at the same time.
steps_record_failure() {
	echo "$1" | flock "$steps_work" cat - "${@:2}" >>"$steps_work/failures"
}

# step LABEL COMMAND...
step() {
	local label=$1 status=0 TIMEFORMAT='%0R %0U %0S' times=$steps_work/times.$BASHPID wall user system
	local -x SC_FAILED_LIST=$steps_work/tests.$BASHPID

	echo "== $label: ${*:2}"
	: >"$SC_FAILED_LIST"
	# In a subshell, because `time` also counts the background steps that its shell reaps meanwhile.
	(time "${@:2}" 2>&3 3>&-) 3>&2 2>"$times" || status=$?
	read -r wall user system < <(tail -n 1 "$times")
	if [[ $status -ne 0 ]]; then
		steps_record_failure "$label: status $status" "$SC_FAILED_LIST"
		label+=': FAILED'
	fi
	echo "== $label: $wall s, $((user + system)) s of CPU"
	printf '%8d %8d  %s\n' "$wall" $((user + system)) "$label" >>"$steps_work/summary"
}

# start NAME COMMAND...: a step that gets only the CPU time that the tests leave idle. `collect NAME` waits for it.
# These steps run one after another, so that the one that is needed first has all of that time.
start() {
	local earlier

	set -m # a process group, for steps_finish
	{
		for earlier in "${steps_background[@]}"; do
			tail --pid="$earlier" -f /dev/null
		done
		step "$1 (in the background)" chrt --idle 0 "${@:2}"
	} >"$steps_work/$1.log" 2>&1 &
	steps_background[$1]=$!
	set +m
}

collect() {
	wait "${steps_background[$1]}" || steps_record_failure "$1: interrupted"
	unset "steps_background[$1]"
	cat "$steps_work/$1.log"
}
