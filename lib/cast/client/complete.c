/* cast/client/complete.c: how far a subscription has come, and whether it got what was asked for. */
#include <sys/param.h>

#include "cast/client/subscription_internal.h"

/* An idle consumer has also finished the rows that were filtered out or never existed. */
uint64_t sc_subscription_first_unfinished(void *arg)
{
	struct subscription *s = arg;
	bool has_finished_all;
	uint64_t next;

	if (!s->unfinished)
		return sc_session_resume(s->session);
	has_finished_all = !s->pipe.err.code && sc_sink_idle(s->pipe.sink) &&
			   !sc_sink_has_lost(s->pipe.sink) && !sc_delivery_holds(s->delivery);
	next = has_finished_all ? sc_session_resume(s->session)
				: sc_delivery_finished(s->delivery) + 1;
	s->unfinished = MAX(s->unfinished, next);
	return s->unfinished;
}

/* Where another run would have to start if this one ended now. It would discard a scan's rows. */
uint64_t sc_subscription_restart_offset(void *arg)
{
	struct subscription *s = arg;

	return sc_delivery_holds(s->delivery) && (!s->pipe.backlog || s->pipe.signo)
		       ? sc_subscription_first_unfinished(s)
		       : MAX(sc_session_resume(s->session), s->window.end);
}

int sc_subscription_check_complete(struct subscription *s, struct sc_err *err)
{
	struct sc_err why;

	if (sc_client_check_reached(s->pipe.client, err) < 0)
		return SC_E_UNAVAILABLE;
	if (!s->served) {
		sc_err_set(&why, SC_E_UNAVAILABLE, "cannot subscribe",
			   sc_client_has_failover(s->pipe.client)
				   ? "no server accepted the subscription"
				   : "the server sent no greeting");
		sc_err_next(&why, "check the URL and the server's messages");
	} else if (sc_delivery_holds(s->delivery) && !sc_delivery_complete(s->delivery)) {
		sc_err_set(
			&why, SC_E_UNAVAILABLE, "cannot complete the scan for --latest",
			"the server went quiet or closed the stream before the last existing row");
		sc_err_next(&why, "retry, and raise or omit any --until-idle");
	} else if (s->pipe.was_idle && sc_session_row_due(s->session)) {
		sc_err_set(&why, SC_E_UNAVAILABLE, "cannot complete the replay",
			   "the server went quiet before the last existing row");
		sc_err_next(&why, "retry, and raise or omit --until-idle");
	} else if (s->outages) {
		sc_err_set(
			&why, SC_E_PARTIAL, "rows may be missing",
			"the connection was interrupted, and the stream has no log to resume from");
		sc_err_next(&why, "serve it from a log");
	} else {
		sc_query_explain(&s->query);
		sc_subscription_outages_report(s);
		return 0;
	}
	sc_pipe_note(&s->pipe, &why);
	return sc_pipe_result(&s->pipe, err);
}
