#!/usr/bin/env bats
# The metrics of each server follow the Prometheus text format. promtool also checks them where it is installed.
# shellcheck disable=SC2154 # common.bash sets port, url, pid and ended

load ../../lib/common
load ../../lib/http

setup() {
	sc_setup
	sc-log create t
	seq 3 | sc-log append -q t
}

teardown() { sc_teardown; }

# Every family appears once, as HELP, TYPE and its samples, and no series is repeated.
check_metrics() {
	request 200 /metrics
	awk '
		function fail(why) { print why ": " $0; failed = 1 }
		/^# HELP / { family = $3; type = ""; if (families[family]++) fail("repeated family"); next }
		/^# TYPE / {
			type = $4
			if ($3 != family) fail("no HELP")
			if ((type == "counter") != (family ~ /_total$/)) fail("_total must mark counters")
			next
		}
		{
			name = $1
			sub(/[{].*/, "", name)
			if (type == "histogram") sub(/_(bucket|sum|count)$/, "", name)
			if (name != family || type == "") fail("outside its family")
			if (series[$1]++) fail("repeated series")
		}
		END { exit failed }' body
	if command -v promtool; then
		promtool check metrics <body
	fi
}

@test "sc-serve with publishers on two logs" {
	sc-log create u
	hold server
	serve server --publish t 'a"b\c=u' input=-
	sc-pub "$url/t" <<<'{"n":1}'
	wait_for metric 'sc_publish_rows_total{stream="t"} 1'
	check_metrics
}

@test "sc-serve counts only the publishers that are connected" {
	serve server --publish t
	hold pub
	start pub sc-pub "$url/t"
	wait_for metric 'sc_publish_publishers{stream="t"} 1'
	close_input pub
	await pub
	wait_for metric 'sc_publish_publishers{stream="t"} 0'
}

@test "sc-broker with two endpoints" {
	ready server sc-broker -l :0
	for name in e 'a"b\c'; do
		sc-node ctl --url "ws://127.0.0.1:$port" endpoint create "$name"
	done
	check_metrics
	has body 'sc_broker_endpoint_nodes{endpoint="e"} 0'
}

@test "sc-streams with subscriptions and a log" {
	ready server sc-streams d -l :0 --subscriptions --log t=t
	request 201 /v1/stream/a -X PUT
	request 200 /v1/stream/t
	check_metrics
	has body sc_streams_webhook_deliveries_total
}
