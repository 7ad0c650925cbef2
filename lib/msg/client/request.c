/* msg/client/request.c: one message, and the replies that refer to it. */
#include "base/clock.h"
#include "msg/client/hub_internal.h"
#include "msg/wire/pack.h"
#include "msg/wire/ulid.h"

/* Subscribes to the replies until EXPIRES_S (0: the form without an expiry), or unsubscribes. */
static int set_subscription(struct sc_hub *h, bool on, int64_t expires_s, struct sc_err *err)
{
	const struct sc_hub_request *r = h->arg;
	char space[2 * SC_MSG_NAME_MAX]; /* the arguments always fit */
	struct sc_bytes args = sc_bytes_fixed(space, sizeof(space));
	struct sc_msg msg;

	(void)sc_pack_array(&args, expires_s ? 3 : 2);
	(void)sc_pack_str(&args, sc_span_str(h->result->endpoint));
	(void)sc_pack_bin(&args, r->msg.uid);
	if (expires_s)
		(void)sc_pack_i64(&args, expires_s);
	msg = sc_msg_system(on ? "subscribe.message" : "unsubscribe.message", sc_bytes_span(&args));
	return on ? sc_node_link_keep(h->link, &msg, 0, err) : sc_node_link_say(h->link, &msg, err);
}

/* The published server knows the form without an expiry only, which is for one reply elsewhere, and
 * passes over the other one, which takes the first one's place elsewhere. */
static int subscribe(struct sc_hub *h, struct sc_err *err)
{
	int64_t us = sc_wall_us(), ms = h->o->timeout_ms;
	int rc = 0;

	if (h->o->link.order != SC_NODE_DOCUMENT)
		rc = set_subscription(h, true, 0, err);
	/* whole seconds, upwards */
	return rc < 0 ? rc : set_subscription(h, true, us / 1000000 + (ms + 999) / 1000 + 1, err);
}

static void end(struct sc_hub *h)
{
	struct sc_err err;

	if (!h->o->keep)
		(void)set_subscription(h, false, 0, &err); /* it expires anyway */
	sc_pipe_end(&h->pipe);
}

static void on_ready(struct sc_hub *h)
{
	const struct sc_hub_request *r = h->arg;

	sc_hub_send(h, &r->msg, 0);
}

static void on_settled(struct sc_hub *h, bool refused)
{
	const struct sc_hub_request *r = h->arg;
	struct sc_err err;

	if (refused) {
		end(h);
		return;
	}
	if (!h->result->unrouted || h->result->finished)
		return;
	sc_err_set(&err, SC_E_NOBODY, "cannot get a reply",
		   "nobody is subscribed to subject '%.*s' of channel '%.*s'",
		   (int)(r->msg.subject.len < 100 ? r->msg.subject.len : 100), r->msg.subject.data,
		   (int)(r->msg.channel.len < 100 ? r->msg.channel.len : 100), r->msg.channel.data);
	sc_err_next(&err, "start a responder: sc-node reply");
	sc_pipe_give_up(&h->pipe, &err);
}

static void on_message(struct sc_hub *h, const struct sc_msg *msg)
{
	const struct sc_hub_request *r = h->arg;
	bool ours = sc_span_equal(msg->reference, r->msg.uid);
	struct sc_err err;

	if (!ours) {
		sc_hub_lose(h, msg);
	} else if (sc_span_ends(msg->subject, SC_SPAN(".exception"))) {
		h->result->partial = true;
		if (sc_hub_format(h, msg, h->o->format, &err) < 0 ||
		    r->exception(sc_bytes_span(&h->text), &err) < 0)
			sc_pipe_give_up(&h->pipe, &err);
	} else {
		sc_hub_print(h, msg, h->o->format);
	}
	if (h->pipe.ending)
		return;
	sc_hub_ack(h);
	h->result->finished += ours;
	if (h->result->finished >= r->replies)
		end(h);
	else
		sc_node_link_done(h->link);
}

static int on_late(struct sc_hub *h, struct sc_err *err)
{
	const struct sc_hub_request *r = h->arg;

	return sc_err_set(err, SC_E_TIMEOUT, "cannot get a reply",
			  "%lld of %lld arrived within %lld ms", (long long)h->result->finished,
			  (long long)r->replies, (long long)h->o->timeout_ms);
}

int sc_hub_request(const struct sc_hub_options *options, const struct sc_hub_request *request,
		   struct sc_hub_result *result, struct sc_err *err)
{
	static const struct sc_hub_role role = {
		.subscribe = subscribe,
		.ready = on_ready,
		.message = on_message,
		.settled = on_settled,
		.late = on_late,
		.prints = true,
	};
	struct sc_ulid_maker maker = { 0 };
	struct sc_ulid uid = sc_ulid_make(&maker, sc_wall_us() / 1000);
	struct sc_hub_request r = *request;

	r.msg.uid = sc_ulid_span(&uid);
	return sc_hub_run(options, &role, &r, result, err);
}
