#!/usr/bin/env bats
# Ordinary clients of a server that checks local users. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

@test "a shell script posts through /dev/tcp, and reads only the status line" {
	cron 'address=${streams#http://} address=${address%%/*} body=$(tail -n $count new | jq -sc .)
		curl -fsS -X PUT -H "Content-Type: application/json" $streams/a
		exec 5<>/dev/tcp/${address/://}
		printf "%s\r\n" "POST /v1/stream/a HTTP/1.0" "Content-Type: application/json" "Content-Length: ${#body}" "" >&5
		printf %s "$body" >&5
		head -n 1 <&5 | grep -q " 204 "' 'sc-sub -q $streams/a --from earliest --until-end --payload' 'cat rows'
}

@test "a monitor's own user reads the statistics and the metrics of a private log" {
	setpriv --reuid 4204 true 2>/dev/null || skip "switching users needs root"
	replay 'base=$url; get() { setpriv --reuid 4204 --regid 4204 --clear-groups curl -q -fsS "http${base#ws}/$1"; }
		get healthz >/dev/null; get metrics >/dev/null
		until get stats | jq -e ".streams[] | select(.name == \"t\") | .end_offset > $last" >/dev/null; do sleep 0.02; done
		get stats | jq ".streams[] | select(.name == \"t\") | .end_offset - 1"' 'wc -l <rows'
}
