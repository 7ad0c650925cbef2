# sc-serve on replicas: leadership, publishers across a takeover, and subscribers of a replica that lags.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() {
	replication_setup
	sc-log create --store "$store" a/t
}

teardown() { sc_teardown; }

metric() { # URL NAME
	local origin=${1/ws:/http:}

	curl -fsS "${origin%/t}/metrics" | awk -v name="$2" '$1 == name || index($1, name "{") == 1 { print $2 }'
}

has_clients() { # URL COUNT
	[[ $(metric "$1" sc_clients) == "$2" ]]
}

@test "only the leader accepts publishers, and SIGTERM hands over without waiting for the lease" {
	node a --lease-ttl 1h
	a=$url
	node b --lease-ttl 5s
	b=$url
	serve c --store "$store" --poll 50ms c/t
	c=$url/t
	healthy "$a" '?leader'
	healthy "$b"
	run -22 healthy "$b" '?leader'
	[[ $(metric "$a" sc_replica_leader) == 1 && $(metric "$b" sc_replica_leader) == 0 ]]
	run -69 sc-pub --retry 0 "$b" <<<'{"n":0}'
	[[ $output == *'503 '*'not the leader'* ]]
	run -69 sc-pub --retry 0 "$c" <<<'{"n":0}'
	[[ $output == *'503 '*'read-only replica'* ]]

	[[ $(rows 1 1 | sc-pub "$c" "$b" "$a") == '[1,{"n":1}]' ]]
	stop a
	[[ $ended == 0 ]]
	[[ $(rows 2 2 | sc-pub --retry-wait 100ms "$a" "$b" "$c") == '[2,{"n":2}]' ]]
	same <(sc-sub --offset 1 --count 2 "$c") <(sc-log read b/t)
}

@test "a producer and a subscriber continue exactly once when the leader is killed" {
	node a --lease-ttl 2s
	a=$url
	node b
	b=$url
	start sub sc-sub --offset 1 --count 4000 --payload --retry-wait 100ms "$a" "$b"
	hold pub
	start pub sc-pub --producer p --numbered --retry-wait 100ms "$a" "$b"
	rows 1 2000 >pub.in
	wait_for lines pub.out 1
	stop a KILL
	rows 2001 4000 >pub.in
	close_input pub
	await pub
	[[ $ended == 0 ]]
	await sub
	[[ $ended == 0 ]]
	same sub.out <(rows 1 4000)
	rows 1 4000 | sc-pub -q --producer p --numbered --retry-wait 100ms "$b"
	update a
	agree a b
	[[ $(field a .rows) == 4000 ]]
}

@test "a leader that wakes up replaced closes its publishers and follows" {
	node a --lease-ttl 1s
	a=$url
	hold pub
	start pub sc-pub --producer p --numbered --retry-wait 100ms "$a"
	say pub '{"n":1}'
	wait_for lines pub.out 1
	stop a STOP
	node b --lease-ttl 1h
	b=$url
	wait_for healthy "$b" '?leader'
	rows 2 2 | sc-pub -q "$b"
	kill -CONT "${sc_pids[a]}"
	wait_for has pub.err 1013
	wait_for agree a b
	wait_for healthy "$a"
	stop b
	say pub '{"n":3}'
	wait_for has pub.out '[3,{"n":3}]'
}

@test "a subscriber ahead of a replica waits, and is refused only after a later poll" {
	rows 1 2 | lead a
	update b --max-lag 1h
	rows 3 5 | lead a
	serve b b/t
	b=$url/t
	start sub sc-sub --retry 0 --offset 5 --count 1 "$b"
	start events curl -sSN -H 'Last-Event-ID: 4' "${b/ws:/http:}"
	start wrong sc-sub --retry 0 --offset 7 "$b"
	start wrong_events curl -sS -w '%{http_code}' "${b/ws:/http:}?offset=7"
	wait_for has_clients "$b" 4
	running wrong

	update b --max-lag 1h
	await sub
	[[ $ended == 0 && $(<sub.out) == '[5,{"n":5}]' ]]
	wait_for has events.out 'data: [5,{"n":5}]'
	run ! has events.out 'data: [4,'
	await wrong
	[[ $ended == 79 ]]
	has wrong.err 'above the end of the log at 6'
	await wrong_events
	has wrong_events.out 416
}

@test "a replica that is out of sync fails its checks and sends subscribers to another node" {
	node a
	a=$url
	rows 1 1 | sc-pub -q "$a"
	update b
	start follower sc-log replicate --store "$store" --poll 50ms --max-lag 2s b/t
	serve b b/t
	b=$url/t
	start sub sc-sub --offset 1 --count 2 "$b" "$a"
	wait_for lines sub.out 1
	wait_for sc-log check b/t
	stop follower
	update b --poll 10ms --max-lag 100ms
	rows 2 2 | sc-pub -q "$a"

	await sub
	[[ $ended == 0 && $(<sub.out) == "$(sc-log read a/t)" ]]
	run -22 healthy "$b"
	run -69 sc-sub --retry 0 --offset 1 "$b"
	[[ $output == *'503 '*'not in sync'* ]]
	run -2 sc-log check b/t
	[[ $output == *'not in sync'* && $(field b .replica.stale) == true ]]
	wait_for has b.err 'run sc-log replicate'
	update b --max-lag 1h
	healthy "$b"
}

@test "a server whose replica cannot follow any more exits with the reason" {
	serve b --store "$store" b/t
	sc-log detach b/t
	rows 1 1 | lead a
	await b
	[[ $ended == 78 ]]
	has b.err 'not a replica of this store'
}

@test "each of a server's logs has its own health check" {
	local second=file://$PWD/second

	mkdir second
	sc-log create --store "$second" a/u
	serve b --publish --store "$second" --lease-ttl 1h b/u
	serve a --publish --store "$store" --store "$second" a/t a/u
	a=$url/t
	run -22 healthy "$a" '?leader'
	run -22 healthy "$a" '?leader=u'
	healthy "$a" '?leader=t'
	healthy "$a" '?stream=u'

	update c --max-lag 1h
	sc-log replicate --once --store "$second" --poll 10ms --max-lag 100ms c/u
	serve c c/t c/u
	wait_for has c.err "stream 'u' is unavailable"
	run -22 healthy "$url/t"
	run -22 healthy "$url/t" '?stream=u'
	run -22 healthy "$url/t" '?stream=missing'
	run -22 healthy "$url/t" '?leader&stream=t'
	healthy "$url/t" '?probe=1&stream=t'
}

@test "a leader accepts no publisher while store.json is missing, and exits if its lease goes back" {
	node a --lease-ttl 2s
	wait_for healthy "$url" '?leader'
	cp bucket/leases/0 lease
	mv bucket/store.json .
	wait_for has a.err 'lost the lease'
	run -22 healthy "$url" '?leader'
	run -69 sc-pub --retry 0 "$url" <<<'{"n":0}'
	mv store.json bucket
	[[ $(rows 1 1 | sc-pub --retry-wait 100ms "$url") == '[1,{"n":1}]' ]]
	flock bucket/.sc-lock mv lease bucket/leases/0
	await a
	[[ $ended == 78 ]]
	has a.err 'its lease went back'
}
