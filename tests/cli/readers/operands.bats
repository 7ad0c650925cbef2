# A command that only reads accepts a log, an archive, a directory of either, and several of them.
# shellcheck disable=SC2154 # bats and the helpers set the variables
# bats file_tags=long

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	mkdir nas
	for log in a b; do
		seq 3 | awk -v name=$log '{ printf "[null,%d,\"%s%d\"]\n", 1704067200 + 2 * $1 + (name == "b"), name, $1 }' |
			sc-log append -q --create --mirror data/$log
	done
	sc-seal -q data --force --archive nas
	sc-log trim data/a --before 3
}

teardown() { sc_teardown; }

# gives OPERANDS NAMES MESSAGES
gives() {
	local reader

	echo "$1"
	for reader in 'sc-log read' 'sc-log tail -n 9' sc-catchup; do
		# shellcheck disable=SC2086 # several words
		$reader $1 >rows
		[[ $(jq -r '.[-1]' rows | xargs) == "$3" && $(jq length rows | sort -u) == $((${#2} > 1 ? 3 : 2)) ]]
	done
	# shellcheck disable=SC2086
	[[ $(sc-log verify --json $1 | jq -r '.name // "-" | sub(".*/"; "")' | xargs) == "$2" ]]
	# shellcheck disable=SC2086
	[[ $(sc-log info --json $1 | jq -r .name | xargs) == "${2/-/a}" ]]
}

@test "each reading command takes each kind of operand" {
	s3_mock
	sc-log backup -q data/b other/b
	sc-log read data/a --times | sc-log append -q --create --mirror other/a
	sc-log read data/b --times | sc-log append -q --create --mirror cloud/b
	mv other/a cloud
	sc-seal -q cloud --force --archive s3://bucket/logs
	for one in data/a nas/a "file://$PWD/nas/a" s3://bucket/logs/a; do
		gives "$one" - 'a1 a2 a3'
	done
	for several in data data/ nas "file://$PWD/nas" s3://bucket/logs 'data/a data/b' 'nas/a data/b' 's3://bucket/logs/a other'; do
		gives "$several" 'a b' 'a1 b1 a2 b2 a3 b3'
	done
	[[ $(sc-log read s3://bucket/logs --payload --exec cat | wc -l) == 6 ]]
	[[ $(sc-log tail nas/a | wc -l) == 3 ]]
	[[ $(sc-log check data/*) == 'OK: logs: 2 of 2 logs healthy'* ]]
}

@test "a directory's lines have names even if it has one log" {
	rm -r data/b
	[[ $(sc-log read data --count 1) == '["data/a",1,"a1"]' && $(sc-catchup data --count 1) == '["data/a",1,"a1"]' ]]
	sc-log read data | sc-log append -q --create copy
	[[ $(sc-log read copy --count 1) == '[1,"a1"]' ]]
}

@test "what needs one log, or would omit one, is refused" {
	for options in '--cursor c' '--from 2' '--to 2'; do
		# shellcheck disable=SC2086 # an option and its value
		run -66 sc-log read data $options
		# shellcheck disable=SC2086
		run -66 sc-catchup data $options
	done
	run -64 sc-log verify data --from 2
	run -64 sc-log read nas/a --follow
	run -64 sc-log read nas/a --archive nas
	run -66 sc-log read data --follow
	[[ $output == *'write data/*' ]]
	start follower sc-log read --follow data/*
	wait_for lines follower.out 6
	sc-log create data/more/c
	for reader in 'sc-log read' 'sc-log verify' sc-catchup; do
		# shellcheck disable=SC2086 # a program and its subcommand
		run -66 $reader data
	done
	mv data/more/c data/a/c
	mv nas/b nas/a/b
	for command in 'sc-log read data' 'sc-log verify data' 'sc-catchup nas' 'sc-log verify nas'; do
		# shellcheck disable=SC2086 # several words
		run -66 $command
	done
}

@test "verify, info and check continue after a failure" {
	printf damage | dd of="$(echo nas/a/sealed/*.zst)" bs=1 seek=20 conv=notrunc status=none
	run -65 sc-log verify nas missing
	[[ $output == *' bytes nas/b'* ]]
	run -66 sc-log info --json missing data/b
	[[ ${lines[0]} == '{"name":"missing","error":'* && ${lines[1]} == '{"name":"b",'* ]]
	run -3 sc-log check missing data/b
	[[ ${lines[0]} == *'1 of 2 logs healthy; the worst is missing'* ]]
}
