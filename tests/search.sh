#!/usr/bin/env bash
# Run the random tests with seeds that no check uses, until the time is up. `make search` builds the programs and calls this.
#
#     tests/search.sh MINUTES [FIRST_SEED]
#
# Each test gets an equal share of the time, and at least one batch of seeds. The seeds follow from the commit, so nobody
# chooses them. A test stops at its first failure, and prints the command that repeats it.
# As many tests run at once as there are cores, or SC_TEST_JOBS.
set -eu
cd "$(dirname "$0")/.."

# The number of seeds in a batch, and a command that runs those of RANGE.
searches=(
	'1 SC_CONSUMER_SEEDS=RANGE tests/run.sh fault/consumer_promise'
	'5 tests/model/run RANGE'
	'1 tests/queries/differ RANGE --queries 200'
	'1 SC_QUERY_SEEDS=RANGE tests/run.sh --case S3 cli/sc-sql/sc-sql-agree'
	'2 SC_QUOTED_SEEDS=RANGE tests/run.sh cli/sc-sql/sc-sql-decimal'
	'8 SC_THREAD_SEEDS=RANGE tests/run.sh --case random cli/sc-catchup/parallel-filter'
	'8 SC_FILTER_SEEDS=RANGE tests/run.sh --case random cli/readers/where-agree'
	'20 tests/drift/run RANGE'
	'25 tests/imports/run RANGE'
	'2 tests/rotation/run RANGE'
	'8 SC_CAPTURE_SEEDS=RANGE tests/run.sh --skip fault/powercut fault/capture_test'
	'2 SC_CHAIN_SEEDS=RANGE tests/run.sh fault/outage_chain'
)

search() { # 'BATCH COMMAND'
	local batch=${1%% *} template=${1#* } seed=$first end=$((SECONDS + share_s)) command output

	while ((seed == first || SECONDS < end)); do
		command=${template/RANGE/$seed-$((seed + batch - 1))}
		if ! output=$(bash -c "$command" 2>&1); then
			printf 'FAIL %s\n%s\n' "$command" "$(tail -n 40 <<<"$output" | sed 's/^/     | /')"
			return 1
		fi
		seed=$((seed + batch))
	done
	echo "ok   ${template/RANGE/$first-$((seed - 1))}"
}

if [[ ! $* =~ ^[0-9]+(\ [0-9]+)?$ ]]; then
	echo "usage: tests/search.sh MINUTES [FIRST_SEED], with whole numbers" >&2
	exit 64
fi
if [[ $# -eq 2 ]]; then
	first=$((10#$2))
else
	commit=$(git rev-parse HEAD)
	first=$(((16#${commit:0:5} + 1) * 1000))
fi
jobs=${SC_TEST_JOBS:-$(nproc)}
turns=$(((${#searches[@]} + jobs - 1) / jobs))
export first share_s=$((10#$1 * 60 / turns))
export SC_TEST_LIMIT_S=${SC_TEST_LIMIT_S:-1800} # a batch can take longer than the seeds of a check
export -f search

echo "${#searches[@]} tests from seed $first, $jobs at a time, for $share_s s each"
printf '%s\0' "${searches[@]}" | xargs -0 -n 1 -P "$jobs" bash -c 'search "$0"' || exit 1
