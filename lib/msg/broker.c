/* msg/broker.c: nodes and what they send. */
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "msg/broker_internal.h"

#define SCRATCH_MAX ((size_t)1 << 24)

void sc_broker_options_init(struct sc_broker_options *o)
{
	*o = (struct sc_broker_options){
		.queue_size = 100000,
		.memory_max = (uint64_t)512 << 20,
		.order = SC_MSG_DOCUMENT,
		.channels_max = 10000,
		.endpoints_max = 10000,
		.subscriptions_max = 1000,
	};
}

int sc_broker_new(const struct sc_broker_options *options, const struct sc_broker_hooks *hooks,
		  void *arg, struct sc_broker **ret_broker, struct sc_err *err)
{
	struct sc_broker *b = sc_calloc(1, sizeof(*b));

	if (!b)
		return sc_err_nomem(err, "cannot start the broker");
	b->o = *options;
	b->hooks = *hooks;
	b->arg = arg;
	b->started_us = INT64_MIN;
	sc_bytes_init(&b->scratch, SCRATCH_MAX);
	sc_bytes_init(&b->data, SCRATCH_MAX);
	TAILQ_INIT(&b->channel_list);
	TAILQ_INIT(&b->endpoint_list);
	TAILQ_INIT(&b->node_list);
	TAILQ_INIT(&b->held_list);
	TAILQ_INIT(&b->dirty_list);
	*ret_broker = b;
	return 0;
}

void sc_broker_free(struct sc_broker *b)
{
	struct sc_broker_node *node;

	if (!b)
		return;
	while ((node = TAILQ_FIRST(&b->node_list))) {
		TAILQ_REMOVE(&b->node_list, node, link);
		free(node);
	}
	while (!TAILQ_EMPTY(&b->endpoint_list))
		sc_broker_endpoint_free(b, TAILQ_FIRST(&b->endpoint_list));
	while (!TAILQ_EMPTY(&b->channel_list))
		sc_broker_channel_free(b, TAILQ_FIRST(&b->channel_list));
	sc_table_done(&b->channels);
	sc_table_done(&b->endpoints);
	sc_table_done(&b->awaits);
	sc_router_done(&b->patterns);
	sc_heap_done(&b->waiting);
	sc_heap_done(&b->expiries);
	sc_bytes_done(&b->scratch);
	sc_bytes_done(&b->data);
	free(b->targets);
	free(b);
}

void sc_broker_time(struct sc_broker *b, int64_t wall_us, int64_t mono_us)
{
	b->wall_us = wall_us;
	b->mono_us = mono_us;
	if (b->started_us == INT64_MIN)
		b->started_us = mono_us;
}

bool sc_broker_admits(const struct sc_broker *b, struct sc_span endpoint)
{
	return !b->stopping &&
	       (b->endpoints.count < b->o.endpoints_max || sc_broker_endpoint_find(b, endpoint));
}

int sc_broker_join(struct sc_broker *b, struct sc_span endpoint, const struct sc_ulid *uid,
		   unsigned traits, void *user, struct sc_broker_node **ret_node)
{
	struct sc_broker_node *node = sc_calloc(1, sizeof(*node));
	int rc;

	if (!node)
		return SC_E_NOMEM;
	node->user = user;
	node->uid = *uid;
	node->admin = traits & SC_BROKER_ADMIN;
	node->order_unknown = traits & SC_BROKER_ORDER_UNKNOWN;
	node->temporary = traits & SC_BROKER_TEMPORARY;
	node->reconnects = traits & SC_BROKER_RECONNECTS;
	node->order = b->o.order;
	rc = sc_broker_endpoint_need(b, endpoint, &node->endpoint);
	if (rc == 0) {
		rc = sc_broker_slot_take(node->endpoint, node);
		if (rc < 0)
			sc_broker_endpoint_settle(b, node->endpoint);
	}
	if (rc < 0) {
		b->event_count = 0;
		free(node);
		return rc;
	}
	sc_broker_hold(b, sizeof(*node));
	b->count.nodes++;
	TAILQ_INSERT_TAIL(&b->node_list, node, link);
	sc_broker_node_judge(b, node);
	*ret_node = node;
	sc_broker_note(b, SC_MSG_NODE_JOINED, node->endpoint->by_name.key, &node->uid);
	sc_broker_tell_events(b);
	sc_broker_dispatch(b);
	return 0;
}

static void fix_order(struct sc_broker *b, struct sc_broker_node *node)
{
	if (!node->order_unknown)
		return;
	node->order_unknown = false;
	sc_broker_node_judge(b, node);
}

void sc_broker_assume_order(struct sc_broker *b, struct sc_broker_node *node)
{
	fix_order(b, node);
	sc_broker_dispatch(b);
}

/* The message that a node held is settled: acknowledged, or lost. */
static void settle_held(struct sc_broker *b, struct sc_broker_node *node)
{
	if (!node->holding)
		return;
	node->holding = false;
	node->endpoint->waiting_ack--;
	TAILQ_REMOVE(&b->held_list, node, held);
}

static bool endpoint_ends_with(const struct sc_broker_node *node)
{
	const struct sc_broker_endpoint *e = node->endpoint;
	bool may_return = node->reconnects && e->subscription_count > 0;

	return node->temporary && !may_return && e->node_count == 1 && !e->kept;
}

void sc_broker_leave(struct sc_broker *b, struct sc_broker_node *node)
{
	struct sc_broker_endpoint *endpoint = node->endpoint;
	bool ends = endpoint_ends_with(node);

	if (node->holding)
		b->count.lost_unacked++;
	if (node->holding && !ends)
		sc_broker_lose(b, SC_BROKER_UNACKED, endpoint, 1);
	settle_held(b, node);
	sc_broker_slot_leave(node);
	if (endpoint->node_count == 0)
		endpoint->alone_us = b->mono_us;
	TAILQ_REMOVE(&b->node_list, node, link);
	b->count.nodes--;
	sc_broker_note(b, SC_MSG_NODE_LEFT, endpoint->by_name.key, &node->uid);
	sc_broker_tell_events(b);
	if (ends)
		sc_broker_endpoint_free(b, endpoint);
	else
		sc_broker_endpoint_settle(b, endpoint);
	sc_broker_unhold(b, sizeof(*node));
	free(node);
	sc_broker_dispatch(b);
}

void sc_broker_refuse(struct sc_broker *b, struct sc_broker_node *node, int code,
		      const char *reason)
{
	if (node->closing)
		return;
	b->count.received++;
	b->count.refused++;
	sc_broker_close_node(b, node, code, reason);
}

void sc_broker_blocked(struct sc_broker *b, struct sc_broker_node *node, bool blocked)
{
	node->blocked = blocked;
	sc_broker_node_judge(b, node);
	if (!blocked)
		sc_broker_dispatch(b);
}

static void take_ack(struct sc_broker *b, struct sc_broker_node *node, const struct sc_msg *msg)
{
	if (!node->holding ||
	    !sc_span_equal(msg->reference, sc_span(node->held_uid, node->held_len))) {
		b->count.stray_acks++;
		return;
	}
	settle_held(b, node);
	b->count.acked++;
	sc_broker_node_judge(b, node);
}

void sc_broker_input(struct sc_broker *b, struct sc_broker_node *node, struct sc_span bytes)
{
	struct sc_msg_reading r;
	enum sc_msg_fault fault;

	if (node->closing)
		return;
	b->count.received++;
	fault = sc_msg_read(bytes, &r);
	if (r.ordered) {
		node->order = r.order;
		fix_order(b, node);
	}
	if (fault == SC_MSG_MALFORMED) {
		b->count.refused++;
		sc_broker_close_node(b, node, 1007, r.reason);
	} else if (fault != SC_MSG_OK) {
		sc_broker_error(b, node, r.msg.uid, fault, r.reason);
	} else if (sc_msg_is_ack(&r.msg)) {
		take_ack(b, node, &r.msg);
	} else if (sc_span_is(r.msg.channel, SC_MSG_SYSTEM)) {
		sc_broker_command(b, node, &r.msg);
	} else {
		sc_broker_publish(b, node, &r.msg);
	}
	sc_broker_dispatch(b);
}

bool sc_broker_stopping(const struct sc_broker *b)
{
	return b->stopping;
}

static void close_late(struct sc_broker *b)
{
	struct sc_broker_node *node;

	TAILQ_FOREACH(node, &b->held_list, held) {
		if (!b->o.ack_timeout_us || b->mono_us - node->held_us < b->o.ack_timeout_us)
			break;
		sc_broker_close_node(b, node, 1008, "ack timeout");
	}
}

void sc_broker_tick(struct sc_broker *b)
{
	close_late(b);
	sc_broker_objects_tick(b);
	sc_broker_trouble_tick(b);
}

void sc_broker_work(struct sc_broker *b)
{
	sc_broker_forward(b);
	sc_broker_dispatch(b);
}
