#!/bin/sh
# For dist.bats, in a root with only a C library and BusyBox: record, maintain, query, serve and archive over TLS.
#
#     dist-job.sh SHARE
#
# FEED and FEED_TLS are the mock feed's URLs, and the AWS variables name a mock of S3 behind TLS. The system trusts
# their certificate authority.
set -eux
share=$1

wait_for() {
	tries=600
	until "$@"; do
		[ $((tries -= 1)) -gt 0 ]
		sleep 0.2
	done
}

has_rows() { [ "$(sc-catchup "$1" | wc -l)" -eq "$2" ]; }
has_table() { [ "$(find "$1" -name '*.parquet' | wc -l)" -gt 0 ]; }

[ "$(id -u)" -ne 0 ]
mkdir logs archive
sc-capture --options-file "$share/feeds/mock.options" "$FEED" --log logs/trades --count 30
sc-capture --options-file "$share/feeds/mock.options" "$FEED_TLS" --log logs/trades --count 20
sc-log read logs/trades >rows
# The counts include the few messages that are no trades.
count=$(wc -l <rows)
[ "$count" -gt 40 ]

# sc-serve starts sc-seal, which starts itself to convert segments.
SC_SEAL_OPTIONS='--table --infer --force' sc-serve --dir logs --maintain --archive archive --listen 127.0.0.1:0 \
	--ready-fd 3 3>ready &
server=$!
wait_for grep port ready
sc-sub "ws://127.0.0.1:$(sed 's/.*"port": *\([0-9]*\).*/\1/' ready)/trades" --from 1 --count "$count" --exec cat | cmp - rows
wait_for has_rows archive/trades "$count"
wait_for has_table archive/trades
kill $server
wait $server
sc-seal logs/trades --table --infer --force
sc-log verify logs/trades

sc-sql logs/trades --infer --format csv 'SELECT count(price) AS n FROM log' | grep -x "$count"
# DuckDB reports this with an exception, which needs the unwinder.
sc-sql logs/trades 'SELECT missing FROM log' 2>error || [ $? -eq 65 ]
grep missing error

printf '\377\376a\0,\0b\0\n\0001\0,\0x\0\n\0' >utf16.csv
TMPDIR=/tmp sc-sql utf16.csv 'FROM log' | grep -Fx '{"a":1,"b":"x"}'

export TZ=Asia/Kathmandu
sc-sql logs/trades --format csv 'SELECT to_timestamp(1e9) AS t' | grep -F '2001-09-09 07:31:40+05:45'
sc-capture "$FEED" --send '{"event":"bts:subscribe"}' --count 1 \
	--map '[(1e9 | strflocaltime("%H:%M")), hypot(3; 4)]' | grep -F '["07:31",5]'
unset TZ

sc-log append --quiet --create --pairs copies <rows
sc-seal copies --archive s3://bucket/logs --force
has_rows s3://bucket/logs/copies "$count"

sc-log create --store s3://bucket/store replicated
sc-log append --quiet --pairs --store s3://bucket/store replicated <rows
sc-log read replicated >replicated.rows
[ "$(wc -l <replicated.rows)" -eq "$count" ]
