# An unpaired surrogate escape, which JavaScript writes for truncated text, costs no row and hides none.
# setup: venv
# bats file_tags=quick

load ../lib/common

setup() {
	sc_setup
	row='{"id":1,"text":"cut \ud83d","deep":{"\ude00":["\ud83d\ud83d\ude00"]}}'
}

teardown() { sc_teardown; }

@test "the row keeps its bytes through a pipe, a seal and jq programs" {
	run -0 --separate-stderr sc-log append --create log < <(printf '%s\n' "$row")
	# shellcheck disable=SC2154 # bats sets stderr
	[[ $stderr == *'line 1: the row has an unpaired surrogate'* ]]
	sc-seal log
	run -0 sc-log read log --where '.id == 1'
	[ "$output" = "[1,$row]" ]
	run -0 sc-log read log --where '.text | endswith("\ufffd")'
	[ "$output" = "[1,$row]" ]
}

@test "a schema is inferred from the row and accepts it" {
	printf '%s\n' "$row" >rows
	sc-log schema <rows >schema.json
	sc-log append --create --schema schema.json log <rows
	run -0 sc-log read log
	[[ $output == *'"text":"cut \ud83d"'*'["\ud83d\ud83d\ude00"]'* ]]
}

@test "sc-pub publishes the row, and sc-capture does not wrap it" {
	sc-log create log
	serve server log --publish
	printf '%s\n' "$row" | sc-pub "$url/log"
	run -0 sc-log read log
	[ "$output" = "[1,$row]" ]
	printf '%s\n' "$row" >rows
	peer feed "${python_new[@]}" "$SC_TESTS/interop/feedserver.py" --report report.json --feed rows 'play rest'
	run -0 --separate-stderr sc-capture "$url/feed" --count 1
	[ "$output" = "$row" ]
}
