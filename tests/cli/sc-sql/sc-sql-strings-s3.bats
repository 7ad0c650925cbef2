#!/usr/bin/env bats
# The rules for keys, numbers and times in strings hold on an archive in S3, with and without a table.

load ../../lib/common
load ../../interop/s3mock
load sql

check_archive() { # SEAL_OPTION...
	local archive=s3://bucket/prod/t

	s3_mock
	add_trades
	add '{"id":4,"c":[["buy","9.5"]]}'
	sc-seal -q t --force --archive s3://bucket/prod "$@"
	rm -r t
	gives 101.25 $archive 'SELECT max(p) FROM log'
	gives 9 $archive 'SELECT max(hour("at")) FROM log'
	refuses 'in two spellings' $archive 'SELECT v, count(*) FROM log GROUP BY v ORDER BY v'
	gives 101.25 $archive 'WITH x AS (SELECT p FROM log) FROM x ORDER BY 1 DESC LIMIT 1'
	refuses "(msg->>'p')::DOUBLE" $archive "SELECT max(msg->>'p') FROM log"
	gives 101.25 $archive "SELECT max((msg->>'p')::DOUBLE) FROM log"
	refuses 'p::DOUBLE' $archive 'SELECT count(*) FROM log WHERE p = ask'
	gives buy $archive 'SELECT max(c[1][1]) FROM log'
}

# bats test_tags=release
@test "an archive of segments" { check_archive; }
@test "an archive with a table" { check_archive --table --infer; }
