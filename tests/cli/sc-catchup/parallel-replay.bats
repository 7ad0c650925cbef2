#!/usr/bin/env bats
# Frames that are decoded and filtered ahead give what the same rows give from a journal, which is read in one thread.
# shellcheck disable=SC2154 # common.bash sets url

load ../../lib/common

# The same rows in journal/t and, as 19 frames, in sealed/t, with offset gaps and duplicate keys. Row 17000 has a text as its data.
setup() {
	sc_setup
	awk 'BEGIN {
		for (i = 1; i <= 20000; i++) {
			if (i % 4500 == 0) i += 3
			again = i % 11 == 0 ? ",\"e\":1" : i % 13 == 0 ? ",\"\\u0065\":2" : ""
			data = i == 17000 ? "\"text\"" : sprintf("{\"e\":%d,\"pad\":\"%0200d\"%s}", i % 7, i, again)
			printf "[%d,17000%05d000000,{\"n\":%d,\"data\":%s}]\n", i, i / 5, i, data
		}
	}' >rows
	mkdir journal sealed
	sc-log append -q --create --mirror --sparse journal/t <rows
	cp -a journal/t sealed/t
	sc-seal -q --force sealed/t
}
teardown() { sc_teardown; }

outcome() ( # DIRECTORY ARGUMENT...
	cd "$1" || exit
	rm -f cursor
	sc-catchup t "${@:2}" 2>errors || echo "status $?"
	cut -d ' ' -f 3- errors # without the time
	[[ ! -e cursor ]] || cat cursor
)

agree() { # ARGUMENT...
	outcome journal "$@" >want
	outcome sealed "$@" >got
	cmp got want
	(($(wc -l <got) > 5))
}

@test "rows, warnings, statuses and cursors are those of a journal" {
	agree
	agree --times --from 1500 --to 15000
	agree --payload --count 7000
	agree --until 2023-11-14T23:00:00Z
	agree --contiguous --from 4600 --where '.data.e == 1'
	agree --where '.data.e? == 1' --to 12345
	agree --where '.data.e? == 1' --to 12345 -c cursor
	agree --where '.data.e? == 2' --last 9000 --times -c cursor
	agree --where '.data.e? > 0' --from 9000 --unique .n --unique-within 30m
	agree --where '.n < 15000' --latest .data.e
	agree --where '.data.e == 1' -c cursor
	grep -q "on row '17000'" got
}

# bats test_tags=release
@test "libjq gives the same results on several cores" {
	agree --where '.data.e | tostring | test("^[12]{1}$")'
	grep -q "on row '17000'" got
	agree --where 'getpath(["n"]) % 9 == .data.e' --from 9000
	grep -q "on row '17000'" got
	# A program that may not end never runs ahead of the reader.
	agree --where '.n | until(. <= 4000; .)' --count 4000
}

@test "a search that has ended does not wait for nested loops over a large row" {
	# shellcheck disable=SC2016 # variables of jq
	local loops='reduce (.a[] as $x | .a[] as $y | .a[]) as $z (.n; .) == 8990'

	jq -nc 'range(1; 12000) | {d: {n: ., a: [range(if . == 9000 then 9000 else 1 end)]}, pad: ("x" * 500)}' |
		sc-log append -q --create books
	sc-seal -q books --force
	for where in ".d | $loops" "getpath([\"d\"]) | $loops"; do
		run -0 --separate-stderr timeout -s KILL 60 sc-catchup books --count 1 --where "$where"
		[[ $output == '[8990,'* ]]
	done
}

@test "no thread reads ~/.jq" {
	echo 'def sqrt: 0;' >.jq
	HOME=$PWD run -0 --separate-stderr sc-catchup sealed/t --where '(.n | sqrt) == 100'
	[[ $output == '[10000,'* ]]
}

@test "the last of duplicate keys decides, and every row is counted once" {
	sc-catchup -v sealed/t --where '.data.e? == 1' >got 2>errors
	jq -c 'select(.[2].data.e? == 1)[0]' rows | cmp - <(jq '.[0]' got)
	grep -q "tested $(wc -l <rows) rows on the fast path" errors
}

@test "a damaged frame is reported only when it is reached" {
	local segment=(sealed/t/sealed/*.zst) good

	printf damage | dd of="${segment[0]}" bs=1 seek=$(($(wc -c <"${segment[0]}") / 2)) conv=notrunc status=none
	outcome sealed >damaged
	grep -qx 'status 65' damaged
	good=$(sed -n 's/.*last good offset is \([0-9]*\).*/\1/p' damaged)
	((good > 5000))
	grep '^\[' damaged | cmp - <(sc-catchup -q journal/t --to "$good")
	agree --count "$(grep -c '^\[' damaged)"
}

@test "a short read starts no thread" {
	export ASAN_OPTIONS=detect_leaks=0 # the leak check cannot run under strace
	strace -o calls -e trace=clone,clone3 sc-catchup sealed/t --count 1
	run -1 grep CLONE_THREAD calls
	strace -o calls -e trace=clone,clone3 sc-catchup sealed/t >/dev/null
	(($(nproc) == 1)) || grep CLONE_THREAD calls
}

# bats test_tags=release
@test "a merge of more logs than there are buffers has every row in order" {
	local logs=()

	for i in {1..7}; do
		sc-log append -q --create --mirror --sparse "journal/t$i" <rows
		cp -a "journal/t$i" sealed/
		sc-seal -q --force "sealed/t$i"
		logs+=("t$i")
	done
	agree "${logs[@]}" --where '.data.e? == 3'
}

@test "sc-sub prints blocks in order, and stops within them" {
	sc-catchup -q journal/t >want
	serve server sealed/t
	sc-sub -q "$url/t" --from 1 --until-end | cmp - want
	sc-sub -q "$url/t" --from 1 --count 10000 -c cursor >got
	head -n 10000 want | cmp - got
	[[ $(head -n 1 cursor) == 10006 ]]
}
