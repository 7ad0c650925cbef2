/* A scripted feed on two connections, for the tests of capture/watch. It keeps what the watch decides. */
#ifndef SC_TESTS_WATCH_SCRIPT_H
#define SC_TESTS_WATCH_SCRIPT_H

#include <xxhash.h>

#include "../../check.h"
#include "capture/watch/watch.h"

#define EPOCH_MS 1000000
#define TRADE "{\"channel\":\"trades\",\"id\":#}"
#define BOOK "{\"channel\":\"book\",\"update\":#}"
#define SNAPSHOT "{\"channel\":\"book\",\"snapshot\":#}"
#define TELL(SIDE, ...) tell((struct sc_watch_event){ .side = (SIDE), .type = __VA_ARGS__ })

enum { ACTIVE = 1 << SC_SIDE_ACTIVE, STANDBY = 1 << SC_SIDE_STANDBY, BOTH = ACTIVE | STANDBY };

static struct script {
	struct sc_feed_watch *watch;
	/* In a text, '#' stands for a new number, and '$' for a new word. */
	struct channel {
		const char *text;
		int to, every_ms, phase_ms;
	} channels[16];
	int now_ms, ping_ms, serial, channel_count;
	int step_ms;      /* of the wall clock */
	int open, closed; /* connections; the latter by the watch */
	bool is_blocked;
	int actions[SC_WATCH_WARN + 1];
	int began_ms, ended_ms; /* the last outage */
	struct sc_watch_action discarded;
	char recorded[256];
	void (*observe)(const struct sc_watch_action *action); /* or NULL */
} s;

static inline void note_action(const struct sc_watch_action *a)
{
	const size_t len = strlen(s.recorded);

	s.actions[a->type]++;
	if (s.observe)
		s.observe(a);
	if (a->type == SC_WATCH_OUTAGE)
		s.began_ms = (int)(a->began_us / 1000 - EPOCH_MS);
	if (a->type == SC_WATCH_OUTAGE || a->type == SC_WATCH_EXTEND)
		s.ended_ms = (int)(a->ended_us / 1000 - EPOCH_MS);
	if (a->type == SC_WATCH_CLOSE)
		s.closed |= 1 << a->side;
	if (a->type == SC_WATCH_SWITCH)
		s.open = ACTIVE;
	if (a->type == SC_WATCH_DISCARDED)
		s.discarded = *a;
	if (a->type == SC_WATCH_RECORD)
		snprintf(s.recorded + len, sizeof(s.recorded) - len, "%.*s;",
			 (int)a->message->payload.len, a->message->payload.data);
}

static inline void tell(struct sc_watch_event event)
{
	struct sc_watch_action action;

	event.mono_us = event.wall_us = (EPOCH_MS + s.now_ms) * INT64_C(1000);
	event.wall_us += s.step_ms * INT64_C(1000);
	event.is_blocked = s.is_blocked;
	if (event.type == SC_WATCH_MESSAGE)
		event.message->received_us = event.wall_us;
	sc_watch_step(s.watch, &event);
	while (sc_watch_next(s.watch, &action))
		note_action(&action);
}

static inline void emit(int to, const char *pattern)
{
	char text[200] = "";
	size_t len = 0;

	s.serial++;
	for (const char *at = pattern; *at; at++) {
		if (*at != '#' && *at != '$')
			text[len++] = *at;
		else
			for (int unit = 100000; unit; unit /= 10)
				text[len++] = (char)((*at == '#' ? '0' : 'a') +
						     s.serial / unit % 10);
	}
	for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++) {
		struct sc_watch_message m = { .key = XXH3_64bits(text, len),
					      .payload = sc_span(text, len),
					      .is_row = true };

		if (to & s.open & 1 << side)
			TELL(side, SC_WATCH_MESSAGE, .message = &m);
	}
}

static inline struct channel *add_channel(int to, const char *text, int every_ms)
{
	s.channels[s.channel_count] = (struct channel){ text, to, every_ms, s.now_ms % every_ms };
	return &s.channels[s.channel_count++];
}

/* It stops when the watch closes a connection, and returns which. */
static inline int play(int duration_ms)
{
	for (; duration_ms > 0 && !s.closed; duration_ms -= SC_WATCH_TICK_MS) {
		s.now_ms += SC_WATCH_TICK_MS;
		for (const struct channel *c = s.channels; c < s.channels + s.channel_count; c++)
			if (s.now_ms % c->every_ms == c->phase_ms)
				emit(c->to, c->text);
		TELL(SC_SIDE_ACTIVE, SC_WATCH_TICK);
	}
	return s.closed;
}

static inline void open_connection(enum sc_side side)
{
	s.open |= 1 << side;
	TELL(side, SC_WATCH_OPENED, .opened.ping_us = s.ping_ms * INT64_C(1000));
	if (side == SC_SIDE_ACTIVE)
		TELL(side, SC_WATCH_DELIVERS);
}

static inline void end_connection(enum sc_side side)
{
	s.open &= ~(1 << side);
	s.closed &= ~(1 << side);
	TELL(side, SC_WATCH_ENDED, .ended.switches = sc_watch_can_switch(s.watch));
}

/* The outage before the first connection is not counted. */
static inline void start(struct sc_watch_options options, int ping_ms)
{
	sc_feed_watch_free(s.watch);
	s = (struct script){ .watch = sc_feed_watch_new(&options), .ping_ms = ping_ms };
	s.serial = 100000; /* JSON allows no leading zero */
	CHECK(s.watch);
	open_connection(SC_SIDE_ACTIVE);
	s.actions[SC_WATCH_OUTAGE] = 0;
}

#endif
