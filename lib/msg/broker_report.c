/* msg/broker_report.c: what the broker itself sends: acks, errors, notices, numbers. */

#include "msg/broker_internal.h"
#include "msg/wire/pack.h"

#define PER_ENDPOINT_BYTES 262144u /* of stats: so that it fits where a message may have 1 MiB */

static const struct sc_span nil = { "\xc0", 1 };

struct sc_ulid sc_broker_uid(struct sc_broker *b)
{
	return sc_ulid_make(&b->ulids, b->wall_us / 1000);
}

void sc_broker_close_node(struct sc_broker *b, struct sc_broker_node *node, int code,
			  const char *reason)
{
	if (node->closing)
		return;
	node->closing = true;
	sc_broker_node_judge(b, node);
	b->hooks.close(b->arg, node->user, code, reason);
}

void sc_broker_notice(struct sc_broker *b, struct sc_broker_node *node, const char *subject,
		      struct sc_span uid, struct sc_span data)
{
	struct sc_ulid own = sc_broker_uid(b);
	struct sc_msg msg = { .uid = sc_ulid_span(&own),
			      .channel = SC_SPAN(SC_MSG_SYSTEM),
			      .subject = sc_span_str(subject),
			      .reference = uid,
			      .data = data };

	if (node->closing)
		return;
	sc_bytes_clear(&b->scratch);
	if (sc_msg_write(&b->scratch, &msg, node->order) < 0)
		sc_broker_close_node(b, node, 1011, "the broker is out of memory");
	else
		b->hooks.control(b->arg, node->user, sc_span(b->scratch.data, b->scratch.len));
}

void sc_broker_ack(struct sc_broker *b, struct sc_broker_node *node, struct sc_span uid,
		   int64_t count)
{
	struct sc_span data = nil;

	sc_bytes_clear(&b->data);
	if (count >= 0 && !b->o.plain_acks && sc_pack_i64(&b->data, count) == 0)
		data = sc_span(b->data.data, b->data.len);
	sc_broker_notice(b, node, "ack", uid, data);
}

void sc_broker_error(struct sc_broker *b, struct sc_broker_node *node, struct sc_span uid,
		     enum sc_msg_fault code, const char *text)
{
	int rc;

	b->count.refused++;
	sc_bytes_clear(&b->data);
	rc = sc_pack_array(&b->data, 2);
	if (rc == 0)
		rc = sc_pack_str(&b->data, sc_span_str(sc_msg_fault_word(code)));
	if (rc == 0)
		rc = sc_pack_str(&b->data, sc_span_str(text));
	if (rc < 0)
		sc_broker_close_node(b, node, 1011, "the broker is out of memory");
	else
		sc_broker_notice(b, node, SC_MSG_ERROR_SUBJECT, uid,
				 sc_span(b->data.data, b->data.len));
}

void sc_broker_stop(struct sc_broker *b)
{
	struct sc_broker_node *node;

	if (b->stopping)
		return;
	b->stopping = true;
	TAILQ_FOREACH(node, &b->node_list, link)
		sc_broker_notice(b, node, SC_MSG_STOPPING_SUBJECT, sc_span(NULL, 0), nil);
}

/* Numbers. */

void sc_broker_stats(const struct sc_broker *b, struct sc_broker_stats *ret_stats)
{
	struct sc_broker_stats s = b->count;

	s.uptime_s = b->started_us == INT64_MIN
			     ? 0
			     : (uint64_t)(b->mono_us - b->started_us) / SC_BROKER_US;
	s.channels = b->channels.count;
	s.endpoints = b->endpoints.count;
	s.queued = b->totals.queued;
	s.queued_bytes = b->totals.bytes;
	s.memory_bytes = sc_broker_memory(b);
	s.dropped_full = b->totals.dropped_full;
	s.dropped_age = b->totals.dropped_age;
	*ret_stats = s;
}

int sc_broker_each_endpoint(const struct sc_broker *b,
			    int (*each)(void *arg, const struct sc_broker_endpoint_stats *stats),
			    void *arg)
{
	const struct sc_broker_endpoint *e;

	TAILQ_FOREACH(e, &b->endpoint_list, link) {
		struct sc_broker_endpoint_stats stats = {
			.name = e->by_name.key,
			.nodes = e->node_count,
			.queued = e->queue.count,
			.waiting_ack = e->waiting_ack,
			.dropped_full = e->queue.dropped_full,
			.dropped_age = e->queue.dropped_age,
		};
		int rc = each(arg, &stats);

		if (rc < 0)
			return rc;
	}
	return 0;
}

static int put_count(struct sc_bytes *out, const char *name, uint64_t value)
{
	int rc = sc_pack_str(out, sc_span_str(name));

	return rc < 0 ? rc : sc_pack_u64(out, value);
}

static int put_endpoint(struct sc_bytes *out, const struct sc_broker_endpoint *e)
{
	int rc = sc_pack_str(out, e->by_name.key);

	if (rc == 0)
		rc = sc_pack_map(out, 3);
	if (rc == 0)
		rc = put_count(out, "nodes", e->node_count);
	if (rc == 0)
		rc = put_count(out, "queued", e->queue.count);
	return rc < 0 ? rc : put_count(out, "waiting_ack", e->waiting_ack);
}

/* As many as fit in PER_ENDPOINT_BYTES. */
static int put_endpoints(const struct sc_broker *b, struct sc_bytes *out)
{
	const struct sc_broker_endpoint *e;
	uint32_t count = 0;
	size_t bytes = 0;
	int rc;

	TAILQ_FOREACH(e, &b->endpoint_list, link) {
		bytes += e->by_name.key.len + 60;
		count += bytes <= PER_ENDPOINT_BYTES;
	}
	rc = sc_pack_map(out, count);
	for (e = TAILQ_FIRST(&b->endpoint_list); rc == 0 && count--; e = TAILQ_NEXT(e, link))
		rc = put_endpoint(out, e);
	return rc;
}

int sc_broker_stats_data(struct sc_broker *b, struct sc_bytes *out)
{
	struct sc_broker_stats s;
	int rc;

	sc_broker_stats(b, &s);
#define X(name, help, grows) +1
	rc = sc_pack_map(out, 2 SC_BROKER_COUNTERS(X));
#undef X
	if (rc == 0)
		rc = put_count(out, "uptime_s", s.uptime_s);
#define X(name, help, grows) \
	if (rc == 0) \
		rc = put_count(out, #name, s.name);
	SC_BROKER_COUNTERS(X)
#undef X
	if (rc == 0)
		rc = sc_pack_str(out, SC_SPAN("per_endpoint"));
	return rc < 0 ? rc : put_endpoints(b, out);
}
