# sc-log append --unnest stores the elements of a line's array together, or none of them.
# shellcheck disable=SC2154 # run sets stderr

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

stored() { sc-log read "${1:-t}" --payload | paste -sd ' '; }

@test "each element keeps its bytes, and only one level is unnested" {
	run -0 sc-log append --unnest t <<<'[7, [0.10, {"id": 18446744073709551615} ,[1,[2]],null,false,"a,]"]]'
	[[ ${lines[0]} == '[1,0.10]' && ${#lines[@]} -eq 6 ]]
	[[ $(stored) == '0.10 {"id": 18446744073709551615} [1,[2]] null false "a,]"' ]]
}

@test "a repeated line is skipped whole, and --batch-rows divides none" {
	printf '%s\n' '[1,[1,2,3]]' '[2,[4,5,6]]' >input
	run -0 --separate-stderr sc-log append -v --json --source s --unnest --batch-rows 2 t <input
	[[ $stderr == *'"rows":6,"commits":2,'* ]]
	echo '[3,[7,8]]' >>input
	sc-log append -q --source s --unnest t <input
	[[ $(stored) == '1 2 3 4 5 6 7 8' && $(sc-log source t s) == 3 ]]
}

@test "an empty array stores nothing and is no gap" {
	printf '%s\n' '[1,[1]]' '[2,[]]' '[3,[ ]]' '[4,[2]]' '[5,[]]' | sc-log append -q --source s --contiguous --unnest t
	[[ $(stored) == '1 2' && $(sc-log source t s) == 4 ]]
	printf '%s\n' '[5,[]]' '[6,[3]]' | sc-log append -q --source s --contiguous --unnest t
	[[ $(stored) == '1 2 3' && $(sc-log source t s) == 6 ]]
}

@test "a message that is no array is refused, and the advised filter works" {
	printf '%s\n' '[1]' '{"data":[2,3]}' | sc-log append -q --create feed
	run -65 sc-log append -q --source s --unnest t < <(sc-log read feed)
	[[ $output == *'line 2: --unnest needs an array'*'--filter .data'* && $(stored) == 1 ]]
	sc-log read feed --from 2 --filter .data | sc-log append -q --source s --unnest t
	[[ $(stored) == '1 2 3' ]]
	run -65 sc-log append --unnest t < <(sc-log read feed --times)
	[[ $output == *"omit the reader's --times"* ]]
}

@test "a refused element keeps its whole line out, and --skip-bad sets the line aside" {
	local bad schema='{"type":"object","properties":{"n":{"type":"integer"}},"required":["n"]}'
	local record='{"time":1,"reason":"x","message":"y"}'

	for bad in '{"n":"x"}' "$record" null; do
		rm -rf typed aside
		sc-log create typed --schema <(echo "$schema")
		printf '%s\n' '[1,[{"n":1}]]' "[2,[{\"n\":2},$bad,{\"n\":3}]]" '[3,[{"n":4}]]' >input
		run -65 sc-log append -q --source s --unnest typed <input
		[[ $(stored typed) == '{"n":1}' && $(sc-log source typed s) == 1 ]]
		run -1 sc-log append -q --source s --sparse --unnest --skip-bad aside typed <input
		[[ $(stored typed) == '{"n":1} {"n":4}' ]]
		same aside <(sed -n 2p input)
	done
}

@test "an array may have a million elements, and no more" {
	zeros() { echo "[1,[$(yes 0 | head -n "$1" | paste -sd,)]]"; }

	zeros 1000001 >input
	run -65 sc-log append -q --unnest t <input
	[[ $output == *'more than 1000000 elements'* && -z $(stored) ]]
	zeros 1000000 | sc-log append -q --unnest t
	[[ $(sc-log tail -n 1 t) == '[1000000,0]' ]]
}

@test "the limit on a line applies to the whole array, however it arrives" {
	sc-log create small --max-message 1KiB
	echo "[1,[$(seq -s, 3000)]]" >input
	run -65 sc-log append -q --unnest small <input
	[[ $output == *'sc-log migrate --max-message'* && -z $(stored small) ]]
	sc-log migrate -q small --max-message 16KiB
	sc-log append -q --unnest small <input
	[[ $(sc-log tail -n 1 small) == '[3000,3000]' ]]
}

@test "--evolve fits the schema to every element before it stores one" {
	printf '%s\n' '[1,[{"a":null},{"a":"x"},{"a":5,"b":1}]]' '[2,[{"b":1.5},{"c":true}]]' |
		sc-log append -q --evolve --source s --unnest t
	[[ $(sc-log read t --payload | jq -c '[.a, .b, .c]' | paste -sd ' ') == \
		'[null,null,null] ["x",null,null] [5,1,null] [null,1.5,null] [null,null,true]' ]]
}

@test "an outage stays before the first row of the next line" {
	local message

	for message in '[1,2,3]' '[]' '[4,5]'; do
		sc-capture -q --log feed --source-cmd "echo '$message'" --exit-on-close 1000
	done
	sc-log read feed --outages >input
	for _ in 1 2; do sc-log append -q --source s --unnest t <input; done
	[[ $(sc-log read t --outages | jq -r 'if type == "array" then .[1] else "outage" end' | xargs) == '1 2 3 outage outage 4 5' ]]
}

@test "--mirror and --bare are refused" {
	run -64 sc-log append --unnest --mirror t </dev/null
	[[ $output == *'--unnest and --mirror exclude each other'* ]]
	run -64 sc-log append --unnest --bare t </dev/null
	[[ $output == *'--unnest and --bare exclude each other'* ]]
}
