# The chapters that show or select times, in a zone with summer time. `make check-release PARTS=zones` runs all others too.

load ../../lib/common
load ../../lib/guide

setup() {
	sc_setup
	# The sample rows are from January.
	SC_GUIDE_TZ=${SC_GUIDE_TZ:-Australia/Sydney}
	[[ $(TZ=$SC_GUIDE_TZ date -d 2024-01-01 +%z) != "$(TZ=$SC_GUIDE_TZ date -d 2024-07-01 +%z)" ]]
}

teardown() { sc_teardown; }

# bats test_tags=release
@test "01: record a feed" { follow_guide 01-record.md; }
# bats test_tags=release
@test "05: back up and restore" { follow_guide 05-backup.md; }
@test "06: replay and SQL" { follow_guide 06-replay.md; }
# bats test_tags=release
@test "09: order books" { follow_guide 09-books.md; }

# bats test_tags=release
@test "recipes: import and export" {
	follow_guide recipes.md 'Import old recordings' 'Lines that begin with a time' 'CSV files' 'Times without a zone' \
		'Old log files' 'Join history to a live log' 'Load a day into Python'
}
