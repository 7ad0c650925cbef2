#!/usr/bin/env bats
# Ordinary jobs with a jq program. A definition, as in `def f: ...; f`, makes libjq run it. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

sensor='sprintf("{\"n\":%d,\"state\":\"%s\"}", n, n % 5 ? n % 40 ".5" : n % 2 ? "unavailable" : "-")'
order='sprintf("{\"day\":\"2027\",\"id\":\"%d\",\"sym\":\"%s\"}", n, n % 7 ? "BTC" : "7203")'

# both_paths PROGRAM [JQ_PROGRAM]: two cron jobs. The second argument is the same program for the jq command, if that differs.
both_paths() {
	export program=$1 reference=${2:-$1}
	cron 'sc-log read data/t -c fast --payload --filter "$program" >>fast.out
		sc-log read data/t -c libjq --payload --filter "def f: $program; f" >>libjq.out' \
		'cat fast.out libjq.out' 'jq -c "$reference" rows rows'
}

@test "a filter computes with quoted prices" {
	both_paths 'select(.price * .n > 1000) | [.price - 90, (.price | floor), .price / 2]' \
		'.price |= tonumber | select(.price * .n > 1000) | [.price - 90, (.price | floor), .price / 2]'
}

@test "a filter builds keys from quoted ids" {
	message=$order both_paths '[.day + "." + .id, .id + "000", "\(.sym)\(.id)", (.day | tostring) + (.id | tostring), ([.sym, .id] | join(""))]'
}

# bats test_tags=release
@test "a filter prints templates of text, numbers, arrays and absent fields" {
	both_paths '"\(.sym)\t\(.n / 4) \(.absent) \"\(.text)\"", ([.sym] | "\(.)"), "\(.n, .price)"'
}

@test "a filter searches, lists and changes nested values" {
	message='sprintf("{\"n\":%d,\"log\":[{\"text\":\"%s\"}]}", n, n % 3 ? "fine" : "an ERROR")' \
		both_paths 'select(any(.. | strings; test("error|panic"; "i"))) | [.. | numbers], [path(..)], (.. |= .)'
}

# bats test_tags=release
@test "a filter pads, underlines and splits with constants" {
	both_paths '[(.n | tostring | "0" * (5 - length) + .), "-" * 4, .price / ".", .text / " "]'
}

# bats test_tags=release
@test "a filter joins words, and adds plain numbers" {
	both_paths '[.sym + .text, .sym + .price, ([.sym, .text] | add), .n + 0.1, ([.n, .n] | add), .n + .absent]'
}

@test "a filter finds the best quoted price, and keeps two spellings of a version apart" {
	message='sprintf("{\"bids\":[\"9.5\",\"%d.50\"],\"versions\":[\"3.10\",\"3.1\",\"3.10\"]}", n)' \
		both_paths '[(.bids | max), (.versions | unique)]' '[(.bids | max_by(tonumber)), (.versions | unique)]'
}

# bats test_tags=release
@test "a filter orders symbols of which some have only digits" {
	message=$order both_paths 'select(.sym < "B") | .id'
}

@test "a filter matches the rows in which a feed omits a zero" {
	message='n % 3 ? "{\"retries\":" n % 6 "}" : "{}"' both_paths 'select((.retries // 0) < 3)'
}

@test "a service passes a sensor's placeholders" {
	message=$sensor service 'sc-sub -q $url/t -c c --start earliest --payload --where ".state > 20"' \
		'once out' 'jq -c "select((.state | tonumber?) > 20)" rows'
}

# bats test_tags=release
@test "a capture passes a sensor's placeholders" {
	message=$sensor cron 'sc-capture -q --source-cmd "cat new; exec sleep 600" --log data/u -n $count --map "select(.state > 20) | .state * 2"' \
		'stored data/u' 'jq -c ".state | tonumber? | select(. > 20) * 2" rows'
}

# bats test_tags=release
@test "a filter prints local times" {
	both_paths '1719792000 + .n * 3600 | strflocaltime("%F %R")'
}

@test "without tzdata, a filter prints times in UTC, and reads a field named localtime" {
	mkdir none
	message='"{\"localtime\":" n "}"' cron 'export TZDIR=$PWD/none
		TZ=Etc/UTC sc-log read data/t -c utc --payload --filter ".localtime | strflocaltime(\"%FT%TZ\")" >>utc.out
		sc-log read data/t -c field --payload --filter "{localtime} | .localtime | todate" >>field.out' \
		'cat utc.out field.out' 'jq ".localtime | todate" rows rows'
}
