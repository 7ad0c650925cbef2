#!/usr/bin/env bats
# A --state file that does not match the stream is refused by name and left unchanged.
# shellcheck disable=SC2016,SC2154 # $text is a key; bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	ready server sc-streams --listen 127.0.0.1:0 data
	base=http://127.0.0.1:$port/v1/stream
	publish 3 "$base/a"
}

teardown() { sc_teardown; }

publish() { # ROWS ARGUMENT...
	seq "$1" | sc-pub -q --create application/json -P p --numbered --state state "${@:2}"
}

refused() { # STATUS ROWS ARGUMENT...
	cp state before
	run "-$1" publish "${@:2}"
	[[ $output == *"state file 'state'"* ]]
	same before state
}

# Remove keys from the state file, as an older sc-pub or another server leaves it.
forget() {
	jq -c "del($1)" state >edited
	mv edited state
}

recreate() { # MESSAGES
	curl -sf -X DELETE "$base/a"
	curl -sf -X PUT -H 'Content-Type: application/json' -d "$1" "$base/a"
}

@test "the state of another stream is refused" {
	refused 79 3 "$base/b"
	refused 79 0 --last "$base/b"
}

@test "a recreated stream is refused, even if every row would be skipped" {
	recreate '[1,2,3,4,5,6]'
	refused 79 3 "$base/a"
	forget .stream_id
	refused 79 4 "$base/a"
	recreate '[1]'
	refused 79 3 "$base/a"
	forget '.stream, .end'
	recreate '[]'
	refused 79 3 "$base/a"
}

@test "a stale copy of the state is refused" {
	cp state stale
	publish 4 "$base/a"
	cp stale state
	refused 79 9 "$base/a"
}

@test "a refused --epoch does not replace the one in the file" {
	refused 79 4 --epoch 1 "$base/a"
	publish 4 "$base/a"
}

@test "a corrupt state is refused" {
	truncate -s 20 state
	refused 65 4 "$base/a"
	refused 65 0 --last "$base/a"
}

@test "a state without the stream's identity resumes and gains it" {
	forget '.stream, .stream_id, .end'
	publish 5 "$base/a"
	[[ $(curl -sf "$base/a") == '[1,2,3,4,5]' ]]
	jq -e '.stream == "/v1/stream/a" and .stream_id != "" and .end > 0' state
}

# pairs FIRST LAST [PRODUCER]
pairs() { seq "$1" "$2" | sed 's/.*/[&,&]/' | sc-pub -q --create application/json -P "${3-a}" --state "${3-a}.state" "$base/b"; }

stored() { curl -fsS "$base/b" | jq -c .; }

@test "rows before a producer's first are refused, and can be published under a new name" {
	pairs 4 6
	pairs 4 7
	pairs 6 8
	run -79 pairs 1 9
	[[ $output == *'began at 4'*'before offset 4 under a new --producer name'*'after offset 8'* ]]
	pairs 1 3 backfill
	pairs 9 9
	[[ $(stored) == '[4,5,6,7,8,1,2,3,9]' ]]
}

@test "rows before a producer's first are refused while its first request is in doubt" {
	pairs 4 4
	jq -c '.after = 0 | .seq = 0' a.state >edited
	mv edited a.state
	run -65 pairs 1 6
	[[ $output == *'found row 1 instead of 4'*'supply the same input'* ]]
	pairs 4 6
	[[ $(stored) == '[4,5,6]' ]]
}

@test "a text that begins with an empty row can be published again" {
	printf '[%d,{"$text":"%s"}]\n' 1 '' 2 a >rows
	sc-pub -q --create text/plain -P a --state a.state "$base/b" <rows
	echo '[3,{"$text":"b"}]' >>rows
	sc-pub -q -P a --state a.state "$base/b" <rows
	[[ $(curl -fsS "$base/b") == ab ]]
}

@test "a state file without the first number refuses no earlier row, in any later run" {
	pairs 4 6
	jq -c 'del(.first)' a.state >edited
	mv edited a.state
	pairs 7 8
	pairs 1 9
	[[ $(stored) == '[4,5,6,7,8,9]' ]]
}
