# A copy whose options have changed gives the rows that they select, or is refused. An unchanged one keeps working.
# shellcheck disable=SC2154 # bats and common.bash set the variables
# bats file_tags=long, asan:long

load ../../lib/common
load copy

setup() {
	sc_setup
	add 1 9
}

teardown() { sc_teardown; }

# Runs CHECK with $from as the path, and then as the URL.
from_both() { # CHECK
	serve server a
	for from in a "$url/a"; do
		rm -rf b
		"$1"
	done
}

# bats test_tags=quick
@test "a corrected condition starts again if nothing was stored, and is otherwise refused" {
	check() {
		copy "$from" b -w '.k > 7'
		copy "$from" b -w '.n > 7'
		numbers_are b '8 9'
		run -79 copy "$from" b -w '.n > 5'
		follow_advice
		copy "$from" b -w '.n > 5'
		numbers_are b '8 9'
	}
	from_both check
}

@test "an earlier start is refused, unless no row was stored since the omitted ones" {
	check() {
		copy "$from" b --from 6 --to 7
		run -79 copy "$from" b
		run -79 copy "$from" b --since "$(hour 5)"
		copy "$from" b --since "$(hour 10)"
		run -79 copy "$from" b
		copy "$from" b --from 6
		numbers_are b '6 7 8 9'

		rm -r b
		copy "$from" b --since "$(hour 7)" -w '.n < 7'
		copy "$from" b --since "$(hour 5)" -w '.n < 7'
		numbers_are b '5 6'
		run -79 copy "$from" b --since "$(hour 4)" -w '.n < 7'
	}
	from_both check
}

@test "a command with a start can be run again" {
	check() {
		for option in '--from 8' "--since $(hour 8)" '--last 2' '--start 8'; do
			rm -rf b
			for _ in 1 2; do
				# shellcheck disable=SC2086 # an option and its value
				run -0 sc-log copy "$from" b $option
				[[ ${#lines[@]} -eq 1 ]]
			done
			numbers_are b '8 9'
		done
	}
	from_both check
}

@test "--last counts the selected rows" {
	copy a b --last 2 -w '.n % 2 == 0'
	numbers_are b '6 8'
	copy a c --last 2 --to 5
	numbers_are c '4 5'
	serve server a
	run -64 copy "$url/a" d --last 2 -w '.n % 2 == 0'
	[[ ! -e d ]]
}

@test "an explicit start gets the rows before an earlier --start, or is refused" {
	check() {
		copy "$from" b --start latest
		copy "$from" b --since "$(hour 8)"
		numbers_are b '8 9'
		rm -r b
		copy "$from" b --start 8
		run -79 copy "$from" b --from 1
		copy "$from" b
	}
	from_both check
}

@test "periods can be copied twice, whether or not they are consecutive" {
	check() {
		for _ in 1 2; do
			copy "$from" b --since "$(hour 2)" --until "$(hour 4)"
			copy "$from" b --since "$(hour 4)" --until "$(hour 6)"
			copy "$from" b --from 8 --to 8
		done
		numbers_are b '2 3 4 5 8'
		run -79 copy "$from" b --from 6 --to 7
	}
	from_both check
}

@test "a time that no row has reached still applies to the rows that come" {
	start job sc-log copy a b --since "$(hour 12)" --follow
	wait_for compgen -G "b/derive-*.selection"
	add 10 12
	wait_for numbers_are b 12
	stop job
	copy a b --since "$(hour 12)"
	run -79 copy a b
}

@test "a filter in the URL is a part of the selection" {
	serve server a
	copy "$url/a?where=%7B%22n%22:2%7D" b
	numbers_are b 2
	run -79 copy a b
}

@test "an unchanged job needs no row at its start, but reports a loss after its position" {
	serve server a
	jobs=('--from 2' "--since $(hour 2)" '-w .n==2')
	for last in 9 11; do
		((last == 9)) || { add 10 11 && sc-log trim a --before 10; }
		for i in "${!jobs[@]}"; do
			# shellcheck disable=SC2086 # an option and its value
			copy a "b$i" ${jobs[i]} && copy "$url/a" "c$i" ${jobs[i]}
			[[ $(cat "b$i"/derive-*.cursor) == "$last" && $(cat "c$i"/derive-*.cursor) == "$last" ]]
		done
	done
	add 12 14
	sc-log trim a --before 14
	for i in "${!jobs[@]}"; do
		# shellcheck disable=SC2086
		run -79 copy a "b$i" ${jobs[i]}
		# shellcheck disable=SC2086
		run -79 copy "$url/a" "c$i" ${jobs[i]}
	done
}

@test "after a loss, the advice continues with the rows that are left" {
	serve server a
	copy a b --to 3
	copy "$url/a" c --to 3
	sc-log trim a --before 8
	for job in "a b" "$url/a c"; do
		# shellcheck disable=SC2086 # two operands
		run -79 copy $job
		[[ $output == *'run the copy once with --from earliest' ]]
		# shellcheck disable=SC2086
		copy $job --from earliest && copy $job
		numbers_are "${job#* }" '1 2 3 8 9'
	done
}

@test "a filter that fails on a row can be corrected" {
	check() {
		run -65 copy "$from" b -F 'if .n == 5 then error else .n end'
		numbers_are b '1 2 3 4'
		copy "$from" b -F .n
		numbers_are b '1 2 3 4 5 6 7 8 9'
		rm -r b
		run -65 copy "$from" b --from 3 -F 'if .n == 5 then error else .n end'
		run -79 copy "$from" b -F .n
	}
	from_both check
}

@test "a source that was put back to an older state is refused" {
	cp -a a older
	add 10 10
	copy a b
	run -79 copy older b
	[[ $output == *'up to offset 10, which FROM has not reached'* ]]
}

@test "a damaged record of the selection is refused, and its advice works" {
	copy a b --to 3
	echo '{"programs"' | tee b/derive-*.selection
	run -65 copy a b
	rm b/derive-*.selection
	copy a b
	numbers_are b '1 2 3 4 5 6 7 8 9'
}
