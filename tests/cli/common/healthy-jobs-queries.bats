#!/usr/bin/env bats
# Ordinary queries that resemble those which sc-sql refuses. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

# QUERY EXPECTED: the query's result is CSV without its header.
query() { QUERY=$1 replay 'sc-sql data/t --format csv "$QUERY" | tail -n +2' "$2"; }

@test "a report names keys without --infer, also after a table was added" {
	between='sc-seal -q data/t --force --table --infer' query 'SELECT sym, count(*), max(price) FROM log GROUP BY sym ORDER BY sym' \
		'jq -sr "group_by(.sym)[] | \"\(.[0].sym),\(length),\(map(.price | tonumber + 0) | max)\"" rows'
}

@test "trades are grouped and ordered by a price that has one spelling" {
	query 'SELECT price, count(*) FROM log GROUP BY price ORDER BY price' \
		'jq -sr "map(.price | tonumber + 0) | group_by(.)[] | \"\(.[0]),\(length)\"" rows'
}

# bats test_tags=release
@test "the highest price is found among venues that pad it differently" {
	message='sprintf("{\"price\":\"%d.5%s\"}", n / 2, n % 2 ? "0" : "")' query 'SELECT max(price) FROM log' 'echo $((last / 2)).5'
}

# bats test_tags=release
@test "a subquery is ordered by position, beside a version that it does not select" {
	message='sprintf("{\"n\":%d,\"price\":\"%d.25\",\"v\":\"3.%d\"}", n, n, n % 12)' \
		query 'WITH x AS (SELECT price, n FROM log) FROM x ORDER BY 1 DESC LIMIT 1' 'echo $last.25,$last'
}

@test "times since 1970, status codes and words are ordered as text from msg" {
	message='sprintf("{\"ts\":%d,\"status\":\"%d\",\"host\":\"web%d\"}", 1700000000 + n, n % 2 ? 200 : 503, n % 3)' \
		query "SELECT max(msg->>'ts'), count_if(msg->>'status' >= '500'), max(msg->>'host') FROM log" \
		'echo $((1700000000 + last)),$((last / 2)),web2'
}

# bats test_tags=release
@test "a counter from msg is ordered with a cast, and compared with a number" {
	query "SELECT max((msg->>'n')::BIGINT), count_if(msg->>'n' = 7) FROM log" 'echo $last,1'
}

@test "a range of times from msg has constants in their layout" {
	message='sprintf("{\"at\":\"2024-07-01T%02d:00:00Z\"}", n % 24)' \
		query "SELECT count(*) FROM log WHERE msg->>'at' >= '2024-07-01' AND msg->>'at' < '2024-07-01T09:00:00Z'" 'grep -c "T0[0-8]" rows'
}

@test "rows are joined by quoted ids, and by one field of quoted fractions" {
	message='sprintf("{\"id\":\"%d\",\"parent\":\"%d\",\"v\":\"3.%d\"}", n, n - 2, n % 2 ? 1 : 10)' \
		query 'SELECT count(*) FROM log a JOIN log b ON a.parent = b.id AND a.v = b.v' 'echo $((last - 2))'
}

# bats test_tags=release
@test "a symbol is spelled like a time zone" {
	message='sprintf("{\"sym\":\"%s\"}", n % 2 ? "BST" : "AST")' query "SELECT count(*) FROM log WHERE sym = 'BST'" 'grep -c BST rows'
}

# bats test_tags=release
@test "dates are grouped by year, and changes of a book by their side" {
	message='sprintf("{\"day\":\"2024-07-%02d\",\"changes\":[[\"%s\",\"%d.5\"]]}", n % 28 + 1, n % 2 ? "buy" : "sell", n)' \
		query 'SELECT year(day), changes[1][1], count(*) FROM log GROUP BY 1, 2 ORDER BY 1, 2' 'printf "2024,%s,$((last / 2))\n" buy sell'
}

@test "a logger's rows are counted by a key from msg, and searched as text" {
	message='sprintf("{\"level\":\"%s\",\"msg\":\"request %d\"}", n % 2 ? "INFO" : "ERROR", n)' \
		query "SELECT count(msg) FROM log WHERE msg->>'level' = 'ERROR' AND msg::VARCHAR LIKE '%request%'" 'grep -c ERROR rows'
}

# bats test_tags=release
@test "a quiet channel's replies have a key msg, and are searched as whole rows" {
	message='sprintf("{\"code\":%d,\"msg\":\"PONG\"}", n % 2)' query "SELECT count(*) FROM log WHERE msg LIKE '%code\":0%'" 'grep -c :0 rows'
}

@test "a subquery compares a key with an outer column of the same name" {
	query 'SELECT count(*) FROM range(1, 6) m(n) WHERE EXISTS (FROM log WHERE n = m.n AND sym = '\''ETH'\'')' 'echo 1'
}

# bats test_tags=release
@test "the largest size is found among symbols whose ticks are 0.1 and 0.01" {
	message='sprintf(n % 2 ? "{\"size\":\"0.%d\"}" : "{\"size\":\"0.%02d\"}", n % 2 ? n % 10 : n % 12)' query 'SELECT max(size) FROM log' 'echo 0.9'
}

@test "a declared column of rare words is ordered" {
	sc-log create -q data/t --schema - <<<'{"type":"object","properties":{"n":{"type":"integer"},"note":{"type":"string"}}}'
	message='sprintf(n < 3 ? "{\"n\":%d,\"note\":\"halt%d\"}" : "{\"n\":%d}", n, n)' query 'SELECT max(note) FROM log' 'echo halt2'
}

@test "ISO dates are joined with a CSV file that also has local dates" {
	printf 'day,iso\n15/07/2024,2024-07-15\n' >days.csv
	message='sprintf("{\"at\":\"2024-07-%02d\"}", n % 20 + 10)' replay \
		"sc-sql data/t d=days.csv \"SELECT count(*) n FROM log JOIN d ON log.at = d.iso WHERE day = '15/07/2024'\" | jq .n" 'grep -c 07-15 rows'
}
