# Tokens that are limited to a name prefix, on every route of sc-serve and sc-streams.
# Whatever a limited token must not learn has "secret" in its name or data.
# shellcheck disable=SC2154 # common.bash sets port, url and ended

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	json=Content-Type:application/json
}

teardown() { sc_teardown; }

set_tokens() { # LINE...
	printf '%s\n' 'all root' "$@" >tokens.new
	mv tokens.new tokens
}

# as TOKEN STATUS METHOD PATH [CURL OPTION...]: the method WS is a WebSocket handshake.
as() {
	local bearer="Authorization: Bearer $1"

	: >body
	case $3 in
	WS) handshake "$2" "$4" "$bearer" ;;
	HEAD) request "$2" "$4" --path-as-is -H "$bearer" -I ;;
	*) request "$2" "$4" --path-as-is -H "$bearer" -X "$3" "${@:5}" ;;
	esac || return
	[[ $1 == root ]] || ! grep secret headers body
}

# table: each line of standard input has the arguments of "as".
table() {
	local row

	while read -ra row; do
		as "${row[@]}"
	done
}

make_logs() { # NAME...
	mkdir -p logs
	for name in "$@"; do
		sc-log append -q --create "logs/$name" <<<"{\"in\":\"$name\"}"
	done
}

# sub TOKEN STREAM [OPTION...]
sub() {
	echo "$1" >"$1.token"
	sc-sub -q --token-file "$1.token" "$url/$2" "${@:3}"
}

@test "a prefix line with a mistake is refused, and sc-broker refuses every prefix line" {
	make_logs t
	while IFS='|' read -r line reason; do
		set_tokens "$line"
		for server in 'sc-serve logs/t' 'sc-streams data'; do
			# shellcheck disable=SC2086 # a program and its operand
			run -78 timeout "$SC_WAIT_S" $server -l 127.0.0.1:0 --token-file tokens
			[[ $output == *"line 2: "*"$reason"* && $output != *secret* ]]
		done
	done <<-'END'
		prefix read secret|four words
		prefix a/ secret|four words
		prefix a/ read|four words
		prefix secret|four words
		prefix a/ b/ read secret|four words
		prefix a/ secret read|must be a permission
		prefix /v1/stream/a/ read secret|without /
		prefix a/* read secret|literal text
		prefix "a/" read secret|literal text
		read secret prefix a/|unexpected text
	END
	echo 'prefix a/ node secret' >tokens
	for option in --token-file --admin-token-file; do
		run -78 timeout "$SC_WAIT_S" sc-broker --no-state -l 127.0.0.1:0 "$option" tokens
		[[ $output == *'cannot limit a token to a prefix'* ]]
	done
}

has_timelines() { # USER EXPECTED
	as "$1" 200 GET '/stats?timelines=%61.1,secret,a.absent'
	[[ $(jq -c '.timelines | map(. != null)' body) == "$2" ]]
}

@test "sc-serve: every route" {
	make_logs a.1 b.1 secret a.broken secret-broken
	for log in a.broken secret-broken; do
		echo damaged | tee "logs/$log/log.json" >"logs/$log/log.copy.json"
	done
	set_tokens 'prefix a. all ann' 'prefix b. read ann' 'prefix a. publish feed' 'read wide' 'prefix a. publish wide' 'all prefix'
	serve server --publish --token-file tokens --dir logs
	table <<-'END'
		ann    101 WS     /a.1
		ann    101 WS     /a.1?publish
		ann    101 WS     /b.1
		ann    403 WS     /b.1?publish
		ann    403 WS     /secret
		ann    403 WS     /secret?publish
		ann    403 WS     /secret?sc_progress
		ann    403 WS     /secret?offset=x
		ann    403 WS     /absent
		ann    403 WS     /a
		ann    403 WS     //a.1/secret
		feed   101 WS     /a.1?publish
		feed   403 WS     /a.1
		feed   403 GET    /stats
		wide   101 WS     /secret
		wide   403 WS     /secret?publish
		prefix 101 WS     /secret?publish
		a.     401 WS     /a.1
		ann    200 GET    /a.1?sc_tail=1
		ann    403 GET    /secret?sc_tail=1
		ann    403 GET    /secret-broken
		ann    403 GET    /%61.1
		ann    404 GET    /a.1/../secret
		ann    404 GET    /a.absent
		ann    403 HEAD   /secret
		ann    200 DELETE /a.1/consumers/c
		ann    403 DELETE /secret/consumers/c
		ann    403 GET    /metrics
		wide   200 HEAD   /metrics
		ann    200 GET    /health
		ann    200 GET    /
		ann    200 GET    /stats?detail=%61.1
		ann    404 GET    /stats?detail=secret
		ann    404 GET    /stats?detail=%73ecret&detail=a.1
		root   200 GET    /stats?detail=%73ecret
	END
	request 403 /secret -u user:ann
	handshake 403 /secret 'Sec-WebSocket-Protocol: sc.bearer.ann'
	for path in /stats '/stats?overview'; do
		as ann 200 GET "$path"
		[[ $(jq -c '[([.streams[].name] | sort), .unavailable, .unavailable_logs[].name]' body) == '[["a.1","b.1"],1,"a.broken"]' ]]
		as root 200 GET "$path"
		[[ $(jq -c '[(.streams | length), .unavailable]' body) == '[3,2]' ]]
	done
	wait_for has_timelines root '[true,true,false]'
	has_timelines ann '[true,false,false]'
	run ! sub ann a.absent
	[[ $output == *a.1*b.1* && $output != *secret* ]]
}

@test "sc-serve: a catch-up is refused before it learns the archive's location" {
	make_logs a.1 secret
	mkdir shelf
	sc-seal -q --force --archive "file://$PWD/shelf" logs/a.1 logs/secret
	set_tokens 'prefix a. read ann'
	serve server --replay-archive --token-file tokens --dir logs
	[[ $(sub ann a.1 --from 1 --until-end --catch-up) == '[1,{"in":"a.1"}]' ]]
	run -77 sub ann secret --from 1 --until-end --catch-up
	[[ $output != *shelf* ]]
}

@test "sc-serve: failing maintenance is listed only for the token's streams" {
	failing() { as "$1" 200 GET "$2" && jq -e "(.maintenance.failing | sort) == $3" body; }
	make_logs a.1 secret
	mkdir logs/{a.1,secret}/seal.lock
	set_tokens 'prefix a. read ann'
	SC_SEAL_OPTIONS='--interval 50ms' serve server --maintain --token-file tokens --dir logs
	for path in /stats '/stats?overview'; do
		wait_for failing root "$path" '["a.1","secret"]'
		failing ann "$path" '["a.1"]'
	done
}

@test "sc-serve: a reload closes the connections that a prefix no longer allows" {
	make_logs a.1
	set_tokens 'prefix a. read '{moved,removed,kept} 'read '{narrowed,rotated}
	serve server --token-file tokens --dir logs
	for token in moved narrowed kept rotated; do
		echo "$token" >"$token.token"
		start "$token" sc-sub --token-file "$token.token" "$url/a.1" --from 1
		wait_for lines "$token.out" 1
	done
	start removed curl -sN -u :removed "http://127.0.0.1:$port/a.1?offset=1"
	wait_for has removed.out '[1,'
	set_tokens 'prefix b. read '{moved,narrowed} 'prefix a read kept'
	await removed
	for token in moved narrowed rotated; do
		await "$token"
		[[ $ended == 77 ]]
	done
	set_tokens 'prefix read moved' 'prefix a read kept'
	as moved 503 WS /a.1
	has server.err 'only its valid lines apply'
	sc-log append -q logs/a.1 <<<2
	wait_for lines kept.out 2
}

streams_tokens() {
	set_tokens 'prefix a/ admin ann' 'prefix b/ read ann' 'prefix drop/ write ann' 'prefix a/ read guest' \
		'write mixed' 'prefix a/ read mixed' 'write writer'
}

stream_routes() {
	local s=/v1/stream from=Stream-Forked-From:/v1/stream

	for name in a/1 b/1 drop/1 secret; do
		wait_for as root 201 PUT "$s/$name" -H "$json" -d "\"$name\""
	done
	table <<-END
		ann    200 GET    $s/a/1
		ann    200 HEAD   $s/a/1
		ann    204 POST   $s/a/1 -H $json -d 1
		ann    201 PUT    $s/a/2
		ann    204 DELETE $s/a/2
		ann    200 GET    $s/b/1
		ann    403 POST   $s/b/1 -H $json -d 1
		ann    403 GET    $s/drop/1
		guest  403 DELETE $s/a/1
		ann    403 GET    $s/secret
		ann    403 GET    $s/secret?offset=-1&live=sse
		ann    403 GET    $s/secret?offset=-1&live=long-poll
		ann    403 HEAD   $s/secret
		ann    403 POST   $s/secret -H $json -d 1
		ann    403 DELETE $s/secret
		ann    403 PUT    $s/a
		ann    403 PUT    $s/a%2F1
		ann    404 GET    $s/a/../secret
		ann    404 GET    $s/a/%2e%2e/secret
		ann    404 GET    $s/
		ann    201 PUT    $s/a/f1 -H $from/a/1
		ann    201 PUT    $s/a/f2 -H $from/b/1
		ann    403 PUT    $s/b/f3 -H $from/a/1
		ann    403 PUT    $s/a/f3 -H $from/secret
		ann    403 PUT    $s/a/f3 -H $from/absent
		ann    403 PUT    $s/a/f3 -H $from/drop/1
		ann    403 PUT    $s/a/f3 -H $from/secret -H $from/a/1
		ann    404 PUT    $s/a/f3 -H $from/a/../secret
		ann    403 PUT    $s/a/f3 -H Stream-Forked-From:/v2/stream/a/1
		mixed  403 PUT    $s/a/f3 -H $from/secret
		writer 403 PUT    $s/copy -H $from/secret
		ann    403 GET    /metrics
		root   200 GET    /metrics
		ann    200 GET    /health
	END
}

subscription_routes() {
	local s=/v1/stream/__ds/subscriptions pull='"type":"pull-wake","wake_stream"'

	table <<-END
		ann   201 PUT    /v1/stream/a/wake -H $json
		ann   201 PUT    $s/own -d {$pull:"a/wake","pattern":"a/*/**"}
		ann   403 PUT    $s/new -d {$pull:"a/wake","pattern":"a/**"}
		ann   403 PUT    $s/new -d {$pull:"a/wake","pattern":"**"}
		ann   403 PUT    $s/new -d {$pull:"a/wake","pattern":"*/1"}
		ann   403 PUT    $s/new -d {$pull:"a/wake","streams":["a/1","secret"]}
		ann   403 PUT    $s/new -d {$pull:"a/wake","streams":["a/"]}
		ann   403 PUT    $s/new -d {$pull:"secret","streams":["a/1"]}
		ann   403 PUT    $s/new -d {"type":"webhook","webhook":{"url":"http://127.0.0.1:$port/"},"pattern":"*"}
		root  404 GET    $s/new
		guest 200 GET    $s/own
		guest 403 DELETE $s/own
		ann   204 POST   $s/own/streams -d {"streams":["\\u0061/9"]}
		ann   204 DELETE $s/own/streams/a%2F9
		ann   403 POST   $s/own/streams -d {"streams":["secret"]}
		root  201 PUT    $s/other -d {$pull:"a/wake","pattern":"secret/*"}
		ann   403 GET    $s/%6fther
		ann   403 PUT    $s/other -d {$pull:"a/wake","pattern":"a/*"}
		ann   403 DELETE $s/other
		ann   403 POST   $s/other/streams -d {"streams":["a/1"]}
		ann   403 DELETE $s/other/streams/a/1
		ann   403 POST   $s/other/claim -d {"worker":"w"}
		ann   401 POST   $s/other/ack -d {}
		ann   401 POST   $s/other/release -d {}
		ann   401 POST   $s/other/callback -d {}
		root  204 POST   $s/own/streams -d {"streams":["secret"]}
		ann   403 GET    $s/own
		ann   403 PUT    $s/own -d {$pull:"a/wake","pattern":"a/*/**"}
		root  204 DELETE $s/own/streams/secret
		ann   204 POST   /v1/stream/a/1 -H $json -d 2
		ann   200 POST   $s/own/claim -d {"worker":"w"}
		ann   204 DELETE $s/own
		ann   200 GET    /v1/stream/__ds/jwks.json
	END
}

# shellcheck disable=SC2154 # common.bash sets sc_pids
ends_after_a_row() { as root 204 POST /v1/stream/a/1 -H "$json" -d 0 && sc_gone "${sc_pids[$1]}"; }

live_reads_after_reload() {
	local s=/v1/stream

	for token in ann guest; do
		start "$token" curl -sN -u ":$token" "http://127.0.0.1:$port$s/a/1?offset=-1&live=sse"
		wait_for has "$token.out" upToDate
	done
	set_tokens 'prefix a/ read ann' 'prefix b/ read guest'
	wait_for as guest 200 GET $s/b/1
	as guest 403 GET $s/a/1
	wait_for ends_after_a_row guest
	as root 204 POST $s/a/1 -H "$json" -d '"later"'
	wait_for has ann.out later
	await guest
	run -1 grep later guest.out
}

@test "sc-streams: every route, and a reload" {
	make_logs a secret
	streams_tokens
	ready server sc-streams -l 127.0.0.1:0 --token-file tokens --subscriptions --log a/log=logs/a --log log=logs/secret data
	stream_routes
	subscription_routes
	table <<-'END'
		ann  200 GET  /v1/stream/a/log
		ann  403 GET  /v1/stream/log
		ann  403 HEAD /v1/stream/log
		root 200 GET  /v1/stream/log
	END
	live_reads_after_reload
}

node() { # NAME OPTION...
	local address

	address=127.0.0.1:$(free_port)
	ready "$1" sc-streams --store "file://$PWD/bucket" -l "$address" --advertise "http://$address/" --lease-ttl 1h "${@:2}" "$1"
}

@test "sc-streams: every route through a node that forwards" {
	local trim='/__ds/trim?offset=0000000000000000_0000000000000000'

	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	streams_tokens
	node owner --subscriptions --token-file tokens
	wait_for as root 404 GET /v1/stream/a/1
	# The standby's file differs, as it may for a moment: the narrower of the two applies.
	{
		cat tokens
		printf '%s\n' 'read guest' 'prefix a/ admin late'
	} >stale
	echo 'admin late' >>tokens
	wait_for as late 200 GET /metrics
	node standby --subscriptions --token-file stale
	stream_routes
	subscription_routes
	table <<-END
		guest 403 GET  /v1/stream/secret
		late  403 GET  /v1/stream/secret
		late  403 POST $trim -d /v1/stream/secret
		ann   204 POST $trim -d /v1/stream/a/1
		ann   403 POST $trim -d /v1/stream/b/1
		ann   403 POST $trim
		ann   204 POST /__ds/seal -d /v1/stream/a/group
		ann   403 POST /__ds/seal -d /v1/stream/secret
		ann   403 POST /__ds/seal -d /v1/stream/a/.member
	END
	live_reads_after_reload
}

@test "sc-streams: a fork across shards needs permission to read its source" {
	local s=/v1/stream from=Stream-Forked-From:/v1/stream

	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	streams_tokens
	node server --shards 4 --token-file tokens
	for name in b/1 secret; do
		wait_for as root 201 PUT "$s/$name" -H "$json" -d "\"$name\""
	done
	for fork in a/{1..6}; do # enough names to reach several shards
		as ann 403 PUT "$s/$fork" -H "$from/secret"
		wait_for as ann 404 GET "$s/$fork"
		as ann 201 PUT "$s/$fork" -H "$from/b/1"
		as guest 200 GET "$s/$fork"
		[[ $(<body) == '["b/1"]' ]]
	done
}
