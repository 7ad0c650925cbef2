# sc-log restore DIR --all, from a directory. interop/restore-all.bats uses a bucket.
# A killed restore is finished by the same command, and only an archive's owner counts as restored.
# shellcheck disable=SC2154 # bats sets output and stderr; ten_logs.bash sets names

load ../../lib/common
load ../../lib/ten_logs

setup() {
	sc_setup
	mkdir backup
}

teardown() { sc_teardown; }

three_logs() {
	names=(a b c)
	lose_host backup
}

@test "every archive is restored in the order of the names, and a second run changes nothing" {
	lose_host backup
	run -66 sc-log restore data --archive backup
	[[ $output == *'add --all'* ]]
	run -0 sc-log restore data/ --archive backup --all
	[[ $(sed -n 's/: 21 rows, 1 to 21;.*//p' <<<"$output") == "$(printf 'data/%s\n' "${names[@]}")" ]]
	cp -a backup before
	run -0 --separate-stderr sc-log restore data --archive backup --all
	[[ -z $output && $(grep -c 'exists already, and owns its archive' <<<"$stderr") == 10 ]]
	diff -r before backup
	is_recovered backup
}

@test "a drill leaves the archives alone, and does not pass with an earlier copy" {
	three_logs
	cp -a backup before
	run -0 sc-log restore drill --all --archive "file://$PWD/backup/" --copy --json
	[[ $(jq -r 'select(.copy and .rows == 21) | .log' <<<"$output") == "$(printf 'drill/%s\n' a b c)" ]]
	has_lost_rows drill
	run -73 sc-log restore lost --all --archive backup --copy
	run -73 sc-log restore drill --all --archive backup
	run -73 sc-log restore drill --all --archive backup --copy
	[[ $output == *'3 of 3 not restored'*'with a new directory' ]]
	sc-log restore -q drill2 --all --archive backup --copy
	diff -r before backup
}

@test "--jump and --keep-local apply to each log" {
	three_logs
	sc-seal -q lost --archive backup --force --no-compact
	run -0 sc-log restore data --all --archive backup --jump 5000000 --keep-local 1B --json
	jq -se 'length == 3 and all(.next > 5000000 and .left == 1)' <<<"$output"
}

# bats test_tags=release
@test "replicated logs are restored only with --detach, which applies to each" {
	[[ -f ${SC_SLATEDB:-} ]] || skip 'SlateDB is missing; run make slatedb'
	names=(a b c)
	for name in a c; do
		mkdir -p "bucket/$name"
		printf '"%s"\n' "$name "{1..20} | sc-log append -q --create --store "file://$PWD/bucket/$name" "data/$name"
	done
	seq 3 | sc-log append -q --create data/b
	sc-seal -q data --archive backup --force
	mv data lost
	rm -r bucket
	run -78 sc-log restore data --all --archive backup
	[[ $output == *'add --detach'*'2 of 3 not restored'* ]]
	sc-log restore -q data --all --archive backup --detach
	is_recovered backup
}

@test "a failure does not stop the others, and the first one gives the status" {
	three_logs
	segment=$(find backup/a -name '*.zst' -path '*sealed*' | sort | head -n 1)
	mv "$segment" segment
	sc-log create data/b
	run -65 --separate-stderr sc-log restore data --all --archive backup
	[[ $output == 'data/c: 21 rows'* && $stderr == *backup/a*data/b*'2 of 3 not restored'* ]]
	mv segment "$segment"
	run -73 sc-log restore data --all --archive backup
	[[ $output == *'1 of 3 not restored'* ]]
	mv data/b new
	sc-log restore -q data --all --archive backup
	is_recovered backup
}

@test "the error of an unreadable archive names its own file, and the advice works" {
	three_logs
	cp -a backup/a intact
	rm backup/a/log*.json
	echo broken | tee backup/b/log.json >backup/b/log.copy.json
	for copy in --copy --no-copy; do
		run -66 sc-log restore "dir$copy" --all --archive backup "$copy"
		[[ $output == *backup/a*'intact copy'*backup/b/log*'2 of 3 not restored'* ]]
		[[ $output != *a/a/* && $output != *b/b/* && $output != *'add --all'* ]]
	done
	cp intact/log*.json backup/a
	mv backup/b aside
	sc-log restore -q drill --all --archive backup --copy
	[[ $(echo drill/*) == 'drill/a drill/c' ]]
}

@test "a former owner, a backup and an older snapshot of the owner do not count as restored" {
	three_logs
	mkdir data
	cp -a lost/a lost/c data/
	sc-log restore -q other/a --archive backup
	sc-log backup lost/b data/b
	sc-log append -q lost/c <<<1
	sc-seal -q lost/c --archive backup --ship
	run -73 sc-log restore data --all --archive backup
	[[ $output == *'3 of 3 not restored'* ]]
}

@test "mistaken commands are refused before anything is created or taken over" {
	three_logs
	cp -a backup before
	mkdir empty
	for location in empty missing backup/a; do
		run -66 sc-log restore data --all --archive "$location"
		[[ $output == *'contains no archives'* ]]
	done
	# With an empty location, a missing guard cannot write to the root directory.
	run -64 sc-log restore '' --all --archive empty
	run -64 sc-log restore lost/a --all --archive backup
	run -64 sc-log restore data --all
	run -64 sc-log restore data --all --backup lost/a
	run -64 sc-log restore data --all --archive backup --partial
	run -64 sc-log restore data --all --archive "https://127.0.0.1:$(free_port)/backup" --copy
	[[ $output == *'cannot be listed'* && ! -e data ]]
	diff -r before backup
}

@test "a restore of ten logs that is killed again and again is finished by the same command" {
	lose_host backup
	kills=0
	# Each round lets more calls pass.
	for ((n = 1; ; n++)); do
		for call in sync rename unlink; do
			run env LD_PRELOAD="$SC_BUILD/fault/fail.so" ASAN_OPTIONS=verify_asan_link_order=0 \
				SC_FAIL="$call:$n:0:$PWD:killed" sc-log restore "$PWD/data" --all --archive backup
			((status == 137)) || break 2
			kills=$((kills + 1))
		done
	done
	[[ $status == 0 && $kills -ge 10 ]]
	is_recovered backup
}

@test "a log that was killed before its last step is finished, although it owns its archive" {
	three_logs
	run -137 strace -f -o /dev/null -P "$PWD/data/b/restore.json" -e inject='/^unlink:signal=KILL' \
		sc-log restore "$PWD/data" --all --archive backup
	ls data/b/{log,restore}.json
	sc-log restore -q data --all --archive backup
	is_recovered backup
}
