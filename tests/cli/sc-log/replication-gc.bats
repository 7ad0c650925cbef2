# SlateDB's garbage collection. It runs when a writer opens the database, and takes a file's age from its modification time.
# It deletes old commits from a store, but no fence and no row.

load ../../lib/common
load ../../lib/replication

setup() { replication_setup; }
teardown() { sc_teardown; }

is_collected() { [[ ! -e $1 ]]; }

@test "garbage collection deletes old commits, but no fence and no row" {
	sc-log create --store "$store" a/t
	sc-log replicate --once --store "$store" b/t
	find bucket -path '*/wal/*' >created
	sc-log append --store "$store" a/t <<<'{"n":1}' >expected
	commit=$(find bucket -path '*/wal/*' -size +0 | grep -vxFf created | sort | tail -n 1)
	[[ -s $commit ]]
	sc-log append --store "$store" a/t <<<'{"n":2}' >>expected
	find bucket -path '*/wal/*' -empty >fences
	[[ -s fences ]]

	find bucket -type f -exec touch -d '1 hour ago' {} +
	serve leader --store "$store" --publish a/t
	wait_for is_collected "$commit"
	stop leader
	xargs ls <fences
	for log in b/t new/t; do # one that lacks the deleted commit, and a new one
		sc-log replicate --once --store "$store" $log
		prints expected sc-log read $log
	done
}
