#!/usr/bin/env bats
# A peer may repeat a credential in its error text, which is printed, but neither stored nor served.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture

setup() {
	sc_setup
	mkdir data
	key=k3y0123456789
}

teardown() { sc_teardown; }

# responds STATUS [BODY [HEADER]]
responds() {
	local body=${2-} end=$'\r\n'
	feed http "HTTP/1.1 $1$end${3:-Connection: close}${end}Content-Length: ${#body}$end$end$body"
}

# only_printed FILE WORDS: the last command printed the key, and the log's FILE has WORDS instead.
only_printed() {
	[[ $output == *$key* ]]
	grep -F "$2" "data/t/$1"
	run -1 grep -r "$key" data
}

@test "the status phrase and body of a refusal" {
	responds "404 No $key" "no route for /wrong?apiKey=$key"
	run -66 capture "$url/wrong?apiKey=$key" --log data/t --events 7 7>data/t.events
	only_printed .status/capture 'responded with 404; check the path'
	run -2 sc-log check data/t
	[[ $output == *404* && $output != *$key* ]]
	serve server --dir data
	run -0 curl -fsS "http://127.0.0.1:$port/stats"
	[[ $output == *'responded with 404'* && $output != *$key* ]]
}

@test "a refusal while the capture retries" {
	responds '503 Busy' "$key"
	start capture sc-capture "$url" --log data/t
	wait_for grep -q 'with 503' data/t/.status/capture
	run -1 grep -r "$key" data
}

@test "the target of a redirect" {
	server other text 1
	responds '302 Found' '' "Location: $url/$key"
	run -69 capture --log data/t --send login --retry 0
	only_printed .status/capture 'responded with 302'
}

@test "the refusal of a proxy" {
	responds "407 $key"
	no_proxy='' NO_PROXY='' run -77 capture --log data/t --proxy "$url" --retry 0
	only_printed .status/capture 'it responded with 407'
}

@test "a close reason, and messages that match a rule" {
	feed close 4000 "$key" next text "{\"again\":\"$key\"}" next text "{\"stop\":\"$key\"}"
	run -76 capture --log data/t --map 1 --reconnect-on .again --exit-on .stop
	[[ $output == *4000*$key*--reconnect-on*$key*--exit-on*$key* ]]
	mkdir data/A
	sc-seal data/t --archive data/A --force
	only_printed outages.jsonl 'closed it with 4000"'
	grep -F 'matched --reconnect-on"' data/A/t/outages.jsonl
}

@test "the message, region and unknown code of an S3 error" {
	echo 1 | sc-log append -q --create data/t
	export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_REGION=us-east-1
	for code in AccessDenied AuthorizationHeaderMalformed "$key"; do
		responds '400 No' "<Error><Code>$code</Code><Message>$key</Message><Region>$key</Region></Error>"
		AWS_ENDPOINT_URL=$url run ! sc-seal data/t --archive s3://bucket/a --force
		words="HTTP status 400 $code"
		only_printed .status/maintenance "${words% "$key"};"
	done
	AWS_ENDPOINT_URL=$url serve server --dir data --maintain --archive s3://bucket/a
	wait_for eval "curl -fsS http://127.0.0.1:$port/stats >stats && grep 'S3 server\"' stats"
	run -1 grep "$key" stats
}

@test "the refusal of the last of several servers" {
	server busy http $'HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n'
	first=${url/http:/ws:}
	responds "401 $key"
	run -69 sc-sub -v "$first/t" "${url/http:/ws:}/t" --retry 0 --events 7 7>events
	[[ $output == *$key* ]]
	grep '"warning".*responded with 401' events
	run -1 grep "$key" events
}
