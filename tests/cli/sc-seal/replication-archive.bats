# Sealing, archives, tables and retention of a replicated log, and the deletion of commits from its store.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/replication

setup() {
	replication_setup
	mkdir archive
}

teardown() { sc_teardown; }

seal() { # NODE OPTION...
	sc-seal --force --archive archive "${@:2}" "$1/t"
}

prune() { # NODE: as the leader, deletes what the store need not keep
	lead "$1" --keep-store 0s </dev/null
}

first_in_store() {
	mv archive archive.away
	rm -rf probe
	update probe 2>/dev/null
	mv archive.away archive
	field probe '.first // .next'
}

owner_is() { # NODE
	[[ $(jq .owner archive/t/epoch.json) == "$(jq .owner "$1/t/archive.json")" ]]
}

@test "the store keeps rows until they are archived and --keep-store has passed, whatever the leader's retention" {
	rows 1 10 | lead a --create
	seal a
	rows 11 20 | lead a
	[[ $(first_in_store) == 1 ]]
	update b
	sc-log trim b/t --before 21 --drop-unarchived
	prune b
	[[ $(first_in_store) == 11 ]]
}

@test "the store keeps archived rows while the leader's copy of them is damaged" {
	rows 1 1000 | lead a --create
	seal a
	rows 1001 1010 | lead a
	printf XXXX | dd of="$(echo a/t/sealed/*.zst)" bs=1 seek=40 conv=notrunc status=none
	prune a
	[[ $(first_in_store) == 1 ]]
	sc-seal a/t
	prune a
	[[ $(first_in_store) == 1001 ]]
}

@test "without an archive the leader's retention applies, and a replica below it is refused with the offsets" {
	sc-log create --store "$store" b/t
	printf '[%s,1]\n' 1 2 3 | lead a --source up
	rows 4 5 | lead a
	sc-log trim a/t --before 5
	prune a
	[[ $(first_in_store) == 4 ]] # whole commits go
	[[ $(field probe .sources.up) == 3 ]]
	refused 79 'lacks offsets 1 to 3' sc-log replicate --store "$store" b/t
}

# bats test_tags=release
@test "replicas blame an S3 endpoint that ends in the bucket's name, and read the archive once it is corrected" {
	local advice="the endpoint must not include the bucket's name"

	s3_mock
	export AWS_EC2_METADATA_DISABLED=true
	rows 1 2 | lead a --create
	update b
	rows 3 5 | lead a
	sc-seal --force --archive s3://bucket/archive a/t
	prune a
	AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL/bucket run -66 update b
	[[ $output == *"$advice"* ]]
	AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL/bucket run -0 update new
	[[ $output == *"$advice"* ]]
	update b
	agree a b
}

@test "a replica that needs a missing S3 archive is told to put it back, or to start again" {
	s3_mock
	rows 1 2 | lead a --create
	update b
	rows 3 5 | lead a
	sc-seal --force --archive s3://bucket/archive a/t
	prune a
	mv s3/bucket/archive away
	run -66 update b
	[[ $output == *'put the archive back; if it is lost, move the directory away'* ]]
	mv b old
	update b
	[[ $(field b .next) == 6 ]]
	mv away s3/bucket/archive
	update old
	[[ $(field old .rows) == 5 ]]
}

@test "a lagging and a new replica get the archived rows, schemas, sources and producers" {
	schema one.json
	schema two.json extra
	rows 1 5 | lead a --create --schema one.json
	update lagging
	node a
	rows 6 10 | sc-pub -q --producer p --numbered "$url"
	stop a
	lead a --source up <<<'[7,{"n":11}]'
	sc-log migrate -q --store "$store" --schema two.json a/t
	rows 12 20 | lead a
	seal a
	prune a
	rows 21 22 | lead a
	[[ $(first_in_store) == 21 ]]
	epoch=$(<archive/t/epoch.json)

	for name in lagging new; do
		update "$name"
		sc-log reindex "$name/t"
		agree a "$name"
		sc-log verify "$name/t"
	done
	[[ $(<archive/t/epoch.json) == "$epoch" ]]
	update recent --keep-local 1KiB
	[[ $(field recent '[.first, .last]') == '[12,22]' ]]
	for name in lagging new probe; do
		node "$name"
		[[ $(sc-pub --producer p --last "$url") == 5 ]]
		stop "$name"
	done
}

# bats test_tags=release
@test "a new replica gets the whole archive, across offset gaps and changes of its owner, and seals it on the way" {
	printf '[%s,1]\n' 100 200 | lead a --create --mirror
	seal a
	printf '[%s,1]\n' 300 400 | lead b --mirror
	seal b --take-over
	yes "\"$(printf '%0999d' 0)\"" | head -n 70000 | lead b
	seal b
	prune b
	[[ $(first_in_store) == 70401 ]]
	update c
	[[ $(sc-log verify c/t) == "$(sc-log verify b/t)" && $(field c '.segments > 0') == true ]]
}

@test "a new replica begins after rows that the archive has lost" {
	for first in 1 11 21 31; do
		rows "$first" $((first + 9)) | lead a --create
		seal a
	done
	prune a
	rm archive/t/sealed/*11-*
	run -0 update b
	[[ $output == *'begins at offset 21, without the 20 earlier rows'* && $(field b .last) == 40 ]]
	run -2 sc-log check b/t
	[[ $output == *'lost rows at offsets 11 to 20'*"on the archive's owner"* ]]
	mv archive elsewhere # as on a machine that does not share the directory
	sc-log check b/t
	mv elsewhere archive
	seal a
	sc-log check b/t
}

@test "a follower that saw a missing object reports it until its own next run" {
	for first in 1 11 21; do
		rows "$first" $((first + 9)) | lead a --create
		update b
		seal a --keep-rows 1
	done
	rm archive/t/sealed/*11-*
	seal b
	run -0 seal b --accept-loss
	[[ $output == *"--accept-loss on the archive's owner"*'--scrub 0 here'* ]]
	seal a --accept-loss
	run -2 sc-log check b/t
	[[ $output == *"run sc-seal --scrub 0 on the archive's owner and then here"* ]]
	sc-seal a/t --scrub 0
	sc-seal b/t --scrub 0
	sc-log check b/t
}

@test "a follower's full scrub records the rows that the owner has given up" {
	for first in 1 11 21; do
		rows "$first" $((first + 9)) | lead a --create
		seal a --keep-rows 1
	done
	prune a
	rm archive/t/sealed/*11-*
	seal a --accept-loss
	prune a
	update b
	seal b --scrub 0
	[[ $(field b '.losses | map([.first, .last, .state])') == '[[11,20,"accepted"]]' ]]
	sc-log check b/t
}

@test "the leader takes the archive over without a gap, and the others apply retention by what it holds" {
	rows 1 10 | lead a --create
	seal a --ship
	rows 11 20 | lead a
	update b
	run -0 seal b --keep-rows 1 -v
	[[ $output == *"the replica on $HOSTNAME uploads"* ]]
	owner_is a
	rows 21 30 | lead a
	update b
	seal b --keep-rows 1
	[[ $(field b .first) == 1 ]] # its first segment has rows that the archive lacks
	run -79 sc-log trim b/t --before 21
	[[ $output == *'rows 11 to 20 are not in its archive'* ]]
	seal a --ship
	sc-seal --keep-rows 1 b/t
	[[ $(field b .first) == 21 ]]
	sc-log check --max-unarchived 0s b/t

	node b
	wait_for has b.err 'leader: '
	rows 31 40 | sc-pub -q "$url"
	wait_for eval 'seal b --ship && owner_is b'
	update a
	seal a --ship
	owner_is b
	rows 41 45 | sc-pub -q "$url"
	sc-seal --archive archive --ship b/t
	update a
	same <(sc-log read --times a/t) <(sc-catchup --times archive/t)
	[[ $(field a '[.rows, .next]') == '[45,46]' ]]
	sc-catchup --verify archive/t
}

@test "a follower takes the archive over on request, and only a lost store allows a restore" {
	rows 1 10 | lead a --create
	seal a
	rows 11 12 | lead a
	update b
	run -78 seal b --take-over --jump 5
	[[ $output == *'all replicas have the same offsets'* ]]
	owner_is a
	seal b --take-over
	owner_is b
	[[ $(field b .next) == 13 && $(jq .format archive/t/log.json) == 7 ]]

	refused 78 "sc-log replicate --store $store" sc-log restore --archive archive c/t
	owner_is b
	sc-log restore --detach --archive archive c/t
	[[ $(sc-log append c/t <<<1) == '[1048589,1]' ]]
}

@test "an attached log's archived rows are not copied, but reach new replicas" {
	printf '[%s,1]\n' 1 2 | sc-log append -q --create --source old a/t
	seal a
	printf '[%s,1]\n' 1 2 | sc-log append -q --source new a/t
	sc-log attach --store "$store" a/t
	[[ $(first_in_store) == 3 ]]
	update b
	agree a b
}

@test "the archive's table continues across a takeover without a rebuild" {
	[[ -f ${SC_DUCKDB:-} ]] || skip "DuckDB is missing; run make duckdb"
	schema one.json
	rows 1 10 | lead a --create --schema one.json
	seal a --table
	files=(archive/t/data/*.parquet)
	build=$(jq .build archive/t/table.json)
	rows 11 20 | lead b
	seal b --table
	seal b --table --take-over
	[[ $(jq .build archive/t/table.json) == "$build" && -f ${files[0]} ]]
	for place in b/t archive/t; do
		run -0 --separate-stderr sc-sql -v "$place" 'SELECT count(*) AS c, sum(n) AS n FROM log'
		[[ $output == '{"c":20,"n":210}' && $stderr == *'Parquet files, 0 offsets'* ]]
	done
}

@test "a follower knows the log's archive, and deletes only rows that it has" {
	rows 1 50 | lead a --create
	seal a
	rows 51 100 | lead a
	update b
	[[ $(field b .archive.url) == "\"file://$PWD/archive/t\"" ]]
	sc-seal --force b/t
	refused 79 'rows 51 to 100 are not in its archive' sc-log trim b/t --before 101
	sc-seal b/t --keep-local 1ms
	[[ $(field b .first) == 1 ]] # its one segment has both kinds
	sc-log trim b/t --before 51
	seal a
	sc-seal b/t --keep-local 1ms
	[[ $(field b .rows) == 0 && $(sc-catchup b/t | wc -l) == 100 ]]
}

# The archive is put back to row 5. b has deleted rows 6 to 9, which the store does not know as archived.
put_back_archive() { # OPTION...: of a's sc-seal
	rows 1 5 | lead a --create
	seal a
	rows 6 9 | lead a
	update b
	cp -a archive older
	seal a "$@"
	seal b --keep-local 1ms
	[[ $(field b .rows) == 0 ]]
	rm -r archive
	mv older archive
	refused 65 'it lacks offsets 6 to 9' sc-seal --archive archive b/t
	run -2 sc-log check b/t
	[[ $output == *'it lacks offsets 6 to 9'*"run sc-seal with --archive on the archive's owner"* ]]
	seal b --accept-loss
	run -65 seal b
}

@test "a follower reports an older archive that lacks rows which it has deleted, until the owner uploads them" {
	put_back_archive
	seal a
	seal b
	sc-catchup b/t --payload | cmp - <(rows 1 9)
}

# bats test_tags=release
@test "a follower accepts an older archive once the owner has accepted the loss" {
	put_back_archive --keep-local 1ms
	seal a --accept-loss
	update a
	update b
	sc-seal b/t --scrub 0
	run -0 sc-log check b/t
	[[ $output == *'except the losses'* ]]
	seal b
}

make_hole() { # b leads, and has archived all but rows 51 to 100, which it dropped
	rows 1 50 | lead a --create
	seal a
	rows 51 100 | lead a
	update b
	sc-seal --force b/t
	sc-log trim b/t --before 101 --drop-unarchived
	rm -r a
	rows 101 120 | lead b
	run -65 seal b --take-over
	advice=$output
	prune b
}

@test "the store keeps the rows of a hole in the archive, which is reported until a new replica fills it" {
	make_hole
	run -2 sc-log check b/t
	[[ $(first_in_store) == 51 && $advice == *'run sc-seal --force --take-over on a new replica'* ]]
	update c
	[[ $(field c .rows) == 120 ]]
	run -2 sc-log check c/t
	seal c --take-over
	prune c
	[[ $(first_in_store) == 121 && $(sc-catchup archive/t | wc -l) == 120 ]]
	update b
	seal b
	sc-log check b/t
}

@test "an accepted hole lets the store shrink again" {
	make_hole
	seal b --accept-loss
	prune b
	sc-log check b/t
	[[ $(first_in_store) == 121 ]]
}

@test "rows that a detached restore archives release no commit, and the replicas can move on" {
	rows 1 50 | lead a --create
	seal a
	rows 51 100 | lead a
	sc-log restore -q --detach --archive archive drill/t
	rows 0 0 | sc-log append -q drill/t
	seal drill
	seal a
	prune a
	[[ $(first_in_store) == 51 ]]
	update c
	[[ $(field c .rows) == 100 ]]
	refused 79 'NEW --move-archive' sc-seal --archive archive --take-over a/t
	[[ $(sc-log check a/t --json | jq '.failed | index("archive")') != null ]]
	mkdir other
	sc-seal --force --archive other --move-archive a/t
	prune a
	update c
	[[ $(field c .archive.url) == "\"file://$PWD/other/t\"" ]]
	rm -r archive
	update d
	[[ $(field d .rows) == 100 ]]
}

@test "a follower does not start an archive of its own in an empty location" {
	rows 1 5 | lead a --create
	seal a
	update a
	update b
	mkdir other
	refused 66 'holds no archive' sc-seal --force --archive other b/t
	sc-log restore -q drill/t --archive archive --copy
	owner_is a
}

# bats test_tags=release
@test "attaching a log whose history is in a directory to a store in S3 warns" {
	s3_mock
	rows 1 5 | sc-log append -q --create a/t
	seal a
	run -0 sc-log attach --store s3://bucket/store a/t
	[[ $output == *'lost with this machine'*'--move-archive' ]]
	sc-seal a/t --archive s3://bucket/archive --move-archive
	run -0 sc-log append -q --store s3://bucket/store a/t </dev/null
	[[ -z $output ]]
	rm -r a archive
	sc-log replicate --once --store s3://bucket/store b/t
	[[ $(field b .rows) == 5 ]]
}

@test "a replica with other rows is refused when only the archive can show it" {
	rows 1 5 | lead a --create
	cp -a bucket bucket.backup
	rows 6 6 | lead a
	rm -r bucket
	mv bucket.backup bucket
	rows 7 9 | lead b
	seal b
	prune b
	[[ $(first_in_store) == 9 ]]
	refused 78 differ sc-log replicate -q --once --store "$store" a/t
	[[ $(field a .last) == 6 ]]
	sc-log trim a/t --before 7 --drop-unarchived # only the time of its last row is left
	refused 78 differ sc-log replicate -q --once --store "$store" a/t
	[[ $(field a .next) == 7 ]]
}

@test "a replica does not read its deleted rows from the archive of another history" {
	rows 1 5 | lead a --create
	seal a
	lead a </dev/null # the store learns of the archive
	mkdir old
	cp -a a archive bucket old
	rows 6 9 | lead b
	seal b --take-over
	update c
	sc-log trim b/t --before 8
	sc-log trim c/t --before 10
	same <(rows 1 9) <(sc-catchup --payload c/t)
	rm -r a archive bucket
	mv old/* .
	rows 16 19 | lead a
	seal a
	refused 65 'differs from this log' sc-catchup b/t
	refused 65 'differs from this log' sc-catchup c/t
}

@test "a replica that lags does not move the archive without its latest rows" {
	sc-log create --store "$store" b/t
	rows 1 5 | lead a
	seal a
	prune a
	seal b
	mkdir moved
	rm -f b/t/replica.state
	refused 79 'sc-log replicate --once' sc-seal --archive moved --move-archive b/t
	eval "${output#*run: }"
	[[ $(sc-catchup moved/t | wc -l) == 5 ]]
}

@test "a loss that was accepted at the archive's end stays accepted when any replica continues it" {
	rows 1 5 | lead a --create
	seal a
	rows 6 9 | lead a
	update b
	sc-seal --force a/t
	sc-seal --force b/t
	sc-log trim a/t --before 10 --drop-unarchived
	sc-log trim b/t --before 10 --drop-unarchived
	seal a --accept-loss
	rows 10 12 | lead b
	seal b --take-over
	sc-log check b/t
	prune b
	[[ $(first_in_store) == 13 ]]
}

@test "sc-seal confirms the limits with a moved store once the replica has connected to it" {
	rows 1 3 | lead a --create
	sc-seal --force a/t
	rows 4 6 | lead a
	mv bucket elsewhere
	store=file://$PWD/elsewhere
	rm a/t/replica.state
	refused 66 'if the store has another URL' sc-seal --force --keep-rows 1 a/t
	update a
	rm a/t/replica.state
	sc-seal --keep-rows 1 a/t
	[[ $(field a .first) == 4 ]]
}

@test "the advice for a store URL with a flipped bit corrects it" {
	rows 1 3 | lead a --create
	sc-seal --force a/t
	rows 4 6 | lead a
	sed -i 's/"store":"file/"store":"gile/' a/t/log.json
	rm a/t/replica.state
	run -78 sc-seal --force --keep-rows 1 a/t
	advice=${output##*run: }
	eval "${advice/URL/$store}"
	rm a/t/replica.state
	sc-seal --keep-rows 1 a/t
	[[ $(field a .first) == 4 ]]
}

@test "the copy stands in for an archived log.json with a damaged store id" {
	rows 1 3 | lead a --create
	seal a
	sed -i 's/"store_id":"./"store_id":"x/' archive/t/log.json
	sc-log restore -q --copy --archive archive drill/t
	[[ $(field drill .rows) == 3 ]]
}

@test "a replica without rows neither uses nor takes over the archive of another history" {
	lead a --create </dev/null
	cp -a bucket bucket.backup
	rows 1 3 | lead a
	seal a
	rm -r bucket
	mv bucket.backup bucket
	rows 4 6 | lead b
	sc-log trim b/t --before 4
	refused 65 'differs from this log' sc-seal --archive archive b/t
	refused 65 'NEW --new-archive' sc-seal --archive archive --take-over b/t
	mkdir new
	sc-seal --archive new --new-archive b/t
	sc-log check b/t
}

# bats test_tags=release
@test "a replica is warned before it continues an archive that it cannot compare" {
	lead a --create </dev/null
	cp -a bucket bucket.backup
	rows 1 9 | lead a
	mkdir first new
	sc-seal --force --archive first a/t
	sc-log trim a/t --before 8
	rm -r bucket
	mv bucket.backup bucket
	rows 11 13 | lead b
	seal b
	refused 65 'no common row can be compared' sc-seal --archive archive a/t
	run -0 sc-seal --archive archive --take-over --accept-loss --dry-run a/t
	[[ $output == *'joins two histories'*'NEW --new-archive'* ]]
	sc-seal --archive new --new-archive a/t
	sc-log check a/t
}

@test "a new owner repairs a damaged or missing segment from rows that it has not sealed" {
	rows 1 5 | lead a --create
	update b
	seal a
	truncate -s 100 archive/t/sealed/*
	sc-seal --archive archive --take-over b/t
	[[ $(sc-catchup archive/t | wc -l) == 5 ]]
	rows 6 9 | lead b
	seal b
	update c
	rm archive/t/sealed/*01-*
	sc-seal --archive archive --take-over c/t
	[[ $(sc-catchup archive/t | wc -l) == 9 ]]
}

@test "a replica catches up before it takes over an archive whose later segment is missing" {
	rows 1 3 | lead a --create
	seal a
	update b
	rows 4 6 | lead a
	seal a
	rm archive/t/sealed/*04-*
	refused 79 'if it lags' sc-seal b/t --archive archive --take-over
	update b
	seal b --take-over
	[[ $(sc-catchup archive/t | wc -l) == 6 ]]
}

# bats test_tags=release
@test "a replica that ends within a missing segment is told to catch up" {
	rows 1 3 | lead a --create
	seal a
	rows 4 5 | lead a
	update b
	rows 6 6 | lead a
	seal a
	rm archive/t/sealed/*04-*
	refused 79 'if it lags' sc-seal b/t --archive archive --take-over
	update b
	seal b --take-over
	[[ $(sc-catchup archive/t | wc -l) == 6 ]]
}

@test "the claim of an empty location does not replace the archive that an observer has published" {
	mkdir other
	rows 1 3 | lead a --create
	update b
	update c
	sc-seal c/t --archive other
	seal a
	seal b
	sc-log trim b/t --before 4
	for name in b c b; do update "$name"; done
	[[ $(sc-catchup b/t | wc -l) == 3 ]]
	update a
	[[ $(jq .owner bucket/data/*/archive.json) == "$(jq .owner a/t/archive.json)" ]]
}

@test "a short append maintains the store although it sets a line aside" {
	rows 1 3 | lead a --create
	seal a
	run -1 lead a --keep-store 0s --skip-bad bad <<<'{bad'
	[[ $(first_in_store) == 4 ]]
}

@test "a new owner that does not ship archives the rows of the pieces that it discards" {
	rows 1 3 | lead a --create
	seal a
	rows 4 6 | lead a
	sc-seal a/t --archive archive --ship
	update b
	sc-seal b/t --archive archive --take-over
	[[ $(sc-catchup archive/t | wc -l) == 6 ]]
}

@test "a former owner does not list shipped rows that its successor has expired" {
	rows 1 10 | lead a --create
	update b
	sc-seal a/t --archive archive --ship
	sc-log trim a/t --before 11
	sc-seal a/t --archive archive --ship
	[[ $(field a .archive.only) == '[[1,10]]' ]]
	rows 11 11 | lead b
	seal b --take-over
	rows 12 12 | lead b
	seal b --keep-archive 1B
	rows 13 13 | lead b
	update a
	[[ $(field a '.archive.only | length') == 0 ]]
}

@test "a copy of the replica that owns the archive only reads it, and the store's record has no home" {
	mkdir nas
	rows 1 3 | lead a --create
	sc-seal a/t --archive nas --force
	rows 4 5 | lead a
	cp -a a copy
	run -77 sc-seal copy/t
	[[ $(sc-catchup nas/t | wc -l) -eq 3 ]]
	update b
	has b/t/archive-shared.json '"epoch":1'
	run -1 grep -r home_born bucket b/t/archive-shared.json
	rows 6 6 | lead b
	sc-seal b/t --archive nas --take-over
	rows 7 7 | lead b
	sc-seal b/t
	[[ $(sc-catchup nas/t | wc -l) -eq 7 ]]
}
