#!/usr/bin/env bats
# A proxy's refusal names the target, and the recipes use the port that proxies allow.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

refusing_proxy() { server proxy http "HTTP/1.1 $1 No"$'\r\n\r\n'; }

@test "a forbidden port is named, and the advice avoids the proxy" {
	feed text 1
	local target=$url

	refusing_proxy 403
	run -69 sc-capture "$target" --proxy "$url" --retry 0
	[[ $output == *"403 No; it forbids port ${target##*:} of 127.0.0.1"*443*"no_proxy or --proxy ''"* && $output != *TLS* ]]
	run -0 sc-capture "$target" --proxy '' -n 1 --retry 0
}

@test "other refusals name the target, and advise neither TLS nor another port" {
	for code in 403 503; do
		refusing_proxy "$code"
		run -69 sc-capture wss://feed.example/t --proxy "$url" --retry 0
		[[ $output == *'can reach port 443 of feed.example'* && $output != *TLS* ]]
	done
}

@test "the Binance recipes use port 443" {
	run -0 grep -h '^--url ' "$SC_ROOT"/examples/{feeds,books}/binance.options
	[[ ${#lines[@]} -eq 2 && ${lines[0]} == *.com/stream* && ${lines[1]} == *.com/stream* ]]
}
