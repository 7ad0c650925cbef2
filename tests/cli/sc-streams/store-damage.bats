# Damaged, lost and restored stores: CHECKSUMS, DAMAGE and BACKUPS of sc-streams(5). A directory serves as the bucket.
# shellcheck disable=SC2030,SC2031,SC2154 # the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() {
	replication_setup
	address=127.0.0.1:$(free_port)
	url=http://$address/v1/stream/p
	on_disk=(sc-streams --listen "$address" s)
	on_bucket=(sc-streams --listen "$address" --advertise "http://$address" --store "$store" cache)
}

teardown() { sc_teardown; }

request() { curl -fsS -m "$SC_WAIT_S" -H 'Content-Type: application/json' "$@" "$url"; }

fill() { # MESSAGE...: one commit each
	local message

	wait_for request -X PUT
	for message; do request -d "$message"; done
}

overwrite() { # FILE TEXT NEW-TEXT: everywhere
	local at

	grep -aboF "$2" "$1" | cut -d: -f1 | while read -r at; do
		printf %s "$3" | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
	done
}

flip() { # FILE: one bit in its middle
	local at=$(($(stat -c %s "$1") / 2)) octal

	[[ -s $1 ]] || return 0
	printf -v octal %o $(($(od -An -tu1 -j $at -N1 "$1") ^ 1))
	printf %b "\\0$octal" | dd of="$1" bs=1 seek=$at conv=notrunc status=none
}

empty() { : >"$1"; }

commit() { # N: the Nth newest
	find bucket -path '*/wal/*.sst' | sort -r | sed -n "$1p"
}

has_table() { compgen -G 'bucket/data/*/0/compacted/*.sst'; }

crashed_node() { # [COMMAND...]: runs it before the crash, which leaves the messages 1 to 4 in the WAL only
	ready server "${on_bucket[@]}"
	wait_for has_table
	fill 1 2 3 4
	"$@"
	stop server KILL
}

# Starts COMMAND, which must fail, give an error to its reader, or serve EXPECTED.
right_or_error() { # EXPECTED COMMAND...
	local got

	start server "${@:2}"
	wait_for listening_or_gone
	if got=$(request); then
		[[ $got == "$1" ]]
	elif running server; then
		[[ $(request -w '%{http_code}') == 503 ]]
	else
		await server
		((ended >= 65 && ended <= 78))
	fi
	stop server KILL
}

listening_or_gone() { ! running server || has server.err 'listening on'; }

@test "a missing or emptied commit stops verify and a new node before it writes" {
	crashed_node
	lost=$(commit 2) newest=$(commit 1)
	cp "$lost" saved
	for damage in empty rm; do
		$damage "$lost"
		find bucket -type f -exec cksum {} + >before
		refused 65 "${lost##*/}" sc-streams verify "$store"
		refused 65 'a commit is lost' "${on_bucket[@]}"
		prints before find bucket -type f -exec cksum {} +
	done
	cp saved "$lost"
	[[ $(sc-streams verify "$store") == *' 4 messages'* ]]

	rm "$lost" "$newest" bucket/leases/0
	sc-streams reset-ids "$store"
	ready server "${on_bucket[@]}"
	fill 5
	[[ $(request) == '[1,2,5]' ]]
}

@test "a missing or emptied commit stops the followers and writers of a log" {
	sc-log create --store "$store" a/t
	node a
	for n in 1 2 3 4 5 6; do sc-pub -q "$url" <<<$n; done
	stop a KILL
	rm bucket/leases/0
	lost=$(commit 2)
	for damage in empty rm; do
		$damage "$lost"
		refused 65 "${lost##*/}" sc-log replicate --once --store "$store" b/t
		refused 65 "${lost##*/}" sc-log append --store "$store" a/t
	done
	[[ ! -e b/t ]]
	mkdir new
	store=file://$PWD/new
	sc-log detach a/t
	sc-log attach --store "$store" a/t
	update b
	[[ $(field b .rows) == 6 ]]
}

@test "fences between commits, collected commits and a live writer are no damage" {
	crashed_node
	rm bucket/leases/0
	ready server "${on_bucket[@]}"
	cp -a bucket/data/*/0/manifest unflushed
	fill 5
	stop server KILL
	rm -r bucket/leases/0 bucket/data/*/0/manifest/* # as if it had died before its flush
	cp unflushed/* bucket/data/*/0/manifest
	[[ $(sc-streams verify "$store") == *' 5 messages'* ]]

	find bucket -type f -exec touch -d '1 hour ago' {} +
	ready server "${on_bucket[@]}"
	fill 6
	stop server
	old=$(commit 6)
	ready server "${on_bucket[@]}"
	start writer curl -fsS -H 'Content-Type: application/json' -d 7 "$url?n=[1-600]"
	while running writer; do sc-streams ls "$store"; done
	wait_for test ! -e "$old"
	[[ $(sc-streams verify "$store") == *' 606 messages'* ]]
}

# bats test_tags=release
@test "with each object flipped, emptied or removed, a reader gets the right messages or an error" {
	export ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 # SlateDB leaks its state when a compactions file is invalid
	crashed_node wait_for jq -e .opened bucket/leases/0
	jq -c '.holder = "" | .url = ""' bucket/leases/0 >released
	mv released bucket/leases/0
	newest=$(commit 1)
	cp -a bucket intact
	mapfile -t objects < <(find bucket -type f -name '[!.]*')
	((${#objects[@]} > 10))
	for object in "${objects[@]}"; do
		for damage in flip empty rm; do
			echo "$damage $object"
			rm -rf bucket cache
			cp -a intact bucket
			$damage "$object"
			expected='[1,2,3,4]'
			[[ $object != "$newest" || $damage == flip ]] || expected='[1,2,3]' # cannot be known
			right_or_error "$expected" "${on_bucket[@]}"
		done
	done
}

@test "with each local file flipped, emptied or removed, a reader gets the right messages or an error" {
	ready server "${on_disk[@]}"
	fill 1 2
	stop server
	cp -a s intact
	for file in s/*; do
		for damage in flip empty rm; do
			echo "$damage $file"
			cp -a intact/* s
			$damage "$file"
			right_or_error '[1,2]' "${on_disk[@]}"
		done
	done
}

@test "a changed digit fails verify and reads, until the stream is trimmed past it" {
	for padding in 1 70000; do
		rm -rf s
		ready server "${on_disk[@]}"
		fill 1 "{\"sum\":1000,\"pad\":\"$(printf "%0${padding}d" 0)\"}" 3
		stop server
		overwrite s/streams.mdb '"sum":1' '"sum":9'
		run -65 sc-streams verify s
		[[ $output =~ /v1/stream/p\ do\ not\ match\ their\ checksum,\ up\ to\ offset\ ([0-9_]+) ]]
		offset=${BASH_REMATCH[1]}
		run -65 sc-streams import --store "$store" s
		[[ ! -e bucket/store.json ]]
		ready server "${on_disk[@]}"
		[[ $(request -w '%{http_code}') == 503 ]]
		sc-streams trim s /v1/stream/p "$offset"
		[[ $(request -G -d "offset=$offset") == '[3]' ]]
		wait_for sc-streams verify s
		stop server
	done
}

@test "a released store gets checksums from its server, and verify counts the messages without" {
	needs_lmdb_0_9
	zstd -dc "$SC_TESTS/released/092279c-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
	mv streams s
	url=${url%/p}/chat
	ready server "${on_disk[@]}"
	request -d '"newest"'
	[[ $(request) == '[{"m":1.0},{"m":2},"newest"]' ]]
	[[ $(sc-streams verify --json s | jq -c '[.messages, .messages_without_checksum, .bytes_without_checksum]') == '[4,3,23]' ]]
	overwrite s/streams.mdb newest oldest
	run -65 sc-streams verify s
}

@test "a lost local store does not start again as an empty one" {
	ready server "${on_disk[@]}"
	stop server
	empty s/streams.mdb
	refused 65 'the file is empty; restore' sc-streams verify s
	refused 65 'the file is empty; restore' "${on_disk[@]}"
	rm s/streams.mdb
	refused 66 'delete streams.mdb*' sc-streams verify s
	refused 66 'delete streams.mdb*' "${on_disk[@]}"
	rm s/streams.mdb*
	ready server "${on_disk[@]}"
	fill 1
}

# bats test_tags=release
@test "a lost database does not start again as an empty one" {
	for shards in 1 2; do
		rm -rf bucket/*
		ready server "${on_bucket[@]}" --shards $shards
		fill 1
		stop server
		rm -r bucket/data/*/0/manifest
		refused 65 'no manifest' sc-streams verify "$store"
		rm -r bucket/data
		refused 66 'delete leases/0' sc-streams verify "$store"
		run -66 timeout "$SC_WAIT_S" "${on_bucket[@]}"
		[[ $output == *'delete leases/'* && ! -e bucket/data ]]
		rm bucket/leases/[0-9]
		ready server "${on_bucket[@]}"
		fill 2
		stop server
	done
}

follow() { sc-sub "$url" --cursor cursor --start earliest --until-end; }
etag() { request -i | grep -i '^etag:'; }

read_past_backup() {
	fill 2 3
	follow
	etag >old-etag
}

reader_notices_restore() {
	fill 7 8
	[[ $(request) == '[1,7,8]' && $(etag) != "$(<old-etag)" ]]
	fill 9
	run -79 follow
	rm cursor
	[[ $(follow | wc -l) == 4 ]]
}

manual_block() { sed -n "/^$1/,/^\.Ed/p" "$SC_ROOT/man/sc-streams.5" | sed '$d'; } # FIRST-LINE
back_up() { sh -c "$(manual_block '#!.bin.sh')"; }
restore_backup() { sh -ec "$(manual_block 'mv s damaged')"; }

@test "each run of the backup script adds a current copy, or fails and adds none" {
	command -v mdb_copy || skip "mdb_copy is missing; install lmdb-utils"
	ready server "${on_disk[@]}" --subscriptions
	for message in '"first"' '"second"'; do
		fill "$message"
		run -0 back_up
		[[ -z $output ]]
	done
	stop server
	overwrite s/streams.mdb '"second"' '{second"'
	run -65 back_up
	[[ -n $output ]]
	rm s/streams.mdb
	run ! back_up
	[[ $(find backups -mindepth 1 -maxdepth 1 | wc -l) -eq 2 ]]
	restore_backup
	same {damaged,s}/subscription-keys
	ready server "${on_disk[@]}"
	[[ $(request) == '["first","second"]' ]]
}

@test "after a local backup is restored, a reader stops instead of skipping messages" {
	command -v mdb_copy || skip "mdb_copy is missing; install lmdb-utils"
	ready server "${on_disk[@]}"
	fill 1
	back_up
	read_past_backup
	refused 75 'stop it first' sc-streams reset-ids s
	stop server
	restore_backup
	ready server "${on_disk[@]}"
	reader_notices_restore
}

convert() { bash -c "$(manual_block '#!.bin.bash')"; }

# Their positions in the first page.
magic_and_version() { if has_lmdb_1; then echo 24 28; else echo 16 20; fi; }

@test "a store of another version of LMDB is not only called damaged, and a backup repairs a damaged header" {
	command -v mdb_copy || skip "mdb_copy is missing; install lmdb-utils"
	local advice='convert it as sc-streams(5) describes; otherwise restore it from a backup' at

	ready server "${on_disk[@]}"
	fill 1
	stop server
	back_up
	for at in $(magic_and_version); do
		printf x | dd of=s/streams.mdb bs=1 seek=$at conv=notrunc status=none
		refused 65 'if another version of LMDB wrote it' sc-streams ls s
		refused 65 "$advice" sc-streams verify s
		refused 65 "$advice" "${on_disk[@]}"
		restore_backup
		sc-streams verify s
		rm -r damaged
	done
}

@test "unlike a store, a log needs no conversion for another version of LMDB" {
	local at

	for at in $(magic_and_version); do
		echo $at | sc-log append -q --create t
		printf x | dd of=t/index.mdb bs=1 seek=$at conv=notrunc,nocreat status=none
	done
	[[ $(sc-log read t --payload) == "$(magic_and_version | tr ' ' '\n')" ]]
}

@test "the conversion script keeps messages, cursors and keys, and leaves the store alone if it fails" {
	command -v mdb_dump || skip "mdb_dump is missing; install lmdb-utils"
	local large

	printf -v large '"%0100000d"' 0
	ready server "${on_disk[@]}" --subscriptions
	fill 1
	for _ in {1..30}; do fill "$large"; done # more than mdb_load's default map
	follow >/dev/null
	request >before
	stop server
	chmod 600 s/streams.mdb
	cp s/streams.mdb original
	run ! convert # old/mdb_dump is missing
	same original s/streams.mdb
	[[ $(echo s*/) == s/ ]]

	mkdir old
	ln -s "$(command -v mdb_dump)" old
	convert
	same original s.old/streams.mdb
	same {s.old,s}/subscription-keys
	[[ $(stat -c %a s) == "$(stat -c %a s.old)" && $(stat -c %a s/streams.mdb) == 600 ]]
	ready server "${on_disk[@]}" --subscriptions
	prints before request
	fill 2
	[[ $(follow | jq -c '.[1]') == 2 ]]
}

# bats test_tags=release
@test "after a bucket is restored, a reader stops instead of skipping messages" {
	ready server "${on_bucket[@]}" --shards 2
	fill 1
	stop server
	cp -a bucket backup
	sc-streams verify "file://$PWD/backup"
	ready server "${on_bucket[@]}" --lease-ttl 2s
	read_past_backup
	refused 75 'stop all nodes' sc-streams reset-ids "$store"
	stop server
	cp -a backup restored
	sc-streams reset-ids "file://$PWD/restored"
	ready server "${on_bucket[@]/%\/bucket//restored}"
	reader_notices_restore
}
