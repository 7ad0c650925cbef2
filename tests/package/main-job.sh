#!/bin/bash
# For deb.bats, as the user sc in the root: capture, serve, archive, query and alert with the commands of the installed units.
set -eux -o pipefail
cd /tmp
log=/var/lib/sc/trades

start_unit() { eval "$(sed -n 's/%i/trades/g; s/^ExecStart=/exec /p' "/lib/systemd/system/$1")"; }
wait_for() { until "$@"; do sleep 0.2; done; }
is_silent() { ! sc-log check $log --max-age 1s; }

status_page() {
	exec 5<>/dev/tcp/127.0.0.1/8765
	printf 'GET / HTTP/1.1\r\nHost: 127.0.0.1:8765\r\nAccept: text/html\r\nConnection: close\r\n\r\n' >&5
	cat <&5
}

mkdir /var/lib/sc/.archive
SC_SERVE_OPTIONS='--archive /var/lib/sc/.archive --ship' start_unit sc-serve.service &
server=$!
sc-log create $log --schema /usr/share/sc/trades.schema.json
URL='' SC_CAPTURE_OPTIONS=$(cut -d= -f2- /etc/sc/capture-trades) start_unit sc-capture@.service &
capture=$!

wait_for sc-sub ws://127.0.0.1:8765/trades --count 1
sc-sub ws://127.0.0.1:8765/trades --from 1 --count 20 | cmp - <(sc-log read $log --follow --from 1 --count 20)
[[ $(status_page) == 'HTTP/1.1 200'*text/html* ]]
[[ $(sc-sql $log 'SELECT count(price) >= 20 AS enough FROM log') == *true* ]]
sc-log check $log --max-age 1m

touch stop-feed
wait_for is_silent
wait_for sc-log check $log --max-unarchived 1s
sc-catchup /var/lib/sc/.archive/trades | cmp - <(sc-log read $log)

# sc-serve is no S3 server, but only a loaded libcurl can get its response.
response=$(AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_REGION=us-east-1 AWS_ENDPOINT_URL=http://127.0.0.1:8765 \
	sc-catchup s3://bucket/trades 2>&1) || :
[[ $response == *404* ]]

start_unit sc-streams.service &
streams=$!
wait_for bash -c ': </dev/tcp/127.0.0.1/4437' 2>/dev/null
seq 3 | sc-pub --create application/json http://127.0.0.1:4437/v1/stream/s
kill $streams
wait $streams
[[ $(sc-streams verify /var/lib/sc-streams) == *'3 messages'* ]]

kill $capture $server
wait $capture || [[ $? == 143 ]] # SuccessExitStatus
wait $server
sc-log verify $log
