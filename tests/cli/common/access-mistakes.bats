# What a token file, a token or a client's text must not give away or do by accident.
# shellcheck disable=SC2154 # common.bash sets port and url

load ../../lib/common
load ../../lib/http

setup() { sc_setup; }

teardown() { sc_teardown; }

check_bare_words() {
	local word permission=all

	[[ $1 != sc-broker ]] || permission=node
	for word in Readers 0123456789abcde Tokens-of-the-readers: ================; do
		printf '%s\n' 0123456789abcdef "$word" >tokens
		run -78 timeout "$SC_WAIT_S" "$@" -l :0 --token-file tokens
		[[ $output == *"'tokens': line 2: "*'16 characters'*$permission* && $output != *"$word"* ]]
	done
	printf '%s\n' '# Readers' 'A-z_0.9~+/abcd==' "$permission short" >tokens
	ready server "$@" -l :0 --token-file tokens
	request 200 /metrics -H 'Authorization: Bearer A-z_0.9~+/abcd=='
	request 200 /metrics -H 'Authorization: Bearer short'
	request 401 /metrics -H 'Authorization: Bearer Readers'
}

@test "a heading in a token file is refused, and a short token works after a permission" {
	sc-log create t
	each_server check_bare_words
}

@test "a token forks only what it may read" {
	fork() { request "$1" /v1/stream/copy -X PUT -u :w -H 'Stream-Forked-From: /v1/stream/source'; }

	echo 'write w' >tokens
	ready server sc-streams -l :0 --token-file tokens d
	request 201 /v1/stream/source -X PUT -u :w -d private
	fork 403
	has body "'read' line"
	echo 'read w' >>tokens
	wait_for fork 201
}

@test "the warning about a failing webhook omits its path and query" {
	ready server sc-streams -l :0 --subscriptions d
	request 201 /v1/stream/__ds/subscriptions/s -X PUT \
		-d '{"type":"webhook","pattern":"a","webhook":{"url":"http://127.0.0.1:'"$port"'/hooks/SECRET?code=SECRET"}}'
	request 201 /v1/stream/a -X PUT -d 1
	wait_for has server.err "cannot deliver a wake to webhook '127.0.0.1:$port'"
	run -1 has server.err SECRET
}

@test "sc-streams ls escapes control characters in a Content-Type" {
	ready server sc-streams -l :0 d
	request 201 /v1/stream/a -X PUT -H $'Content-Type: text/plain; x="\xc2\x9b2J"'
	run -0 sc-streams ls d
	[[ $output == *' text/plain; x="%C2%9B2J"' ]]
}
