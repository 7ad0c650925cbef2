#!/usr/bin/env bats
# Outages in copies: sc-log append stores the lines of --outages, and replicas, archives and sc-sql get them.
# shellcheck disable=SC2154 # bats and the library set the variables

load ../../lib/common
load ../../lib/guide
load ../../lib/replication

setup() { sc_setup; }
teardown() { sc_teardown; }

outage() { # BEGAN_MINUTE ENDED_MINUTE [NEXT_OFFSET [KIND]]
	printf '{"sc_outage":{"kind":"%s","began":"2024-01-01T09:%02d:00.000000Z","ended":"2024-01-01T09:%02d:00.000000Z"%s}}\n' \
		"${4:-disconnect}" "$1" "$2" "${3:+,\"next_offset\":$3}"
}

pairs() { printf '[%s,{"n":1}]\n' "$@"; }
copy() { sc-log append -q --create "$@"; }

stored() { # LOG TEXT: each outage as OFFSET:ENDED_MINUTE
	[[ $(sc-log info --json "$1" | jq -r '[.outages[] | "\(.next_offset):\(.ended[14:16])"] | join(" ")') == "$2" ]]
}

@test "an outage gets the offset of the next row in each kind of copy" {
	{ pairs 5 && outage 1 2 6 && pairs 6 && outage 3 4 && pairs 9 && outage 5 6 10 gap; } >in
	copy --mirror --sparse m <in
	stored m '6:02 9:04 10:06'
	copy --pairs --batch-rows 1 p <in
	stored p '2:02 3:04 4:06'
	jq -cS . in | sed 's/":/" : /g; s/sc_/sc\\u005f/; s/^/ /; s/$/\r/' | copy --source s --sparse --evolve s
	stored s '2:02 3:04 4:06'
	sed 's/^\[[0-9]*/[null,1704099600/' in | copy --mirror imported
	stored imported '2:02 3:04 4:06'
}

@test "an outage is stored without waiting for a row, and a repeat after a kill adds nothing" {
	{ pairs 5 && outage 1 2 6; } >in
	mkfifo pipe
	exec 8<>pipe
	start copier sh -c 'exec sc-log append -q --create --source s t <pipe'
	cat in >&8
	wait_for stored t 2:02
	kill -KILL "$!"
	cp t/outages.jsonl before
	pairs 6 7 >>in
	copy --source s t <in
	copy --source s t <in
	same before t/outages.jsonl
}

@test "a revision keeps its offset, and like a late outage reaches a reader that has passed it" {
	{ pairs 1 && outage 1 2 2 && pairs 2 3; } >first
	{ outage 1 5 2 && outage 1 3 2 && pairs 4; } >second
	{ outage 1 5 2 && pairs 4; } >want
	sed '1s/}}$/,"continued":true}}/' want >continued
	for mode in --mirror --pairs --source=s; do
		copy "$mode" t <first
		copy "$mode" t <second
		stored t 2:05
		prints continued sc-log read t --from 4 --outages
		rm -r t
	done
	pairs 1 2 3 | copy --mirror late
	copy --mirror late <second
	prints want sc-log read late --from 4 --outages
}

@test "outages with one beginning stay apart if each precedes its own row" {
	{ pairs 1 && outage 1 2 2 start && pairs 2 && outage 1 3 3 start && pairs 3; } >in
	copy --mirror t <in
	prints in sc-log read t --outages
}

@test "a malformed outage is refused, and nothing before it is lost" {
	for edit in 's/}}//' 's/began/b/' 's/ended/e/' 's/disconnect/loss/' 's/:2}/:-2}/' 's/:{.*/:1}/'; do
		{ pairs 1 && outage 1 2 2 && outage 3 4 2 | sed "$edit" && pairs 2; } >in
		run -65 copy --source s t <in
		[[ $output == *'line 3: the outage '*'lines 3 to 4 were read'*--skip-bad* ]]
		stored t 2:02
		run -1 copy --source s --skip-bad bad t <in
		prints bad sed -n 3p in
		[[ $(sc-log read t) == "$(pairs 1 2)" ]]
		rm -r t bad
	done
}

@test "a mirror that refuses the rows does not store their outages" {
	pairs 1 2 | copy --mirror t
	{ pairs 1 && outage 1 2 2 && pairs 2; } >in
	run -79 copy --mirror t <in
	stored t ''
}

@test "no row is stored if the outage before it cannot be" {
	pairs 1 | copy --mirror t
	mkdir t/outages.jsonl
	{ outage 1 2 2 && pairs 2; } >in
	run ! copy --mirror t <in
	[[ $output == *outages.jsonl* && $(sc-log read t) == "$(pairs 1)" ]]
}

@test "a plain append refuses the line, and --bare stores it as a message" {
	outage 1 2 >in
	run -64 --separate-stderr sc-log append --create t <in
	[[ -z $output && $stderr == *'a line of --outages'*--bare* ]]
	run -0 --separate-stderr sc-log append --create --bare t <in
	[[ $output == "[1,$(<in)]" && -z $stderr ]]
	sc-log read t | copy --mirror m
	stored m ''
}

@test "a copy has no recorded share and passes the check, also after its outages were merged" {
	jq -nc 'range(1; 32000) | (1704067200 + 2 * .) as $t |
		{sc_outage: {kind: "gap", began: ($t | todate), ended: ($t + 1 | todate)}}, [., 0]' >in
	head -4 in >few
	for input in few in; do
		copy --source s t <"$input"
		sc-log info --json t | jq -e '(has("recorded") | not) and all(.outages[]; .copied)'
		sc-log check t
	done
	grep -q merged t/outages.jsonl
	cp t/outages.jsonl before
	copy --source s t <in
	same before t/outages.jsonl
}

# bats test_tags=release
@test "replicas get an outage with the next row, even that of a later run" {
	replication_setup
	{ pairs 1 && outage 1 2 2 && pairs 2 3 && outage 3 4 4; } | lead a --create --mirror --batch-rows 1
	pairs 4 | lead a --mirror
	update b
	stored b/t '2:02 4:04'
	same a/t/outages.jsonl b/t/outages.jsonl
}

# bats test_tags=release
@test "a replica that reads rows from the archive gets their outages, or a warning" {
	replication_setup
	mkdir archive
	pairs 1 | lead a --create --mirror
	update lagging
	update denied
	{ outage 1 2 2 && pairs 2 && outage 3 4 3 && pairs 3; } | lead a --mirror
	sc-seal -q --force --archive archive a/t
	lead a --keep-store 0s </dev/null
	for name in lagging new; do
		update $name
		prints <(sc-log read a/t --outages) sc-log read $name/t --outages
	done
	ln -sf outages.jsonl archive/t/outages.jsonl
	run -0 update denied
	[[ $output == *'will lack the outages'* ]]
	agree a denied
}

@test "the archive has an outage before the rows after it, and info lists it" {
	{ pairs 1 && outage 1 2 2 && pairs 2; } | copy --mirror t
	mkdir archive
	sc-seal -q --force --archive "file://$PWD/archive" t
	stored archive/t 2:02
	[[ $(sc-log info archive/t) == *'disconnect at 2024-01-01T09:01:00'* ]]
	segment=$(find archive/t -name "*.zst")
	[[ -f $segment && ! archive/t/outages.jsonl -nt $segment ]]
	start sealer sc-seal --watch --ship 50ms --archive archive t
	for offset in 3 4; do
		{ outage 1 "$offset" 2 && pairs "$offset"; } | copy --mirror t
		wait_for sh -c "sc-catchup archive/t | grep -q '^.$offset,'"
		stored archive/t "2:0$offset"
	done
}

@test "sc-sql warns of outages in its range, and of a log that has no record of them" {
	{ pairs 1 && outage 1 2 2 && pairs 2 3; } | copy --mirror t
	run -0 --separate-stderr sc-sql t 'FROM log'
	[[ $stderr == *'0 gaps and 1 outage in this range'* ]]
	run -0 --separate-stderr sc-sql -v --from 2 t 'FROM log'
	[[ $stderr != *outage* ]]
	sc-log read t | copy --mirror m
	run -0 --separate-stderr sc-sql m 'FROM log_outages'
	[[ $stderr == *'no record of outages'* ]]
}

@test "the guide's bars mark the minutes of an outage as partial" {
	{ outage 1 2 && printf '[null,"2024-01-01T09:0%s:30Z",{"price":1,"amount":1}]\n' 0 1 2; } | copy --mirror data/trades
	guide print 06-replay.md 'Export minute bars' | sh -e 2>warnings
	[[ $(cut -d, -f7 bars.csv | xargs) == 'partial false true false' && ! -s warnings ]]
}
