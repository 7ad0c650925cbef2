#!/usr/bin/env bats
# A long replay looks up an --until that has passed, and then gets blocks. The result is that of a replay with times.
# shellcheck disable=SC2154 # common.bash sets port and url

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# rows FIRST LAST [FIRST LAST]...: row N arrives N seconds after @1700000000.
rows() {
	while [[ $# -gt 0 ]]; do
		seq "$1" "$2" | awk '{ printf "[%d,%d000000,{\"n\":%d}]\n", $1, 1700000000 + $1, $1 % 10 }'
		shift 2
	done
}

at() { echo "@$((1700000000 + $1))"; }

fill() { # LOG FIRST LAST...
	rows "${@:2}" | sc-log append -q --create --mirror "$1"
	sc-seal -q --force "$1"
}

# relay NAME PORT...: connection N goes to the Nth port, and later ones to the last. A port of 0 closes it.
# NAME.requests gets the request lines. Sets url.
relay() {
	start "$1" python3 "$SC_TESTS/cli/sc-sub/route.py" "$1.requests" "${@:2}"
	wait_for test -s "$1.out"
	url=ws://127.0.0.1:$(<"$1.out")
}

# The queries of the requests, without their values.
queries() { sed -E 's/.*\?([^ ]*) .*/\1/; s/=[0-9]+//g' "$1.requests" | xargs; }

replay() { # NAME ARGUMENT...: saves the rows, the status, the events and the cursor
	local status=0

	rm -f cursor
	sc-sub -q --events 4 "${@:2}" >"$1" 4>events || status=$?
	{
		echo "status $status"
		jq -c '[.event, .first, .last]' events
		[[ ! -e cursor ]] || cat cursor
	} >>"$1"
}

# --times keeps the times of the rows, and so prevents the lookup.
agree() { # URL ARGUMENT...
	replay found "$@"
	replay timed "$@" --times
	sed -E 's/^(\[[0-9]+),[0-9]+,/\1,/' timed | cmp - found
	[[ $(wc -l <found) -gt 10 ]]
}

@test "every start gives the rows before --until, which are requested without times" {
	fill t 1 20000
	serve server t
	relay since "$port"
	sc-sub "$url/t" --since "$(at 100)" --until "$(at 15000)" | cmp - <(sc-log read t --from 100 --to 14999)
	[[ $(queries since) == 'sc_since sc_since offset' ]]
	relay from "$port"
	sc-sub "$url/t" --from 100 --until "$(at 15000)" | cmp - <(sc-log read t --from 100 --to 14999)
	[[ $(queries from) == 'offset&sc_times sc_since offset' ]]

	agree "$url/t" --until "$(at 15000)"
	agree "$url/t" --until "$(at 15000)" --last 12000 -c cursor
	agree "$url/t" --until "$(at 15000)" --from earliest --until-end
	agree "$url/t" --until "$(at 15000)" --from 1 --to 9000
	agree "$url/t" --until "$(at 15000)" --from 1 --where '.n == 3' -c cursor
	agree "$url/t?where=%7B%22n%22:3%7D" --until "$(at 15000)" --from 1 -c cursor
	rm cursor
	sc-sub "$url/t" -c cursor --until "$(at 7000)" >parts
	sc-sub "$url/t" -c cursor --until "$(at 14000)" >>parts
	sc-log read t --to 13999 | cmp - parts
}

@test "an offset gap that follows the last row of the range is not reported" {
	fill t 1 6000 6100 9000 10000 12000
	serve server t
	agree "$url/t" --from 1 --until "$(at 9500)" -c cursor
	[[ $(grep -c '"gap"' found) -eq 1 ]]
	agree "$url/t" --from 1 --until "$(at 6050)" --contiguous
	grep -x 'status 0' found
}

@test "rows keep their times if no row has passed --until, if the lookup fails, or if they are few" {
	fill t 1 8000
	serve server t
	relay late "$port"
	sc-sub "$url/t" --from 1 --until "$(at 9000)" | cmp - <(sc-log read t)
	[[ $(queries late) == 'offset&sc_times sc_since offset&sc_times' ]]
	relay failed "$port" 0 "$port"
	sc-sub "$url/t" --from 1 --until "$(at 7000)" --retry 0 | cmp - <(sc-log read t --to 6999)
	[[ $(queries failed) == 'offset&sc_times sc_since offset&sc_times' ]]
	relay few "$port"
	sc-sub "$url/t" --from 6000 --until "$(at 7000)" | cmp - <(sc-log read t --from 6000 --to 6999)
	[[ $(queries few) == 'offset&sc_times' ]]
}

@test "the time that lookups take does not count for --until-idle" {
	fill t 1 8000
	serve server t
	relay slow "$port" "$port+3" "$port"
	sc-sub "$url/t" --since "$(at 100)" --until "$(at 7000)" --until-idle 2s | cmp - <(sc-log read t --from 100 --to 6999)
}

@test "a failover between the two lookups keeps the range, and another log's end is not used" {
	fill t 1 20000
	mkdir copy other
	cp -a t copy/
	rows 3001 20000 | awk -F, -v OFS=, '{ $1 = "[" NR; print }' | sc-log append -q --create --mirror other/t
	serve copy copy/t
	copy=$port
	serve other other/t
	other=$url
	serve server t
	first=$port
	sc-log read t --from 100 --to 14999 >wanted

	relay dies "$first" 0
	sc-sub "$url/t" "ws://127.0.0.1:$copy/t" --since "$(at 100)" --until "$(at 15000)" | cmp - wanted
	relay replaced "$first" "${other##*:}" "$first"
	sc-sub "$url/t" "ws://127.0.0.1:$copy/t" --since "$(at 100)" --until "$(at 15000)" | cmp - wanted
}
