/* The standby's decisions, on short scripts. See also feeds_test.c and tests/interop/standbysim.c. */
#include "script.h"

#define PLAY_FINE(MS) CHECK_INT(play(MS), 0)
#define CHECK_STATE(STATE) CHECK_INT(sc_watch_status(s.watch)->state, SC_STANDBY_##STATE)
#define CHECK_OUTAGES(COUNT) CHECK_INT(s.actions[SC_WATCH_OUTAGE], COUNT)

static void connect_with_pings(int ping_ms)
{
	start((struct sc_watch_options){ .has_standby = true }, ping_ms);
	emit(ACTIVE, "welcome #");
	PLAY_FINE(500);
	CHECK_STATE(CONNECTING);
	open_connection(SC_SIDE_STANDBY);
	emit(STANDBY, "welcome #");
}

static void connect_both(void)
{
	connect_with_pings(0);
}

static struct channel *get_ready(const char *text)
{
	connect_both();
	add_channel(BOTH, text, 100);
	PLAY_FINE(1000);
	CHECK_STATE(ON_TRIAL);
	PLAY_FINE(11000);
	CHECK_STATE(READY);
	return s.channels;
}

static void switch_with_outages(int count)
{
	CHECK(sc_watch_can_switch(s.watch));
	end_connection(SC_SIDE_ACTIVE);
	CHECK_OUTAGES(count);
}

static void replace_standby(void)
{
	end_connection(SC_SIDE_STANDBY);
	PLAY_FINE(1000);
	CHECK_STATE(CONNECTING);
	open_connection(SC_SIDE_STANDBY);
	emit(STANDBY, "welcome #");
}

TEST(a_switch_records_the_surplus_in_order_and_one_to_one)
{
	get_ready(TRADE);
	emit(BOTH, "x 1");
	emit(STANDBY, "x 1");
	emit(STANDBY, "x 2");
	emit(STANDBY, "x 1");
	switch_with_outages(0);
	CHECK_STR(s.recorded, "x 1;x 2;x 1;");
}

TEST(a_later_twin_is_skipped_once)
{
	get_ready(TRADE);
	emit(ACTIVE, "x 1");
	switch_with_outages(0);
	emit(ACTIVE, "x 1");
	emit(ACTIVE, "x 1");
	CHECK_STR(s.recorded, "x 1;");
}

TEST(a_twin_that_never_comes_is_an_outage)
{
	get_ready(TRADE)->to = ACTIVE;
	PLAY_FINE(500);
	switch_with_outages(0);
	PLAY_FINE(4000);
	CHECK_OUTAGES(1);
	CHECK(s.began_ms <= s.now_ms - 4000);
}

TEST(a_stall_is_found_in_json_text_and_binary)
{
	static const char *const texts[] = {
		TRADE, "trade #", "$ #", "$", "\x01\x90$", "[#]", "{\"result\":#}", "{\"ping\":#}"
	};

	for (size_t i = 0; i < SC_COUNT(texts); i++) {
		int before;

		get_ready(texts[i])->to = ACTIVE;
		CHECK_INT(play(6000), STANDBY);
		get_ready(texts[i])->to = STANDBY;
		before = s.serial;
		PLAY_FINE(2900);
		CHECK_INT(play(3000), ACTIVE);
		switch_with_outages(0);
		CHECK_INT(s.actions[SC_WATCH_RECORD], s.serial - before);
	}
}

TEST(a_paused_connection_keeps_its_backlog_until_a_pong_shows_that_it_has_none)
{
	connect_with_pings(20000);
	add_channel(STANDBY, TRADE, 100);
	PLAY_FINE(30000);
	TELL(SC_SIDE_ACTIVE, SC_WATCH_PONG);
	CHECK_INT(play(100), ACTIVE);
	CHECK(!sc_watch_can_switch(s.watch));
}

TEST(a_silent_channel_is_recorded_without_the_late_snapshot)
{
	struct channel *trades;

	connect_both();
	emit(ACTIVE, SNAPSHOT);
	emit(ACTIVE, TRADE);
	trades = add_channel(BOTH, TRADE, 100);
	PLAY_FINE(4000);
	emit(STANDBY, SNAPSHOT);
	add_channel(BOTH, BOOK, 100);
	PLAY_FINE(5000);
	trades->to = STANDBY;
	CHECK_INT(play(4000), ACTIVE);
	switch_with_outages(0);
	CHECK(!strstr(s.recorded, "snapshot"));
	CHECK_INT(s.actions[SC_WATCH_RECORD], 31);
}

TEST(a_channel_may_begin_with_its_last_value)
{
	get_ready(TRADE);
	emit(STANDBY, BOOK);
	add_channel(BOTH, BOOK, 1000);
	PLAY_FINE(10000);
	switch_with_outages(0);
	CHECK_STR(s.recorded, "");
}

TEST(a_channel_that_never_paired_is_in_doubt)
{
	get_ready("{\"symbol\":\"BTC-240628\",\"id\":#}");
	add_channel(STANDBY, "{\"symbol\":\"BTC-240927\",\"id\":#}", 500);
	CHECK_INT(play(5000), ACTIVE);
	switch_with_outages(1);
	CHECK(s.began_ms <= 500);
}

TEST(what_only_a_lost_standby_got_is_an_outage_until_the_next_one_takes_over)
{
	struct channel *trades = get_ready(TRADE);
	int stopped_ms;

	add_channel(BOTH, BOOK, 100);
	PLAY_FINE(70000);
	trades->to = STANDBY;
	stopped_ms = s.now_ms;
	PLAY_FINE(2000);
	replace_standby();
	CHECK_OUTAGES(1);
	CHECK(s.began_ms <= stopped_ms);
	CHECK_INT(play(20000), ACTIVE);
	switch_with_outages(2);
	CHECK(s.began_ms <= stopped_ms && s.began_ms > stopped_ms - 15000);
}

TEST(a_standby_without_a_channel_is_never_ready)
{
	connect_both();
	add_channel(BOTH, TRADE, 100);
	add_channel(ACTIVE, BOOK, 100);
	while (!play(SC_WATCH_TICK_MS))
		CHECK(!sc_watch_can_switch(s.watch) && s.now_ms < 70000);
	CHECK_INT(s.closed, STANDBY);
}

TEST(a_standby_waits_for_the_rest_of_its_snapshots)
{
	for (int snapshots = 10; snapshots <= 11; snapshots++) {
		connect_both();
		add_channel(BOTH, TRADE, 100);
		for (int i = 0; i < 11; i++)
			emit(ACTIVE, SNAPSHOT);
		for (int i = 0; i < snapshots; i++)
			emit(STANDBY, SNAPSHOT);
		PLAY_FINE(5000);
		switch_with_outages(snapshots < 11);
		CHECK_STR(s.recorded, "");
	}
}

TEST(a_recurring_message_does_not_stay_one_step_off)
{
	connect_both();
	emit(ACTIVE, "tick");
	add_channel(BOTH, TRADE, 100);
	add_channel(BOTH, "tick", 1000);
	PLAY_FINE(10000);
	emit(STANDBY, "tick");
	switch_with_outages(0);
	CHECK_STR(s.recorded, "tick;");
}

TEST(pongs_on_one_connection_cause_no_switch)
{
	static const char *const pongs[] = { "pong", "{\"pong\":#}", "{\"alive\":#}" };

	for (size_t i = 0; i < SC_COUNT(pongs); i++) {
		get_ready(TRADE);
		for (int n = 0; n < 20; n++) {
			TELL(SC_SIDE_STANDBY, SC_WATCH_SENT, .sent = SC_SENT_HEARTBEAT);
			emit(STANDBY, pongs[i]);
			PLAY_FINE(5000);
		}
		switch_with_outages(0);
		CHECK_STR(s.recorded, "");
	}
}

TEST(numbered_pings_pair_only_with_the_first_standby)
{
	get_ready(TRADE);
	for (char ping[] = "ping 0"; ping[5] <= '9'; ping[5]++) {
		emit(ACTIVE, ping);
		PLAY_FINE(500);
		emit(STANDBY, ping);
		PLAY_FINE(4500);
	}
	replace_standby();
	add_channel(ACTIVE, "ping #", 5000);
	PLAY_FINE(2000);
	add_channel(STANDBY, "ping #", 5000);
	PLAY_FINE(120000);
	switch_with_outages(0);
}

TEST(own_messages_may_outnumber_the_data)
{
	static const char *const texts[] = { "a #", "b #", "c #", "d #", "e #" };

	get_ready(TRADE)->every_ms = 10000;
	for (int to = ACTIVE; to <= STANDBY; to++) {
		for (size_t i = 0; i < SC_COUNT(texts); i++)
			add_channel(to, texts[i], 1000);
		PLAY_FINE(500);
	}
	PLAY_FINE(120000);
	switch_with_outages(0);
}

TEST(a_quiet_feed_gets_ready_and_switches)
{
	connect_both();
	add_channel(BOTH, TRADE, 30000);
	PLAY_FINE(61000);
	s.channels->to = STANDBY;
	CHECK_INT(play(33000), ACTIVE);
	switch_with_outages(0);
	CHECK_INT(s.actions[SC_WATCH_RECORD], 1);
}

TEST(a_blocked_output_is_no_stall)
{
	struct channel *trades = get_ready(TRADE);
	const int before = s.serial;

	s.is_blocked = true;
	trades->to = STANDBY;
	PLAY_FINE(100000);
	s.is_blocked = false;
	for (s.serial = before; s.serial < before + 1000;)
		emit(ACTIVE, TRADE);
	trades->to = BOTH;
	PLAY_FINE(10000);
}

TEST(a_standby_of_the_same_age_is_replaced_once)
{
	get_ready(TRADE);
	PLAY_FINE(280000);
	CHECK_INT(play(10000), STANDBY);
	replace_standby();
	PLAY_FINE(700000);
	CHECK_OUTAGES(0);
}

static void play_queue(const char *text)
{
	add_channel(ACTIVE, text, 100);
	add_channel(STANDBY, text, 100);
	CHECK_INT(play(7000), STANDBY);
	CHECK_OUTAGES(1);
	end_connection(SC_SIDE_STANDBY);
}

TEST(a_queue_is_refused_for_good_with_a_count)
{
	connect_both();
	play_queue(TRADE);
	CHECK_INT(s.discarded.count, (s.serial - 100000) / 2);
	PLAY_FINE(700000);
	CHECK_STATE(OFF);
}

TEST(a_queue_is_refused_although_it_broadcasts_a_status)
{
	static const char *const texts[][2] = { { TRADE, TRADE }, { TRADE, BOOK }, { "$", "$" } };

	for (size_t i = 0; i < SC_COUNT(texts); i++) {
		connect_both();
		add_channel(BOTH, "{\"status\":#}", 2000);
		add_channel(ACTIVE, texts[i][0], 100);
		add_channel(STANDBY, texts[i][1], 100);
		CHECK_INT(play(20000), STANDBY);
		CHECK_OUTAGES(1);
		CHECK(s.began_ms <= 500);
	}
}

TEST(a_queue_whose_standby_ends_before_the_verdict_has_an_outage)
{
	connect_both();
	add_channel(ACTIVE, TRADE, 100);
	add_channel(STANDBY, TRADE, 100);
	PLAY_FINE(1000);
	end_connection(SC_SIDE_STANDBY);
	CHECK_OUTAGES(1);
	CHECK_INT(s.discarded.count, 11); /* with its greeting */
}

TEST(what_a_standby_lacked_in_its_opening_is_no_gap_at_a_switch)
{
	connect_both();
	emit(ACTIVE, "[1,#]");
	add_channel(BOTH, "[1,#]", 100);
	PLAY_FINE(4000);
	for (int i = 0; i < 200; i++)
		emit(i % 100 == 99 ? ACTIVE : BOTH, "[2,#]");
	PLAY_FINE(70000);
	switch_with_outages(0);
	PLAY_FINE(20000);
	CHECK_OUTAGES(0);
}

TEST(a_difference_is_retried_if_a_standby_was_ready)
{
	connect_both();
	add_channel(BOTH, "{\"heartbeat\":#}", 1000);
	PLAY_FINE(12000);
	CHECK_STATE(READY);
	play_queue(TRADE);
	PLAY_FINE(590000);
	CHECK_STATE(WAITING);
	PLAY_FINE(20000);
	CHECK_STATE(CONNECTING);
}

TEST(one_busy_channel_that_differs_gives_a_warning_and_an_outage_at_a_switch)
{
	get_ready(TRADE);
	add_channel(ACTIVE, BOOK, 200);
	add_channel(STANDBY, BOOK, 200);
	PLAY_FINE(30000);
	CHECK_OUTAGES(0);
	CHECK_INT(s.actions[SC_WATCH_WARN], 1);
	switch_with_outages(1);
}

TEST(a_slow_queue_that_gives_each_connection_another_kind_is_no_silent_channel)
{
	connect_both();
	add_channel(BOTH, "{\"status\":#}", 2000);
	add_channel(ACTIVE, TRADE, 4000);
	add_channel(STANDBY, BOOK, 4000);
	CHECK_INT(play(150000), STANDBY);
	CHECK_OUTAGES(1);
	CHECK(s.began_ms <= 500);
}

TEST(a_busy_feed_that_pauses_a_little_later_on_the_standby_causes_no_switch)
{
	get_ready(TRADE)->to = STANDBY;
	PLAY_FINE(500);
	s.channels->to = 0;
	PLAY_FINE(10000);
}

TEST(a_constant_message_that_the_standby_once_lacked_is_recorded_after_a_switch)
{
	get_ready(TRADE);
	emit(BOTH, "tick");
	emit(ACTIVE, "tick");
	PLAY_FINE(1000);
	switch_with_outages(0);
	emit(ACTIVE, "tick");
	CHECK_STR(s.recorded, "tick;");
}

TEST(a_price_that_the_standby_once_lacked_may_return_after_a_switch)
{
	get_ready(TRADE);
	emit(ACTIVE, "price 1");
	emit(BOTH, "price 2");
	PLAY_FINE(1000);
	switch_with_outages(0);
	emit(ACTIVE, "price 1");
	CHECK_STR(s.recorded, "price 1;");
}

static void emit_full_book(int to, bool is_row)
{
	static char text[1 << 20];
	struct sc_watch_message m = { .key = (uint64_t)++s.serial << 32,
				      .payload = sc_span(text, sizeof(text)),
				      .is_row = is_row };

	snprintf(text, sizeof(text), "%d", s.serial);
	for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++)
		if (to & 1 << side)
			TELL(side, SC_WATCH_MESSAGE, .message = &m);
}

TEST(full_books_on_a_timer_do_not_fill_the_standby)
{
	get_ready(TRADE);
	for (int i = 0; i < 30; i++) {
		emit_full_book(ACTIVE, true);
		emit_full_book(STANDBY, true);
		PLAY_FINE(1000);
	}
}

TEST(full_books_that_were_too_large_to_keep_give_no_empty_rows)
{
	connect_both();
	add_channel(BOTH, TRADE, 100);
	for (int i = 0; i < 3; i++)
		emit_full_book(STANDBY, true);
	add_channel(STANDBY, "\x01#", 2000); /* all binary messages are one kind */
	CHECK_INT(play(20000), ACTIVE);
	switch_with_outages(1);
	CHECK(s.recorded[0] && s.recorded[0] != ';' && !strstr(s.recorded, ";;"));
}

TEST(full_books_are_kept_through_a_stall_in_the_opening)
{
	int before;

	connect_both();
	add_channel(BOTH, TRADE, 100);
	for (int i = 0; i < 4; i++)
		emit_full_book(BOTH, true);
	PLAY_FINE(4000);
	s.channels->to = STANDBY;
	before = s.serial;
	for (int i = 0; i < 4; i++)
		emit_full_book(STANDBY, true);
	CHECK_INT(play(10000), ACTIVE);
	switch_with_outages(0);
	CHECK_INT(s.actions[SC_WATCH_RECORD], s.serial - before);
}

TEST(a_silent_channel_that_the_filter_drops_does_not_fill_the_standby)
{
	get_ready(TRADE);
	for (int i = 0; i < 20; i++) {
		emit_full_book(STANDBY, false);
		PLAY_FINE(12000);
	}
}

TEST(a_notice_that_greets_only_a_second_login_is_not_recorded)
{
	connect_both();
	add_channel(BOTH, TRADE, 100);
	PLAY_FINE(800);
	emit(STANDBY, "other session #");
	PLAY_FINE(2500);
	switch_with_outages(0);
	CHECK_STR(s.recorded, "");
}

TEST(a_few_notices_to_the_standby_are_no_silent_channel)
{
	static const int pauses_ms[][3] = { { 0, 2500, 10000 }, { 500, 500, 10000 } };

	for (size_t i = 0; i < SC_COUNT(pauses_ms); i++) {
		get_ready(TRADE);
		for (size_t n = 0; n < SC_COUNT(pauses_ms[i]); n++) {
			emit(STANDBY, "notice #");
			PLAY_FINE(pauses_ms[i][n]);
		}
	}
}

TEST(a_pong_just_before_a_switch_is_not_recorded)
{
	get_ready(TRADE);
	emit(STANDBY, "{\"pong\":#}");
	PLAY_FINE(1000);
	switch_with_outages(0);
	CHECK_STR(s.recorded, "");
}

TEST(updates_from_before_the_recorded_snapshot_are_not_recorded_with_a_silent_channel)
{
	connect_both();
	add_channel(BOTH, TRADE, 300);
	add_channel(BOTH, "{\"status\":#}", 100);
	PLAY_FINE(1500);
	s.channels->to = STANDBY;
	emit(STANDBY, SNAPSHOT);
	emit(STANDBY, BOOK);
	emit(STANDBY, BOOK);
	PLAY_FINE(500);
	emit(ACTIVE, SNAPSHOT);
	CHECK_INT(play(20000), ACTIVE);
	switch_with_outages(1);
	CHECK(strstr(s.recorded, "trades") && !strstr(s.recorded, "book"));
}

TEST(a_new_kind_of_message_in_a_silent_channel_is_recorded)
{
	struct channel *trades;

	get_ready(BOOK);
	trades = add_channel(BOTH, TRADE, 2000);
	PLAY_FINE(10000);
	trades->to = STANDBY;
	emit(STANDBY, "trade cancelled #");
	CHECK_INT(play(10000), ACTIVE);
	switch_with_outages(0);
	CHECK(strstr(s.recorded, "cancelled"));
}

TEST(a_periodic_channel_that_stops_after_a_private_notice_is_no_queue)
{
	connect_both();
	add_channel(BOTH, TRADE, 1000);
	add_channel(BOTH, BOOK, 1000);
	PLAY_FINE(15000);
	emit(ACTIVE, "notice #");
	s.channels->to = STANDBY;
	CHECK_INT(play(6000), ACTIVE);
}

TEST(a_ticker_that_skips_a_value_at_a_switch_is_no_gap)
{
	get_ready(TRADE);
	add_channel(BOTH, "ticker #", 2000);
	PLAY_FINE(11000);
	emit(ACTIVE, "ticker #");
	switch_with_outages(0);
	PLAY_FINE(15000);
	CHECK_OUTAGES(0);
}

TEST(a_ticker_stays_outdated_when_the_active_connection_begins_to_lag)
{
	get_ready("trade #");
	PLAY_FINE(60000);
	emit(STANDBY, "ticker #");
	PLAY_FINE(300);
	emit(ACTIVE, "ticker #");
	PLAY_FINE(500);
	s.channels->to = 0;
	emit(STANDBY, "trade 1");
	PLAY_FINE(2000);
	emit(ACTIVE, "trade 1");
	switch_with_outages(0);
	CHECK_STR(s.recorded, "");
}

TEST(a_ticker_that_a_short_pause_of_the_standby_delayed_is_outdated)
{
	get_ready(TRADE);
	PLAY_FINE(60000);
	s.channels->to = 0;
	emit(ACTIVE, "ticker 2");
	PLAY_FINE(500);
	emit(STANDBY, "ticker 1");
	s.channels->to = BOTH;
	PLAY_FINE(1000);
	switch_with_outages(0);
	CHECK_STR(s.recorded, "");
}

TEST(memory_is_bounded)
{
	static const char payload[1000];

	for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++) {
		struct sc_watch_message m = { .payload = sc_span(payload, sizeof(payload)) };

		get_ready(TRADE);
		for (m.key = 1; m.key < 400000; m.key++)
			TELL(side, SC_WATCH_MESSAGE, .message = &m);
		CHECK(SC_SANITIZED || mallinfo2().uordblks + mallinfo2().hblkhd < 32U << 20);
		CHECK_INT(play(100), STANDBY);
	}
}

TEST(a_kind_has_the_symbol_but_no_values)
{
	CHECK(sc_kind_of(SC_SPAN("{\"s\":\"1INCH\"}")) != sc_kind_of(SC_SPAN("{\"s\":\"API3\"}")));
	CHECK(sc_kind_of(SC_SPAN("{\"s\":\"1.5\"}")) == sc_kind_of(SC_SPAN("{\"s\":\"2\"}")));
	CHECK(sc_kind_of(SC_SPAN("{\"id\":\"a1-b\"}")) == sc_kind_of(SC_SPAN("{\"id\":\"c2-d\"}")));
	CHECK(sc_kind_of(SC_SPAN("[1,[[2,3]]]")) != sc_kind_of(SC_SPAN("[1,[2,3]]")));
}

TEST(the_paths_of_a_difference)
{
	static const char *const cases[][2] = {
		{ "{\"a\":1,\"seq\":#}", ".seq" },
		{ "[#,[1,2],#]", ".[0], .[2]" },
		{ "{\"a\":[{\"t\":#}]}", ".a[0].t" },
		{ "{\"a\":{\"$\":1}}", ".a" },
		{ "[#,#,#,#,#]", ".[0], .[1], .[2], .[3]" },
		{ "{\"sent-at\":#}", ".\"sent-at\"" },
		{ "{\"a\":{\"a_key_that_is_much_too_long_for_the_path_to_hold\":#}}", ".a" },
		{ "text #", "" },
	};
	char expected[200];

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		connect_both();
		play_queue(cases[i][0]);
		snprintf(
			expected, sizeof(expected),
			"the two connections get different messages%s%s, so the standby was closed",
			cases[i][1][0] ? " at " : "", cases[i][1]);
		CHECK_STR(s.discarded.reason, expected);
	}
}
