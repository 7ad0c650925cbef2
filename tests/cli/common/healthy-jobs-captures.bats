#!/usr/bin/env bats
# Ordinary captures. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load ../../lib/capture
load healthy-jobs

@test "a restart script signals a capture, and starts the next at once" {
	cron 'capture() { exec sc-capture -q --source-cmd "cat part; exec sleep 600" --log data/u "$@"; }
		head -n $((count - 1)) new >part; capture & await_row data/u $((last - 1))
		tail -n 1 new >part; kill $!; (capture -n 1); wait $! || (($? == 143))' 'stored data/u' 'cat rows'
}

# bats test_tags=release
@test "a capture starts while the one before ends by its count" {
	cron 'capture() { sc-capture -q --source-cmd "trap \"\" TERM; cat part; sleep 0.3" --log data/u "$@"; }
		head -n $((count - 1)) new >part; capture -n $((count - 1)) & await_row data/u $((last - 1))
		tail -n 1 new >part; capture -n 1; wait $!' 'stored data/u' 'cat rows'
}

@test "two feeds are recorded into one log at once" {
	notice='sc-log check watches only that one' cron 'sc-capture -q --source-cmd "cat new; exec sleep 600" --log data/u -n $count &
		sc-capture -q $feed/exact --log data/u -n $count; wait $!' 'stored data/u | sort' 'sed p rows | sort'
}

@test "a service records an event stream" {
	service 'sc-capture -q $feed/paged --log data/u --retry-wait 50ms' 'stored data/u --contiguous' 'cat rows'
}

@test "an event stream resumes with the last event" {
	cron 'sc-capture -q $feed/inclusive --log data/u -n $count' 'stored data/u' 'cat rows'
}

@test "an event stream's map is edited between runs" {
	cron 'sc-capture -q $feed/exact --log data/u -n $count --map "select(.n > -$round)"' 'stored data/u' 'cat rows'
}

# bats test_tags=release
@test "an event stream counts from 1 on each connection" {
	first_rows=1 cron 'sc-capture -q $feed/counter --log data/u -n $count' 'stored data/u' 'cat rows'
}

@test "a map and a rule read the names of events, which the log's schema lacks" {
	echo '{"n":1}' | sc-log schema -q >n.json
	echo 'select(."$event" == "even") | {n}' >map
	echo '."$event" == "shutdown"' >rule
	cron 'sc-capture -q $feed/named --log data/typed --schema n.json -n $count --map "$(<map)" --exit-on "$(<rule)"' \
		'stored data/typed | jq .n' 'seq 2 2 $last'
}

@test "a poll of a snapshot that has not changed" {
	cron 'sc-capture -q $feed/snapshot --log data/u -n 1; echo open' 'stored data/u | jq -r .state | diff - out' true
}

@test "an event stream's server fails twice at each restart" {
	cron 'sc-capture -q --sse $feed/flaky --log data/u -n $count --retry-wait 10ms' 'stored data/u' 'cat rows'
}

# bats test_tags=release
@test "an event stream reports that it is overloaded at each restart" {
	cron 'sc-capture -q --sse $feed/overloaded --log data/u -n $((count + (round > 1))) --retry-wait 10ms' \
		'stored data/u | grep -v overloaded' 'cat rows'
}

@test "a request's response ends with [DONE]" {
	cron 'sc-capture -q $feed/answer --data "{\"tokens\":$count}" --log data/u' 'stored data/u | grep -v DONE' 'cat rows'
}

# bats test_tags=release
@test "a subscription by POST reconnects when its response ends" {
	cron 'sc-capture -q $feed/paged --data {} --log data/u -n $count --retry-wait 10ms' 'stored data/u' 'cat rows'
}

@test "a command resumes with its last row, and its sequence continues" {
	cron 'sc-capture -q --source-cmd "tail -n +\$SC_CURSOR rows; exec sleep 600" --resume .n --resume-start 1 --sequence .n --on-gap exit \
		--log data/u -n $count' 'stored data/u' 'cat rows'
}

@test "a service records a log file, which is rotated while it is stopped" {
	message='n % 2 ? "GET /" n : "{\"n\":" n "}"' store='tee -a app.log | sc-log append -q --wrap data/t' \
		between='echo "GET /unread" | tee -a rows >>app.log; mv app.log app.log.1; touch -d "-1 minute" app.log.1; gzip app.log.1' \
		service 'FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --log data/u' \
		'sc-log read -q -r data/u' 'cat rows'
}

# bats test_tags=release
@test "a log file is parsed by a map that selects lines, and keeps their position" {
	echo 'select(."$text" | startswith("GET")) | {sc_at, path: ."$text"[4:]}' >map
	message='n % 3 ? "GET /" n : "idle"' store='tee -a app.log | sc-log append -q --wrap data/t' \
		service 'FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --map "$(<map)" --log data/u' \
		'stored data/u | jq -r .path' 'sed -n "s/^GET //p" rows'
}

# bats test_tags=release
@test "a job begins each log file with the same lines, and is rotated while the capture is stopped" {
	message='n <= 12 || n > 2012 && n <= 2024 ? "starting" : "GET /" n' store='tee -a app.log | sc-log append -q --wrap data/t' \
		between='mv app.log app-2024-01-08.log; touch -d "-1 minute" app-2024-01-08.log; echo other >app-1.log' \
		service 'FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --log data/u' \
		'sc-log read -q -r data/u' 'cat rows'
}

@test "a map drops the cursor's key from a feed's greeting" {
	echo '{"result":null,"id":1}' >greeting
	message='"{\"data\":{\"id\":" n "}}"' cron 'sc-capture -q --source-cmd "cat greeting new; exec sleep 600" --resume .id \
		--map ".data // {ack: true}" --log data/u -n $((count + 1))' 'stored data/u | jq ".id // empty"' 'seq $last'
}

@test "a map drops heartbeats, and its rules match none of the messages" {
	message='n % 2 ? "{\"ping\":1}" : "{\"error\":null,\"data\":{\"n\":" n "}}"' \
		cron 'sc-capture -q $feed/exact --map ".data // empty | .n" --exit-on .error --sequence "(.data.n // empty) / 2" \
		--log data/u -n $count' 'stored data/u' 'seq 2 2 $last'
}

@test "a compressed WebSocket feed also sends plain text" {
	server peer hex "$(printf '{"hello":1}' | gzip | od -An -tx1 | tr -d ' \n')" file new
	ws=${url/http/ws} cron 'sc-capture -q $ws --decode gzip --map "select(.n)" --heartbeat-from ".interval // empty" --heartbeat ping \
		--log data/u -n $((count + 1))' 'stored data/u' 'cat rows'
}
