#!/usr/bin/env bats
# sc-log append --mirror with [offset,time,msg] and [null,time,msg] lines.

load ../../lib/common
setup() { sc_setup; }
teardown() { sc_teardown; }

@test "mirrored times survive reindexing, sealing and restoring" {
	seq 3000 | awk '{ printf "[%d,160000%04d000000,%d]\n", $1, $1 / 2, $1 }' >rows
	sc-log append --quiet --create --journal-size 64K --batch-rows 700 --mirror t <rows
	mkdir archive new
	for step in 'true' 'sc-log reindex' "sc-seal --force --archive file://$PWD/archive"; do
		$step t
		sc-log verify t
		sc-log read t --times | cmp - rows
		[[ $(sc-log read t --since 2020-09-13T12:43:20Z --count 1) == '[2000,2000]' ]]
	done
	sc-log restore new/t --archive "file://$PWD/archive"
	sc-log read new/t --times | cmp - rows
}

@test "a decreasing time is raised with a warning, and a pair gets the current time" {
	run -0 sc-log append --quiet --create --mirror t <<<$'[1, 1600000000000002 , {}]\n[2,1600000000000001,{}]\n[3,7]'
	[[ $output == *'offset 2 is older'* ]]
	sc-log read t --times | jq -es '.[0][1] == .[1][1] and .[2][1] > 1.7e15 and .[2][2] == 7'
}

@test "after an offset, an integer time in another unit is refused unless it is quoted" {
	for time in -1 1600000000 1600000000000 1600000000000000000; do
		run -65 sc-log append --create --mirror t <<<"[1,$time,{}]"
		[[ $output == *'line 1'*microseconds* ]]
	done
	run -65 sc-log append --pairs t <<<'[1,1600000000000000,{}]'
	[[ $output == *'add --mirror' ]]
	sc-log append --mirror t <<<$'[1,"1600000000",1]\n[2,1600000000.5,2]'
	[[ $(sc-log read t --times) == $'[1,1600000000000000,1]\n[2,1600000000500000,2]' ]]
	run -79 sc-log append --mirror t <<<'[1,1600000001.0,3]'
	[[ $output == *'[null,time,msg]; '*'"Copy part of a log"'* ]]
	[[ $(sc-log append --mirror t <<<'[null,1600000001.0,3]') == '[3,3]' ]]
}

@test "a copy reports how many times it raised and by how much, and succeeds" {
	sc-log append -q --create --mirror t <<<'[1,1600000000.0,1]'
	printf '%s\n' '[2,1599999999.0,2]' '[3,1600000001.0,3]' '[4,1599989201.0,4]' >in
	run -0 sc-log append -q --json --mirror --batch-rows 2 t <in
	[[ $(jq -sc 'map([.raised_rows, .raised_max_us])' <<<"$output") == '[[1,1000000],[2,10800000000]]' ]]
	[[ ${lines[1]} == *'2 rows got a later time, by up to 3 hours'* ]]
}

@test "an import accepts every complete time, and none that depends on the clock" {
	printf '[null,%s,0.10]\n' 1600000000 1600000000.0 1600000000000 1600000000000000 1600000000000000999 \
		'"1600000000"' '"2020-09-13T12:26:40.0000000Z"' '"2020-09-13 14:26:40+0200"' '"Sun, 13 Sep 2020 12:26:40 GMT"' >in
	run -0 sc-log append -q --create --mirror t <in
	[[ -z $output ]]
	same <(seq -f '[%g,1600000000000000,0.10]' 9) <(sc-log read t --times)
	for time in '"5m"' '"00:00"' '"now"' '"Sep 13 12:26:40"' '""' '"2999-01-01"' 0 -1 12 null '{}'; do
		run -65 sc-log append --mirror t <<<"[null,$time,1]"
	done
	run -65 sc-log append --mirror t <<<'[null,1]'
	run -65 sc-log append --mirror --source s t <in
	run -65 sc-log append -q --mirror t <<<$'[null,1600000000,1]\n[null,1600000000,2]\n[20,3]'
	[[ $output == *'line 3'*'separate run' && $(sc-log tail -n 1 t) == '[11,2]' ]]
}

@test "an import stops before a row that is over a minute out of order" {
	printf '[null,%s,%s]\n' 1600000100 1 1600000040 2 1600000039 3 1600000200 4 >in
	run -65 sc-log append -q --create --mirror t <in
	[[ $output == *'1 row got a later time'*'line 3'*'sort the input'* ]]
	run -65 sc-log append --mirror t <<<'[null,1600000039,3]'
	[[ $(sc-log read t --payload | xargs) == '1 2' ]]
	sort in | sc-log append -q --create --mirror sorted
	[[ $(sc-log read sorted --payload | xargs) == '3 2 1 4' ]]
}

@test "an import stops if another writer appends a current row meanwhile" {
	interrupted() {
		echo '[null,1600000000,1]'
		sc-log read t --follow --count 1 >/dev/null
		sc-log append -q t <<<2
		echo '[null,1600000001,3]'
	}
	sc-log create t
	run -65 sc-log append -q --mirror t < <(interrupted)
	[[ $output == *'line 2 was read but not stored'* && $(sc-log read t --payload | xargs) == '1 2' ]]
}

@test "lines of TIME MESSAGE are refused with the pipeline that imports them" {
	for prefix in '1600000000.5: ' '1600000000500000000 ' $'2020-09-13T12:26:40.5Z\t' '2020-09-13 12:26:40,500 '; do
		echo "$prefix"'{"a": "b: c"}' >in
		run -65 sc-log append --create LOG <in
		TZ=UTC sh -c "$(cut -d '`' -f 2 <<<"$output")" <in
	done
	same <(seq -f '[%g,1600000000500000,{"a": "b: c"}]' 4) <(sc-log read LOG --times)
}

@test "an import that stops quotes the line, and a second run stores each row once" {
	for bad in '[null,"1704099603",pong]' '[null,"noon",3]' "[null,\"1704099603\",{\"cut\":\"$(printf 'é%.0s' {1..200})]"; do
		rm -rf t bad
		printf '%s\n' '[null,"1704099601",1]' '[null,"1704099602",2]' "$bad" '[null,"1704099604",4]' >in
		run -65 sc-log append -q --create --mirror t <in
		[[ $output == *"'${bad:0:26}"* && $output != *@(new log|tail -n)* ]]
		prints <(seq 2) sc-log read --payload t
		run -1 sc-log append -q --mirror --skip-bad bad t <in
		prints <(printf '%s\n' 1 2 4) sc-log read --payload t
	done
	run -65 sc-log append --create --mirror third <bad
	[[ $output == *"é...'"* ]]
}

@test "an import that stops at a long line or a schema continues in the same log" {
	echo '{"type":"object","properties":{"a":{"type":"integer"}}}' >schema
	printf '[null,"%s",{"a":%s}]\n' 1704099601 1 1704099602 "\"$(printf %03000d 0)\"" >import
	for option in --schema=schema --max-message=2K; do
		run -65 sc-log append -q --create --mirror "$option" "t$option" <import
		[[ $output == *'"a":"000'*--skip-bad* ]]
		run -1 sc-log append -q --mirror --skip-bad bad "t$option" <import
		prints <(echo '[1,{"a":1}]') sc-log read "t$option"
	done
}
