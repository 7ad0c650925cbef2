#!/usr/bin/env bats
# sc-pub gives the same results with blocks, which the server validates, as with frames, which it validates itself.
# A --user-agent turns blocks off, and so does a server's --max-message below 1 MiB.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

schema='{"type":"object","properties":{"n":{"type":"integer"},"pad":{"type":"string"}},"required":["n"]}'

# input SEED LINES FAULTS [pairs]: rows of about 100 bytes, among them FAULTS lines that are invalid or unusual.
input() {
	python3 - "$@" <<'PYTHON'
import random, sys

seed, count, faults = map(int, sys.argv[1:4])
rng = random.Random(seed)
odd = [b'{"n":}', b'{"n":1}{"n":2}', b"{'n': 1}", b'{"n":1,}', b'{"n":NaN}', b'{"n":"\xff"}', b'{"n":"text"}',
       b'{"n":1,"other":2}', b'{"n":1},{"n":2}', b'{"n":\r1}', b'{"n":1}\r', b' {"n":1}', b'', b'7', b'[4,{"n":1}]',
       b'{"n":', b'text', b'{"n":1,"pad":"%s"}' % (b'x' * 2000)]
rows = [b'{"pad":"%s","n":%d}' % (b'x' * rng.randrange(160), n) for n in range(count)]
for i, at in enumerate(sorted(rng.sample(range(count), faults))):
    rows[at] = rng.choice(odd) if i else odd[seed % len(odd)]
if sys.argv[4:]:
    rows = [b'[%d,%s]' % (2 * n + 1, row) for n, row in enumerate(rows)]
sys.stdout.buffer.write(b'\n'.join(rows) + b'\n')
PYTHON
}

# publish LOG OPTION...: appends the output, the messages and the status to LOG.result.
publish() {
	local status=0

	sc-pub --json --verbose "${@:2}" "$url/$1" <rows >>"$1.result" 2>messages || status=$?
	grep 'line' messages | sed "s,/$1,/LOG,g; s/\"time[a-z_]*\":[^,]*,//" >>"$1.result"
	echo "status $status" >>"$1.result"
}

same_logs() {
	sc-log read frames >want
	prints want sc-log read blocks
}

commits() { curl -s "http://127.0.0.1:$port/metrics" | awk -v name="sc_publish_commits_total{stream=\"$1\"}" '$1 == name { print $2 }'; }

# compare SEED... in the logs `blocks` and `frames`.
compare() {
	local seed options form forms=('' --bare '--numbered -P SEED' '-P SEED' --pairs --wrap '--bare -P SEED')

	serve server --publish blocks frames
	for seed; do
		form=${forms[seed % 7]}
		read -ra options <<<"${form/SEED/p$seed} --max-message 1000 --batch $((seed * 7 % 50 + 5)) --window $((seed % 5 + 1))"
		if [[ $form == -P* || $form == --pairs ]]; then
			input "$seed" 120 3 pairs >rows
		else
			input "$seed" 120 3 >rows
		fi
		publish blocks "${options[@]}"
		publish frames "${options[@]}" --user-agent frames
	done
	same frames.result blocks.result
	same_logs
	has blocks.result 'status 65'
}

@test "batches grow beyond 128 KiB, unless either end has no blocks" {
	sc-log create blocks
	sc-log create frames
	printf '{"pad":"%01000d"}\n' {1..14000} >rows # the first 8 MiB may be read before any reply
	serve server --publish blocks frames
	publish blocks --window 1 --batch 10000
	publish frames --window 1 --batch 10000 --user-agent frames
	same frames.result blocks.result
	same_logs
	[[ $(commits blocks) -lt 100 && $(commits frames) -gt 100 ]]
	serve server --publish --max-message 200K blocks
	publish blocks --window 1 --batch 10000
	[[ $(tail -1 blocks.result) == 'status 0' && $(commits blocks) -gt 100 ]]
}

@test "invalid and unusual lines have the same results without a schema" {
	sc-log create blocks
	sc-log create frames
	compare {0..17}
}

# bats test_tags=release
@test "invalid and unusual lines have the same results with a schema" {
	echo "$schema" >schema.json
	sc-log create --schema schema.json blocks
	sc-log create --schema schema.json frames
	compare {18..35}
}

@test "a row too long for a block stays in order, and one too long for the log is found" {
	sc-log create --max-message 2M blocks
	sc-log create --max-message 2M frames
	{
		input 1 50 0
		printf '{"pad":"%01500000d"}\n' 0
		input 2 50 0
	} >rows
	serve server --publish blocks frames
	publish blocks --batch 7
	publish frames --batch 7 --user-agent frames
	sc-log create --max-message 1K small
	serve server --publish small
	same frames.result blocks.result
	same_logs
	input 17 120 1 >rows
	run -65 sc-pub -q -P p --numbered --batch 7 "$url/small" <rows
	line=$(awk 'length > 1024 { print NR }' rows)
	[[ $output == *"line $line:"* && $(sc-log read small | wc -l) -eq $((line - 1)) ]]
}

@test "rows are judged by the schema of the greeting, even after a migration" {
	echo "$schema" >schema.json
	sc-log create --schema schema.json blocks
	serve server --publish blocks
	hold pub
	start pub sc-pub "$url/blocks"
	say pub '{"n":1}'
	wait_for lines pub.out 1
	jq '.properties.other = {type: "integer"}' schema.json >wider.json
	sc-log migrate --schema wider.json blocks
	say pub '{"n":2}' '{"n":3,"other":4}' '{"n":5}'
	await pub
	[[ $ended -eq 65 && $(sc-log read blocks | jq '.[1].n' | xargs) == '1 2' ]]
	has pub.err 'line 3:'
}

stored() { [[ $(sc-log read "$1" | wc -l) -ge $2 ]]; }

@test "a producer stores each row before an invalid one once, across kills and servers without blocks" {
	local log limit at first second agent=()

	{
		input 5 12000 0
		input 0 3000 1
	} >rows
	for log in blocks frames; do
		sc-log create "$log"
		serve first --publish "$log"
		first=$port
		serve second --publish --max-message 200K "$log"
		second=$port
		set -- -q -P p --numbered --batch 3000 --retry-wait 10ms "${agent[@]}" ws://127.0.0.1:{"$first","$second"}/"$log"
		RANDOM=1
		for at in 2000 5000 8000 11000; do
			limit=$((at + RANDOM % 900))
			rm -f pub.in
			hold pub
			start pub sc-pub "$@"
			head -n "$((limit - 1800))" rows >pub.in
			wait_for stored "$log" "$((limit - 1800))"
			stop first STOP
			sed -n "$((limit - 1799)),${limit}p" rows >pub.in
			stop first CONT
			if ((at % 2000)); then
				stop pub KILL
			else
				stop first KILL
				wait_for stored "$log" "$limit"
				stop pub
				ready first sc-serve --listen "127.0.0.1:$first" --publish "$log"
			fi
			close_input pub
		done
		run -65 sc-pub "$@" <rows
		grep '^sc-pub: line' <<<"$output" >"$log.result"
		agent=(--user-agent frames)
	done
	same frames.result blocks.result
	same_logs
	sed '/{"n":}/,$d' rows >want
	sc-log read blocks | sed 's/^\[[0-9]*,//; s/]$//' | same want -
}

@test "a number beyond a producer's range is reported with its line" {
	sc-log create t
	serve server --publish t
	run -65 --separate-stderr sc-pub -P p --retry 0 "$url/t" <<<$'[1,{}]\n[2,{}]\n[9223372036854775808,{}]'
	[[ $stderr == *"line '3'"* || $stderr == *'line 3'* ]]
	[[ $(sc-log read t | wc -l) == 2 ]]
}

# bats test_tags=release
@test "blocks need no faster link, and no more of the server's memory, than frames" {
	local i

	sc-log create t
	printf '{"pad":"%01000d"}\n' {1..1500} >rows
	serve server --publish --max-memory 9M t
	peer link python3 "$SC_TESTS/lib/slow_link.py" "$port" 100000
	for i in {1..12}; do
		cp rows "pub$i.in"
		start "pub$i" sc-pub -q --idle 9s --retry 0 "$url/t"
	done
	for i in {1..12}; do
		await "pub$i"
		[[ $ended == 0 ]]
	done
	[[ $(sc-log read t | wc -l) == 18000 ]]
}
