#!/usr/bin/env bats
# jq programs compute with quoted numbers and sort them by value, and still join, repeat and split text.
# shellcheck disable=SC2016 # jq has variables

load ../../lib/common

setup() {
	sc_setup
	sc-log append -q --create t <<-'END'
		{"p":"99.5","q":"2","n":3,"bid":"0.7901","ask":"0.7905","w":"N/A","sep":"/","hex":"e5","long":"9007199254740993","d":"2027-01-05","bids":[["9.5","0.1"],["10.5","0.2"]]}
	END
}

teardown() { sc_teardown; }

# gives: reads lines "PROGRAM => RESULTS". Each is run on the fast path. libjq is slow to start, so it runs them
# all as one program, and again with the guards that a long number brings in.
gives() {
	local line all='' wanted='' prefix

	while IFS= read -r line; do
		run -0 sc-log read t --payload --filter "[${line% => *}]"
		[[ $output == "[${line#* => }]" ]] || { echo "$line" && false; }
		all+=${all:+, }"[${line% => *}]" wanted+=${wanted:+$'\n'}"[${line#* => }]"
	done
	for prefix in '' '9007199254740993 as $long | '; do
		run -0 sc-log read t --payload --filter "def f: $prefix$all; f"
		[[ $output == "$wanted" ]]
	done
}

# fails PROGRAM MESSAGE: on both paths.
fails() {
	local program

	for program in "$1" "def f: $1; f"; do
		run -65 sc-log read t --where "$program"
		[[ $output == *"on row '1'"*"$2"* ]]
	done
}

@test "arithmetic takes a quoted number by value" {
	RATE=0.1 gives <<-'END'
		.p * 2, 2 * .p, .p / .q, .p - .q, .p % .q, .p + 1, .n + .p => 199,199,49.75,97.5,1,100.5,102.5
		.p * .q > 100, (.p * .q > 100)?, .n * $ENV.RATE => true,true,0.3
		."p" * 2, (.fee // "0") * 2, .["q"] * .n, .p * "2", .p / "2" => 199,0,6,199,49.75
		.p | floor, ceil, round, fabs => 99,100,100,99.5
		-.p, (.p | trunc), ("-4" | abs), ("100" | sqrt, log10), ("1" | log), pow(.q; "3") => -99.5,99,4,10,2,0,8
		{p} | (.p *= 2), (.p -= 1), (.p /= 2), (.p %= 2), (.p += 1) | .p => 199,98.5,49.75,1,100.5
	END
}

@test "the result is that of decimal arithmetic, unless both operands are plain numbers" {
	gives <<-'END'
		.ask - .bid, .ask - .bid >= 0.0004, .bid * 3, .bids[0][1] + 0.2, 0.3 / .bids[0][1] => 0.0004,true,2.3703,0.3,3
		(.ask | tonumber) - (.bid | tonumber) => 0.00039999999999995595
	END
}

@test "a word, null, zero and a number that a double would round are errors" {
	fails '.w * 2' "\"N/A\" cannot be multiplied; only a constant is repeated, as in '\"-\" * 3'"
	fails '.w / .sep' "to split, write '.sep as \$sep | .s | split(\$sep)'"
	fails '.p * .absent + 1 < 5' 'cannot be multiplied'
	fails '.p / (.q - 2 | tostring)' 'divisor is zero'
	fails '(.long - 1)?' 'computes with 9007199254740993'
	fails '.long | floor?' 'computes with 9007199254740993'
	gives <<-'END'
		(.w * 2)?, (.absent * 2)?, (.w | floor)?, (.w * .q)? > 100, "-" * 3 => "---"
		.sep as $sep | .w | split($sep) => ["N","A"]
	END
}

@test "+ and add of two quoted numbers are refused, even with ?, and the advice works" {
	local program

	for program in '.p + .q > 1' '(.p + .q > 1)?' 'try ([.bids[][1]] | add) catch 1' '{p, q} | add' \
		'(.absent // "0") + .q' '.d | split("-") | add'; do
		fails "$program" "'(.a | tonumber) + .b', or for an array '[0, .[]] | add'; to join, write '\"\\(.a)\\(.b)\"' or 'join(\"\")'"
	done
	gives <<-'END'
		(.p | tonumber) + .q => 101.5
		[.bids[][1]] | ([0, .[]] | add), join("") => 0.3,"0.10.2"
		"\(.p)\(.q)" => "99.52"
	END
}

@test "text is still joined, repeated and split" {
	gives <<-'END'
		.q + "." + .q, .q + "000", "1" + .q + .q, (.q | tostring) + (.n | tostring), .w + .q => "2.2","2000","122","23","N/A2"
		"20\(.q)\(.q)", "\(.q)\(.hex)\(.q)", .q + .hex + .q, .q + "\u0030" => "2022","2e52","2e52","20"
		.q | "0" * (5 - length) + ., 2 * "0" + . => "00002","002"
		.w / "/", .p / ".", ({q} | .q += "0" | .q) => ["N","A"],["99","5"],"20"
		(0 | strftime("%Y") + strftime("%m")), ([.q, .q] | join("")) + .q => "197001","222"
		(.d | gsub("-"; "")), ([.w, .q, .q] | add), ([[.q], [.q]] | add) => "20270105","N/A22",["2","2"]
	END
	fails '.n + "000"' 'cannot be added'
	fails '.q + "." + .n' 'cannot be added'
}

@test "text stays text when the fast path has called libjq" {
	local program

	# The fast path calls libjq only after some hundred rows.
	yes '{"q":"2"}' | head -n 1200 | sc-log append -q --create many
	for program in '([.q, .q] | join("")) + 1' '[.q + "0", 1] | add' '[([.q, .q] | join("")), 1] | add'; do
		run -0 sc-log read many --payload --filter "[($program)?]"
		[[ $(uniq <<<"$output") == '[]' ]]
	done
}

@test "min, max and sort order quoted numbers by value, and keep their spelling" {
	gives <<-'END'
		[.bids[][0]] | max, min => "10.5","9.5"
		.bids | (reverse | sort_by(.[0]), sort | .[0][0]), max_by(.[0])[0], min_by({a: .[0]})[0] => "9.5","9.5","10.5","9.5"
		["1a", "10", null, 9.5, "09.0"] | sort, sort_by("x" + tostring) => [null,"09.0",9.5,"10","1a"],["09.0","10","1a",9.5,null]
		["10000000000000001", .long, "10000000000000000", "9007199254740992"] | sort | map(.[-2:]) => ["92","93","00","01"]
		["3.10", "3.1"] | unique, (group_by(.) | length) => ["3.1","3.10"],2
	END
}

@test "bsearch finds a quoted number after sort and after unique" {
	gives <<-'END'
		["10.5", "9.5", "100"] | sort | bsearch("9.5", "10.5", "100", "9", "20", "1000") => 0,1,2,-1,-3,-4
		["10.5", "9.5", "100"] | unique | bsearch("10.5", "100", "9.5", "20") => 0,1,2,-3
		["3.1", "3.10"] | bsearch("3.1", "3.10") => 0,1
		[.long, "10000000000000001", "9"] | sort | bsearch("10000000000000001", "10000000000000000") => 2,-3
		([1, 3] | bsearch(3, 2)), (["a", "c"] | bsearch("b")), ([] | bsearch("1")) => 1,-2,-2,-1
	END
}

@test "a capture stores what it computes from quoted numbers" {
	printf '%s\n' '{"p":"0.1","q":"3"}' '{"p":"N/A","q":"1"}' '{"p":"0.7","q":"3"}' >feed
	sc-capture --source-cmd 'cat feed' --count 3 --log c --map 'select(.p > 0) | {value: (.p * .q)}'
	[[ $(sc-log read c --payload | paste -s) == $'{"value":0.3}\t{"value":2.1}' ]]
	sc-log check c
}

@test "the steps of sc-upgrade(7) give the results of text" {
	gives <<-'END'
		["9", "1e5", "10", "1a"] | sort, sort_by("x" + .), max_by("x" + .) => ["9","10","1e5","1a"],["10","1a","1e5","9"],"9"
		"x" + .p < "x" + .long, "x" + .bids[0][0] < "x" + .bids[1][0] => false,false
		"\(.d[:4])\(.d[5:7])", (.d | split("-") | join("")) => "202701","20270105"
		.sep as $sep | .w | split($sep) => ["N","A"]
		[range(.n) as $i | .q] | join("") => "222"
		.bid / "1", (.bid | split("1")) => 0.7901,["0.790",""]
	END
}
