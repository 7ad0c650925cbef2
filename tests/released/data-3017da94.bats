# Data stored by release 3017da94 opens whole, and the jobs that wrote it continue, in this one.
#
# imported has expected/import-input, in two segments of several days each, and a table. text has two blank lines among four. file has the
# four lines of files/app.log.1 and files/app.log. derived has the even rows of source. published has rows 3 to 6 of source.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=asan:long

load ../lib/common

setup() {
	sc_setup
	# The recorded positions refer to the modification times of the files.
	zstd -dc "$BATS_TEST_DIRNAME/3017da94-data.tar.zst" | tar -x --warning=no-timestamp --no-same-owner --no-overwrite-dir
	sed -i "s|@HERE@|$PWD|" {imported,text,file,source,derived,published}/archive.json
	export TZ=UTC
}

teardown() { sc_teardown; }

has_its_rows() {
	sc-catchup "$1" --times >rows
	has expected/rows "${1##*/} $(sha256sum rows | cut -c -64)"
}

@test "the logs and their archives keep their rows and times, and the logs accept another" {
	for log in {,archive/}{imported,text,file,source,derived,published}; do
		has_its_rows "$log"
	done
	for log in imported:41 text:5 file:5 source:8 derived:4 published:5; do
		sc-log append -q "${log%:*}" <<<'{"n":0}'
		[[ $(sc-log tail -n 1 "${log%:*}") == "[${log#*:},{\"n\":0}]" ]]
		sc-log verify "${log%:*}"
	done
}

@test "the import's segments, which span several periods, stay as they are" {
	sha256sum imported/sealed/* archive/imported/sealed/* >before
	sc-seal -q imported --archive archive --force
	sha256sum --quiet --check before
	has_its_rows imported
	has_its_rows archive/imported
}

@test "the import's table has every row" {
	for log in {,archive/}imported; do
		[[ $(sc-sql "$log" --json 'SELECT count(*) AS rows, sum(n)::INT AS n FROM log') == '{"rows":40,"n":820}' ]]
	done
}

@test "a capture of the log file continues after its last line, without a repeat or a loss" {
	echo 'line 5' >>files/app.log
	run -0 --separate-stderr env FILE=files/app.log \
		sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --log file --count 1
	[[ -z $stderr ]]
	run -0 --separate-stderr sc-log read file --from 4 --raw
	[[ ${lines[*]} == 'line 4 line 5' ]]
	sc-log info --json file | jq -e '[.outages[] | select(.ended and .next_offset > 1) | .confirmed] == [true]'
}

@test "the producer's rows are not stored again, and its next one is" {
	serve server published --publish
	sc-log read source --from 3 --to 6 | sc-pub -q --producer copy "$url/published"
	has_its_rows published
	sc-log read source --from 3 | sc-pub -q --producer copy "$url/published"
	[[ $(sc-log read published --raw --filter .n | xargs) == '3 4 5 6 7' ]]
}
