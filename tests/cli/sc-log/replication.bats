# sc-log with --store: creating, appending, following, changing settings, attaching and detaching.
# All replicas have the same offsets, times and bytes, and one with other rows or another name cannot write.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../lib/replication
load ../../interop/clock

setup() { replication_setup; }
teardown() { sc_teardown; }

@test "a mistake gives one error and writes nothing" {
	refused 64 '--store is missing' sc-log replicate a/t
	refused 64 '--store is missing' sc-log attach a/t
	refused 64 's3://BUCKET/PREFIX' sc-log create --store bucket a/t
	refused 64 '--wait-space' sc-log append --store "$store" --wait-space a/t
	refused 64 'its own --store' sc-serve --store "$store" a/t b/t
	refused 64 'standard input' sc-serve --store "$store" t=-
	refused 66 'sc-log create --store' sc-log replicate --store "$store" a/t
	refused 66 'sc-log create --store' sc-serve --publish --store "$store" a/t
	SC_SLATEDB=$PWD/missing.so refused 78 missing.so sc-log create --store "$store" a/t
	[[ ! -e a && -z $(ls -A bucket) ]]

	sc-log create local/t
	refused 73 'sc-log attach' sc-log create --store "$store" local/t
	refused 78 'not a replica' sc-log detach local/t
	[[ -z $(ls -A bucket) ]]

	sc-log create --store "$store" a/t
	refused 73 'sc-log replicate' sc-log create --store "$store" b/t
	refused 73 'already exists' sc-log attach --store "$store" local/t
	refused 78 'a local log' sc-log replicate --store "$store" local/t
	refused 78 "kind is 'log'" sc-streams ls "$store"
	[[ ! -e b && $(field local .replica) == null ]]

	mkdir other
	sc-log create --store "file://$PWD/other" b/t
	refused 78 'another store' sc-log append --store "$store" b/t
	refused 78 'sc-log detach' sc-log attach --store "$store" b/t
}

@test "only the leader changes a replica" {
	schema one.json
	sc-log create --store "$store" a/t
	refused 78 "add --store $store" sc-log append a/t
	refused 78 "add --store $store" sc-log migrate --schema one.json a/t
	refused 78 "add --store $store" sc-log retire a/t
	refused 78 "add --store $store" sc-serve --publish --listen 127.0.0.1:0 a/t
	[[ $(jq .format a/t/log.json) == 7 && $(field a .next) == 1 ]]
}

@test "replicas have the same offsets, times, bytes and sources, whichever node appended" {
	printf '%s\n' '[5,1700000000000000,{"p":0.10}]' '[6,1700000000000000,1e2]' '[9,1600000000000000,"raised"]' \
		'[20,1700000000000007,18446744073709551615]' | lead a --create --mirror
	printf '%s\n' '[7,{"n":1}]' '[8,{"n":2}]' | lead b --create --source up
	run -0 --separate-stderr sc-log append --store "$store" --source up a/t <<<$'[8,{"n":2}]\n[9,{"n":3}]'
	[[ $output == '[23,{"n":3}]' ]]
	rows 1 30000 | lead b
	update a
	update c
	agree a b
	agree a c
	[[ $(sc-log read --times --count 3 c/t | tail -n 1) == '[9,1700000000000000,"raised"]' ]]
	[[ $(field c '[.rows, .sources.up]') == '[30007,9]' ]]
	sc-log reindex c/t
	agree a c
}

@test "a leader that was replaced for a while skips the source offsets stored meanwhile" {
	hold first
	start first sc-log append -v --create --store "$store" --lease-ttl 2s --poll 50ms --source up a/t
	say first '[1,1]'
	wait_for lines first.out 1
	wait_for has first.err 'leader: writing'
	stop first STOP
	printf '[2,2]\n' | lead b --create --source up
	stop first CONT
	wait_for awk '/leader: writing/ { terms++ } END { exit terms < 2 }' first.err
	say first '[2,2]' '[3,3]'
	close_input first
	await first
	[[ $ended == 0 ]]
	update b
	agree a b
	[[ $(sc-log read --payload b/t) == "$(seq 3)" ]]
}

@test "replicate follows rows and changes of settings, beside a leader on the same replica" {
	schema one.json
	schema two.json extra
	sc-log create --store "$store" --schema one.json --max-message 100 a/t
	update b
	start a sc-log replicate --store "$store" --poll 10ms a/t
	start b sc-log replicate --store "$store" --poll 10ms b/t
	hold leader
	start leader sc-log append --store "$store" --poll 50ms a/t
	say leader '{"n":1}'
	wait_for lines leader.out 1

	run -0 --separate-stderr sc-log migrate --json --store "$store" --schema two.json --max-message 1K b/t
	[[ $(jq -c '[.version, .from, .changed, .changes[0].column]' <<<"$output") == '[2,2,true,"extra"]' ]]
	run -0 --separate-stderr sc-log migrate --json --store "$store" --schema two.json c/t
	[[ $(jq .changed <<<"$output") == false ]]
	say leader '{"n":2,"extra":3}'
	wait_for has leader.out '[2,{"n":2,"extra":3}]'
	wait_for agree a b

	run -0 sc-log retire --store "$store" c/t
	[[ $output == 'retired; the next offset is 3' ]]
	say leader '{"n":3}'
	await leader
	[[ $ended == 79 ]]
	wait_for agree b c
	run -0 sc-log revive --store "$store" b/t # no leader runs
	[[ $output == 'revived; the next offset is 3' ]]
	rows 3 4 | lead c
	update d
	for name in a b d; do wait_for agree "$name" c; done
	[[ $(field d '[.rows, .schema_from, .message_max]') == '[4,2,1024]' ]]
	stop b
	[[ $ended == 0 && ! -s b.err ]]
}

@test "a second append reads no input until the first has released the lease" {
	hold first
	start first sc-log append --create --store "$store" --lease-ttl 1h a/t
	say first 1
	wait_for lines first.out 1
	echo 3 >second.in
	start second sc-log append --quiet --store "$store" --lease-ttl 5s b/t
	wait_for has second.err "standby: the leader is process ${sc_pids[first]}"
	say first 2
	close_input first
	await second
	[[ $ended == 0 && $(sc-log read b/t) == $'[1,1]\n[2,2]\n[3,3]' ]]
}

@test "a leader that was paused and replaced stores nothing and reports its unstored lines" {
	hold old
	start old sc-log append --create --store "$store" --lease-ttl 1s a/t
	say old 1
	wait_for lines old.out 1
	stop old STOP
	hold new
	start new sc-log append --store "$store" --lease-ttl 1h b/t
	say new 2
	wait_for lines new.out 1
	say old '"late"'
	kill -CONT "${sc_pids[old]}"
	await old
	[[ $ended == 75 && $(<old.out) == '[1,1]' ]]
	has old.err "its leader is now process ${sc_pids[new]}"
	has old.err 'line 2 was read but not stored'
	update a
	[[ $(sc-log read a/t) == $'[1,1]\n[2,2]' ]]
}

@test "a commit that reaches the store but not the disk is reported as in doubt, and is stored once" {
	local n=0 doubts=0

	sc-log create --store "$store" a/t
	for fault in pwrite:{1,2,3}+:ENOSPC fdatasync:{1,2}:EIO; do
		n=$((n + 1))
		run --separate-stderr env SC_FAULT="$fault" sc-log append --store "$store" --lease-ttl 1s --source up a/t <<<"[$n,$n]"
		[[ $stderr != *'may or may not be stored'* || -n $output ]] || doubts=$((doubts + 1))
		lead a --source up <<<"[$n,$n]"
	done
	((doubts >= 2))
	update b
	agree a b
	[[ $(sc-log read --payload b/t) == "$(seq "$n")" ]]
	sc-log verify a/t
}

@test "an attached log keeps its segments, gaps, schemas and sources, and its local writers are stopped" {
	schema one.json
	schema two.json extra
	rows 1 100 | sc-log append -q --create --schema one.json a/t
	sc-log trim a/t --before 11
	sc-seal -q --force a/t
	sc-log migrate -q --schema two.json a/t
	sc-log append -q --mirror --source up a/t <<<'[500,{"n":500,"extra":1}]'
	hold local
	start local sc-log append a/t
	say local '{"n":501}'
	wait_for lines local.out 1

	sc-log attach --store "$store" a/t
	sc-log attach --store "$store" a/t
	say local '{"n":502}'
	await local
	[[ $ended == 78 ]]
	update b
	agree a b
	[[ $(field b '[.first, .rows, .sources.up, .schema_from]') == '[11,92,500,101]' ]]
	rows 502 502 | lead b
	update a
	agree a b
	sc-log verify b/t
}

@test "an attach that meets lost rows advises a trim, after which it succeeds" {
	for first in 1 11 21; do
		rows "$first" $((first + 9)) | sc-log append -q --create a/t
		sc-seal -q --force a/t
	done
	truncate -s 100 a/t/sealed/*11-*
	run -65 sc-log attach --store "$store" a/t
	[[ $output == *'sc-seal a/t --scrub 0; if that cannot, save '*' sc-catchup, then delete them: sc-log trim a/t --before 21' ]]
	run -65 sc-seal a/t --scrub 0
	run -65 --separate-stderr sc-catchup a/t
	[[ ${#lines[@]} == 10 ]]
	sc-log trim a/t --before 21
	sc-log attach --store "$store" a/t
	update b
	agree a b
	[[ $(field b .rows) == 10 ]]
}

@test "an attach that fails at any write can be repeated" {
	for n in $(seq 30); do
		rm -rf a b bucket/*
		rows 1 3 | sc-log append -q --create a/t
		if SC_FAULT=rename:$n:EIO,link:$n:EIO sc-log attach --store "$store" a/t; then break; fi
		sc-log attach --store "$store" a/t
		update b
		agree a b
	done
	((n > 2 && n < 30))
}

@test "a detached replica skips offsets, and can be attached to a new store, retired or not" {
	rows 1 2 | lead a --create
	run -0 sc-log detach a/t
	[[ $output == 'detached; the next offset is 1048579' && $(jq .format a/t/log.json) == 7 ]]
	sc-log retire a/t
	mkdir second
	store=file://$PWD/second
	sc-log attach --store "$store" a/t
	update b
	agree a b
	sc-log revive --store "$store" b/t
	rows 3 3 | lead b
	[[ $(sc-log read --last 1 b/t) == '[1048579,{"n":3}]' ]]
}

@test "a replica refuses a store that has lost its rows" {
	rows 1 2 | lead a --create
	cp -a bucket backup
	rows 3 4 | lead a
	rm -r bucket
	mv backup bucket
	refused 78 'rows that the store does not have' sc-log append --store "$store" a/t
	[[ $(field a .rows) == 4 ]]
}

lease_after() { # SEQUENCE
	(($(jq .sequence bucket/leases/0) > $1))
}

@test "a running leader acknowledges nothing more once its store has been restored from a backup" {
	hold leader
	start leader sc-log append --create --store "$store" --lease-ttl 2s a/t
	say leader 1
	wait_for lines leader.out 1
	stop leader STOP
	cp -a bucket backup
	stop leader CONT
	say leader 2
	wait_for lines leader.out 2
	wait_for lease_after "$(($(jq .sequence backup/leases/0) + 1))"
	stop leader STOP
	rm -r bucket
	mv backup bucket
	stop leader CONT
	wait_for has leader.err 'its lease went back'
	say leader 3
	await leader
	[[ $ended == 78 && $(<leader.out) == $'[1,1]\n[2,2]' ]]
	refused 78 'sc-log detach' sc-log append --store "$store" a/t
}

@test "append waits for a clock that is slightly behind the last commit" {
	shift_clock 4
	"${with_clock[@]}" sc-log append --create --store "$store" a/t <<<1
	run -0 --separate-stderr sc-log append --store "$store" --lease-ttl 3s b/t <<<2
	[[ $output == '[2,2]' ]]
}

@test "a commit dated far ahead stops append and publishers with the reason, until the log moves to a new store" {
	shift_clock 86400
	"${with_clock[@]}" sc-log append --create --store "$store" a/t <<<1
	refused 78 "this machine's clock is behind its last commit" sc-log append --store "$store" b/t
	node b
	wait_for has b.err "this machine's clock is behind its last commit"
	run -22 healthy "$url" '?leader'
	[[ $(sc-sub --offset 1 --count 1 "$url") == '[1,1]' ]]
	stop b

	update b
	sc-log detach b/t
	mkdir second
	store=file://$PWD/second
	sc-log attach --store "$store" b/t
	lead b <<<2
	[[ $(sc-log read --payload b/t) == $'1\n2' ]]
}

@test "a store refuses writing and archiving under another name, until the log is renamed" {
	local names="holds the log 't', not 'u'"

	mkdir archive
	lead a --create <<<1
	refused 78 "$names" sc-log append --create --store "$store" a/u
	refused 78 "$names" sc-log retire --store "$store" a/u
	refused 78 "$names" sc-serve --publish --listen 127.0.0.1:0 --store "$store" --store "$store" a/t a/u
	[[ ! -e a/u ]]
	sc-log replicate --once --store "$store" b/u
	run -78 sc-seal --force --archive archive --take-over b/u
	[[ $output == *"$names"* && -z $(ls -A archive) ]]

	mv a/t a/u
	sc-log attach --store "$store" a/u
	refused 78 "holds the log 'u', not 't'" sc-log append --store "$store" c/t
	sc-log append --store "$store" b/u <<<2
	sc-seal --force --archive archive b/u
	[[ $(sc-catchup archive/u) == $'[1,1]\n[2,2]' ]]
}

@test "a store without a name accepts any, until attach records one" {
	lead a --create <<<1
	jq -c 'del(.name)' bucket/store.json >unnamed
	mv unnamed bucket/store.json
	sc-log append --store "$store" b/u <<<2
	lead a <<<3
	sc-log attach --store "$store" a/t
	refused 78 "holds the log 't', not 'u'" sc-log append --store "$store" b/u
}

# Replica a ends with the row "old", which the store loses. Node b then appends ROW at that offset.
fork_history() { # ROW OPTION...
	lead a --create "${@:2}" <<<1
	cp -a bucket backup
	lead a "${@:2}" <<<'"old"'
	rm -r bucket
	mv backup bucket
	lead b "${@:2}" <<<"$1"
}

@test "a replica whose last row differs from the store's neither writes nor serves" {
	for row in '"new"' '"newer"' '"old"'; do # the last differs only in its time
		rm -rf a b bucket/*
		fork_history "$row"
		refused 78 'its rows differ' sc-log append --store "$store" a/t
	done
	lead b <<<3
	refused 78 'its rows differ' sc-serve --listen 127.0.0.1:0 --store "$store" a/t
	[[ $(field a .rows) == 2 ]]
	sc-log trim --before 3 a/t
	refused 78 'remove it to get a new replica' sc-log replicate --store "$store" a/t
	rm -r a
	update a
	agree a b
}

@test "a replica with a schema that a restored store lacks is refused" {
	schema one.json one
	schema two.json two
	sc-log create --store "$store" a/t
	cp -a bucket backup
	sc-log migrate -q --store "$store" --schema one.json a/t
	rm -r bucket
	mv backup bucket
	refused 78 'a schema or setting' sc-log append --store "$store" a/t
	update b
	sc-log migrate -q --store "$store" --schema two.json b/t
	refused 78 'a schema or setting' sc-log replicate --once --store "$store" a/t
}

# bats test_tags=release
@test "a replica is compared by its lines, even if its times and sizes match" {
	sc-log create --store "$store" a/t
	cp -a bucket backup
	printf '[%s,1700000000000000,%s]\n' 1 '"old"' 2 '"same"' | lead a --mirror
	rm -r bucket
	mv backup bucket
	printf '[%s,1700000000000000,%s]\n' 1 '"new"' 2 '"same"' 3 '"more"' | lead b --mirror
	sc-seal --force a/t
	refused 78 'its rows differ' sc-log append --store "$store" a/t
}

# bats test_tags=release
@test "a replica is compared by its last time if the store has deleted that commit" {
	fork_history '"new"'
	sc-log trim --before 3 b/t
	start leader sc-serve --listen 127.0.0.1:0 --publish --store "$store" --poll 10ms --keep-store 0 b/t
	begins_at_3() {
		rm -rf c
		update c && [[ $(field c .first) != 1 ]]
	}
	wait_for begins_at_3
	refused 78 'its rows differ' sc-log replicate --once --store "$store" a/t
}

@test "a running follower notices that rows which it has read were replaced" {
	lead a --create <<<1
	cp -a bucket backup
	lead a <<<'"old"'
	update c
	rm c/t/replica.state
	start c sc-log replicate --store "$store" --poll 10ms c/t
	wait_for test -s c/t/replica.state
	stop c STOP
	rm -r bucket
	mv backup bucket
	lead b <<<'"new"'
	lead b <<<3
	stop c CONT
	await c
	[[ $ended == 78 && $(field c .rows) == 2 ]]
	has c.err 'its rows differ'
}

@test "a leader's --evolve reaches the other replicas" {
	printf '%s\n' '{"a":1}' '{"a":1.5,"u":{"b":null}}' | sc-log append --create --evolve --store "$store" a/t
	sc-log append --evolve --store "$store" b/t <<<'{"u":{"b":2}}'
	sc-log append --store "$store" a/t <<<'{"u":{"b":3}}'
	same <(sc-log read a/t --to 3) <(sc-log read b/t)
	[[ $(jq -c '[.format, .schema_version]' a/t/log.json) == '[7,4]' ]]
	refused 78 replica sc-log append --evolve b/t <<<'{"c":1}'
}

# bats test_tags=release
@test "a widened schema gives format 7 to every replica and to their archive" {
	lead a --create --evolve <<<'{"n":1}'
	update b
	lead a --evolve <<<'{"n":2.5}'
	update b
	update c
	mkdir archive
	sc-seal b/t --force --archive archive
	[[ $(jq .format {a,b,c,archive}/t/log.json | sort -u) == 7 ]]
}
