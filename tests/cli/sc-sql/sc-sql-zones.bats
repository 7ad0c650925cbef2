#!/usr/bin/env bats
# Times from milliseconds are in UTC in every zone, and a TZ that DuckDB would misread is refused.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=America/New_York
	sc-log append -q --create --mirror t <<<'[1,1704099590100000,{"T":1704099590000,"ms":"1704099590000"}]'
}

teardown() { sc_teardown; }

ask() { sc-sql t --infer "$1"; }

@test "a feed's latency is the same in every zone" {
	[[ $(ask 'SELECT sc_time - epoch_ms(T) FROM log') == '{"(sc_time - epoch_ms(T))":"00:00:00.1"}' ]]
	for query in 'SELECT sc_time - epoch_ms(ms) late FROM log' 'SELECT sc_time - make_timestamp_ms(T) late FROM log' \
		'SELECT max(sc_time - sent) late FROM (SELECT sc_time, epoch_ms(T) sent FROM log)'; do
		[[ $(ask "$query") == '{"late":"00:00:00.1"}' ]]
	done
}

@test "epoch_ms is unchanged where it is only printed, or gives a number" {
	[[ $(ask "SELECT epoch_ms(T) sent, epoch_ms(sc_time) - T late FROM log WHERE sc_time > DATE '2020-01-01'
		GROUP BY epoch_ms(T), epoch_ms(sc_time) - T") == '{"sent":"2024-01-01 08:59:50","late":100}' ]]
}

@test "a meeting that cannot be corrected is refused" {
	run -65 ask 'SELECT sc_time FROM log UNION SELECT epoch_ms(T) FROM log'
	[[ $output == *'to_timestamp(MILLISECONDS / 1000)'* ]]
	[[ $(ask 'SELECT to_timestamp(T / 1000) sent FROM log') == '{"sent":"2024-01-01 03:59:50-05"}' ]]
}

@test "a TZ that DuckDB ignores or inverts is refused if the query has times" {
	for zone in America/NewYork asia/tokyo Etc/GTM+5 JST-9 GMT+3 :/no/such/zone; do
		TZ=$zone run -78 ask 'SELECT hour(to_timestamp(0))'
		[[ $output == *"'${zone#:}'"*TZ=Asia/Tokyo* ]]
	done
	[[ $(TZ=UTC ask "SELECT count(*) n FROM pg_timezone_names() WHERE name = 'Asia/Tokyo'") == '{"n":1}' ]]
	[[ $(TZ=Asia/Tokyo ask 'SELECT hour(to_timestamp(0)) h') == '{"h":9}' ]]
	[[ $(TZ=Etc/GMT+3 ask 'SELECT hour(to_timestamp(0)) h') == '{"h":21}' ]]
	[[ $(TZ=JST-9 ask 'SELECT count(*) n FROM log') == '{"n":1}' ]]
}

@test "a TZ that DuckDB takes for another part of the world is refused if the query has times" {
	for zone in BST AST NST SST; do
		TZ=$zone run -78 ask 'SELECT hour(to_timestamp(0))'
		[[ $output == *"'$zone'"*TZ=Asia/Tokyo* ]]
	done
	[[ $(TZ=Europe/London ask 'SELECT hour(to_timestamp(1719792000)) h') == '{"h":1}' ]]
	[[ $(TZ=BST ask 'SELECT count(*) n FROM log') == '{"n":1}' ]]
}

need_own_mounts() {
	[[ $("$SC_TESTS/lib/own-mounts.sh" readlink /proc/self/ns/mnt) != "$(readlink /proc/self/ns/mnt)" ]] ||
		skip "cannot create a mount namespace"
}

@test "without TZ, a region is used even if the system has other rules for it than DuckDB" {
	need_own_mounts
	unset TZ
	mkdir etc
	cp /etc/ld.so.cache etc
	ln -s /usr/share/zoneinfo/America/Vancouver etc/localtime
	run -0 "$SC_TESTS/lib/own-mounts.sh" sh -c 'mount --bind /usr/share/zoneinfo/America/Denver "$(readlink etc/localtime)" &&
		mount --bind etc /etc && exec sc-sql t "SELECT hour(to_timestamp(0)) h"'
	[[ $output == '{"h":16}' ]]
}

# ARGUMENT...: sc-sql where Berlin's zone is mounted on /etc/localtime, as by docker run -v.
in_container() {
	"$SC_TESTS/lib/own-mounts.sh" sh -c 'mount --bind /usr/share/zoneinfo/Europe/Berlin /etc/localtime && exec sc-sql "$@"' sh "$@"
}

@test "without TZ, a local zone that DuckDB cannot name is refused if the query has times" {
	local hour='SELECT hour(to_timestamp(0)) h'

	need_own_mounts
	[[ $(readlink /etc/localtime) == */UTC ]] || skip "/etc/localtime is no link to UTC"
	unset TZ
	[[ $(sc-sql t "$hour") == '{"h":0}' ]]
	run -78 in_container t "$hour"
	[[ $output == *'/etc/localtime'*'set TZ'* ]]
	[[ $(TZ=Europe/Berlin in_container t "$hour") == '{"h":1}' ]]
	[[ $(in_container t "SET TimeZone = 'Europe/Berlin'; $hour") == '{"h":1}' ]]

	sc-sql t --format parquet 'SELECT sc_time ts FROM log' >zoned.parquet
	run -78 in_container zoned.parquet "SELECT count(*) FROM log WHERE ts > '2024-01-01 09:30'"
	run -78 in_container t --allow-dir . "SELECT count(*) FROM 'zoned.parquet' WHERE ts > '2024-01-01 09:30'"

	in_container t --allow-dir . "COPY (FROM log WHERE msg <> 'update') TO 'plain.parquet'"
	[[ $(in_container plain.parquet 'SELECT count(*) updates FROM log') == '{"updates":1}' ]]
}
