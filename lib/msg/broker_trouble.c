/* msg/broker_trouble.c: which endpoint loses messages, and which one uses the memory. */
#include <stdio.h>

#include "base/utf8.h"
#include "msg/broker_internal.h"

#define ADVICE_NAME_MAX 64 /* sc-node shows 200 bytes of a refusal */

/* A node chooses the name, so it may hold characters that would break a line of the log. */
static void printable_name(const struct sc_broker_endpoint *e, char *ret_name, size_t size)
{
	struct sc_span name = sc_utf8_truncate(e->by_name.key, size - 1);

	for (size_t i = 0; i < name.len; i++) {
		ret_name[i] = name.data[i];
		if ((unsigned char)name.data[i] < ' ')
			ret_name[i] = '?';
	}
	ret_name[name.len] = '\0';
}

void sc_broker_lose(struct sc_broker *b, enum sc_broker_loss_kind kind,
		    const struct sc_broker_endpoint *endpoint, uint64_t count)
{
	struct sc_broker_loss *loss = &b->losses[kind];

	if (count == 0)
		return;
	loss->count += count;
	printable_name(endpoint, loss->endpoint, sizeof(loss->endpoint));
}

/* Queues only count what they drop, which keeps routing fast. The endpoint is found afterwards. */
static void trace_drops(struct sc_broker *b, enum sc_broker_loss_kind kind)
{
	const bool by_age = kind == SC_BROKER_EXPIRED;
	const uint64_t total = by_age ? b->totals.dropped_age : b->totals.dropped_full;
	struct sc_broker_loss *loss = &b->losses[kind];
	struct sc_broker_endpoint *e;
	uint64_t most = 0;

	if (loss->count == total)
		return;
	*loss = (struct sc_broker_loss){ .count = total };
	TAILQ_FOREACH(e, &b->endpoint_list, link) {
		const uint64_t dropped = by_age ? e->queue.dropped_age : e->queue.dropped_full;
		uint64_t *seen = by_age ? &e->seen_age : &e->seen_full;

		if (dropped - *seen > most) {
			most = dropped - *seen;
			printable_name(e, loss->endpoint, sizeof(loss->endpoint));
		}
		*seen = dropped;
	}
}

const struct sc_broker_loss *sc_broker_loss(struct sc_broker *b, enum sc_broker_loss_kind kind)
{
	if (kind == SC_BROKER_DROPPED || kind == SC_BROKER_EXPIRED)
		trace_drops(b, kind);
	return &b->losses[kind];
}

enum sc_broker_pressure sc_broker_pressure(const struct sc_broker *b)
{
	if (sc_broker_has_room(b, b->o.memory_max / 10))
		return SC_BROKER_ROOMY;
	return b->refused_memory ? SC_BROKER_REFUSING : SC_BROKER_NEARLY_FULL;
}

/* NULL if no endpoint has messages. */
static const struct sc_broker_endpoint *largest_endpoint(const struct sc_broker *b)
{
	const struct sc_broker_endpoint *e, *largest = NULL;
	uint64_t most = 0;

	TAILQ_FOREACH(e, &b->endpoint_list, link) {
		const uint64_t bytes = sc_queue_bytes(&e->queue);

		if (bytes > most) {
			most = bytes;
			largest = e;
		}
	}
	return largest;
}

/* The text is cached, because a full broker may refuse thousands of messages a second. */
const char *sc_broker_memory_advice(struct sc_broker *b)
{
	const struct sc_broker_endpoint *largest;
	char name[ADVICE_NAME_MAX + 1];

	if (b->paused)
		return "memory is short, and delivery is paused; run sc-node ctl resume, or raise "
		       "the broker's limit (--max-memory)";
	if (b->totals.queued == 0)
		return "memory is short; raise the broker's limit (--max-memory)";
	if (b->advice[0])
		return b->advice;
	largest = largest_endpoint(b);
	if (!largest)
		return "memory is short; try again, or raise the broker's limit (--max-memory)";
	printable_name(largest, name, sizeof(name));
	snprintf(b->advice, sizeof(b->advice),
		 "memory is short, and endpoint '%s' has the largest queue; read it with sc-node "
		 "node --endpoint, or raise the limit (--max-memory)",
		 name);
	return b->advice;
}

const char *sc_broker_memory_refusal(struct sc_broker *b)
{
	b->refused_memory = true;
	return sc_broker_memory_advice(b);
}

void sc_broker_trouble_tick(struct sc_broker *b)
{
	b->advice[0] = '\0';
	if (sc_broker_pressure(b) == SC_BROKER_ROOMY)
		b->refused_memory = false;
}
