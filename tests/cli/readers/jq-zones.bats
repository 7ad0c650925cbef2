#!/usr/bin/env bats
# jq's strptime applies the zone that it reads, and strftime does not label local time as UTC.
# shellcheck disable=SC2016 # jq has variables

load ../../lib/common

setup() {
	sc_setup
	export TZ=EST5EDT,M3.2.0,M11.1.0
}

teardown() { sc_teardown; }

# map PROGRAM MESSAGE...
map() {
	rm -rf t
	printf '%s\n' "${@:2}" | sc-log append -q --create t
	sc-log read t --payload --filter "$1"
}

@test "strptime applies an offset" {
	echo '"2020-10-15T17:30:00-0400"' >feed
	run -0 --separate-stderr sc-capture --source-cmd 'cat feed' -n 1 --map 'strptime("%Y-%m-%dT%H:%M:%S%z") | mktime'
	[[ $output == 1602797400 ]]
	run -0 map 'strptime("%FT%T%z") | [mktime, todate, strflocaltime("%R %Z"), .[6]]' \
		'"2020-10-15T21:30:00+0000"' '"2020-10-15T21:30:00Z"' '"2020-10-16T03:00:00+05:30"'
	[[ ${#lines[@]} == 3 && $(uniq <<<"$output") == '[1602797400,"2020-10-15T21:30:00Z","17:30 EDT",4]' ]]
}

@test "strptime reads seconds as UTC, and leaves a time without a zone alone" {
	run -0 map '[(strptime("%s") | mktime, strflocaltime("%R")), ("%z 17:30" | strptime("%%z %R") | .[3])]' '"1602797400"'
	[[ $output == '[1602797400,"17:30",17]' ]]
}

@test "strptime accepts the names of UTC, and for others its advice works" {
	run -0 map 'strptime("%F %T %Z") | mktime' '"2020-10-15 21:30:00 '{UTC,GMT,Z}'"' '"2020-10-16 00:30:00 +03"'
	[[ ${#lines[@]} == 4 && $(uniq <<<"$output") == 1602797400 ]]
	run -0 map 'strptime("%F %T %z %Z") | mktime' '"2020-10-15 16:30:00 -0500 EST"'
	[[ $output == 1602797400 ]]
	for zone in EST GMT+3; do
		run -65 map 'strptime("%F %T %Z") | mktime' "\"2020-10-15 16:30:00 $zone\""
		[[ $output == *'sub(" EST"; "-05:00")'*fromdate* ]]
	done
	run -0 map 'sub(" EST"; "-05:00") | [fromdate, (strptime("%F %T%z") | mktime)]' '"2020-10-15 16:30:00 EST"'
	[[ $output == '[1602797400,1602797400]' ]]
}

@test "strftime refuses to give local time a zone, unless that is UTC" {
	for conversion in %Z %z %s; do
		run -65 map ".t | localtime | strftime(\"%R $conversion\")" '{"t":1602797400}'
		[[ $output == *'use strflocaltime'* ]]
	done
	run -0 map '.t | [(localtime | strflocaltime("%R %Z"), strftime("%R")), (gmtime | strftime("%R %Z"))]' '{"t":1602797400}'
	[[ $output == '["17:30 EDT","17:30","21:30 UTC"]' ]]
	TZ=UTC run -0 map '.t | localtime | strftime("%R %Z")' '{"t":1602797400}'
	[[ $output == '"21:30 UTC"' ]]
}

@test "a program that uses local time is refused if TZ names a zone without a file" {
	local program zone

	mkdir none
	export TZDIR=$PWD/none TZ=America/Nowhere
	for program in 'strflocaltime("%R")' 'localtime[3]' '{h: localtime}' '[1, localtime]' '"\(localtime)"'; do
		run -78 map ".t | $program" '{"t":1719792000}'
		[[ $output == *"'America/Nowhere'"*TZ=UTC* ]]
	done
	run -78 sc-capture --source-cmd 'echo 1' --log c --map 'strflocaltime("%R")'
	[[ ! -e c ]]
	for zone in UTC Etc/UTC GMT; do
		TZ=$zone run -0 map '.t | strflocaltime("%R")' '{"t":1719792000}'
		[[ $output == '"00:00"' ]]
	done
	TZ=:/etc/localtime run -0 map '.t | localtime | length' '{"t":1719792000}'
}

@test "a key named localtime needs no zone" {
	TZ=America/Nowhere run -0 map '[.localtime, {localtime}, {a: 1, localtime: "localtime"}.localtime, # localtime
		(.localtime as $localtime | $localtime | todate)]' '{"localtime":0}'
	[[ $output == '[0,{"localtime":0},"localtime","1970-01-01T00:00:00Z"]' ]]
}
