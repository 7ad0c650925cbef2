# Data stored by release 4ea0b276 opens whole, and can be written to, in this one.
#
# events has five server-sent events that are shipped, but not sealed, and a note with the last one's id. items has three rows for
# each line of expected/items-input, stored with --source and --unnest. streams is a stream store that has the file network-fs.
# shellcheck disable=SC2154,SC2016 # bats and common.bash set the variables; rows contain $
# bats file_tags=asan:long

load ../lib/common

setup() {
	sc_setup
	zstd -dc "$BATS_TEST_DIRNAME/4ea0b276-data.tar.zst" | tar -x -m --no-same-owner --no-overwrite-dir
	for file in {events,items}/archive.json; do # its checksum covers the archive's path
		sed "s|@HERE@|$PWD|" "$file" | jq 'del(.checksum)' >moved
		mv moved "$file"
	done
	export TZ=UTC
}

teardown() { sc_teardown; }

has_its_rows() {
	sc-catchup "$1" --times >rows
	has expected/rows "${1##*/} $(sha256sum rows | cut -c -64)"
}

@test "the logs and their archives keep their rows and times, and the logs accept another" {
	for log in {,archive/}{events,items}; do
		has_its_rows "$log"
	done
	for log in events:6 items:19; do
		sc-log append -q "${log%:*}" <<<'"new"'
		[[ $(sc-log tail -n 1 "${log%:*}") == "[${log#*:},\"new\"]" ]]
		sc-log verify "${log%:*}"
	done
}

@test "the shipped events are restored, or sealed into the archive" {
	sc-log restore -q trial/events --archive archive --copy
	has_its_rows trial/events
	sc-seal -q events --archive archive --force
	[[ $(echo archive/events/sealed/*) == *05.ndjson.zst ]]
	has_its_rows archive/events
}

@test "a capture resumes after the stored event id" {
	# The id belongs to a URL with a fixed port. This proxy responds in its place, so the test does not need that port.
	start proxy python3 -c '
import http.server
class Feed(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        self.close_connection = False
    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n")
        for n in range(int(self.headers.get("Last-Event-ID", 0)) + 1, 8):
            self.wfile.write(b"event: edit\nid: %d\ndata: {\"n\":%d}\n\n" % (n, n))
server = http.server.HTTPServer(("127.0.0.1", 0), Feed)
print(server.server_port, flush=True)
server.serve_forever()'
	wait_for lines proxy.out 1
	sc-capture http://127.0.0.1:9001/events --proxy "http://127.0.0.1:$(<proxy.out)" --log events --count 2
	prints <(seq -f '{"$event":"edit","n":%g}' 7) sc-log read events --payload
}

@test "a source skips the lines that it has stored, and stores the next" {
	sc-log append -q items --source feed --unnest <expected/items-input
	has_its_rows items
	echo '[7,[1,2]]' | cat expected/items-input - | sc-log append -q items --source feed --unnest
	prints <(printf '%s\n' '[19,1]' '[20,2]') sc-log read items --from 19
}

@test "the stream store keeps its messages, and accepts another" {
	needs_lmdb_0_9
	[[ $(sc-streams verify --json streams | jq -c '[.messages, .faults]') == '[2,0]' ]]
	ready server sc-streams streams --listen 127.0.0.1:0
	curl -fsS --json '"new"' "http://127.0.0.1:$port/v1/stream/a"
	[[ $(curl -fsS "http://127.0.0.1:$port/v1/stream/a") == '[{"a":1},{"a":2},"new"]' ]]
}
