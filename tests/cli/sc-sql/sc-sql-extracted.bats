#!/usr/bin/env bats
# A script is refused if it orders numbers or times that it has extracted as text, and that text sorts wrongly.
# shellcheck disable=SC2154,SC2016 # bats sets stderr; the dollars begin JSON paths

load ../../lib/common
load sql

@test "uneven numbers from msg are refused in a log and a file, and each advised spelling works" {
	add_trades
	for form in t rows; do
		refuses "use the field p in a script without msg, or (msg->>'p')::DOUBLE, or (msg->>'p')::VARCHAR" $form "SELECT max(msg->>'p') FROM log"
		gives 101.25,99.50 $form "SELECT max((msg->>'p')::DOUBLE), max((msg->>'p')::VARCHAR) FROM log"
		gives 101.25 $form 'SELECT max(p) FROM log'
	done
	for query in "SELECT count(*) FROM log WHERE msg->>'p' > '100'" "SELECT msg->>'\$.p' x FROM log ORDER BY x" \
		"SELECT min(json_extract_string(msg, '/p')) FROM log" "WITH x AS (SELECT msg->>'n' n FROM log) SELECT max(n) FROM x"; do
		refuses 'values compare as text' t "$query"
	done
	gives 1 t "SELECT count(*) FROM log WHERE (msg->>'p')::DOUBLE > '100'"
}

@test "a cast to JSON, or a position after a star, does not hide an extraction" {
	add_trades
	refuses "(msg::JSON->>'p')::DOUBLE" t "SELECT max(msg::JSON->>'p') FROM log"
	gives 101.25 t "SELECT max((msg::JSON->>'p')::DOUBLE) FROM log"
	local x="WITH x AS (SELECT msg->>'at' t, msg->>'p' p FROM log)"
	for key in 2 ALL; do
		refuses "(msg->>'p')::DOUBLE" t "$x SELECT * FROM x ORDER BY $key DESC"
	done
	gives 2024-01-02T08:00:00Z,9.75 t "$x SELECT * FROM x ORDER BY 1 DESC LIMIT 1"
	gives 101.25 t "WITH x AS (SELECT (msg->>'p')::DOUBLE p FROM log) SELECT * FROM x ORDER BY 1 DESC LIMIT 1"
}

@test "the error shows the user's arrow" {
	add_trades
	refuses "(msg->'n')::DOUBLE" t "SELECT max(msg->'n') FROM log"
	refuses "(msg->'n')::DOUBLE" t "SELECT count(*) FROM log WHERE true AND msg->'n' > '100'"
	gives 1000.0 t "SELECT max((msg->'n')::DOUBLE) FROM log"
}

@test "an extraction from a struct, a list or a field with a placeholder is refused too" {
	add '{"d":{"p":"9.5"},"bids":[["9.5","1"]]}' '{"d":{"p":"10.5"},"bids":[["10.5","1"]]}'
	refuses "use the field d.p, or (d->>'p')::DOUBLE" t "SELECT max(d->>'p') FROM log"
	refuses "TRY_CAST(msg->>'\$.bids[0][0]' AS DOUBLE)" t "SELECT max(msg->>'\$.bids[0][0]') FROM log"
	gives 10.5 t "SELECT max(TRY_CAST(msg->>'\$.bids[0][0]' AS DOUBLE)) FROM log"
	seq 20 | sed 's/.*/{"q":"&"}/; $a{"q":"N/A"}' | sc-log append -q t
	refuses "TRY_CAST(msg->>'q' AS DOUBLE)" t "SELECT max(msg->>'q') FROM log"
	gives 20.0 t "SELECT max(TRY_CAST(msg->>'q' AS DOUBLE)) FROM log"
}

@test "a range on times needs a constant of their layout" {
	add_trades
	refuses "(msg->>'at')::TIMESTAMPTZ" t "SELECT count(*) FROM log WHERE msg->>'at' < '2024-01-01 09:00:00'"
	gives 1,1,2,2024-01-02T08:00:00Z t "SELECT count_if((msg->>'at')::TIMESTAMPTZ < '2024-01-01 09:00:00'),
		count_if(msg->>'at' < '2024-01-01T09:00:00Z'), count_if(msg->>'at' < '2024-01-02'), max(msg->>'at') FROM log"
}

@test "even numbers, codes and words are ordered as before" {
	add '{"ms":1704099590998,"day":"20240601","status":200,"uuid":"7e12","sym":"BTC"}' \
		'{"ms":1704185999998,"day":"20231231","status":404,"uuid":"a0c1","sym":"ETH"}' '{"uuid":"4010"}' '{"uuid":"12"}'
	gives 1704185999998,20240601,404,ETH,3,1,1 t "SELECT max(msg->>'ms'), max(msg->>'day'), max(msg->>'status'), max(msg->>'sym'),
		count_if(msg->>'uuid' < '8'), count_if(msg->>'day' >= '2024'), count_if(msg->>'status' >= '400') FROM log"
	refuses 'values compare as text' t "SELECT count(*) FROM log WHERE msg->>'status' < '1000'"
}

@test "a counter that is even at each end is refused, in a log and its archive" {
	{ seq 1000 1999; seq 10000 11500; } | sed 's/.*/{"n":&}/' | sc-log append -q --create t
	mkdir archive
	sc-seal -q t --force --archive archive
	for form in t archive/t; do
		refuses 'values compare as text' $form "SELECT max(msg->>'n') FROM log"
	done
	gives 11500 t --last 1500 "SELECT max(msg->>'n') FROM log"
}

@test "the advised field keeps every digit of a long id" {
	add '{"id":"9007199254740993"}' '{"id":"99"}'
	refuses 'use the field id' t "SELECT max(msg->>'id') FROM log"
	gives 9007199254740993 t 'SELECT max(id) FROM log'
}
