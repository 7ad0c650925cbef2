# Retention limits that a log records: setting them, and carrying them through copies and changes.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../lib/replication

setup() {
	sc_setup
	mkdir ar
	sc-log create a/t --keep-local 7d --keep-local 1500B --keep-archive forever
	recorded='{"local":{"age_us":604800000000,"bytes":1500},"archive":{}}'
}

teardown() { sc_teardown; }

@test "each set of limits is replaced or removed as a whole, and the format follows" {
	sc-log info a/t | grep -x 'retention    --keep-local 7d --keep-local 1500B --keep-archive forever'
	[[ $(field a .retention) == "$recorded" && $(jq .format a/t/log.json) == 8 ]]
	run -0 sc-log migrate a/t --keep-rows 5 --dry-run
	[[ $output == 'retention would be --keep-rows 5 --keep-archive forever' ]]
	[[ $(field a .retention) == "$recorded" ]]

	sc-log retire a/t
	sc-log migrate a/t --keep-rows 5 --json | jq -e .changed
	sc-log migrate a/t --keep-rows 5 --json | jq -e '.changed == false'
	sc-log migrate a/t --keep-archive 2G
	[[ $(field a .retention) == '{"local":{"rows":5},"archive":{"bytes":2147483648}}' ]]
	run -79 sc-log append a/t <<<1
	sc-log migrate a/t --keep-local default --keep-archive default
	[[ $(field a .retention) == null && $(jq .format a/t/log.json) == 7 ]]

	sc-seal a/t --keep-local 1d
	[[ $(field a .retention) == null ]]
}

@test "an invalid limit is refused, and nothing is created or changed" {
	refused 64 'forever or default' sc-log create b/t --keep-local none
	refused 64 'has no unit' sc-log migrate a/t --keep-archive 7
	refused 64 'above 0' sc-log migrate a/t --keep-rows 0
	refused 64 'excludes' sc-log migrate a/t --keep-local forever --keep-rows 3
	refused 64 'excludes' sc-log migrate a/t --keep-archive 1d --keep-archive default
	[[ ! -e b && $(field a .retention) == "$recorded" ]]
}

@test "limits survive migrations, backups, restores and a rename" {
	schema one.json
	jq '.properties.n.type = "number"' one.json >wide.json
	sc-log migrate a/t --schema one.json
	sc-log migrate a/t --schema wide.json --max-message 20M
	rows 1 3 | sc-log append -q a/t
	sc-seal a/t --force --archive ar
	sc-log backup a/t backup/t
	sc-log restore -q copy/t --archive ar --copy
	sc-log restore -q returned/t --backup backup/t
	sc-log restore -q restored/u --archive ar/t --copy
	mv restored/u restored/t
	sc-log restore -q b/t --archive ar
	sc-log reindex b/t
	for node in a backup copy returned restored b; do
		[[ $(field $node .retention) == "$recorded" ]]
	done

	sc-log migrate b/t --keep-local forever
	sc-seal b/t --archive ar
	run -0 sc-log restore older/t --backup backup/t
	[[ $output == *'those of the archive: local rows are kept forever'* ]]

	sc-log migrate a/t --keep-local default --keep-archive default
	[[ $(jq .format a/t/log.json) == 7 ]]
}

@test "a damaged record stops sc-seal before it deletes a row" {
	rows 1 3 | sc-log append -q a/t
	sc-seal a/t --force
	cp a/t/log.json intact.json
	for damage in 'del(.retention)' '.retention = 1' '.retention.local = null' '.retention.lokal = {}' \
		'.retention.local.age_us = -1' '.retention.local.bytes = "1G"' '.retention.archive.rows = 1'; do
		jq "del(.checksum) | $damage" intact.json >a/t/log.json
		refused 65 'retention limits' sc-seal a/t --keep-local 1B
	done
	cp intact.json a/t/log.json
	same <(rows 1 3) <(sc-log read --payload a/t)
}

@test "all replicas have the limits" {
	replication_setup
	sc-log attach --store "$store" a/t
	update b
	[[ $(field b .retention) == "$recorded" ]]
	refused 78 'add --store' sc-log migrate b/t --keep-local 1d
	sc-log detach b/t
	[[ $(field b .retention) == "$recorded" ]]

	mkdir other
	sc-log create --store "file://$PWD/other" c/t --keep-rows 9
	[[ $(field c .retention) == '{"local":{"rows":9}}' ]]
}

@test "sc-seal applies each log's own limits in place of its options" {
	sc-log create a/forever --keep-local forever
	sc-log create a/short --keep-rows 1 --keep-archive 1B
	sc-log create a/plain
	for n in 1 2 3; do
		for log in forever short plain; do
			rows "$n" "$n" | sc-log append -q "a/$log"
		done
		sc-seal a --force --archive ar --keep-rows 2 --target 4K
	done
	kept() { echo "$(sc-log read --archive none "a/$1" | wc -l) $(sc-catchup -q "ar/$1" | wc -l)"; }
	[[ $(kept forever) == '3 3' && $(kept short) == '1 1' && $(kept plain) == '2 3' ]]
	sc-log migrate a/forever --keep-local default
	sc-seal a --archive ar --keep-local 1B
	[[ $(kept forever) == '0 3' && $(kept short) == '1 1' ]]
}

# bats test_tags=release
@test "a change of the limits goes through the leader to every replica" {
	replication_setup
	sc-log attach --store "$store" a/t
	update b
	node a
	sc-log migrate --store "$store" b/t --keep-local default --keep-archive 30d
	update c
	for node in a b c; do
		[[ $(field $node .retention) == '{"archive":{"age_us":2592000000000}}' ]]
	done
	stop a
	sc-log migrate --store "$store" c/t --keep-archive default
	update a
	[[ $(field a .retention) == null && $(jq .format a/t/log.json) == 7 ]]
}

@test "a default --keep-local, which is meant for restore and replicate, is not recorded" {
	echo '--keep-local 1h' >options
	SC_LOG_OPTIONS='--keep-local 1h' sc-log create b/t --options-file options
	SC_LOG_OPTIONS='--keep-local 1h' sc-log migrate b/t --max-message 32M --options-file options
	[[ $(field b .retention) == null ]]
}

stamp() { jq '.retention_us // 0' "$1/t/log.json"; }

# Gives the archive record of node $1 a stamp that is far ahead of the clock.
seen_ahead() {
	sc-seal "$1/t" --archive ar
	jq 'del(.checksum) | .retention_us = 8000000000000000' "$1/t/archive.json" >edited
	mv edited "$1/t/archive.json"
}

@test "every migration that names limits stamps them, above the archive's stamp" {
	sc-log create b/t
	[[ $(stamp b) == 0 && $(stamp a) == "$(jq .created_us a/t/log.json)" ]]
	before=$(stamp a)
	sc-log migrate a/t --max-message 32M
	sc-log migrate a/t --keep-archive 1d --dry-run
	(($(stamp a) == before))
	sc-log migrate a/t --keep-archive forever
	(($(stamp a) > before))

	seen_ahead a
	sc-log migrate a/t --keep-archive forever
	(($(stamp a) == 8000000000000001))
	sc-log migrate a/t --keep-local default --keep-archive default
	(($(stamp a) == 8000000000000002))
}

# bats test_tags=release
@test "the stamp of unchanged limits reaches every replica" {
	replication_setup
	sc-log attach --store "$store" a/t
	update b
	(($(stamp b) == $(stamp a)))
	seen_ahead b
	node a
	run -0 sc-log migrate --store "$store" b/t --keep-archive forever
	[[ $output != *warning* ]]
	update c
	for node in a b c; do
		(($(stamp $node) == 8000000000000001))
	done
}

@test "limits are confirmed in words, and months and years never end early" {
	run -0 --separate-stderr sc-log migrate a/t --keep-local 14d --keep-local 10G --keep-archive 12mo
	[[ $output == 'retention is --keep-local 14d --keep-local 10G --keep-archive 372d' ]]
	[[ $stderr == *'local rows expire after 14 days'*'size of 10 GiB'*'archived rows expire after 12 months (372 days)' ]]
	run -0 sc-log create b/t --keep-archive 2y --keep-archive 5GB
	[[ $output == *'2 years (732 days)'*'5 GB' && $output != *warning* ]]
	[[ $(field b .retention.archive.age_us) == $((732 * 86400000000)) ]]
	run -0 sc-log migrate -q b/t --keep-archive 1y6mo
	[[ -z $output && $(field b .retention.archive.age_us) == $((552 * 86400000000)) ]]
}
