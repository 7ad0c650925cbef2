/*
 * capture/refusal.c: the results sc_refused and sc_accepted of --exit-on.
 *
 * A symbol that expires must not end the recording of the others. Replies come in any order, so a
 * refusal ends the capture only if the connection shows no acceptance for a while.
 *
 * The wait ends REPLIES_MS after both the refusal and the last opening message, or with the
 * connection. A row shows an acceptance, and so does the result {sc_accepted: true}, with which a
 * quiet symbol can count. If a rule can give that result, the first few rows do not count, since
 * they may be greetings.
 */
#include <stdio.h>

#include "capture/capture_internal.h"

#define REPLIES_MS 3000

static bool has_only(struct sc_span result, const char *name, struct sc_json *ret_member)
{
	struct sc_json object, other;
	struct sc_json_walk walk;
	struct sc_span key;

	if (sc_json_scan(result, &object, NULL) < 0 || object.kind != SC_JSON_OBJECT)
		return false;
	sc_json_walk_init(&walk, &object);
	return sc_json_walk_next(&walk, &key, ret_member) &&
	       sc_json_key_is(key, sc_span_str(name)) && !sc_json_walk_next(&walk, &key, &other);
}

static void report(struct sc_capture *c, struct sc_span reason)
{
	char text[400];

	reason = sc_utf8_truncate(reason, 200);
	snprintf(text, sizeof(text), "the feed refused a subscription%s%.*s; remove or correct it",
		 reason.len ? ": " : "", (int)reason.len, reason.data);
	sc_events_loss(c->pipe.events, "subscription_refused", NULL, text);
}

bool sc_feed_refusal_take(struct sc_feed_connection *c, const char *rule, struct sc_span result)
{
	struct sc_feed_refusal *r = &c->refusal;
	struct sc_json member;
	struct sc_span reason;

	if (has_only(result, "sc_accepted", &member)) {
		r->has_acceptance |= member.kind == SC_JSON_TRUE;
		return true;
	}
	if (!has_only(result, "sc_refused", &member))
		return false;
	reason = member.kind == SC_JSON_STRING ? member.text : SC_SPAN("");
	if (sc_feed_is_active(c))
		report(c->capture, reason);
	r->count++;
	r->rule = rule;
	sc_feed_rules_describe_exit(reason, &r->why);
	sc_feed_refusal_mark(c->capture);
	if (!sc_timer_runs(r->timer))
		sc_timer_start(r->timer, REPLIES_MS);
	return true;
}

void sc_feed_refusal_mark(struct sc_capture *c)
{
	sc_feed_mark(c, sc_mark_refusal(&c->marks, c->active->refusal.rule != NULL));
}

void sc_feed_refusal_decide(struct sc_feed_connection *c)
{
	struct sc_feed_refusal *r = &c->refusal;
	/* A connection that was lost before its last request may yet have been accepted. */
	const bool refused_all = r->rule && !r->has_acceptance && sc_feed_sender_is_done(c);

	sc_timer_stop(r->timer);
	if (refused_all && !c->pipe->signo)
		sc_feed_rules_exit(c, r->rule, &r->why);
}

static void on_due(void *arg)
{
	struct sc_feed_connection *c = arg;
	const int64_t waited_ms = (sc_mono_us() - c->sender.subscribed_us) / 1000;

	if (!sc_feed_sender_is_done(c) || sc_client_paused(c->client))
		sc_timer_start(c->refusal.timer, REPLIES_MS);
	else if (waited_ms < REPLIES_MS)
		sc_timer_start(c->refusal.timer, REPLIES_MS - waited_ms);
	else
		sc_feed_refusal_decide(c);
}

int sc_feed_refusal_init(struct sc_feed_connection *c, struct sc_err *err)
{
	return sc_timer_new(c->pipe->loop, on_due, c, &c->refusal.timer, err);
}
