#!/usr/bin/env bats
# Real feeds are captured whole, without a schema and with --evolve, and --infer gives their values.
# SC_FEEDS names a directory with recorded.tar.zst, whose recordings join the small ones of tests/data.
# setup: python

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

# What --evolve changes: it adds nulls, reorders keys, and puts some values into columns of its own.
normalize() {
	python3 -c 'import json, sys
def plain(value):
    if isinstance(value, list):
        return [plain(item) for item in value]
    return {key: plain(item) for key, item in value.items() if item is not None} if isinstance(value, dict) else value
for line in sys.stdin:
    row = plain(json.loads(line, parse_float=str))
    if isinstance(row, dict):
        row = row.get("sc_message", row.pop("sc_overflow", {}) | row)
    print(json.dumps(row, sort_keys=True))'
}

# Writes each recording's messages into a file in messages/.
unpack() {
	mkdir messages
	grep '^{.*}$' "$SC_TESTS/data/bitstamp-live-trades.jsonl" >messages/bitstamp
	if [[ -n ${SC_FEEDS:-} ]]; then
		tar --zstd -xf "$SC_FEEDS/recorded.tar.zst"
		while read -r file; do
			sed -n 's/^[0-9.]*: //p' "$file" >"messages/${file##*/}"
		done < <(find . -name '*.ws.*' ! -path './messages/*')
	fi
}

@test "every message of every recording is stored" {
	unpack
	for file in messages/*; do
		[[ -s $file ]] || continue
		start feed "$SC_TESTS/lib/peer.py" file "$file"
		wait_for test -s feed.out
		rm -rf exact evolved
		set -- "ws://127.0.0.1:$(head -n 1 feed.out)/" --count "$(wc -l <"$file")"
		sc-capture "$@" --log exact
		sc-capture "$@" --log evolved --evolve
		sc-log read exact --payload | cmp - "$file"
		sc-log read evolved --payload | normalize | cmp - <(normalize <"$file")
		sc-seal evolved --force --table
		sc-log check evolved
		sc-log verify evolved
		echo "# $file: $(wc -l <"$file") messages, $(sc-log info --json evolved | jq .schema_version) schemas"
	done
}

# bats test_tags=release
@test "--infer gives every value of every recording, from each tier and in PyIceberg" {
	export XDG_CACHE_HOME=$PWD/cache
	unpack
	while read -r file; do
		sed -n 's/^[^ ]* -> [0-9.]*: //p' "$file" >"messages/${file##*/}"
	done < <(find . -name '*.http.*' ! -path './messages/*')
	mkdir archive logs
	for file in messages/*; do
		[[ -s $file ]] || continue
		name=${file##*/}
		rows() { sc-sql -v "$1/$name" --infer 'FROM log ORDER BY litelink_offset' 2>err; }
		sc-log append -q --create --bare "logs/$name" <"$file"
		rows logs >journals
		python3 -B "$SC_TESTS/lib/inferred.py" "$file" <journals
		sc-seal -q "logs/$name" --force
		rows logs | cmp - journals
		sc-seal -q "logs/$name" --table --infer --archive archive
		for place in logs archive; do
			rows $place | cmp - journals
			grep -q ': 1 Parquet files, 0 offsets' err
		done
		"${python_new[@]}" -B "$SC_TESTS/lib/inferred.py" "$file" "$PWD/archive/$name"
		sc-catchup "archive/$name" --payload | cmp - "$file"
		sc-log verify "logs/$name"
	done
}
