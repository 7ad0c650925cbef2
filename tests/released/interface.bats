# A program written against a release's flags, routes, JSON keys, exit statuses, libsc or engine.h works with this one.
#
# RELEASE-interface.txt holds what `describe` prints for that release. To record one, run this file with SC_BUILD set to
# the release's build and SC_RECORD to the new file's absolute path. RELEASE-declarations.txt holds what
# `declarations.sh` prints for the release's lib directory.

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# keys LABEL: the path and type of every value in the JSON on standard input.
keys() {
	jq -r --arg name "$1" 'paths as $p | "\($name): \($p | map(strings // "[]") | join(".")) \(getpath($p) | type)"'
}

# report COMMAND...: its exit status, and the keys of its JSON output and errors.
report() {
	local status=0 name=${*//$PWD/.}

	name=${name//:${port:-0}/}
	"$@" --json >report.out 2>&1 || status=$?
	echo "$name: status $status"
	sed -n '/^{/p' report.out | keys "$name"
}

# route SERVER PATH [CURL-OPTION]...: the status, header names, and JSON keys or metric names of the response.
route() {
	local name="$*"

	: >body
	curl -sS -o body -D headers -w "$name: status %{http_code} %{content_type}\n" "${@:3}" "http://127.0.0.1:$port$2"
	sed -n "s|^\([A-Za-z-]*\):.*|$name: header \L\1|p" headers
	if [[ $2 == /metrics ]]; then
		sed -n "s|^\([a-z_]\+\).*|$name: \1|p" body
	elif grep -qi '^content-type: application/json' headers; then
		keys "$name" <body
	fi
}

describe_logs() {
	mkdir archive
	report sc-log create t
	report sc-log append t <<<'{"a":1}'
	report sc-log append t <<<'{'
	report sc-log append t --skip-bad bad <<<'{'
	report sc-seal t --force --archive "file://$PWD/archive"
	report sc-log append t --source up <<<'[7,{"a":2}]'
	report sc-log source t up
	report sc-log info t
	report sc-log verify t
	report sc-log reindex t
	report sc-log read t --from 100
	report sc-log read missing
	report sc-catchup "file://$PWD/archive/t" --verify
	report sc-log check t
	report sc-sql t 'SELECT 1 AS n'
	report sc-sql t 'FROM missing'
	report sc-log restore new/t --archive "file://$PWD/archive"
	report sc-log retire new/t
	report sc-log info new/t
	report sc-log append new/t <<<'{"a":1}'
	report sc-log revive new/t
	report sc-log migrate new/t --keep-local 7d --keep-local 1G --keep-rows 9 --keep-archive forever
	report sc-log backup new/t backup/t
	report sc-log info backup/t
	report sc-log restore returned/t --backup backup/t
	report sc-log restore trial/t --archive archive --copy
}

has_problem() { curl -fsS "http://127.0.0.1:$port/stats" | jq -e '.streams[0].problems[0]' >/dev/null; }

describe_serve() {
	local path

	serve server t --publish
	keys 'sc-serve ready' <server.ready
	report sc-pub "$url/t" <<<'{"a":3}'
	report sc-sub "$url/t" --offset 1 --until-end --events 2
	report sc-sub "$url/t" --offset 100
	report sc-sub "$url/missing"
	report sc-capture "$url/t" --count 1 # prints the greeting
	# The restore has taken over t's archive, which the server finds in the background.
	wait_for has_problem
	for path in / /healthz /metrics /stats /missing; do route sc-serve $path; done
	route sc-serve '/t?offset=100' -H 'Accept: text/event-stream'
	stop server
	report sc-sub "ws+unix:$PWD/nobody:/t" --retry 0
}

describe_streams() {
	local path

	ready streams sc-streams store --listen 127.0.0.1:0
	keys 'sc-streams ready' <streams.ready
	route sc-streams /v1/stream/a -X PUT -H 'Content-Type: text/plain'
	route sc-streams /v1/stream/a -d x -H 'Content-Type: text/plain'
	for path in /v1/stream/a /v1/stream/missing /health /metrics; do route sc-streams $path; done
	report sc-streams ls store
	report sc-streams verify store
	route sc-streams /v1/stream/a -X DELETE
}

describe_broker() {
	local path

	ready broker sc-broker --no-state --listen 127.0.0.1:0
	keys 'sc-broker ready' <broker.ready
	for path in /healthz /metrics /stats; do route sc-broker $path; done
	report sc-node request nobody listens 1 --url "ws://127.0.0.1:$port"
}

describe() {
	describe_logs
	describe_serve
	describe_streams
	describe_broker
}

@test "routes, JSON keys, metrics and exit statuses are kept" {
	describe >now
	[[ -z ${SC_RECORD-} ]] || LC_ALL=C sort -u now >"$SC_RECORD"
	run -1 grep -vxFf now "$BATS_TEST_DIRNAME"/*-interface.txt
}

@test "every long option is kept" {
	cat "${SC_RELEASED:-$BATS_TEST_DIRNAME}"/*-flags.txt >released
	sed 's/ --.*//' released | sort -u | while read -ra command; do
		"${command[@]}" --help | sed -nE "s/^  (-., |    )(--[a-z0-9-]+).*/${command[*]} \2/p"
	done >now
	run -1 grep -vxFf now released
}

# embed SOURCE [GCC-OPTION]...: builds ./user with the released link line.
embed() {
	gcc -std=gnu11 -Wall -Werror -I"$SC_ROOT/lib" -o user "$@" \
		"$SC_BUILD"/lib/sc-{durable,net,log,store,kv,json,base}.a -ljq -llmdb -lzstd -lxxhash -lssl -lcrypto -lz -lpthread -lm
}

@test "every declaration of the engine's headers is kept and links" {
	sort -u "$BATS_TEST_DIRNAME"/*-declarations.txt >released
	"$BATS_TEST_DIRNAME/declarations.sh" "$SC_ROOT/lib" >now
	# The list of codes may grow at its end, which moves their count.
	grep '^#define SC_CODES(' released >codes
	while read -r codes; do
		[[ "$(grep '^#define SC_CODES(' now) " == "$codes "* ]]
	done <codes
	run -1 grep -vxFf now <(grep -v -e '^#define SC_CODES(' -e ': SC_ORD_COUNT$' released)

	sed -nE 's/^extern [^(]*\b(sc_\w+)( \(|\[|$).*/-Wl,--require-defined=\1/p' released >symbols
	[[ $(wc -l <symbols) -eq $(grep -c '^extern ' released) ]]
	cat >user.c <<-'END'
		#include <stdio.h>
		#include "durable/engine.h"
		int main(void)
		{
			struct sc_bytes out;

			/* No program here calls this function. The second string does not fit. */
			sc_bytes_init(&out, 16);
			return sc_json_put_string(SC_SPAN("a\"\n\1"), &out) != 0 ||
			       sc_json_put_string(SC_SPAN("long"), &out) != SC_E_NOMEM || puts(sc_bytes_str(&out)) < 0;
		}
	END
	embed user.c @symbols
	run -0 ./user
	[[ $output == '"a\"\n\u0001"' ]]
}

@test "a program that embeds the engine builds with the released link line and runs" {
	embed "$BATS_TEST_DIRNAME/engine_user.c"
	./user store >got
	diff - got <<-'END'
		put 201
		get 200 [1.0]
		wait 0
		post 204
		get 200 [1.0,2]
		head 404
		list /a
		2 messages, 1 appended
	END
}

@test "libsc keeps its symbols and declarations, and runs programs built with the released headers" {
	local samples=${SC_RELEASED:-$BATS_TEST_DIRNAME} name release fixed

	ln -s "$SC_BUILD"/install/lib/libsc.so.0.* libsc.so.0
	nm -D --defined-only --format=just-symbols libsc.so.0 >now
	run -1 grep -vxFf now "$samples"/*-libsc.txt

	"$BATS_TEST_DIRNAME/declarations.sh" "$SC_ROOT/lib" sc/{error,log,streams}.h >now
	# Each other release has the headers of the one before it.
	for release in bb153f6 ec17ee64 808c9b94; do
		mkdir $release
		zstd -dc "$samples/$release-data.tar.zst" | tar -x -C $release --no-same-owner --wildcards '*include/sc/*'
		"$BATS_TEST_DIRNAME/declarations.sh" $release/include sc/{error,log,streams}.h >released
		run -1 grep -vxFf now released
	done
	# Callers allocate these, so they cannot grow.
	fixed='^struct sc_(error|streams_producer|streams_expiry) '
	diff <(grep -E "$fixed" released) <(grep -E "$fixed" now)

	zstd -dc "$BATS_TEST_DIRNAME/bb153f6-examples.tar.zst" | tar -x --no-same-owner examples/c
	for name in log streams; do
		gcc -Ibb153f6/include -o $name examples/c/$name.c libsc.so.0 -Wl,-rpath,"$PWD"
	done
	[[ $(./log trades '{"price":1.50}') == '[1,{"price":1.50}]' ]]
	[[ $(./streams store) == '[{"item":"tea"}]' ]]
}
