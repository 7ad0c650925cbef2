# sc-node refuses a message without data, and its advice sends the piped input.
# shellcheck disable=SC2154,SC2016 # `run` sets output, and `ready` sets port; bash -c expands its own

load ../../lib/common

setup() {
	sc_setup
	unset SC_TOKEN
	ready broker sc-broker --listen 127.0.0.1:0 --no-state
	export SC_BROKER_URL=ws://127.0.0.1:$port
	ready reader sc-node sub orders --format data
	start responder sc-node reply rpc echo --ready-fd 1 -- cat
	wait_for lines responder.out 1
	printf '%s\n' -1 '{"a": "b c"}' >input
}

teardown() { sc_teardown; }

advised_command() { # CHANNEL SUBJECT
	sed -n "s/CHANNEL/$1/; s/SUBJECT\([^,]*$\|\"\)/$2\1/; s/.*pipe it into: //p" <<<"$output"
}

received() { # DATA...
	wait_for lines reader.out $#
	same <(printf '%s\n' "$@") reader.out
}

@test "pub refuses a message without data, and each advised form works" {
	run -64 bash -c '{ sc-node pub orders submitted; status=$?; cat >left; exit $status; } <input'
	[[ $output == *'the data is missing'* ]]
	same input left
	bash -c "$(advised_command orders submitted)" <input
	echo 7 | sc-node pub orders submitted -
	sc-node pub orders submitted null <input
	received -1 '{"a":"b c"}' 7 null
}

@test "request refuses a message without data, and each advised form works" {
	run -64 sc-node request rpc echo <input
	[[ $output == *'the data is missing'* ]]
	bash -c "$(advised_command rpc echo)" <input >replies
	echo 7 | sc-node request rpc echo - >>replies
	sc-node request rpc echo null <input >>replies
	same <(printf '%s\n' -1 '{"a":"b c"}' 7 null) replies
}

@test "the usage of pub and request shows -" {
	[[ $(sc-node pub -h) == *'SUBJECT JSON|-'* ]]
	[[ $(sc-node request -h) == *'SUBJECT JSON|-'* ]]
}
