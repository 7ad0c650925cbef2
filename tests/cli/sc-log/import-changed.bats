# An import whose input has changed a little since the last run. Each case is followed by the healthy job that its remedy could break.
# shellcheck disable=SC2154 # bats sets output
# bats file_tags=quick

load ../../lib/common
load import

day() { for n in "${@:2}"; do echo "{\"t\":\"2024-03-0$1\",\"v\":$n}"; done; } # DAY VALUE...
has_rows() { [[ $(sc-log info --json "$1" | jq .rows) == "$2" ]]; }

@test "a cut or revised last row is stored in both versions" {
	for last in 300 30; do
		rows 1 "$last" | sed "\$s/:$last,/:3,/" | import "t$last"
		for _ in 1 2; do
			rows 1 500 | head -c -1 | import "t$last"
			has_rows "t$last" 501
		done
	done
}

@test "but a repeated ticker is not skipped, and a mirror's rows must be equal" {
	words a@1 b@100 | import t
	run -65 import t < <(words a@1 c@200)
	rows 1 300 | sed '$s/:300,/:3,/' | timed | sc-log append -q --create --mirror m
	run -65 sc-log append -q --mirror m < <(rows 1 500 | timed)
}

@test "an export may begin at the last stored row, even if the rows before it are only archived" {
	rows 1 3 | import t
	rows 3 5 | import t
	mkdir archive
	sc-seal -q t --force --archive archive --keep-local 1d
	rows 5 6 | import t
	holds t <(rows 1 6)
}

@test "but an equal row is new after one row, or after rows that share a time or are unreadable" {
	mkdir archive
	n=0
	for first in '' 'x@1 y@1' 'x@1 undated' 'x@2 raised@1'; do
		n=$((n + 1))
		# shellcheck disable=SC2086 # several words
		words $first a@5 | import "t$n"
		sc-seal -q "t$n" --force --archive archive --keep-local 1d
		words a@5 | import "t$n"
		[[ $(stored "t$n") == *'a@5 a@5' ]]
	done
	words x@1 y@2 | import damaged
	sc-seal -q damaged --force
	rows 100 110 | import damaged
	rm damaged/sealed/*
	rows 110 110 | import damaged
	[[ $(sc-log read damaged --from 13 | wc -l) == 2 ]]
}

@test "a changed last day is refused, without the advice of --in-order" {
	{ day 1 1 && day 2 1 3 4; } | import t
	for values in '1 2 3 4' '1 4 3'; do
		# shellcheck disable=SC2086 # several words
		run -65 import t < <(day 1 1 && day 2 $values)
		[[ $output == *'import all files into a new log' ]]
	done
	has_rows t 4
}

@test "one date without ids is stored once, or refused after earlier files" {
	day 1 7 | import later
	# shellcheck disable=SC2046 # several words
	day 2 1 $(seq 49) >input
	import t <input
	import t <input
	has_rows t 50
	import later <input
	run -65 import later <input
}

@test "but files that meet in sixty equal lines are both stored" {
	yes "$(day 2 5)" | head -n 60 >same || :
	{ day 1 1 && cat same; } | import t
	{ cat same && day 3 1; } | import t
	has_rows t 122
}

@test "a column may change its type" {
	{ day 1 10 && day 2 11; } | import t
	{ day 1 10.0 && day 2 11.0 && day 3 11.5; } | import t
	{ day 1 '"10"' && day 2 '"11"' && day 3 '"11.50"' && day 4 '"N/A"'; } | import t
	has_rows t 4
}

@test "but other numbers are other rows" {
	for values in '1 100' '9007199254740992 9007199254740993'; do
		rm -rf t
		{ day 1 "${values% *}" && day 2 1; } | import t
		run -65 import t < <(day 1 "${values#* }" && day 2 1)
	done
}

@test "and so is a single row that is only alike" {
	{ day 1 '"2.9"' && day 2 '"3.1"'; } | import t
	day 2 '"3.10"' | import t
	has_rows t 3
}

@test "an unsorted poll is stored" {
	{ rows 50 50 && rows 1 49; } | import t
	{ rows 50 50 && rows 1 49; } | timed | sc-log append -q --create --mirror m
	has_rows t 50
	has_rows m 50
}

@test "but a reversed file is not, even with equal times" {
	run -65 import t < <(rows 50 -1 1)
	run -65 import t < <(rows 50 -1 1 | sed p)
}

local_times() { seq "$@" | sed 's/^/@/' | date -f - '+{"t":"%F %T local"}'; }
has_times() { prints <(seq -f %.0f000000 "${@:2}") eval "sc-log read --times $1 | cut -d, -f2"; } # LOG FIRST STEP LAST

@test "local times pass the change of the clocks in autumn" {
	export TZ=America/New_York
	local_times 1730606400 20 1730624380 >input
	import t <input
	import t <input
	has_times t 1730606400 20 1730624380
	sed 's/.*:\("[^"]*"\)}/[null,\1,&]/' input | sc-log append -q --create --mirror m
	has_times m 1730606400 20 1730624380
}

@test "but not if they are sparse, begin in that hour or pass it only once" {
	export TZ=America/New_York
	run -65 import sparse < <(local_times 1730606400 1500 1730624380)
	local_times 1730606400 20 1730609980 | import begins
	run -65 import begins < <(local_times 1730610000 20 1730624380)
	run -65 import once < <(local_times 1730606400 20 1730610600 && local_times 1730617200 20 1730624380)
}

@test "an offset settles the repeated hour, and --skip-bad sets no later day aside" {
	export TZ=America/New_York
	printf '{"t":"2024-11-03 %s"}\n' '00:10:00 local' 01:30:00-04:00 '09:00:00 local' | import offset
	has_rows offset 3
	run -1 import --skip-bad bad gap < <(local_times 1730606400 60 1730611200 && local_times 1730611560 60 1730703600)
	(($(wc -l <bad) <= 120))
}

# bats test_tags=release
@test "a year of local times, a minute apart" {
	for zone in America/New_York Europe/Berlin Australia/Lord_Howe; do
		export TZ=$zone
		rm -rf t
		local_times 1704067200 60 1735689540 >input
		import t <input
		import t <input
		has_times t 1704067200 60 1735689540
	done
}

@test "a program that gives stored rows no time is refused, and the earlier one works" {
	rows 1 2 | import t
	run -65 import_by 'select(.n > 2).t' t < <(rows 1 3)
	[[ $output == *'keep the earlier --time-from'* ]]
	rows 1 3 | import t
	holds t <(rows 1 3)
}

@test "but heartbeats where two files meet are stored" {
	words a@1 hello hb | import t
	words hello hb b@2 | import t
	has_rows t 6
}

# grows FILE COMMAND...: COMMAND imports ever more of FILE, from `part`, into the log t. The first half is then only archived.
grows() {
	local size half=$(($(wc -c <"$1") / 8192 * 4096))

	mkdir archive
	for ((size = 4096; size < $(wc -c <"$1"); size += 4096)); do
		head -c "$size" "$1" >part
		"${@:2}" || [[ $(tail -c 1 part) ]]
		((size != half)) || sc-seal -q t --force --archive archive --keep-local 1d
	done
	cp "$1" part
	"${@:2}"
}

# bats test_tags=long
@test "an access log that grows in pieces ends with every whole line once" {
	seq 1704099600 1704100500 | awk '{ for (i = 0; i < $1 % 3; i++) printf "10.0.0.1 - - [%s] \"GET /%d/%d/ééééééééééééééééééééé\" 200\n",
		strftime("%d/%b/%Y:%T +0000", $1), $1, i }' >access.log
	from_text() { import_by '."$text" | values | capture("\\[(?<t>[^]]+)]").t' --wrap t <part; }
	grows access.log from_text
	sc-log read t --raw >all
	prints access.log grep -a '" 200$' all
	LC_ALL=C grep -aq $'\xc3$' all # a cut inside a character
}

# bats test_tags=long
@test "so does a CSV file" {
	{ echo t,name,price && seq 1704099600 1704101100 | awk '{ printf "%s,é%d,%s\n", strftime("%F %T", $1), $1, $1 < 1704100000 ? 10 : 10.25 }'; } >prices.csv
	from_csv() { cp part part.csv && sc-sql part.csv 'FROM log' | import t; }
	grows prices.csv from_csv
	prints <(tail -n +2 prices.csv | cut -d, -f2) sc-log read t --raw --filter \
		'select(.price != null and (.price | tonumber) == (if .name < "é1704100000" then 10 else 10.25 end)).name'
}
