#!/usr/bin/env bats
# A name in a subquery may be a key of the log, or a column of the query around it.
# shellcheck disable=SC2154 # bats sets stderr

load ../../lib/common
load sql

add_feed_with_reply() {
	add '{"p":1}' '{"p":2}' '{"p":3}' '{"result":null,"id":1}'
	printf '%s\n' id,name 1,a 2,b >m.csv
}

# The log t has the id 1 without a schema, and 2 with one.
add_late_schema() {
	add '{"id":1}'
	sc-log schema rows | sc-log migrate -q t --schema -
	add '{"id":2}'
	printf '%s\n' id,k 1,1 2,2 >m.csv
	printf '%s\n' k,name 1,a 2,b >other.csv
}

@test "a name in a subquery's WHERE that is both a key and an outer column is refused" {
	local query='SELECT id, (SELECT count(*) FROM log WHERE sc_offset > NAME) FROM m ORDER BY id'

	add_feed_with_reply
	refuses "'id' is a key of 'log', but no column" t m=m.csv "${query/NAME/id}"
	[[ $stderr == *"add --infer"*"add that table's name" ]]
	gives '1,3 2,2' t m=m.csv "${query/NAME/m.id}"
	gives '1,1 2,1' t m=m.csv --infer "${query/NAME/id}"
}

@test "a key in a subquery needs no --infer if it has one sensible meaning" {
	add_feed_with_reply
	gives a t m=m.csv 'SELECT name FROM m WHERE id IN (SELECT id FROM log)'
	gives a t m=m.csv 'SELECT name FROM m WHERE EXISTS (FROM log WHERE id = m.id)'
	gives a,1 t m=m.csv 'SELECT name, n FROM m JOIN (SELECT id, count(*) n FROM log GROUP BY id) USING (id)'
	gives '2 2' t m=m.csv 'SELECT (SELECT count(*) FROM log WHERE p > 1) FROM m'
	gives '1 1' t m=m.csv 'SELECT (SELECT count(*) FROM log WHERE id + 1 > 1) FROM (SELECT name AS id FROM m)'
}

@test "a key in a subquery's WHERE may have the name of its table or of a function" {
	add '{"log":"started","localtime":1}' '{"log":"stopped"}'
	gives 1 t "WITH x AS (FROM log WHERE log = 'started') SELECT count(*) FROM x"
	gives 1 t 'WITH x AS (FROM log WHERE localtime IS NULL) SELECT count(*) FROM x'
}

@test "IN (SELECT id FROM log) tests a key that no recent row has" {
	add_feed_with_reply
	seq 1500 | sed 's/.*/{"p":&}/' | sc-log append -q t
	gives a t m=m.csv 'SELECT name FROM m WHERE id IN (SELECT id FROM log)'
	gives b t m=m.csv 'SELECT name FROM m WHERE id NOT IN (SELECT DISTINCT id FROM log WHERE id > 0)'
}

@test "id = m.id tests a key that no recent row has" {
	add_feed_with_reply
	seq 3000 | sed 's/.*/{"p":&}/' | sc-log append -q t
	gives a t m=m.csv 'SELECT name FROM m WHERE EXISTS (FROM log WHERE id = m.id)'
	gives b t m=m.csv 'SELECT name FROM m x WHERE NOT EXISTS (FROM log WHERE x.id = id)'
	refuses "write msg->>'id'" t m=m.csv "SELECT name FROM m WHERE EXISTS (FROM log WHERE id = m.id AND msg->>'p' IS NULL)"
	gives a t m=m.csv "SELECT name FROM m WHERE EXISTS (FROM log WHERE msg->>'id' = m.id AND msg->>'p' IS NULL)"
}

@test "a key that another table also has is selected in a subquery's list, and compared through msg" {
	add_feed_with_reply
	gives 'a,1 b,1' t m=m.csv 'SELECT name, (SELECT max(id) FROM log) FROM m ORDER BY 1'
	gives a t m=m.csv "SELECT name FROM m WHERE EXISTS (FROM log WHERE msg->>'id' = id)"
}

@test "an outer column in a subquery over WITH is refused if some rows lack the schema" {
	add_late_schema
	while read -r query; do
		refuses 'add --infer to give them columns' t o=other.csv "$query"
		gives 2 t o=other.csv --infer "$query"
	done <<'END'
WITH w AS (SELECT k FROM o) SELECT count(*) FROM log WHERE EXISTS (FROM w WHERE k = id)
SELECT count(*) FROM log WHERE EXISTS (WITH w(k) AS (VALUES (1), (2)) FROM w WHERE k = id)
WITH v AS (FROM o) SELECT count(*) FROM (WITH w AS (FROM v) SELECT 1 FROM log WHERE EXISTS (FROM w WHERE k = id))
WITH o AS (SELECT 1 AS id FROM log WHERE EXISTS (FROM o WHERE k = id)) SELECT count(*) FROM o
CREATE TABLE x AS WITH w AS (FROM o) SELECT 1 FROM log WHERE EXISTS (FROM w WHERE k = id); SELECT count(*) FROM x
END
}

# bats test_tags=release
@test "an outer column in a subquery is refused if some rows lack the schema" {
	add_late_schema
	while read -r condition; do
		refuses 'add --infer to give them columns' t o=other.csv "SELECT count(*) FROM log WHERE $condition"
		gives 2 t o=other.csv --infer "SELECT count(*) FROM log WHERE $condition"
	done <<'END'
EXISTS (FROM range(3) a WHERE EXISTS (FROM range(3) b WHERE b.range = id))
EXISTS (FROM o WHERE o.k = id)
EXISTS (SELECT 1 FROM range(0) r(id) UNION SELECT 1 FROM o WHERE o.k = id)
END
	refuses 'rows without a schema' t 'WITH r AS (FROM range(3)) FROM log WHERE EXISTS (FROM r WHERE EXISTS (FROM r b WHERE b.range = id))'
}

@test "another table's column in a subquery may have the name of a column that came later" {
	add_late_schema
	while read -r query; do
		gives 2 t m=m.csv "$query"
	done <<'END'
WITH x AS (FROM (SELECT id FROM m)) SELECT count(*) FROM log JOIN x ON x.id = sc_offset
SELECT count(*) FROM log WHERE sc_offset IN (SELECT id FROM m)
SELECT count(*) FROM log WHERE sc_offset IN (SELECT range FROM range(1) UNION SELECT id FROM m)
SELECT count(*) FROM log WHERE sc_offset IN (SELECT unnest(list_transform([0, 1], lambda id: id + 1)))
WITH x AS (FROM m) SELECT count(*) FROM log WHERE sc_offset IN (SELECT id FROM x)
CREATE TABLE x AS FROM m; SELECT count(*) FROM log WHERE sc_offset IN (SELECT id FROM x)
CREATE TABLE x AS FROM m; WITH w AS (FROM x) SELECT count(*) FROM log WHERE sc_offset IN (SELECT id FROM w)
WITH w AS (SELECT k FROM m) SELECT count(*) FROM log WHERE sc_offset IN (SELECT k AS id FROM w ORDER BY id)
SELECT count(*) FROM log WHERE EXISTS (FROM range(1) WHERE EXISTS (FROM m WHERE id = sc_offset))
WITH x AS (FROM m) SELECT count(*) FROM log WHERE EXISTS (FROM range(1) WHERE EXISTS (FROM x WHERE x.id = sc_offset))
END
}
