# sc-log retire and revive, as seen by every kind of writer.
# shellcheck disable=SC2154 # stderr, ended and url come from bats and common.bash

load ../../lib/common

setup() {
	sc_setup
	sc-log append --quiet --create t <<<'{"a":1}'
}

teardown() { sc_teardown; }

@test "a retired log refuses changes until it is revived, even after a reindex" {
	cp t/log.json before
	run -0 sc-log retire t
	[ "$output" = 'retired; the next offset is 2' ]
	sc-log retire --json t | jq -e '.retired and .next == 2 and .changed == false'
	sc-log reindex t
	run -79 --separate-stderr sc-log append t <<<'{"a":2}'
	[[ $stderr == *'it is retired'*'sc-log revive t'* ]]
	run -79 sc-log migrate t --max-message 32M
	[ "$(sc-log read t)" = '[1,{"a":1}]' ]

	sc-log revive --json t | jq -e '.retired == null and .changed'
	same before t/log.json
	run -0 sc-log revive t
	[ "$output" = 'not retired; the next offset is 2' ]
	[ "$(sc-log append t <<<'{"a":2}')" = '[2,{"a":2}]' ]
	run -66 sc-log retire missing
}

@test "writers that are already running are refused" {
	serve server --publish t
	hold append
	start append sc-log append t
	hold pub
	start pub sc-pub "$url/t"
	for writer in append pub; do
		say "$writer" '{"a":2}'
		wait_for lines "$writer.out" 1
	done
	sc-log retire t
	for writer in append pub; do
		say "$writer" '{"a":3}'
		await "$writer"
		[ "$ended" -eq 79 ]
		has "$writer.err" 'sc-log revive'
	done
	run -79 sc-pub "$url/t" <<<'{"a":3}'
	[ "$(sc-log read t | wc -l)" -eq 3 ]
}

@test "sc-seal archives all rows of a retired log, and a restore keeps its state" {
	sc-log retire t
	mkdir archive
	sc-seal --archive archive t
	sc-log restore --archive archive second/t
	[ "$(sc-log read second/t)" = '[1,{"a":1}]' ]
	sc-log info --json second/t | jq -e .retired
	run -79 sc-log append second/t <<<'{}'
	sc-log revive second/t
	sc-seal --archive archive second/t
	sc-log restore --archive archive third/t
	sc-log append third/t <<<'{}'
}
