/* msg/client/pub.c: lines, or one message, to the broker; over when the last one has its answer. */
#include "msg/client/hub_internal.h"

static void send_one(struct sc_hub *h)
{
	sc_hub_send(h, h->arg, 0);
	if (!h->role->stats)
		sc_hub_drain(h);
}

int sc_hub_publish(const struct sc_hub_options *options, const struct sc_msg *msg,
		   struct sc_hub_result *result, struct sc_err *err)
{
	static const struct sc_hub_role one = {
		.ready = send_one,
		.message = sc_hub_lose,
		.warns_unrouted = true,
	};
	static const struct sc_hub_role lines = {
		.message = sc_hub_lose,
		.reads = true,
		.publishes = true,
		.warns_unrouted = true,
		.ends_at_eof = true,
	};

	return sc_hub_run(options, msg ? &one : &lines, (void *)msg, result, err);
}

static void on_settled(struct sc_hub *h, bool refused)
{
	if (refused)
		sc_pipe_end(&h->pipe);
}

static void on_stats(struct sc_hub *h, const struct sc_msg *msg)
{
	if (sc_hub_print(h, msg, SC_MSG_BARE) >= 0)
		sc_hub_drain(h);
}

int sc_hub_control(const struct sc_hub_options *options, const struct sc_msg *msg,
		   struct sc_hub_result *result, struct sc_err *err)
{
	static const struct sc_hub_role stats = {
		.ready = send_one,
		.message = sc_hub_lose,
		.settled = on_settled,
		.stats = on_stats,
		.prints = true,
	};

	if (sc_msg_command(msg->subject) != SC_MSG_STATS)
		return sc_hub_publish(options, msg, result, err);
	return sc_hub_run(options, &stats, (void *)msg, result, err);
}
