# Each option that the readers share selects the same rows in every reader, from every kind of storage.
# A shortcut for unchanged rows ignores an option that it does not know, so each must be in the table.
# shellcheck disable=SC2154 # common.bash sets url
# bats file_tags=long

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

table=(
	'--from 1500' '--to 2500' '--since @1704068700' '--until @1704069700' '--last 1200' '--count 1300' '--where .n%7==0'
	'--unique .k' '--unique .k --unique-within 70s' '--latest .k' '--filter .n' '--payload' '--raw' '--times' '--outages'
	'--contiguous' '--speed 100000x'
)

# same_rows LOG OPTION...
same_rows() {
	local start=(--from 1)

	[[ $2 != --from && $2 != --since && $2 != --last ]] || start=()
	sc-catchup -q "$@" >want
	[[ $2 == --contiguous || $2 == --speed ]] || run -1 cmp -s want all
	[[ $2 == --speed ]] || prints want sc-log read -q "$@"
	prints want sc-sub -q "$url/$1" --until-end "${start[@]}" "${@:2}"
	case $2 in
	--latest | --payload | --raw | --times | --outages) ;; # a copy has no such choice
	*)
		rm -rf copy
		sc-log copy -q "$1" copy "${@:2}"
		prints <(cut -d, -f2- want) eval 'sc-log read -q copy | cut -d, -f2-'
		;;
	esac
}

@test "the readers agree on each shared option" {
	mkdir nas
	seq 3000 | awk '{ printf "[null,%d,{\"n\":%d,\"k\":%d}]\n", 1704067200 + $1, $1, $1 % 50 }
		$1 == 2000 { print "{\"sc_outage\":{\"kind\":\"disconnect\",\"began\":\"2024-01-01T00:33:20.100000Z\",\"ended\":\"2024-01-01T00:33:20.900000Z\"}}" }' >input
	for log in journals segments archived; do
		sc-log append -q --create --mirror "$log" <input
	done
	sc-seal -q --force segments
	sc-seal -q --force archived --archive nas
	sc-log trim archived --before 3000
	serve server journals segments archived
	sc-log read -q journals >all
	for log in journals segments archived; do
		for options in "${table[@]}"; do
			echo "$log $options"
			# shellcheck disable=SC2086 # an option and its value
			same_rows "$log" $options
		done
	done
}

@test "the table has every shared option" {
	sed -n 's/^\.\\" BEGIN SHARED sc-catchup: \(from .*\)/\1/p' "$SC_ROOT/man/sc-read.7" | tr ' ' '\n' >shared
	sed '/^#define SC_ARCHIVE_OPTION/,$d' "$SC_ROOT/lib/history/selection.h" | grep -oP '\.name = "\K[a-z-]+' >>shared
	(($(wc -l <shared) > 30))
	while read -r option; do
		[[ " ${table[*]} " == *" --$option "* ]] || { echo "add --$option to the table" && false; }
	done <shared
}
