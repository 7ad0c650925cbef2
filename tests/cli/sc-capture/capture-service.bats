#!/usr/bin/env bats
# The command of sc-capture@.service.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/capture

setup() { sc_setup; }
teardown() { sc_teardown; }

service() { env URL="$url" SC_CAPTURE_OPTIONS="--for 30s $1" "$SC_ROOT/examples/systemd/capture-service" "$PWD/t"; }

@test "in a copied recipe, only the shipped rule prevents a restart" {
	cp "$SC_ROOT/examples/feeds/kraken.options" copy
	echo "--exit-on '.op == \"reconnect\"'" >>copy
	feed text '{"op":"reconnect"}' next text '{"success":false,"error":"invalid symbol"}'
	run -76 service '--options-file copy'
	run -78 service '--options-file copy'
	[[ $output == *'invalid symbol'* ]]
	run -3 service '--options-file copy --exit-status 3'
	run -76 capture --options-file copy
	run -78 service '--exit-on .error --exit-status 78'
}

@test "only a shipped list of close codes prevents a restart" {
	grep -e ^--exit-on-close "$SC_ROOT/examples/feeds/discord.options" >copy
	echo '--exit-on-close 1000,4001' >>copy
	feed close 1000 '' next close 4001 '' next close 4004 ''
	run -0 service '--options-file copy'
	run -76 service '--options-file copy'
	run -78 service '--options-file copy'
	run -76 service '--exit-on-close 4004'
}

@test "every rule of a shipped recipe is listed as a lasting error" {
	python3 - "$SC_ROOT"/examples/{systemd/lasting-errors,{feeds,books}/*.options} <<'END'
import shlex, sys

def rules(path):
    words = shlex.split(open(path).read(), comments=True)
    return {pair for pair in zip(words, words[1:]) if pair[0].startswith("--exit-on")}

shipped = set().union(*map(rules, sys.argv[2:]))
missing = shipped - rules(sys.argv[1])
assert shipped and not missing, missing
END
}

@test "the unit's events file has no close reason" {
	feed close 4000 'invalid "key" k3y0123456789'
	run -76 service '--exit-on-close 4000'
	[[ $output == *k3y0123456789* ]]
	wait_for jq -es '.[1] | .code == 4000 and .close_reason == ""' t.events
	run -1 grep -r k3y0123456789 t t.events
}

@test "a user's own rule warns of the restart, and --exit-status prevents it" {
	feed close 4004 ''
	run -76 service '--exit-on-close 4004'
	[[ $output == *'service will restart'*'--exit-status 78'* ]]
	run -78 service '--exit-on-close 4004 --exit-status 78'
	[[ $output != *'will restart'* ]]
	run -76 capture --exit-on-close 4004
	[[ $output != *'will restart'* ]]
}

warns() { [[ $(sc-log check --levels t) == WARNING*subscription* ]]; }

@test "a refused subscription is a warning until it is corrected, and fatal if none is accepted" {
	local rule='if .no then {sc_refused: .no} elif .ok then {sc_accepted: true} else empty end'

	feed text '{"no":"OLD"}' text '{"n":1}' next text '{"n":2}' next text '{"no":"OLD"}' text '{"ok":1}' close 1000 '' \
		next text '{"no":"OLD"}'
	start capture sc-capture "$url" --exit-on "$rule" --log t
	wait_for warns
	has capture.err 'refused a subscription: "OLD"'
	start capture sc-capture "$url" --exit-on "$rule" --log t
	wait_for grep -r '"n":2' t/journal
	wait_for sc-log check --levels t
	run -0 capture --exit-on "$rule" --map empty --exit-on-close 1000
	run -76 capture --exit-on "$rule"
	[[ ${lines[-1]} == *'matched --exit-on: "OLD"' ]]
}

@test "--idle none still turns off a recipe's limit" {
	feed text '{"data":[]}'
	prints <(echo '{"data":[]}') sc-capture --options-file "$SC_ROOT/examples/feeds/okx.options" "$url" --idle none -n 1
}
