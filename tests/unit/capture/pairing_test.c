/* The rules of capture/pairing.h, on small scripted feeds. See also tests/interop/standbysim.c. */
#include "capture/pairing.h"

#include <xxhash.h>

#include "../check.h"
#include "capture/difference.h"
#include "capture/kind.h"

#define TICK_MS 50
#define TRADE "{\"channel\":\"trades\",\"id\":#}"
#define BOOK "{\"channel\":\"book\",\"update\":#}"
#define SNAPSHOT "{\"channel\":\"book\",\"snapshot\":#}"

enum { ACTIVE = 1 << SC_SIDE_ACTIVE, STANDBY = 1 << SC_SIDE_STANDBY, BOTH = ACTIVE | STANDBY };

/* In a text, '#' stands for a new number, and '$' for a new word. */
static struct channel {
	const char *text;
	int to, every_ms, phase_ms;
} channels[16];
static struct sc_pairing *p;
static int now_ms, serial, channel_count, recorded_count;
static char recorded[256];

static uint64_t key_of(const char *text)
{
	return XXH3_64bits(text, strlen(text));
}

static void emit(int to, const char *pattern)
{
	char text[200] = "";
	size_t len = 0;

	serial++;
	for (const char *at = pattern; *at; at++) {
		if (*at != '#' && *at != '$')
			text[len++] = *at;
		else
			for (int unit = 100000; unit; unit /= 10)
				text[len++] = (char)((*at == '#' ? '0' : 'a') + serial / unit % 10);
	}
	for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++) {
		const struct sc_pairing_message m = { .key = key_of(text),
						      .payload = sc_span(text, len),
						      .is_row = true };

		if (to & 1 << side &&
		    (side == SC_SIDE_STANDBY || !sc_pairing_is_recorded(p, m.key)))
			sc_pairing_add(p, side, &m);
	}
}

static struct channel *add_channel(int to, const char *text, int every_ms)
{
	channels[channel_count] = (struct channel){ text, to, every_ms, now_ms % every_ms };
	return &channels[channel_count++];
}

/* It stops at the first verdict. */
static enum sc_pairing_verdict play(int duration_ms)
{
	enum sc_pairing_verdict verdict = SC_PAIRING_FINE;

	for (; duration_ms > 0 && verdict == SC_PAIRING_FINE; duration_ms -= TICK_MS) {
		now_ms += TICK_MS;
		sc_pairing_advance(p, TICK_MS * INT64_C(1000));
		for (const struct channel *c = channels; c < channels + channel_count; c++)
			if (now_ms % c->every_ms == c->phase_ms)
				emit(c->to, c->text);
		verdict = sc_pairing_judge(p);
	}
	return verdict;
}

static void play_fine(int duration_ms)
{
	CHECK_INT(play(duration_ms), SC_PAIRING_FINE);
}

static void connect_both(void)
{
	sc_pairing_free(p);
	p = sc_pairing_new();
	CHECK(p);
	now_ms = serial = channel_count = recorded_count = 0;
	recorded[0] = '\0';
	emit(ACTIVE, "welcome #");
	emit(ACTIVE, SNAPSHOT);
	play_fine(500);
	emit(STANDBY, "welcome #");
}

static struct channel *get_ready(const char *text)
{
	connect_both();
	add_channel(BOTH, text, 100);
	play_fine(1000);
	CHECK(!sc_pairing_is_ready(p));
	play_fine(3000);
	CHECK(sc_pairing_is_ready(p));
	return channels;
}

static void record(void *arg, const struct sc_pairing_message *m)
{
	const size_t len = strlen(recorded);

	(void)arg;
	recorded_count++;
	snprintf(recorded + len, sizeof(recorded) - len, "%.*s;", (int)m->payload.len,
		 m->payload.data);
}

static void switch_seamlessly(void)
{
	CHECK(sc_pairing_is_ready(p) && sc_pairing_is_seamless(p));
	sc_pairing_switch(p, record, NULL);
}

TEST(a_switch_records_the_surplus_in_order_and_one_to_one)
{
	get_ready(TRADE);
	emit(BOTH, "x 1");
	emit(STANDBY, "x 1");
	emit(STANDBY, "x 2");
	emit(STANDBY, "x 1");
	switch_seamlessly();
	CHECK_STR(recorded, "x 1;x 2;x 1;");
}

TEST(a_later_twin_is_skipped_once)
{
	get_ready(TRADE);
	emit(ACTIVE, "x 1");
	switch_seamlessly();
	CHECK(sc_pairing_is_recorded(p, key_of("x 1")));
	CHECK(!sc_pairing_is_recorded(p, key_of("x 1")));
}

TEST(a_twin_that_never_comes_is_a_gap)
{
	get_ready(TRADE)->to = ACTIVE;
	play_fine(500);
	switch_seamlessly();
	CHECK_INT(play(4000), SC_PAIRING_GAP);
}

TEST(a_stall_is_found_in_json_text_and_binary)
{
	static const char *const texts[] = { TRADE, "trade #", "$ #", "$", "\x01\x90$", "[#]" };

	for (size_t i = 0; i < SC_COUNT(texts); i++) {
		int before;

		get_ready(texts[i])->to = ACTIVE;
		CHECK_INT(play(4000), SC_PAIRING_STANDBY_FAILS);
		get_ready(texts[i])->to = STANDBY;
		before = serial;
		play_fine(2900);
		CHECK(sc_pairing_has_surplus(p, 1000000));
		CHECK_INT(play(1000), SC_PAIRING_ACTIVE_FAILS);
		switch_seamlessly();
		CHECK_INT(recorded_count, serial - before);
	}
}

TEST(a_silent_channel_is_recorded_without_the_late_snapshot)
{
	struct channel *trades = get_ready(TRADE);

	emit(STANDBY, SNAPSHOT);
	add_channel(BOTH, BOOK, 100);
	play_fine(5000);
	trades->to = STANDBY;
	CHECK_INT(play(4000), SC_PAIRING_ACTIVE_FAILS);
	switch_seamlessly();
	CHECK(!strstr(recorded, "snapshot"));
	CHECK_INT(recorded_count, 31);
}

TEST(a_channel_may_begin_with_its_last_value)
{
	get_ready(TRADE);
	emit(STANDBY, BOOK);
	add_channel(BOTH, BOOK, 1000);
	play_fine(10000);
	switch_seamlessly();
	CHECK_STR(recorded, "");
}

TEST(a_channel_that_never_paired_is_in_doubt)
{
	get_ready("{\"symbol\":\"BTC-240628\",\"id\":#}");
	add_channel(STANDBY, "{\"symbol\":\"BTC-240927\",\"id\":#}", 500);
	CHECK_INT(play(5000), SC_PAIRING_ACTIVE_FAILS);
	CHECK(!sc_pairing_is_seamless(p));
}

TEST(a_standby_without_a_channel_is_never_ready)
{
	connect_both();
	add_channel(BOTH, TRADE, 100);
	add_channel(ACTIVE, BOOK, 100);
	while (play(TICK_MS) == SC_PAIRING_FINE)
		CHECK(!sc_pairing_is_ready(p) && now_ms < 60000);
}

TEST(a_standby_waits_for_the_rest_of_its_snapshots)
{
	get_ready(TRADE);
	sc_pairing_leave(p);
	for (int i = 0; i < 10; i++)
		emit(ACTIVE, SNAPSHOT);
	for (int i = 0; i < 10; i++)
		emit(STANDBY, SNAPSHOT);
	play_fine(5000);
	CHECK(!sc_pairing_is_ready(p));
	emit(STANDBY, SNAPSHOT);
	play_fine(500);
	switch_seamlessly();
	CHECK_STR(recorded, "");
}

TEST(a_recurring_message_does_not_stay_one_step_off)
{
	connect_both();
	emit(ACTIVE, "tick");
	add_channel(BOTH, TRADE, 100);
	add_channel(BOTH, "tick", 1000);
	play_fine(10000);
	emit(STANDBY, "tick");
	switch_seamlessly();
	CHECK_STR(recorded, "tick;");
}

TEST(pongs_on_one_connection_cause_no_switch)
{
	static const char *const pongs[] = { "pong", "{\"pong\":#}" };

	for (size_t i = 0; i < SC_COUNT(pongs); i++) {
		get_ready(TRADE);
		for (int n = 0; n < 20; n++) {
			sc_pairing_sent_heartbeat(p, SC_SIDE_STANDBY);
			emit(STANDBY, pongs[i]);
			play_fine(5000);
		}
		switch_seamlessly();
		CHECK_STR(recorded, "");
	}
}

TEST(numbered_pings_pair_only_with_the_first_standby)
{
	get_ready(TRADE);
	for (char ping[] = "ping 0"; ping[5] <= '9'; ping[5]++) {
		emit(ACTIVE, ping);
		play_fine(500);
		emit(STANDBY, ping);
		play_fine(4500);
	}
	switch_seamlessly();
	add_channel(ACTIVE, "ping #", 5000);
	play_fine(2000);
	add_channel(STANDBY, "ping #", 5000);
	play_fine(120000);
	switch_seamlessly();
}

TEST(private_heartbeats_may_outnumber_the_data)
{
	static const char *const texts[] = { "a #", "b #", "c #", "d #", "e #" };

	get_ready(TRADE)->every_ms = 10000;
	for (int to = ACTIVE; to <= STANDBY; to++) {
		for (size_t i = 0; i < SC_COUNT(texts); i++)
			add_channel(to, texts[i], 1000);
		play_fine(500);
	}
	play_fine(120000);
	switch_seamlessly();
}

TEST(a_quiet_feed_gets_ready_and_switches)
{
	connect_both();
	add_channel(BOTH, TRADE, 30000);
	play_fine(61000);
	channels->to = STANDBY;
	CHECK_INT(play(33000), SC_PAIRING_ACTIVE_FAILS);
	switch_seamlessly();
	CHECK_INT(recorded_count, 1);
}

TEST(a_blocked_output_is_no_stall)
{
	get_ready(TRADE);
	for (int to = STANDBY; to >= ACTIVE; to--)
		for (serial = 1000; serial < 2000; emit(to, TRADE))
			CHECK_INT(sc_pairing_judge(p), SC_PAIRING_FINE);
	play_fine(10000);
}

TEST(a_queue_is_refused_with_a_count)
{
	connect_both();
	add_channel(ACTIVE, TRADE, 100);
	add_channel(STANDBY, TRADE, 100);
	CHECK_INT(play(5000), SC_PAIRING_DIFFERENT);
	CHECK(!sc_pairing_is_ready(p) && !sc_pairing_has_pairs(p));
	CHECK_INT(sc_pairing_unpaired_rows(p), serial / 2);
}

TEST(one_channel_that_differs_is_refused)
{
	get_ready(TRADE);
	add_channel(ACTIVE, BOOK, 200);
	add_channel(STANDBY, BOOK, 200);
	CHECK_INT(play(30000), SC_PAIRING_DIFFERENT);
}

TEST(memory_is_bounded)
{
	static const char payload[1000];

	for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++) {
		struct sc_pairing_message m = { .payload = sc_span(payload, sizeof(payload)) };

		get_ready(TRADE);
		for (m.key = 1; m.key < 400000; m.key++)
			sc_pairing_add(p, side, &m);
		CHECK(SC_SANITIZED || mallinfo2().uordblks + mallinfo2().hblkhd < 32U << 20);
		CHECK_INT(sc_pairing_judge(p), SC_PAIRING_FULL);
		CHECK(!sc_pairing_is_ready(p));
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
	char paths[SC_DIFFERENCE_SIZE];

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		connect_both();
		serial = 100000; /* JSON allows no leading zero */
		emit(ACTIVE, cases[i][0]);
		emit(STANDBY, cases[i][0]);
		sc_difference_find(p, paths);
		CHECK_STR(paths, cases[i][1]);
	}
}
