# The test runner and the steps of .ci/run, in a small repository of their own: they must be able to fail.
# bats file_tags=quick, asan:never

load ../../lib/common

setup() {
	sc_setup
	export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null
	mkdir -p tests/{cli,lib} build/bin
	echo test-helpers: >Makefile # build.bats tests the runner with the real one
	(cd "$SC_ROOT" && cp --parents -t "$OLDPWD" tests/run.sh tests/lib/{tiers,environment}.bash)
	# These cases can end before the watchdog of bats 1.11 has set its trap, and bats then waits for the whole time limit.
	sed -i 's/^export BATS_TEST_TIMEOUT=.*/unset BATS_TEST_TIMEOUT/' tests/run.sh
	product 1
}

# product VALUE: the program prints VALUE, and its test expects that.
product() {
	printf '#!/bin/sh\necho %s\n' "$1" >build/bin/program
	chmod +x build/bin/program
	printf '%s\n' '# bats file_tags=quick, asan:long' '@test "value" {' "[ \$(program) = $1 ]" '}' \
		'# bats test_tags=long, asan:release' '@test "slow (very) case" { :; }' >tests/cli/a.bats
}

# interop_file NAME SETS COMMAND: a file with one case, and a set-up that records its arguments in `installed`.
interop_file() {
	printf '#!/bin/sh\necho "$@" >"$SC_ROOT/installed"\n' | install -D /dev/stdin tests/interop/setup.sh
	printf '%s\n' "# setup: $2" '@test "case" {' "$3" '}' >"tests/interop/$1.bats"
}

runner() { env -i "${settings[@]}" PATH="${PATH//"$BATS_LIBEXEC:"/}" tests/run.sh "$@" 3>&-; }

@test "each case runs in one tier, and a file without a case in the tier is not listed" {
	run -0 runner --tier quick
	[[ ${lines[-1]} == '1 passed, 0 failed' ]]
	run -0 runner --tier long --case 'slow (very'
	[[ ${lines[-1]} == '1 passed, 0 failed' ]]
	run -1 runner --asan --tier quick
	[[ $output == '0 passed, 0 failed' ]]
}

# runs 'CASE...' ARGUMENT...: the runner runs exactly these cases, each of which appends its name to `ran`.
runs() {
	: >ran
	run -0 runner "${@:2}"
	[[ $(xargs <ran) == "$1" ]]
}

# The same five cases are in a bats file, a C file and a Python file, whose own tiers are long and asan:release.
selects_by_tags() { # SUITE/NAME
	runs 'faster' --tier quick "$1"
	runs 'untagged sanitized' --tier long "$1"
	runs 'slower unsanitized' --tier release "$1"
	runs 'faster slower unsanitized' --tier quick,release "$1"
	runs 'sanitized' --asan --tier long "$1"
	runs 'untagged faster slower sanitized' --asan "$1"
	runs 'unsanitized' --tier release --case sanitized "$1"
}

tagged_cases='untagged
faster quick
slower release
sanitized asan:long
unsanitized release, asan:never'

@test "the tag of a bats case overrides that of its file, in either direction and for each build" {
	local name tags

	echo '# bats file_tags=long, asan:release' | install -D -m 644 /dev/stdin tests/released/b.bats
	while read -r name tags; do
		printf '%s\n' ${tags:+"# bats test_tags=$tags"} "@test \"$name\" { echo $name >>'$PWD/ran'; }"
	done <<<"$tagged_cases" >>tests/released/b.bats
	selects_by_tags released/b
}

@test "so does the tag of a C test" {
	local name tags

	mkdir tests/unit build/unit
	printf '%s\n' '// run: tags long, asan:release' '#include "check.h"' >tests/unit/b_test.c
	while read -r name tags; do
		echo "${tags:+TAGGED_}TEST($name${tags:+, \"$tags\"}) { CHECK(!system(\"echo $name >>ran\")); }"
	done <<<"$tagged_cases" >>tests/unit/b_test.c
	"${CC:-gcc}" -I"$SC_TESTS/unit" -o build/unit/b_test tests/unit/b_test.c
	selects_by_tags unit/b
}

@test "so does the tag of a Python test" {
	local name tags

	install -D -t tests/fault "$SC_TESTS/fault/lab.py"
	printf '%s\n' '#!/bin/sh' 'cd "$SC_ROOT" && exec python3 -B tests/fault/b.py "$@"' | install /dev/stdin tests/fault/b_test.sh
	printf '%s\n' 'from lab import Lab, tagged' 'lab = Lab()' >tests/fault/b.py
	while read -r name tags; do
		printf '%s\n' @lab.test ${tags:+"@tagged(\"$tags\")"} "def $name(_): print('$name', file=open('ran', 'a'))"
	done <<<"$tagged_cases" >>tests/fault/b.py
	echo 'lab.main()' >>tests/fault/b.py
	selects_by_tags fault/b
}

@test "the name of a program selects its directory" {
	local file

	for file in sc-a/cursor sc-a/sc-a sc-b/cursor; do
		echo "@test \"case\" { echo $file >>'$PWD/ran'; }" | install -D -m 644 /dev/stdin "tests/cli/$file.bats"
	done
	local settings=(SC_TEST_JOBS=1)
	runs 'sc-a/cursor sc-a/sc-a' cli/sc-a
	runs 'sc-a/cursor sc-b/cursor' cli/cursor
}

@test "an empty file is a failure" {
	: >tests/cli/b.bats
	run -1 runner cli/b
	[[ $output == *'cli/b (ran no test)'* ]]
}

@test "a misspelled tag is refused, also in a file that is not selected" {
	local line

	for line in '# bats test_tags='{relase,asan:quick,long\,release,} '# bats '{test_tag=long,'file_tags long'} \
		'# run: tags lng' 'TAGGED_TEST(name, "long, asan:lng")' 'TAGGED_TEST(name,'; do
		echo "$line" >tests/cli/b.bats
		run -65 runner cli/a
		[[ $output == 'tests/cli/b.bats:1: invalid '* ]]
	done
}

@test "--large runs a file whole, once, first and at the size in its header, and leaves the others to their tiers" {
	local settings=(SC_TEST_JOBS=1)

	printf '#!/bin/sh\n# run: large SC_ROUNDS=200\n%s\n' 'echo "${SC_ROUNDS-small} ${SC_TEST_LIMIT_S-}" >>"$SC_ROOT/sizes"' |
		install -D /dev/stdin examples/b.sh
	run -0 runner --tier release --large cli examples examples/b
	[[ ${lines[-1]} == '1 passed, 0 failed' ]]
	run -0 runner --large cli examples
	[[ ${lines[0]} == 'ok   examples/b'* ]]
	run -0 runner examples
	[[ $(<sizes) == $'200 7200\n200 7200\nsmall ' ]]
	sed -i '1i # run: large SC_ROUNDS=3' tests/cli/a.bats
	sed -i 's/{ :; }/{ [ "$SC_ROUNDS" = 3 ]; }/' tests/cli/a.bats
	sed -i 's/{SC_TEST_LIMIT_S,BATS_TEST_TIMEOUT}/SC_TEST_LIMIT_S/' tests/run.sh # as in setup
	run -0 runner --tier long --large cli
	[[ ${lines[-1]} == '2 passed, 0 failed' ]]
}

@test "a misspelled line in a file's header is refused" {
	sed -i '1i # run: larg SC_ROUNDS=3' tests/cli/a.bats
	run -65 runner cli
	[[ $output == "tests/cli/a.bats: invalid line 'run: larg SC_ROUNDS=3'"* ]]
}

@test "SC_KEEP keeps the files of a failed test, and nothing else" {
	local settings=("TMPDIR=$PWD/tmp") kept

	mkdir tmp
	echo '@test "fails" { touch "$BATS_TEST_TMPDIR/evidence"; false; }' >tests/cli/b.bats
	run -1 runner cli/b
	settings+=(SC_KEEP=1)
	run -0 runner cli/a
	[[ -z $(ls -A tmp) ]]
	run -1 runner cli
	kept=$(sed -n 's/^ *kept in //p' <<<"$output")
	[[ $(echo "$PWD"/tmp/*/*) == "$kept" && -n $(find "$kept" -name evidence) ]]
	has "$kept/output.txt" 'not ok 1 fails'
}

@test "a run installs only the third-party programs of its files" {
	interop_file a 'venv node' :
	interop_file b 's3 venv' :
	interop_file c none :
	run -0 runner interop/c
	[[ ! -e installed ]]
	run -0 runner interop/a
	[[ $(<installed) == 'node venv' ]]
	run -0 runner interop/a interop/b
	[[ $(<installed) == 'node s3 venv' ]]
	sed -i /setup:/d tests/interop/a.bats
	run -65 runner interop/a
	[[ $output == "tests/interop/a.bats: add a line '# setup: SET...'"* ]]
}

@test "tests inherit only the listed variables, and installers also those for their registries" {
	local own=(PYTHONUNBUFFERED=1 TZ=JST-9 LANG=POSIX LC_ALL=C TERM=dumb SC_LOG_OPTIONS=-q SC_TOKEN=t AWS_PROFILE=p UNKNOWN=1
		'BASH_FUNC_own%%=() {  :; }')
	local registry=({https_proxy,PIP_INDEX_URL,npm_config_registry,GOPROXY}'=http://127.0.0.1:1' SSL_CERT_FILE=ca.pem)
	local settings=("${own[@]}" "${registry[@]}" 'SC_ROUNDS=1 2' no_proxy=mirror) setting

	interop_file a venv 'env >"$SC_ROOT/test.env"'
	echo 'env >"$SC_ROOT/setup.env"' >>tests/interop/setup.sh
	sed s/test.env/package.env/ tests/interop/a.bats | install -D /dev/stdin tests/package/a.bats
	run -0 runner interop package
	grep -x 'SC_ROUNDS=1 2' test.env
	grep -x LANG=C.UTF-8 test.env
	grep '^no_proxy=mirror,.*127.0.0.1' package.env
	for setting in "${own[@]}"; do
		run -1 grep "^${setting%% *}" {test,setup,package}.env
	done
	for setting in "${registry[@]}"; do
		[[ $(grep -lxF "$setting" {test,setup,package}.env) == $'setup.env\npackage.env' ]]
	done
}

@test "steps continue after a failure, and all failures are listed at the end" {
	run -1 bash -euc 'source "$0"; start third false; step first sh -c "echo cli/a >>\$SC_FAILED_LIST; exit 3"
		step second touch ran; collect third' "$SC_TESTS/lib/steps.bash"
	[[ -e ran ]]
	[[ ${output##*== failed} == *$'first: status 3\ncli/a'* ]]
	[[ ${output##*== failed} == *'third (in the background): status 1'* ]]
	run -0 bash -euc 'source "$0"; step only true' "$SC_TESTS/lib/steps.bash"
}

@test "a step's CPU time excludes that of a background job which ends meanwhile" {
	printf '%s\n' 'import os' 'while os.times().user < 1.1: sum(range(100000))' >busy.py
	run -0 bash -euc 'source "$0"; python3 busy.py & step waiting tail --pid=$! -s 0.1 -f /dev/null' "$SC_TESTS/lib/steps.bash"
	[[ $output == *' s, 0 s of CPU'* ]]
}

@test "steps that fail at the same time each keep their list of tests" {
	run -1 bash -euc 'source "$0"
		for n in {1..60}; do step "step$n" sh -c "echo cli/$n >>\$SC_FAILED_LIST; exit 3" & done
		wait' "$SC_TESTS/lib/steps.bash"
	for n in {1..60}; do
		[[ ${output##*== failed}$'\n' == *"step$n: status 3"$'\n'"cli/$n"$'\n'* ]]
	done
}
