# Runs of sc-seal that name no archive update the recorded one, unless another job does that.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../interop/clock
load ../../interop/s3mock
load ../../lib/replication
load ../../lib/users
load seal

setup() { seal_setup; }
teardown() { teardown_users; }

archived_log() { # [LOCATION]: data/t, with rows 1 to 3
	new_logs t
	sc-seal data/t --force --archive "${1:-ar}"
}

silently() { # COMMAND...
	run -0 "$@"
	[[ -z $output ]]
}

after_hours() { # HOURS COMMAND...
	shift_clock $(($1 * 3600))
	"${with_clock[@]}" "${@:2}"
}

would_take_over() { [[ $(sc-seal "$1" --dry-run) == *'would take the archive over'* ]]; } # LOG
fingerprint() { find ar -printf '%p %s %T@\n' | sort; }
lacks_open_file() { [[ -z $(find "/proc/$1/fd" -lname "$2") ]]; } # PID PATTERN

@test "every run updates the recorded archive, and --archive none does not" {
	local n=3 options

	archived_log
	for options in '' --force '--keep-local 7d' '--keep-archive 1y' --check-archive --ship; do
		add t $((++n)) "$n"
		# shellcheck disable=SC2086 # several words
		silently sc-seal data/t $options
		archived t "$n"
	done
	add t 10 10
	fingerprint >before
	silently sc-seal data/t --force --archive none
	fingerprint | same before -
	run -64 sc-seal data/t --archive none --new-archive
	[[ ! -e none ]]
}

@test "in a directory of logs, each log uses its own archive, if it has one" {
	mkdir other
	archived_log
	new_logs u v
	sc-seal data/u --archive other
	add t 4 4
	add u 4 5
	silently sc-seal data --keep-archive 1y --check-archive
	archived t 4
	archived u 5 other
	[[ ! -e data/v/archive.json ]]
	run -78 sc-seal data/v --ship
	[[ $output == *'it has no archive; add --archive'* ]]
	sc-seal data/v --ship --archive ar
}

@test "a watcher and a server update the recorded archive, and the watcher does not keep it open" {
	archived_log
	start watcher sc-seal --watch data --interval 50ms --age 1ms
	add t 4 4
	wait_for archived t 4
	wait_for lacks_open_file "$pid" "$PWD/ar*"
	stop watcher
	[[ ! -s watcher.err ]]
	echo '--interval 50ms --age 1ms' >seal.options
	serve server data/t --maintain --seal-options seal.options
	add t 5 5
	wait_for archived t 5
}

@test "--table also writes the table of the recorded archive" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "DuckDB is missing; run make duckdb"
	archived_log
	add t 4 4
	sc-seal data/t --force --table --json | jq -e '.table.archive.rows == 4'
}

@test "a new leader takes the recorded archive over, but no follower does" {
	replication_setup
	rows 1 3 | lead a --create
	sc-seal a/t --force --archive ar
	lead a </dev/null # it publishes where the archive is
	update b
	cp ar/t/epoch.json owner
	silently sc-seal b/t --force
	same owner ar/t/epoch.json
	node b
	wait_for healthy "$url" '?leader=t'
	rows 4 5 | sc-pub -q "$url"
	wait_for would_take_over b/t
	silently sc-seal b/t --force --archive none
	same owner ar/t/epoch.json
	sc-seal b/t --force
	archived t 5
}

@test "a frequent sealer beside a nightly job that alone has the disk stays silent and loses nothing" {
	local n

	archived_log
	for n in 4 5; do
		mv ar unmounted
		mkdir ar
		add t "$n" "$n"
		silently sc-seal data/t --force
		silently after_hours 25 sc-seal data/t
		[[ -z $(ls -A ar) ]]
		rmdir ar
		mv unmounted ar
		sc-log check data/t # the archive was not recorded as missing
		silently sc-seal data/t --archive ar
		archived t "$n"
	done
}

@test "a frequent sealer beside a nightly job that alone has the credentials stays silent and loses nothing" {
	s3_mock
	export AWS_EC2_METADATA_DISABLED=true
	archived_log s3://bucket/ar
	add t 4 4
	silently env -u AWS_ACCESS_KEY_ID -u AWS_SECRET_ACCESS_KEY sc-seal data/t --force
	silently env AWS_SECRET_ACCESS_KEY=wrong sc-seal data/t
	s3_rules '{"deny":["PutObject"]}'
	silently sc-seal data/t
	sc-log check data/t
	run -77 after_hours 27 sc-seal data/t
	[[ $output == *'add --archive none'* ]]
	s3_rules '{}'
	silently sc-seal data/t --archive s3://bucket/ar
	archived t 4 s3://bucket/ar
	sc-log check data/t
}

@test "a frequent sealer that may not write to the archive stays silent" {
	setup_users sc-seal sc-log sc-catchup
	mkdir ar
	owned_log t 1 2 3
	sc-seal t --archive ar
	chown -R 0:0 ar
	chmod -R go=rX ar
	"${owner[@]}" sc-log append -q t <<<4
	silently "${owner[@]}" sc-seal t --force
	silently sc-seal t --archive ar
	archived t 4
}

# bats test_tags=release
@test "a frequent sealer that cannot connect to the bucket stays silent" {
	s3_mock
	archived_log s3://bucket/ar
	add t 4 4
	stop s3 STOP
	start sealer sc-seal data/t --force --metrics-file m.prom
	wait_for gauge stalled t 1
	sc-log check data/t
	stop s3 CONT
	await sealer
	[[ $ended == 0 && ! -s sealer.err ]]
}

@test "after 26 hours the run fails, and first advises --archive none" {
	archived_log
	mv ar unmounted
	add t 4 4
	run -66 after_hours 27 sc-seal data/t
	[[ $output == *'add --archive none'*--new-archive* && $output != *--drop-unarchived* ]]
	silently after_hours 27 sc-seal data/t --archive none
	mv unmounted ar
	silently after_hours 27 sc-seal data/t
	archived t 4
	sc-log check data/t
}

@test "imported rows with old times get no delay" {
	local old=$((EPOCHSECONDS - 20 * 86400))

	echo "{\"t\":$old}" | sc-log append -q --create --time-from .t data/t
	sc-seal data/t --archive ar
	mv ar unmounted
	echo "{\"t\":$((old + 1))}" | sc-log append -q --time-from .t data/t
	run -66 sc-seal data/t
}

@test "retention and a damaged record are reported at once" {
	archived_log
	mv ar unmounted
	add t 4 4
	run -66 sc-seal data/t --force --keep-rows 1
	[[ $output == *'no rows are removed without --drop-unarchived'* && $output != *'--archive none'* ]]
	mv unmounted ar
	echo damaged >data/t/archive.json
	run -65 sc-seal data/t
}

@test "a backup and a trial restore leave the archive alone" {
	archived_log
	add t 4 4
	sc-log backup data/t saved/t
	sc-log restore trial/t --archive ar --copy
	sc-log append -q trial/t <<<5
	fingerprint >before
	silently sc-seal saved/t trial/t --force
	silently after_hours 27 sc-seal saved/t trial/t
	fingerprint | same before -
}

@test "--drop-unarchived uploads first if it can, and works without the archive" {
	archived_log
	add t 4 4
	sc-seal data/t --force --archive none
	add t 5 5
	silently sc-seal data/t --force --keep-rows 1 --drop-unarchived
	archived t 5
	mv ar unmounted
	add t 6 6
	sc-seal data/t --force
	add t 7 7
	run -0 after_hours 27 sc-seal data/t --force --keep-rows 1 --drop-unarchived
	[[ $(sc-log info --json data/t | jq .first) == 7 ]]
}

@test "a sealer with another provider's credentials, or expired ones, stays silent and fails no check" {
	s3_mock
	archived_log s3://bucket/p
	add t 4 4
	echo '* * . status 404:NoSuchBucket' >plan
	peer proxy python3 "$SC_TESTS/interop/faultproxy.py" --to "${AWS_ENDPOINT_URL##*:}" --plan plan --log requests
	AWS_ENDPOINT_URL=http://127.0.0.1:$port silently sc-seal data
	sc-log check data
	s3_rules '{"expired":["TEST"]}'
	silently sc-seal data
	sc-log check data
	s3_rules '{}'

	AWS_ENDPOINT_URL=http://127.0.0.1:$port run -66 sc-seal data --archive s3://bucket/p
	sc-seal data
	archived t 4 s3://bucket/p
	rm -r s3/bucket/p
	run -66 sc-seal data
	run -2 sc-log check data
}

@test "the advice for a missing archive names a move first, and works from another directory" {
	archived_log
	sc-seal data --keep-local 1B
	mv ar moved
	mkdir ar
	run -66 sc-seal data --archive ar
	[[ $output == *'if it has moved, give sc-seal its new location with --archive'*"sc-seal $PWD/data/t "*--new-archive ]]
	sc-seal data --archive moved
	sc-log check data
}
