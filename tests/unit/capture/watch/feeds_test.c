/*
 * The kinds of feed for which lone.c and handover.c have a special case. To see why a condition is
 * there, disable it, and run this and watch_test.c, which has the scripts of single messages.
 */
#include "feed.h"

/* Openings */

TEST(a_long_series_of_snapshots_is_no_silent_channel)
{
	FEED(.fault = NO_FAULT, .standby_ms = 30000, .end_ms = 60000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .every_ms = 500, .count = 40);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(a_late_series_of_snapshots_of_which_some_pair_is_no_silent_channel)
{
	FEED(.fault = NO_FAULT);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .every_ms = 200, .standby_ms = 8000, .count = 40,
		.unchanged = 20);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(snapshots_that_come_in_another_order_are_not_recorded_again)
{
	FEED(.fault = CUT, .at_ms = 15000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .standby_ms = 10500, .count = 5);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .active_ms = 2000, .standby_ms = 2000, .unchanged = 1);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_late_snapshot_of_a_quiet_feed_is_not_recorded_again)
{
	FEED(.fault = CUT, .at_ms = 16000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 15000);
	CHANNEL(SNAPSHOTS, STATUS);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .standby_ms = 13000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_snapshot_that_a_lagging_standby_gets_after_the_switch_is_skipped)
{
	FEED(.fault = CUT, .at_ms = 7000, .lag_ms = 2000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .standby_ms = 5000);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_snapshot_just_before_the_last_common_message_is_not_recorded_again)
{
	FEED(.fault = STALL, .at_ms = 3100, .switch_ms = 5000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .standby_ms = 2600);
	CHECK_OUTCOME(SWITCH | OUTAGE);
	CHECK(strstr(s.recorded, "trades") && !strstr(s.recorded, "snapshot"));
}

TEST(an_update_from_before_the_active_connection_began_its_channel_is_not_recorded)
{
	FEED(.fault = CUT, .at_ms = 3900);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 2000, .active_ms = 2500);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .active_ms = 2500);
	CHECK_OUTCOME(SWITCH | OUTAGE);
	CHECK(!feed.is_recorded[1][place_at(2000)]); /* it would follow a newer snapshot */
}

TEST(an_omitted_update_that_looks_as_early_is_inside_the_outage)
{
	FEED(.fault = OMISSION, .at_ms = 1000, .switch_ms = 3900);
	CHANNEL(BROADCAST, BOOK, .every_ms = 2000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(a_rare_message_that_looks_like_a_snapshot_causes_a_new_subscription)
{
	FEED(.fault = OMISSION, .at_ms = 8000, .standby_ms = 11000, .switch_ms = 14400,
	     .resubscribes = true);
	CHANNEL(BROADCAST, BOOK, .every_ms = 7000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
	CHECK_INT(s.closed, ACTIVE);
}

TEST(a_channel_that_begins_late_on_the_active_connection_is_not_silent)
{
	FEED(.fault = NO_FAULT);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300, .active_ms = 8000);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(common_heartbeats_do_not_hide_data_that_stopped_in_the_trial)
{
	FEED(.fault = SILENCE, .at_ms = 1000, .switch_ms = 7000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, HEARTBEAT, .every_ms = 1000);
	CHECK_OUTCOME(RECONNECT | OUTAGE | LOSS);
}

TEST(a_slow_feed_may_pause_on_a_new_standby)
{
	FEED(.fault = PAUSE, .at_ms = 3000, .pause_ms = 4000, .hits_standby = true);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(a_busy_feed_that_stalls_in_the_opening_is_left_before_that_ends)
{
	FEED(.fault = STALL, .at_ms = 3000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHECK_OUTCOME(SWITCH);
	CHECK(feed.acted_ms < 10000);
}

TEST(a_slow_feed_that_stalls_before_it_has_paired_is_left_after_a_minute)
{
	FEED(.fault = STALL, .at_ms = 2000, .end_ms = 80000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHECK_OUTCOME(RECONNECT | OUTAGE | LOSS);
	CHECK(feed.acted_ms < 65000);
}

TEST(a_quiet_feed_with_one_early_pair_does_not_repeat_a_late_last_value)
{
	FEED(.fault = CUT, .at_ms = 3500);
	CHANNEL(BROADCAST, TRADE, .every_ms = 2000, .has_last_value = true);
	CHANNEL(BROADCAST, BOOK, .every_ms = 30000, .standby_ms = 2500, .has_last_value = true);
	CHECK_OUTCOME(RECONNECT | OUTAGE);
}

TEST(a_busy_feed_must_pair_for_two_seconds_before_a_switch)
{
	FEED(.fault = CUT, .at_ms = 2800);
	CHANNEL(BROADCAST, TRADE, .every_ms = 100);
	CHECK_OUTCOME(RECONNECT | OUTAGE);
}

TEST(a_standby_in_a_series_of_snapshots_does_not_take_over)
{
	FEED(.fault = CUT, .at_ms = 24000, .standby_ms = 20000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .every_ms = 200, .count = 30);
	CHECK_OUTCOME(RECONNECT | OUTAGE);
}

TEST(channels_that_begin_one_by_one_keep_the_standby_on_trial)
{
	FEED(.fault = CUT, .at_ms = 3500);
	CHANNEL(BROADCAST, TRADE, .every_ms = 100);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300, .active_ms = 2000, .standby_ms = 2000);
	CHANNEL(BROADCAST, STATUS, .every_ms = 300, .active_ms = 4000, .standby_ms = 6000);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(snapshots_and_a_ticker_before_the_first_trade_are_no_queue)
{
	FEED(.fault = NO_FAULT, .end_ms = 40000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 500, .standby_ms = 9000);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .every_ms = 300, .standby_ms = 2000, .count = 2);
	CHANNEL(TIMER, TICKER, .every_ms = 5000);
	CHECK_OUTCOME(UNDISTURBED);
}

/* Silent channels */

TEST(a_rare_channel_that_stops_is_found_after_a_minute)
{
	FEED(.fault = SILENCE, .at_ms = 60000, .end_ms = 170000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 50000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 1000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_rare_channel_that_stops_on_the_standby_is_found)
{
	FEED(.fault = SILENCE, .at_ms = 70000, .hits_standby = true, .end_ms = 160000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 30000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 1000);
	CHECK_OUTCOME(STANDBY_CLOSED);
}

TEST(a_rare_channel_that_stops_as_a_second_standby_opens_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 137000, .replaced_ms = 135000, .end_ms = 290000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 70000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_slow_channel_that_stops_in_the_opening_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 20000, .standby_ms = 15000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 3000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_slow_channel_that_stops_at_once_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_slow_channel_that_stops_before_the_others_pause_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 13000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 5000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300, .until_ms = 23000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_busy_channel_that_stops_just_before_a_switch_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 9000, .switch_ms = 14000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 3000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_busy_channel_that_stops_in_the_trial_of_a_second_standby_loses_nothing)
{
	FEED(.fault = SILENCE, .at_ms = 17500, .standby_ms = 1000, .replaced_ms = 15000,
	     .switch_ms = 20000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_rare_message_that_is_omitted_just_before_a_switch_is_recorded)
{
	FEED(.fault = OMISSION, .at_ms = 15000, .switch_ms = 16000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 15000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHECK_OUTCOME(SWITCH);
}

TEST(the_last_value_of_a_silent_channel_is_not_repeated)
{
	FEED(.fault = SILENCE, .at_ms = 1000, .standby_ms = 15000, .end_ms = 101000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 30000, .has_last_value = true);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(the_last_value_of_a_quiet_channel_is_not_recorded_with_a_silent_one)
{
	FEED(.fault = SILENCE, .at_ms = 14900, .standby_ms = 1000, .replaced_ms = 15000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, STATUS, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 1000, .until_ms = 10000);
	CHANNEL(SNAPSHOTS, BOOK);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(snapshots_in_another_order_are_not_recorded_with_a_silent_channel)
{
	FEED(.fault = SILENCE, .at_ms = 6000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(BROADCAST, BOOK, .every_ms = 300);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .active_ms = 1500, .standby_ms = 7000);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .active_ms = 2000, .standby_ms = 4000, .unchanged = 1);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(the_first_message_of_a_rare_silent_channel_is_no_snapshot)
{
	FEED(.fault = SILENCE, .at_ms = 6000, .standby_ms = 1000, .lag_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 200);
	CHANNEL(BROADCAST, STATUS, .every_ms = 9500, .stops_too = true);
	CHANNEL(BROADCAST, BOOK, .every_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_lagging_standby_repeats_nothing_of_a_busy_channel_beside_a_silent_one)
{
	FEED(.fault = SILENCE, .at_ms = 2000, .lag_ms = 4000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 100);
	CHANNEL(BROADCAST, BOOK, .every_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_lagging_standby_repeats_nothing_of_numbered_channels_beside_a_silent_one)
{
	FEED(.fault = SILENCE, .at_ms = 3000, .lag_ms = 4000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 200);
	CHANNEL(TIMER, NUMBERED, .every_ms = 5000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_rare_channel_that_the_standby_lacks_at_a_switch_is_an_outage)
{
	FEED(.fault = SILENCE, .at_ms = 19000, .hits_standby = true, .switch_ms = 21000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 10000);
	CHANNEL(BROADCAST, BOOK, .every_ms = 200);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(a_busy_channel_continues_after_a_message_that_the_standby_lacks_at_a_switch)
{
	FEED(.fault = OMISSION, .at_ms = 15000, .hits_standby = true, .switch_ms = 15100);
	CHANNEL(BROADCAST, TRADE, .every_ms = 100);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_message_that_a_bursty_channel_omits_is_recorded_late)
{
	FEED(.fault = OMISSION, .at_ms = 24000, .lag_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300, .count = 3);
	CHECK_OUTCOME(SWITCH | LATE_ROW);
}

/* Numbered channels */

TEST(one_of_two_steady_numbered_channels_stops)
{
	FEED(.fault = SILENCE, .at_ms = 87000, .lag_ms = 2000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(one_of_two_bursty_numbered_channels_stops)
{
	FEED(.fault = SILENCE, .at_ms = 4000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_numbered_channel_that_stops_in_the_trial_is_an_outage)
{
	FEED(.fault = SILENCE, .at_ms = 3000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(a_numbered_channel_stops_after_another_began_late)
{
	FEED(.fault = SILENCE, .at_ms = 13000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 100, .count = 3);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 1000, .active_ms = 8500, .has_last_value = true);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_numbered_channel_stops_after_another_went_quiet)
{
	FEED(.fault = SILENCE, .at_ms = 32000, .replaced_ms = 20000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 1000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300, .until_ms = 22000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_standby_without_a_busy_numbered_channel_does_not_take_over)
{
	FEED(.fault = CUT, .at_ms = 5000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300, .standby_ms = 8000);
	CHECK_OUTCOME(RECONNECT | OUTAGE);
}

TEST(a_standby_without_a_slow_numbered_channel_takes_over_with_an_outage)
{
	FEED(.fault = CUT, .at_ms = 5000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 200);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 1000, .standby_ms = 8000, .until_ms = 5000);
	CHECK_OUTCOME(SWITCH | OUTAGE | LOSS);
}

TEST(a_leading_standby_supplies_a_busy_numbered_channel_although_a_ticker_began_late)
{
	FEED(.fault = CUT, .at_ms = 5300, .lag_ms = -2000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(TIMER, NUMBERED, .every_ms = 300, .standby_ms = 4000, .changes_ms = 3000);
	CHECK_OUTCOME(SWITCH);
}

TEST(the_last_value_of_a_numbered_channel_is_not_recorded_with_a_silent_one)
{
	FEED(.fault = SILENCE, .at_ms = 1000, .end_ms = 101000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 30000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 2000, .standby_ms = 3000, .has_last_value = true);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(snapshots_among_numbered_channels_cause_no_outage)
{
	FEED(.fault = CUT, .at_ms = 10000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 300);
	CHANNEL(SNAPSHOTS, NUMBERED, .every_ms = 300, .active_ms = 1000, .standby_ms = 9000,
		.count = 3);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_fast_ticker_among_numbered_channels_is_no_omission)
{
	FEED(.fault = NO_FAULT);
	CHANNEL(TIMER, NUMBERED, .every_ms = 200);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 100);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(a_slow_ticker_among_numbered_channels_is_no_omission)
{
	FEED(.fault = NO_FAULT, .lag_ms = -1000, .end_ms = 100000);
	CHANNEL(TIMER, NUMBERED, .every_ms = 10000, .standby_ms = 5000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 5000);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(a_fast_ticker_among_numbered_channels_cannot_be_aligned)
{
	FEED(.fault = CUT, .at_ms = 10300, .lag_ms = -2000);
	CHANNEL(TIMER, NUMBERED, .every_ms = 300, .from_ms = 5000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 500);
	CHECK_OUTCOME(SWITCH | OUTAGE);
}

TEST(a_ticker_among_numbered_channels_does_not_replace_updates_in_a_stall)
{
	FEED(.fault = STALL, .at_ms = 12000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 100);
	CHANNEL(TIMER, NUMBERED, .every_ms = 1000, .standby_ms = 2500);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_ticker_among_numbered_channels_gets_no_older_value)
{
	FEED(.fault = CUT, .at_ms = 9000);
	CHANNEL(TIMER, NUMBERED, .every_ms = 1000, .active_ms = 8000);
	CHANNEL(BROADCAST, NUMBERED, .every_ms = 200, .count = 3);
	CHECK_OUTCOME(SWITCH);
}

/* Tickers on each connection's own timer */

TEST(a_lagging_standby_adds_no_older_ticker)
{
	FEED(.fault = CUT, .at_ms = 25000, .lag_ms = 4000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 3000);
	CHANNEL(TIMER, TICKER, .every_ms = 2000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_new_standby_adds_no_slightly_older_ticker)
{
	FEED(.fault = CUT, .at_ms = 5500, .lag_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(TIMER, TICKER, .every_ms = 5000, .active_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_standby_adds_no_slightly_older_batch_of_tickers)
{
	FEED(.fault = CUT, .at_ms = 15500, .lag_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(TIMER, TICKER, .every_ms = 5000, .active_ms = 200);
	CHANNEL(TIMER, TICKER, .every_ms = 5000, .active_ms = 200);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_new_standby_adds_no_older_batch_of_tickers)
{
	FEED(.fault = CUT, .at_ms = 5800, .lag_ms = 1000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 300);
	CHANNEL(TIMER, TICKER, .every_ms = 5000, .active_ms = 500);
	CHANNEL(TIMER, TICKER, .every_ms = 5000, .active_ms = 500);
	CHECK_OUTCOME(SWITCH);
}

TEST(the_backlog_of_a_standby_adds_no_older_ticker)
{
	FEED(.fault = PAUSE, .at_ms = 15000, .pause_ms = 2500, .hits_standby = true,
	     .switch_ms = 17000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 100);
	CHANNEL(TIMER, TICKER, .every_ms = 500);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_fast_ticker_that_sometimes_pairs_stops)
{
	FEED(.fault = SILENCE, .at_ms = 9000);
	CHANNEL(TIMER, TICKER, .every_ms = 300, .changes_ms = 200);
	CHANNEL(BROADCAST, TRADE, .every_ms = 3000);
	CHECK_OUTCOME(SWITCH);
}

TEST(a_ticker_beside_a_periodic_channel_is_no_queue)
{
	FEED(.fault = NO_FAULT, .end_ms = 40000);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHANNEL(TIMER, TICKER, .every_ms = 500);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(fast_snapshots_beside_a_periodic_channel_are_no_queue)
{
	FEED(.fault = NO_FAULT);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHANNEL(SNAPSHOTS, SNAPSHOT, .every_ms = 200, .count = 40);
	CHECK_OUTCOME(UNDISTURBED);
}

TEST(a_stall_of_a_periodic_channel_and_a_fast_ticker_is_no_queue)
{
	FEED(.fault = STALL, .at_ms = 12000, .hits_standby = true);
	CHANNEL(BROADCAST, TRADE, .every_ms = 1000);
	CHANNEL(TIMER, TICKER, .every_ms = 300);
	CHECK_OUTCOME(STANDBY_CLOSED);
	CHECK(feed.acted_ms < 16000);
}
