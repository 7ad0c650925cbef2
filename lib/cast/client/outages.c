/* cast/client/outages.c: a subscription's outages, from the server or the archive to the delivery. */
#include "cast/wire/outages.h"

#include <sys/param.h>

#include "cast/client/subscription_internal.h"
#include "history/outages.h"
#include "net/http/client/httphead.h"

static void warn_of_fault(struct subscription *s, const struct sc_err *fault)
{
	if (!s->missed.has_warned_of_damage)
		sc_say_loss(fault);
	s->missed.has_warned_of_damage = true;
}

static void warn_of_damage(struct subscription *s)
{
	struct sc_err warning;

	sc_outages_describe_damage(sc_session_stream(s->session), &warning);
	warn_of_fault(s, &warning);
}

/* Rows must not pass an outage that the user asked for. */
static int take_unreadable(struct subscription *s, struct sc_err *err)
{
	sc_err_set(err, SC_E_IO, "cannot get the outages",
		   "the server cannot read the log's " SC_OUTAGES_FILE);
	sc_err_next(err, "run sc-log info on that log, as the server's user, for the reason");
	if (s->o->selection.outages)
		return sc_pipe_refused(&s->pipe, err);
	warn_of_fault(s, err);
	return 0;
}

static void warn_of_absence(struct subscription *s, const char *text)
{
	if (s->o->selection.outages && !s->missed.has_warned_of_absence)
		sc_pipe_warning(&s->pipe, text);
	s->missed.has_warned_of_absence = true;
}

void sc_subscription_outages_opened(struct subscription *s, const struct sc_client_opened *opened)
{
	const struct sc_httphead head = { .fields = opened->headers };
	struct sc_span value;

	s->missed.are_offered = sc_httphead_find(&head, SC_OUTAGES_HEADER, 0, &value);
	sc_bytes_done(&s->missed.early);
	s->missed.early = SC_OUTAGES_TEXT;
}

void sc_subscription_outages_begin(struct subscription *s, uint64_t first)
{
	struct sc_outage_queue *queue = sc_delivery_outages(s->delivery);

	if (queue->start || s->query.early)
		return;
	queue->start = first;
	queue->is_explicit = sc_session_explicit(s->session);
}

/* A filter in the URL may have hidden the first rows after that time, which outages can precede. */
void sc_subscription_outages_reach_since(struct subscription *s, uint64_t first)
{
	struct sc_outage_queue *queue = sc_delivery_outages(s->delivery);
	const uint64_t outage = sc_outage_queue_first_after(queue, s->query.o.range.since_us);

	queue->start = MIN(first, outage);
}

static int add_lines(struct subscription *s, struct sc_span lines, struct sc_err *err)
{
	int rc;

	sc_subscription_outages_begin(s, sc_session_resume(s->session));
	rc = sc_outage_queue_add(sc_delivery_outages(s->delivery), lines, err);
	if (rc > 0)
		warn_of_damage(s);
	return MIN(rc, 0);
}

int sc_subscription_outages_archived(void *arg, const struct sc_feed_info *archive,
				     struct sc_err *err)
{
	struct subscription *s = arg;

	if (!archive->outages_err)
		return add_lines(s, archive->outages, err);
	if (s->o->selection.outages) {
		*err = *archive->outages_err;
		return err->code;
	}
	warn_of_fault(s, archive->outages_err);
	return 0;
}

/* Until its greeting is accepted, the server may have another stream. */
bool sc_subscription_outages_message(struct subscription *s, struct sc_span message)
{
	const struct sc_span value = s->missed.are_offered ? sc_outage_line_value(message)
							   : SC_SPAN("");
	struct sc_err err;
	int rc = 0;

	if (!value.len)
		return false;
	sc_client_blocks_discount(&s->blocks, message.len);
	if (sc_span_is(value, SC_OUTAGES_NONE)) {
		if (!s->o->is_copy)
			warn_of_absence(s, SC_OUTAGES_NO_RECORD);
	} else if (sc_span_is(value, SC_OUTAGES_DAMAGED)) {
		warn_of_damage(s);
	} else if (sc_span_is(value, SC_OUTAGES_UNREADABLE)) {
		rc = take_unreadable(s, &err);
	} else if (sc_session_greeted(s->session)) {
		rc = add_lines(s, value, &err);
	} else if (SC_BYTES_JOIN(&s->missed.early, value, SC_SPAN("\n")) < 0) {
		rc = sc_err_nomem(&err, "cannot keep an outage");
	}
	if (rc < 0)
		sc_pipe_give_up(&s->pipe, &err);
	return true;
}

int sc_subscription_outages_greeted(struct subscription *s, struct sc_err *err)
{
	int rc = add_lines(s, sc_bytes_span(&s->missed.early), err);

	sc_bytes_done(&s->missed.early);
	if (!s->missed.are_offered)
		warn_of_absence(s, "--outages has no effect: the server does not offer outages; "
				   "use a current sc-serve");
	return rc;
}

static bool has_end(const struct sc_session_options *o)
{
	return o->until_end || o->has_until || o->to;
}

void sc_subscription_outage_passed(void *arg, const struct sc_outage *outage)
{
	struct subscription *s = arg;
	const bool warns = !has_end(&s->o->session) && !s->o->selection.outages;
	struct sc_err warning;

	if (!warns && s->o->events.fd < 0)
		return;
	sc_outage_describe(outage, sc_session_stream(s->session), &warning);
	sc_events_loss(s->pipe.events, "outage", warning.fields, NULL);
	if (warns)
		sc_say_loss(&warning);
}

/* A filter in the URL hides the last rows. With a cursor, a later run gets what follows the last row. */
void sc_subscription_outages_end(struct subscription *s)
{
	const struct sc_session_options *o = &s->o->session;
	const bool is_last_run = !sc_delivery_cursor(s->delivery) && has_end(o);
	const bool ends_at_offset = o->to && sc_session_resume(s->session) > o->to;
	const uint64_t end = MIN(o->to ? o->to + 1 : UINT64_MAX,
				 o->until_end ? s->missed.first_end : UINT64_MAX);

	if (is_last_run && s->query.early)
		sc_subscription_outages_reach_since(s, UINT64_MAX);
	if (is_last_run && o->has_until)
		sc_delivery_pass_outages(s->delivery, 0, ends_at_offset ? 0 : o->until_us);
	else
		sc_delivery_pass_outages(s->delivery, is_last_run && end ? end - 1 : 0, 0);
}

void sc_subscription_outages_report(struct subscription *s)
{
	struct sc_err warning;

	if (!has_end(&s->o->session) || s->o->selection.outages || s->o->is_copy ||
	    !sc_outages_describe_counts(&sc_delivery_outages(s->delivery)->taken,
					sc_session_stream(s->session), &warning))
		return;
	sc_err_next(&warning, "--outages puts them among the rows");
	sc_say_loss(&warning);
}
