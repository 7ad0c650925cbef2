# A copy that cp, tar or rsync has made only reads its original's archive, unless a run names that archive.
# shellcheck disable=SC2154 # bats and the helpers set variables
# bats file_tags=quick

load ../../lib/common
load ../../interop/s3mock
load home

setup() { sc_setup; }
teardown() {
	[[ ! -e last ]] || cat last
	sc_teardown
}

# The release's log has 60 rows, of which 35 are only in the archive.
released_log() {
	mkdir sample prod
	zstd -dc "$SC_TESTS/released/12c91de8-data.tar.zst" | tar -x --no-same-owner -C sample ./halves ./archive/halves
	rm sample/halves/.status/consumer.mail
	cp -r sample/halves prod/t
	mv sample/archive/halves "$objects/t"
	[[ $location == s3:* ]] || location=file://$PWD/$location
	sed -i "s|file://@HERE@/archive/halves|$location/t|" prod/t/archive.json
}

declare -gA copiers=(
	[cp-a]='cp -a prod staging'
	[cp-r]='cp -r prod staging'
	[tar]='mkdir staging && tar -C prod -c . | tar -C staging -x'
	[rsync]='rsync -a prod/ staging'
)

# Each has its status, and runs on the copy that the earlier ones have left.
commands=(
	'77 sc-seal staging --keep-archive 7d'
	'77 sc-seal staging --keep-archive 7d --dry-run'
	'77 sc-seal staging --drop-table'
	'77 sc-seal staging --drop-table --dry-run'
	'0 sc-seal staging --check-archive --scrub 0'
	'0 sc-seal staging --accept-loss'
	'0 sc-log trim staging/t --before 38'
	'0 more staging/t 101 103'
	'77 sc-seal staging'
	'77 sc-seal staging --force'
	'77 sc-seal staging --dry-run'
	'77 sc-seal staging --ship 1s'
	'77 sc-seal staging --table'
	'77 sc-seal staging --keep-rows 1'
	'0 sc-seal staging --archive none --drop-table'
	'0 is_refused sc-seal staging --watch --ship 1s'
	'0 is_refused sc-serve staging --listen 127.0.0.1:0 --maintain --ship'
	'0 sc-log migrate staging/t --keep-archive 1d'
	'77 sc-seal staging --drop-unarchived'
	'0 sc-seal staging --archive none --force --keep-rows 1 --drop-unarchived'
)

is_refused() { # COMMAND...: that keeps running
	start watcher "$@"
	wait_for has watcher.err 'it was copied from'
	stop watcher
}

no_copy_writes() { # STORED_BY
	local copier command rows before

	rows=$(sc-log read prod/t | wc -l)
	for copier in cp-a tar rsync cp-r; do
		# A copy without the files' times is recognized only after the original has been sealed.
		[[ $1/$copier != release/cp-r ]] || sc-seal prod
		rm -rf staging
		eval "${copiers[$copier]}"
		before=$(fingerprint "$objects")
		for command in "${commands[@]}"; do
			echo "$copier: $command" >last
			if [[ $command == *is_refused* ]]; then
				eval "${command#* }"
			else
				run "-${command%% *}" eval "${command#* }"
			fi
			[[ $(fingerprint "$objects") == "$before" ]]
		done
	done
	more prod/t 201 202
	sc-seal prod
	[[ $(sc-catchup "$location/t" | wc -l) -eq $((rows + 2)) ]]
	sc-log check prod
}

in_directory() {
	location=nas objects=nas
	mkdir nas
}

on_s3() {
	s3_mock
	location=s3://bucket/logs objects=s3/bucket/logs
	mkdir -p "$objects"
}

# bats test_tags=long, asan:long
@test "no command on a copy changes an archive in a directory" {
	in_directory
	aged_log "$location" --table
	no_copy_writes today
}

# bats test_tags=long
@test "no command on a copy changes an archive on S3" {
	on_s3
	aged_log "$location"
	no_copy_writes today
}

# bats test_tags=long
@test "no command on a copy of the last release's log changes an archive in a directory" {
	in_directory
	released_log
	no_copy_writes release
}

# bats test_tags=release
@test "no command on a copy of the last release's log changes an archive on S3" {
	on_s3
	released_log
	no_copy_writes release
}

@test "a limit on a copy deletes none of the original's rows, and the advice works" {
	copied_log
	run -77 sc-seal staging --keep-archive 7d
	[[ $output == *"it was copied from '$HOSTNAME:$PWD/prod/t'"*'--archive none; '*'run once: sc-seal staging/t --archive '* ]]
	sc-seal staging --keep-archive 7d --archive none
	has_rows prod/t 40
	sc-log check staging
}

@test "a copy that names the archive cannot apply a limit while its original exists" {
	copied_log
	before=$(fingerprint nas)
	for option in '' --dry-run --move-archive --new-archive --take-over; do
		run -77 sc-seal staging --archive nas --keep-archive 7d $option
		[[ $output == *'first rename its old directory'* ]]
	done
	run -77 sc-seal staging --keep-archive 7d
	[[ $(fingerprint nas) == "$before" ]]
	mv prod old
	sc-seal staging --archive nas --keep-archive 7d
	has_rows nas/t 6
}

@test "a refused copy does not sweep the original's unfinished upload" {
	copied_log
	touch nas/t/list.json.1.tmp
	more staging/t 41 42
	run -77 sc-seal staging
	run -77 sc-seal staging --archive nas --keep-archive 7d
	[[ -e nas/t/list.json.1.tmp ]]
}

@test "a copy does not become the owner if the archive refuses it" {
	copied_log
	more prod/t 41 42
	sc-seal prod --force
	more staging/t 101 102
	run ! sc-seal staging --archive nas
	run -77 sc-seal staging
}

@test "a trim does not make a copy of an earlier release's log the owner" {
	in_directory
	released_log
	sc-seal prod
	more prod/t 61 63
	sc-seal prod
	forget_home prod/t
	cp -a prod staging
	sc-log trim staging/t --before 63 --drop-unarchived
	[[ staging/t/archive.json -nt prod/t/archive.json ]]
	run -77 sc-seal staging --keep-archive 7d
}

@test "a copy's retention verifies its rows in an archive that the original has continued" {
	copied_log
	more prod/t 41 42
	sc-seal prod --force
	before=$(fingerprint nas)
	sc-seal staging --keep-rows 2
	[[ $(sc-log read -q staging/t --archive none | wc -l) -eq 2 ]]
	has_rows staging/t 40
	[[ $(fingerprint nas) == "$before" ]]
}

@test "a copy keeps its own rows until the advice drops them" {
	copied_log
	more staging/t 41 42
	sc-seal staging --archive none --force
	more staging/t 43 43
	run -77 sc-seal staging --archive none --force --keep-rows 1
	[[ $output == *'with --archive none --drop-unarchived;'* ]]
	has_rows staging/t 43
	sc-seal staging --archive none --drop-unarchived --keep-rows 1
	[[ $(sc-log read -q staging/t --archive none) == '[43,{"n":43}]' ]]
}

@test "a mirror's sealer works with --archive none, also with the original's stored limit" {
	mkdir nas
	aged_log nas
	sc-log migrate -q prod/t --keep-archive 90d
	for first in 41 43; do
		more prod/t $first $((first + 1))
		rsync -a --delete prod/ mirror
		sc-seal mirror --archive none --force
		sc-seal prod
	done
	has_rows nas/t 44
}

@test "a copy with an archive of its own applies its limit there" {
	copied_log
	cp -a nas nas2
	more staging/t 41 42
	sc-seal staging --archive nas2 --keep-archive 7d
	more staging/t 43 43
	sc-seal staging
	has_rows nas2/t 9
	has_rows prod/t 40
}

@test "a copy repairs a damaged segment from the archive, and leaves that as it is" {
	copied_log
	before=$(fingerprint nas)
	segments=(staging/t/sealed/*.zst)
	printf rot | dd of="${segments[0]}" bs=1 seek=20 conv=notrunc status=none
	sc-seal staging --scrub 0
	sc-log verify staging/t
	[[ $(fingerprint nas) == "$before" ]]
}

@test "a copy that was sealed beside its original stays a copy after that has moved" {
	copied_log
	sc-seal staging --archive none
	mv prod live
	run -77 sc-seal staging --keep-archive 7d
	more live/t 41 41
	sc-seal live
	has_rows nas/t 41
}

@test "no report about a copy advises naming the archive unconditionally, or deleting it" {
	copied_log
	more staging/t 41 42
	start server sc-serve staging --listen 127.0.0.1:0 --maintain
	wait_for has server.err '--archive none (for sc-serve, in SC_SEAL_OPTIONS)'
	stop server
	run -2 sc-log check staging/t
	[[ $output == *"until sc-seal succeeds, run: sc-seal $PWD/staging/t"[\;\|]* ]]
	SC_SEAL_OPTIONS='--archive none' serve server staging --maintain
	wait_for sc-log check staging/t
	stop server
	mkdir own
	run -0 sc-seal staging --archive own --move-archive
	[[ $output == *'which its original still uses'* ]]
}
