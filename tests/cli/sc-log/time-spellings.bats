# An import and sc-catchup read each spelling of a time alike, and a local time exactly or not at all.

load ../../lib/common

setup() {
	sc_setup
	export TZ=Europe/Berlin
	local_time='.time | values + " local"'
}
teardown() { sc_teardown; }

import() { sc-log append -q --create --time-from "$@"; }
seconds() { sc-catchup "$@" --times | cut -d, -f2 | sed 's/000000$//' | xargs; }

@test "each spelling means the same instant" {
	local n=0

	for time in '"2024-03-05T11:00:00.000000Z+0100"' '"2024\/03\/05 10:00:00Z"' '"2024-03-05T11:00:00\u002B01:00"' 1.7096328E9 \
		'"2024-03-05 11:00:00 local"' '"2024\/03\/05 11:00:00 local"'; do
		import .t "a$((n += 1))" <<<"{\"t\":$time}"
		sc-log append -q --create --mirror "b$n" <<<"[null,$time,1]"
		[[ $(seconds "a$n") == 1709632800 && $(seconds "b$n") == 1709632800 ]]
		[[ $(seconds "a$n" --time-from .t) == 1709632800 ]]
	done
	TZ=UTC import .t c <<<'{"t":"2024\/03\/05 10:00:00"}'
	[[ $(seconds c) == 1709632800 ]]
}

@test "a hexadecimal number is no time, and a bare time is not taken for a local one" {
	for time in 0x65ba1e18 '2024-03-05 11:00:00' '2024\/03\/05 11:00:00' '11:00 local'; do
		run -65 import .t a <<<"{\"t\":\"$time\"}"
	done
}

@test "the repeated hour is refused even if its times ascend, and the offsets in the message import it" {
	printf '{"time":"2024-10-27 %s"}\n' 01:59:58 01:59:59 02:10:00 02:20:00 03:00:00 >old
	run -65 import "$local_time" a <old
	[[ $output == *'line 3: '*'occurs twice'*+02:00*+01:00* ]]
	sed -n 1,2p old | import "$local_time" a
	sed -n 3p old | import '.time + " +02:00"' a
	sed -n 4p old | import '.time + " +01:00"' a
	sed 1,4d old | import "$local_time" a
	[[ $(seconds a) == '1729987198 1729987199 1729987800 1729992000 1729994400' ]]
	run -65 sc-catchup a --time-from "$local_time"
	[[ $output == *'occurs twice'* ]]
}

@test "the skipped hour and a misspelt zone are refused" {
	run -65 import "$local_time" a <<<'{"time":"2024-03-31 02:00:00"}'
	[[ $output == *'is skipped'* ]]
	TZ=Europe/Berln run -78 import "$local_time" a --skip-bad bad <<<'{"time":"2024-03-05 11:00:00"}'
	[[ ! -s bad ]]
}

@test "a line with a local time is recognized as an import without --mirror" {
	run -64 sc-log append --create a <<<'[null,"2024-03-05 11:00:00 local",1]'
	[[ $output == *'add --mirror'* ]]
}

@test "a CSV file of local times is imported with the same program" {
	printf '%s\n' time,temp '2024-01-01 12:00:00,20' '2024-07-01 12:00:00,30' >old.csv
	sc-sql old.csv 'FROM log' | import "$local_time" a
	[[ $(seconds a) == '1704106800 1719828000' ]]
}
