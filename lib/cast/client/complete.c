/* cast/client/complete.c: whether a subscription that has stopped got what was asked for. */
#include "cast/client/subscription_internal.h"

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
	} else if (s->outages) {
		sc_err_set(
			&why, SC_E_PARTIAL, "rows may be missing",
			"the connection was interrupted, and the stream has no log to resume from");
		sc_err_next(&why, "serve it from a log");
	} else {
		sc_query_explain(&s->query, sc_delivery_lines(s->delivery));
		sc_subscription_outages_report(s);
		return 0;
	}
	sc_pipe_note(&s->pipe, &why);
	return sc_pipe_result(&s->pipe, err);
}
