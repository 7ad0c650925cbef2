# Jobs that the last release's script copy-log began continue exactly, from a path and from a URL.
# shellcheck disable=SC2154 # common.bash sets url
# bats file_tags=long

load ../lib/common
load ../cli/sc-log/copy

setup() {
	sc_setup
	git -C "$SC_ROOT" show 12c91de8:examples/copy-log >released
	add 1 5
	serve server a
}

teardown() { sc_teardown; }

@test "each of its jobs continues with today's script" {
	jobs=('' '--from 2' "--since $(hour 2)" '--last 4' '-F select(.n%4==2).n' '--outages --contiguous')
	for i in "${!jobs[@]}"; do
		# shellcheck disable=SC2086 # several words
		bash released a "b$i" ${jobs[i]} && bash released "$url/a" "c$i" ${jobs[i]}
	done
	add 6 7
	for i in "${!jobs[@]}"; do
		# shellcheck disable=SC2086
		"$SC_ROOT/examples/copy-log" a "b$i" ${jobs[i]} && "$SC_ROOT/examples/copy-log" "$url/a" "c$i" ${jobs[i]}
	done
	for log in b c; do
		numbers_are ${log}0 '1 2 3 4 5 6 7'
		for i in 1 2 3; do
			numbers_are "$log$i" '2 3 4 5 6 7'
		done
		numbers_are ${log}4 '2 6'
		numbers_are ${log}5 '1 2 3 4 5 6 7'
	done
}

@test "its copy from a URL continues from the path, and with a recreated stream" {
	bash released "$url/a" b
	add 6 6
	copy a b
	stop server
	rm -r a
	add 7 8
	serve server a
	copy "$url/a" b
	numbers_are b '1 2 3 4 5 6 7 8'
}
