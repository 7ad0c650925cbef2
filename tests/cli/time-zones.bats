# Zone names and `local` in --since and --until.
# shellcheck disable=SC2154,SC2030,SC2031 # bats sets output and stderr; each test has its own TZ

load ../lib/common

# Row N is from hour N - 1 of 1 July 2024, in UTC.
setup() {
	sc_setup
	export TZ=UTC
	printf '[null,"2024-07-01T%s:00:00Z",0]\n' {00..23} | sc-log append -q --create --mirror day
}

teardown() { sc_teardown; }

first_hour() { # TIME
	sc-log read day --since "$1" --count 1 2>notices | jq -e '.[0] - 1'
	[[ ! -s notices ]]
}

refused() { # TIME WORDS
	run -64 --separate-stderr sc-log read day --since "$1"
	[[ -z $output && $stderr == *"$2"* ]]
}

@test "times around changes of the clocks agree with Python's zoneinfo" {
	run -0 python3 "$SC_TESTS/cli/time_zones.py"
	[[ $output =~ ^29\ zones,\ [3-9][0-9]{2}\ times,\ [1-9][0-9]+\ refused$ ]]
}

@test "all readers accept both words, and an abbreviation keeps its meaning" {
	range=(--since '2024-07-01 09:00 America/New_York' --until '1 Jul 2024 4pm LOCAL')
	export TZ=Europe/Berlin
	[[ $(sc-log read day "${range[@]}") == '[14,0]' ]]
	[[ $(sc-catchup day "${range[@]}") == '[14,0]' ]]
	serve server day
	[[ $(sc-sub "$url/day" "${range[@]}") == '[14,0]' ]]
	[[ $(first_hour '2024-07-01 09:00 CET') == 8 ]]
	[[ $(first_hour '2024-07-01T09:00+02:00[Asia/Tokyo]') == 7 ]]
}

@test "today, yesterday and a time of day use the zone's date" {
	# It is 2 July in Tokyo, and 1 July in UTC and New York.
	python3 -c 'import struct; open("clock", "wb").write(struct.pack("2q", 1719874800 * 10**6, 0))'
	export LD_PRELOAD=$SC_BUILD/fault/clock.so SC_CLOCK_FILE=$PWD/clock ASAN_OPTIONS=verify_asan_link_order=0
	[[ $(first_hour 'today Asia/Tokyo') == 15 ]]
	[[ $(first_hour 'yesterday 12:00 Asia/Tokyo') == 3 ]]
	[[ $(first_hour '03:00 Asia/Tokyo') == 18 ]]
	[[ $(TZ=America/New_York first_hour 'today local') == 4 ]]
}

@test "local follows every form of TZ, and is refused if that names no zone" {
	for zone in Europe/Berlin :Europe/Berlin /usr/share/zoneinfo/Europe/Berlin CET CET-1CEST,M3.5.0,M10.5.0/3 '<+02>-2'; do
		[[ $(TZ=$zone first_hour '2024-07-01 09:00 local') == 7 ]]
	done
	for zone in '' UTC; do
		[[ $(TZ=$zone TZDIR=$PWD first_hour '2024-07-01 09:00 local') == 9 ]]
	done
	for zone in Berlin Europe europe/berlin Etc/GTM+5 New_York5 A1 /no/such/zone; do
		TZ=$zone refused 'today local' "TZ='$zone' is not a time zone"
	done
}

@test "an unknown name is refused, and TZDIR is searched" {
	for zone in America/NewYork america/new_york America/ America/Argentina Etc/../zone.tab; do
		refused "today $zone" "'$zone' is not a time zone in /usr/share/zoneinfo; check its spelling"
	done
	refused '09:00 Japan' 'a name such as America/New_York'
	export TZDIR=zones
	refused '2024-07-01 09:00 Asia/Tokyo' 'install tzdata'
	install -D /usr/share/zoneinfo/Asia/Tokyo zones/Asia/Tokyo
	[[ $(first_hour '2024-07-01 10:00 Asia/Tokyo') == 1 ]]
}

@test "a time that is skipped or occurs twice is refused, with the offsets to use" {
	refused '2024-03-10 02:30 America/New_York' 'is skipped'
	refused '2024-11-03 01:30 America/St_Johns' 'occurs twice'
	[[ $stderr =~ with\ ([-+0-9:]+),.*or\ ([-+0-9:]+)$ ]]
	printf '[null,"2024-11-03T%s:00:00Z",0]\n' 04 05 | sc-log append -q --mirror day
	offsets=("${BASH_REMATCH[@]:1}")
	[[ $(sc-log read day --since "2024-11-03 01:30 ${offsets[0]}" --until "2024-11-03 01:30 ${offsets[1]}") == '[25,0]' ]]
}

@test "a zone after an instant is refused" {
	for time in '2024-07-01 09:00 +02:00' '2024-07-01 09:00 UTC' '2 hours ago' now @1719824400 1719824400; do
		refused "$time Europe/Berlin" 'omit the last word'
		refused "$time local" 'omit the last word'
		sc-log read -q day --since "$time" >/dev/null
	done
	refused '2024-02-30 Europe/Berlin' 'there is no such day'
}

@test "commands and queries keep the user's TZ" {
	since=(--since '2024-07-01 09:00 Asia/Tokyo' --count 1)
	# shellcheck disable=SC2016 # for the inner shell
	show='cat >/dev/null; echo "${TZ-unset}"'
	[[ $(env -u TZ sc-log read day "${since[@]}" --exec "$show") == unset ]]
	export TZ=:America/New_York
	[[ $(sc-log read day "${since[@]}" --exec "$show") == "$TZ" ]]
	[[ $(sc-log read day "${since[@]}" --where '0 | strflocaltime("%H") == "19"') == '[1,0]' ]]
}
