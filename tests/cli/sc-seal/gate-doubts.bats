#!/usr/bin/env bats
# A copy stays if a store's checksum or a recorded loss casts doubt on the other one.
# shellcheck disable=SC2154 # damage.bash sets the variables

load ../../lib/common
load ../../interop/s3mock
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

# After the compaction, no local file can be compared with the changed object.
change_object() {
	use_s3
	s3_rules '{}'
	three
	sc-seal t --compact
	flip "$(segment "$objects" 1001)"
}

@test "on Amazon S3, a changed object is repaired before its rows are deleted" {
	change_object
	SC_TEST_AMAZON=1 sc-seal t --keep-local 1B
	whole 3000
}

@test "a changed offline object does not allow a trim" {
	change_object
	s3_rules '{"cold":"sealed/0*1001-"}'
	sc-log trim t --before 1001
	run ! sc-log trim t --before 2001
	sc-log read t --archive none --payload | cmp - <(seq 1001 3000)
}

@test "recovered messages stay in the archive until an earlier loss is accepted" {
	add 1 1000
	add 1001 2000
	date -u '+{"time":"%FT%T.%6NZ","reason":"x","message":2001}' >t/refused.jsonl
	sc-seal t
	flip "$(segment t 1)"
	flip "$(segment A/t 1)"
	run -65 sc-seal t --scrub 0
	sc-capture -q --log t t/refused.jsonl
	run -65 sc-seal t --force
	run -65 sc-seal t
	grep -q 2001 A/t/refused/*
	sc-seal t --accept-loss
	add 2002 2003
	equal "$(find A/t -path '*/refused/*')" ''
}
