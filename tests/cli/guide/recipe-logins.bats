#!/usr/bin/env bats
# A feed that refuses a login and then closes with 1000 resembles a successful poll. With each recipe that logs in with a
# WebSocket message, the check must be critical all the same. The service's script runs the recipe against peer.py.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../interop/clock
load ../../lib/capture

setup() {
	sc_setup
	export {AISSTREAM,BYBIT,OKX,POLYGON}_API_KEY=revoked {BYBIT,OKX}_API_SECRET=revoked OKX_PASSPHRASE=revoked \
		APCA_API_{KEY_ID,SECRET_KEY}=revoked {CENTRIFUGE,DISCORD,HASS,NATS}_TOKEN=revoked STOMP_{LOGIN,PASSCODE}=revoked \
		SUPABASE_KEY=revoked
}

teardown() { sc_teardown; }

attempts() { grep -c ^asked feed.out; }
# Discord's recipe resets its cursor after five attempts, and the check then also reports that.
has_ended_or_retried() { ! running capture || (($(attempts) >= 7)); }

# refuse RECIPE GREETING RESPONSE: the log has an earlier row, and the check's clock is a minute ahead.
refuse() {
	local greeting=()

	[[ -z $2 ]] || greeting=(text "$2")
	feed "${greeting[@]}" want 1 text "$3" close 1000 ''
	rm -rf t
	sc-log append -q --create t <<<'{}'
	start capture env URL="${url/http/ws}/" \
		SC_CAPTURE_OPTIONS="--options-file '$SC_ROOT/examples/feeds/$1.options' --retry-wait 10ms" \
		"$SC_ROOT/examples/systemd/capture-service" "$PWD/t"
	wait_for has_ended_or_retried
	has feed.out got
	running capture || await capture
	shift_clock 61
}

check() { "${with_clock[@]}" sc-log check --levels t; }

# The capture stays down after one attempt, because more could get the account blocked.
refuse_for_good() {
	refuse "$@"
	[[ $ended -eq 78 && $(attempts) -eq 1 ]]
	run -2 check
	[[ $output == *"the capture's service is not running: "* ]]
}

# The recipe takes this response for a temporary error, so the capture keeps trying.
refuse_for_now() {
	refuse "$@"
	running capture
	# An attempt that counted as a success would begin the minute again. While one is open, it is presumed to work.
	wait_for jq -e '.waiting_us == .started_us' t/.status/capture
	wait_for eval 'check | grep "^CRITICAL: t: .*the capture has had no connection for 1m"'
	stop capture
}

@test "aisstream" {
	refuse_for_good aisstream '' '{"error":"Api Key Is Not Valid"}'
	refuse_for_now aisstream '' '{"error":"concurrent connections per user exceeded"}'
}

# bats test_tags=release
@test "alpaca" {
	refuse_for_good alpaca '[{"T":"success","msg":"connected"}]' '[{"T":"error","code":402,"msg":"auth failed"}]'
	refuse_for_now alpaca '[{"T":"success","msg":"connected"}]' '[{"T":"error","code":406,"msg":"connection limit exceeded"}]'
}

# bats test_tags=release
@test "bybit-private" {
	refuse_for_good bybit-private '' '{"success":false,"ret_msg":"Invalid apikey","op":"auth"}'
	refuse_for_now bybit-private '' '{"success":false,"ret_msg":"Request expired","op":"auth"}'
}

# bats test_tags=release
@test "centrifuge" {
	refuse_for_good centrifuge '' '{"id":1,"error":{"code":109,"message":"token expired"}}'
	refuse_for_now centrifuge '' '{"id":1,"error":{"code":100,"message":"internal server error"}}'
}

@test "discord" {
	refuse_for_now discord '{"op":10,"d":{"heartbeat_interval":3600000}}' '{"op":9,"d":false}'
}

# bats test_tags=release
@test "home-assistant" {
	refuse_for_good home-assistant '{"type":"auth_required","ha_version":"2026.2.3"}' \
		'{"type":"auth_invalid","message":"Invalid access token or password"}'
}

# bats test_tags=release
@test "nats" {
	refuse_for_good nats $'INFO {"auth_required":true}\r\n' $'-ERR \'Authorization Violation\'\r\n'
	refuse_for_now nats $'INFO {"auth_required":true}\r\n' $'-ERR \'Authentication Timeout\'\r\n'
}

# bats test_tags=release
@test "okx-private" {
	refuse_for_good okx-private '' '{"event":"error","code":"60009","msg":"Login failed."}'
	refuse_for_now okx-private '' '{"event":"error","code":"60006","msg":"Timestamp request expired"}'
}

# bats test_tags=release
@test "phoenix" {
	refuse_for_good phoenix '' '["1","1","room:lobby","phx_reply",{"status":"error","response":{"reason":"unauthorized"}}]'
}

# bats test_tags=release
@test "polygon" {
	refuse_for_good polygon '[{"ev":"status","status":"connected"}]' '[{"ev":"status","status":"auth_failed","message":"failed"}]'
	refuse_for_now polygon '[{"ev":"status","status":"connected"}]' '[{"ev":"status","status":"max_connections","message":"many"}]'
}

# bats test_tags=release
@test "socketio" {
	refuse_for_good socketio '0{"sid":"a"}' '44{"message":"not authorized"}'
}

# bats test_tags=release
@test "stomp" {
	refuse_for_good stomp '' $'ERROR\nmessage:Bad CONNECT\n\nAccess refused'
	refuse_for_now stomp '' $'ERROR\nmessage:Bad CONNECT\n\nconnection limit is reached'
}

# bats test_tags=release
@test "supabase" {
	refuse_for_good supabase '' '{"event":"phx_reply","payload":{"status":"error","response":{"reason":"InvalidJWTToken: expired"}}}'
}

@test "every recipe that can put a secret in a message has a case here" {
	# shellcheck disable=SC2016 # a variable of jq
	run -0 grep -lE '^--send-cmd|^[^#]*(\$ENV|\benv)\.' "$SC_ROOT"/examples/{feeds,books}/*.options
	for file in "${lines[@]}"; do
		has "$BATS_TEST_FILENAME" "@test \"$(basename "$file" .options)\""
	done
}

@test "without a recipe, the rule that sc-log(1) advises makes the refusal critical" {
	feed text '{"op":"hello"}' want 1 text '{"op":"login","ok":false}' close 1000 ''
	capture --send '{"op":"login"}' --log t --count 4
	sc-log check --levels --max-age 1h t
	run -78 capture --send '{"op":"login"}' --log t --exit-on 'select(.ok == false)' --exit-status 78
	run -2 sc-log check --levels t
	(($(attempts) == 3))
}
