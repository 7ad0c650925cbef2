# A log at the root of a new volume, whose only entry is lost+found.
# shellcheck disable=SC2154 # the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "create, append --create and restore accept a directory with lost+found, and keep it" {
	mkdir -p archive {created,appended,restored}/t/lost+found
	sc-log create created/t
	rows 1 3 | sc-log append --quiet --create appended/t
	sc-seal appended/t --force --archive archive
	sc-log restore restored/t --archive archive
	cmp <(sc-log read restored/t) <(sc-log read appended/t)
	for node in created appended restored; do
		sc-log verify "$node/t"
		[[ -d $node/t/lost+found ]]
	done
}

@test "another entry beside lost+found is still refused" {
	mkdir -p t/lost+found t/lost+found2
	refused 73 'contains other files' sc-log create t
}

@test "the first and a later replica accept a directory with lost+found" {
	replication_setup
	mkdir -p {a,b}/t/lost+found
	sc-log create --store "$store" a/t
	rows 1 3 | lead a
	update b
	agree a b
}
