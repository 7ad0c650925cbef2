# Mistakes in a consumer's options that would lose rows, and events that overtake its cursor.
# shellcheck disable=SC2154 # common.bash and `run` set url
# shellcheck disable=SC2016 # the commands are expanded by their own shell
# shellcheck disable=SC2094 # that is the mistake

load ../../lib/common

setup() {
	sc_setup
	seq 1 8 | sc-log append -q --create t
}
teardown() { sc_teardown; }

job() { timeout "$SC_WAIT_S" sc-log read t "$@"; }

@test "the skip file cannot be the cursor under another name, whether or not that exists" {
	run -64 job -c c --exec false --exec-skip ./c
	run -64 job -c new/c --exec false --exec-skip "$PWD/new//c"
	[[ ! -e c && ! -e new ]]
	echo 7 >c
	ln -s c link
	run -64 job -c c --exec false --exec-skip link
	[[ $output == *'a file of its own' && $(<c) == 7 ]]
	run -1 job -c c --exec false --exec-skip new/c
	[[ $(<c) == 8 && $(<new/c) == '[8,8]' ]]
}

@test "the skip file cannot be standard output or standard error" {
	to_output() { job -c c --exec false --exec-skip failed >failed; }
	to_error() { job -c c --exec false --exec-skip ./failed 2>failed; }
	run -64 to_output
	run -64 to_error
	[[ ! -e c ]]
}

@test "an empty command does not finish rows" {
	serve server t
	run -64 sc-sub "$url/t" -c c --start earliest --until-end --exec ''
	run -64 job -c c --exec ''
	[[ $output == *"'true' discards"* && ! -e c ]]
	job -c c --exec true
	[[ $(<c) == 8 ]]
}

@test "rows that are removed during a run are reported, and the cursor stays before them" {
	sc-log create --journal-size 64K big
	for _ in 1 2 3; do seq 1 60000 | sc-log append -q big; done
	run -79 sc-log read big -c c --exec-rows 100000 --exec 'cat >>got; sc-log trim -q big --before 170000'
	[[ $output == *"read offsets $(($(<c) + 1)) to 169999 from an archive"* && $(wc -l <got) == "$(<c)" ]]
}

@test "a cursor crosses the offset gap of a restore with a warning, or stops with --contiguous" {
	mkdir ar
	sc-seal -q t --force --archive ar
	job -c c --exec true
	rm -r t
	sc-log restore -q t -A ar
	echo 9 | sc-log append -q t
	run -79 job -c c --contiguous --exec cat
	[[ $(<c) == 8 ]]
	run -0 job -c c --exec cat
	[[ $output == *'no rows from 9 to 1048584'*'[1048585,9]' && $(<c) == 1048585 ]]
}

@test "a stream's URL in place of a log leads to sc-sub, and no secret is printed" {
	local reader

	echo 7 | sc-log append -q --create served
	serve server served
	run -64 sc-sql "$url/served" 'SELECT 1'
	[[ $output == *"subscribe with: sc-sub $url/served" ]]
	for reader in 'sc-log info' sc-catchup; do
		run -64 $reader "$url/served"
		[[ $(${output##*with: } --from 1 --until-end) == '[1,7]' ]]
		run -64 $reader "$url/served?token=secret"
		[[ $output == *'sc-sub URL' && $output != *secret* ]]
	done
}
