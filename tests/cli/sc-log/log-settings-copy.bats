# A damaged, edited or missing log.json, and its copy.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() {
	sc_setup
	sc-log create t --keep-local 7d
	rows 1 3 | sc-log append -q t
}

teardown() { sc_teardown; }

limit() { sc-log info --json "$1" | jq .retention.local.age_us; }

@test "programs continue from the copy, and a backup gets two intact files" {
	cp t/log.json intact
	sed -i 's/"age_us":6/"age_us":1/' t/log.json
	run -0 sc-log append t < <(rows 4 5)
	[[ $output == *'warning: '*'log.json is damaged'* ]]
	run -0 --separate-stderr sc-log read --payload t
	[[ $output == "$(rows 1 5)" && $stderr == *'warning: '*'log.json is damaged'* ]]
	[[ $(limit t) == 604800000000 ]]
	sc-log backup t bk/t
	jq -se 'map(del(.backup_next, .checksum)) | .[0] == .[1]' intact bk/t/log.json
	: >bk/t/log.json
	[[ $(limit bk/t) == 604800000000 ]]
}

@test "an edit counts once the checksum is removed, and a mistake in it is an error" {
	sed -i 's/"age_us":6/"age_us":7/' t/log.json
	mv t/log.copy.json copy
	refused 65 'remove the member "checksum"' sc-log info t
	mv copy t/log.copy.json
	jq 'del(.checksum)' t/log.json >edited
	cp edited t/log.json
	[[ $(limit t) == 704800000000 ]]
	jq '.retention.local.age_us = "1y"' edited >t/log.json
	refused 65 'retention limits' sc-log info t
}

@test "a missing log.json names the way to recreate it" {
	rm t/log.json
	refused 66 'sc-seal t --scrub 0' sc-log read t
	refused 73 'sc-seal t --scrub 0' sc-log create t
	rm t/log.json.0.tmp
	refused 66 'may lack the latest change' sc-log read t
	eval "${output##*with: }"
	same <(rows 1 3) <(sc-log read --payload t)
}

@test "the store's URL can be edited" {
	replication_setup
	sc-log attach --store "$store" t
	sed -i 's,"store":"file://,&/moved,' t/log.json
	refused 78 'file:///moved' sc-log append t <<<1
}
