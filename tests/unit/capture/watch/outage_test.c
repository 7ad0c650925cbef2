/* The bounds of an outage, without a standby. */
#include "script.h"

static void record(const char *text, int ping_ms)
{
	start((struct sc_watch_options){ .has_standby = false }, ping_ms);
	TELL(SC_SIDE_ACTIVE, SC_WATCH_SENT, .sent = SC_SENT_OPENING);
	emit(ACTIVE, "{\"event\":\"info\",\"version\":2}");
	add_channel(ACTIVE, text, 100);
	play(100000);
}

static void reconnect(void)
{
	end_connection(SC_SIDE_ACTIVE);
	open_connection(SC_SIDE_ACTIVE);
	emit(ACTIVE, "{\"event\":\"info\",\"version\":2}");
}

TEST(it_begins_at_the_last_data_whatever_its_words)
{
	static const char *const data[] = { TRADE, "{\"result\":#}", "{\"success\":#}",
					    "{\"ping\":#}", "$" };
	static const char *const heartbeats[] = { "{\"type\":\"heartbeat\"}", "[#,\"hb\"]",
						  "{\"op\":11}", "ok" };

	for (size_t i = 0; i < SC_COUNT(data); i++) {
		for (size_t k = 0; k < SC_COUNT(heartbeats); k++) {
			record(data[i], 0);
			add_channel(ACTIVE, heartbeats[k], 1000);
			play(5000);
			s.channels->to = 0;
			play(8000);
			reconnect();
			CHECK(s.began_ms > 104000 && s.began_ms <= 105000);
		}
	}
}

TEST(it_begins_no_later_than_the_last_answered_ping)
{
	record(TRADE, 20000);
	TELL(SC_SIDE_ACTIVE, SC_WATCH_PONG, .round_trip_us = 8000000);
	play(1000);
	reconnect();
	CHECK_INT(s.began_ms, 92000);
}

TEST(a_server_that_answers_no_ping_is_judged_by_its_data)
{
	record(TRADE, 20000);
	reconnect();
	CHECK(s.began_ms > 99000);
}

TEST(it_ends_when_the_last_channel_is_back_or_after_ten_seconds)
{
	for (int late_ms = 3000; late_ms < 20000; late_ms += 6000) {
		struct channel *book;

		record(TRADE, 0);
		book = add_channel(ACTIVE, BOOK, 100);
		play(1000);
		reconnect();
		book->to = 0;
		play(late_ms);
		book->to = ACTIVE;
		play(20000);
		CHECK(abs(s.ended_ms - 101100 - (late_ms < 10000 ? late_ms : 10000)) <= 1);
	}
}

TEST(it_awaits_unknown_channels_after_a_first_connection_of_under_twenty_seconds)
{
	for (int first_ms = 13000; first_ms < 30000; first_ms += 10000) {
		start((struct sc_watch_options){ .has_standby = false }, 0);
		add_channel(ACTIVE, TRADE, 100);
		play(first_ms);
		reconnect();
		play(20000);
		CHECK(abs(s.ended_ms - first_ms - (first_ms < 20000 ? 10100 : 100)) <= 200);
	}
}

TEST(a_step_of_the_clock_hides_no_later_stall)
{
	record(TRADE, 0);
	s.step_ms = -50000;
	play(2000);
	s.channels->to = 0;
	play(8000);
	reconnect();
	CHECK(s.began_ms > 51000 && s.began_ms <= 52000);
}

TEST(a_constant_value_is_data_unless_something_else_was_subscribed_to)
{
	for (int subscribes = 0; subscribes < 2; subscribes++) {
		start((struct sc_watch_options){ .has_standby = false }, 0);
		if (subscribes)
			TELL(SC_SIDE_ACTIVE, SC_WATCH_SENT, .sent = SC_SENT_OPENING);
		add_channel(ACTIVE, "{\"temperature\":21}", 1000);
		play(100000);
		reconnect();
		CHECK(subscribes ? s.began_ms <= 1000 : s.began_ms > 98000);
	}
}

TEST(results_are_data_although_each_is_acknowledged)
{
	record(TRADE, 0);
	s.channels->to = 0;
	for (int i = 0; i < 20; i++) {
		emit(ACTIVE, "{\"result\":#}");
		TELL(SC_SIDE_ACTIVE, SC_WATCH_SENT, .sent = SC_SENT_REPLY);
		play(1000);
	}
	reconnect();
	CHECK(s.began_ms > 117000);
}
