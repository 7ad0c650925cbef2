/* What the server sends on a connection, and when the network delivers it. */
#include "sim.h"

#define HEARTBEAT_US (5 * SECOND)
#define BURST_US (3500 * MS) /* of the feed, by the end of which a slow connection is 8 s behind */
#define TEXT_BYTES 400       /* the watch reads less; the rest only enters the key */

enum purpose { LATENCY, PACE, LATE_CHANNEL, LATENESS, PERIOD, DURATION, EQUALITY, SKEW };

static int64_t own_number(const struct connection *c, const struct plan *plan, int purpose,
			  int64_t low, int64_t high)
{
	return between(plan->seed, (c->id + 1) * 1000 + purpose, low, high);
}

void server_send(struct connection *c, struct item item)
{
	size_t at = c->tail++;

	if (c->tail - c->head > IN_FLIGHT)
		abort();
	for (; at > c->head && c->items[(at - 1) % IN_FLIGHT].sent_us > item.sent_us; at--)
		c->items[at % IN_FLIGHT] = c->items[(at - 1) % IN_FLIGHT];
	c->items[at % IN_FLIGHT] = item;
}

/* Channels begin as in the feed, at the connection's own pace. On every fourth, one is up to 5 s later. */
static void subscribe(struct connection *c, const struct plan *plan, int channel)
{
	struct subscription *s = &c->channels[channel];
	const int opening = feed.opening[channel];
	struct item item = { .position = opening };

	*s = (struct subscription){ .start_us = c->open_us + c->latency_us,
				    .delay_us = own_number(c, plan, SKEW + channel, 0, SKEW_MAX_US),
				    .changed = -1 };
	if (opening < 0)
		return;
	s->start_us += time_at(opening) * own_number(c, plan, PACE, 75, 100) / 100;
	if (channel == own_number(c, plan, LATE_CHANNEL, 0, 4 * (int64_t)feed.channels))
		s->start_us += own_number(c, plan, LATENESS, 0, 5 * SECOND);
	if (plan->prints_rows && !c->id) /* the recorded snapshot holds only at its own time */
		s->start_us = 0;
	item.role = line_at(opening)->role;
	item.sent_us = s->start_us + s->delay_us;
	item.follows = first_after(channel, s->start_us);
	/* For half of the seeds, the snapshots of an unchanged book are equal. */
	item.number = between(plan->seed, EQUALITY, 0, 2) ? item.follows : item.sent_us;
	if (item.role != BEGINNING)
		server_send(c, item);
}

void server_connect(struct connection *c, const struct plan *plan, int id, int64_t now_us)
{
	const bool is_unreachable = plan->fault == PAUSE && plan->target == ON_BOTH &&
				    now_us >= plan->fault_us;

	memset(c, 0, offsetof(struct connection, items));
	c->id = id;
	c->latency_us = own_number(c, plan, LATENCY, 1, plan->seed % 3 ? 100 : 800) * MS;
	c->open_us = MAX(now_us, is_unreachable ? plan->fault_us + 4 * SECOND : 0) +
		     2 * c->latency_us;
	c->handshake_us = c->open_us - now_us;
	c->end_us = c->unanswered_us = NEVER;
	c->ping_us = c->open_us + PING_US;
	c->heartbeat_us = plan->heartbeats ? c->open_us + HEARTBEAT_US : NEVER;
	c->ticker_us = c->open_us;
	c->position = (int)(now_us / feed.lap_us) * feed.count;
	if (plan->has_greeting)
		server_send(c,
			    (struct item){ .sent_us = c->open_us, .role = GREETING, .number = id });
	for (int channel = 0; channel < feed.channels; channel++)
		subscribe(c, plan, channel);
}

/* Each connection has its own timer, on which it gets the tickers that have changed. */
static void send_tickers(struct connection *c, const struct plan *plan, int64_t until_us)
{
	static const int64_t periods_us[] = { 500 * MS, SECOND, 5 * SECOND };

	while (c->ticker_us < until_us) {
		for (struct subscription *s = c->channels; s < c->channels + feed.channels; s++) {
			if (s->changed >= 0)
				server_send(c, (struct item){ .sent_us = c->ticker_us,
							      .number = c->ticker_us,
							      .role = line_at(s->changed)->role,
							      .position = s->changed });
			s->changed = -1;
		}
		c->ticker_us += periods_us[between(plan->seed, PERIOD, 0, SC_COUNT(periods_us))];
	}
}

void server_play(struct connection *c, const struct plan *plan, int64_t until_us)
{
	for (; time_at(c->position) < until_us; c->position++) {
		const struct line *line = line_at(c->position);
		struct subscription *s = &c->channels[line->channel];
		const int64_t at_us = time_at(c->position);

		send_tickers(c, plan, at_us);
		if (at_us < s->start_us)
			continue;
		if (line->role == TICKER || line->role == STAMPED_TICKER)
			s->changed = c->position;
		if (line->role == DATA || line->role == HEARTBEAT)
			server_send(c, (struct item){ .sent_us = at_us + s->delay_us,
						      .role = line->role,
						      .position = c->position });
	}
	send_tickers(c, plan, until_us);
	for (; c->heartbeat_us < until_us; c->heartbeat_us += HEARTBEAT_US)
		server_send(c, (struct item){ .sent_us = c->heartbeat_us + c->latency_us,
					      .number = c->heartbeat_us,
					      .role = OWN_HEARTBEAT });
}

void server_fail(struct connection *c, const struct plan *plan)
{
	const int64_t lifetimes_us[FAULTS] = { [CUT] = between(plan->seed, DURATION, 1, SECOND),
					       [FREEZE] = 45 * SECOND,
					       [DROP] = 11 * SECOND,
					       [NOTICE] = 30 * SECOND };

	c->fault = plan->fault;
	if (lifetimes_us[c->fault])
		c->end_us = MIN(c->end_us, plan->fault_us + lifetimes_us[c->fault]);
	if (c->fault == NOTICE)
		server_send(c, (struct item){ .sent_us = plan->fault_us, .role = NOTICE_TEXT });
}

static bool is_withheld(const struct connection *c, const struct plan *plan,
			const struct item *item)
{
	const bool is_of_channel = item->role > NOTICE_TEXT && item->role != HEARTBEAT;

	if (item->sent_us < plan->fault_us)
		return false;
	if (c->fault == SILENCE)
		return is_of_channel && line_at(item->position)->channel == plan->channel;
	return c->fault == CUT || c->fault == STALL || (c->fault == FREEZE && is_of_channel);
}

/* For what was sent SINCE_US after the fault. */
static int64_t delay_us(const struct connection *c, const struct plan *plan, int64_t since_us)
{
	const int64_t growth = own_number(c, plan, DURATION, 80, 240); /* in percent */

	if (c->fault == PAUSE && since_us > own_number(c, plan, DURATION, 0, 500 * MS))
		return own_number(c, plan, PERIOD, 8 * SECOND, 15 * SECOND) - since_us;
	if (c->fault == DROP || (c->fault == LAG && since_us < BURST_US))
		return since_us * growth / 100;
	return c->fault == LAG ? BURST_US * growth / 100 - (since_us - BURST_US) / 2 : 0;
}

int64_t server_due_us(struct connection *c, const struct plan *plan)
{
	for (; c->head < c->tail; c->head++) {
		const struct item *item = &c->items[c->head % IN_FLIGHT];
		const int64_t late_us = c->fault ? delay_us(c, plan, item->sent_us - plan->fault_us)
						 : 0;

		if (!is_withheld(c, plan, item))
			return item->sent_us + c->latency_us + MAX(late_us, 0);
	}
	return NEVER;
}

struct sc_span server_text(const struct item *item, const struct plan *plan)
{
	static char text[TEXT_BYTES + 32];
	const struct line *line = line_at(item->position);
	const char *start = line->text;
	uint64_t number = line->hash + (uint64_t)item->number;
	size_t len;

	if (item->role == HEARTBEAT)
		return sc_span_str(start);
	if (item->role == OWN_HEARTBEAT && plan->heartbeats == CONSTANT)
		return SC_SPAN("{\"op\":11}");
	if (item->role == OWN_HEARTBEAT)
		start = plan->heartbeats == TIMED ? "{\"type\":\"heartbeat\",\"time\":"
						  : "{\"alive\":";
	else if (item->role == GREETING)
		start = "{\"event\":\"info\",\"session\":";
	else if (item->role == NOTICE_TEXT)
		start = "{\"event\":\"shutdown\",\"code\":";
	else if (item->role == DATA || item->role == TICKER)
		number = line->hash + (uint64_t)(item->position / feed.count);
	len = strnlen(start, TEXT_BYTES);
	memcpy(text, start, len);
	return sc_span(text, len + sc_u64_digits(text + len, number));
}
