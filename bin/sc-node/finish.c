/* finish.c: the end of a run: write the remaining output, report losses, choose the exit status. */
#include <errno.h>
#include <stdio.h>

#include "pipe/output.h"
#include "msg/client/hub_internal.h"

#define SIGNAL_POLL_MS 100

/* Wait for the reader of standard output, except after a signal. Returns true if all is written. */
static bool drain(struct hub *h)
{
	struct sc_err err;
	int rc;

	if (!h->output || sc_output_empty(h->output))
		return true;
	rc = sc_output_flush(h->output, &err);
	while (rc == 0 && !h->signo) {
		rc = sc_output_drain(h->output, SIGNAL_POLL_MS, &err);
		h->signo = sc_loop_signal_pending();
	}
	if (rc < 0 && err.errnum == EPIPE)
		h->reader_left = true;
	else if (rc < 0)
		hub_note(h, &err);
	return rc == 1;
}

/* Print the messages that remain, where the verb allows it. Returns how many are lost. */
static uint64_t print_leftovers(struct hub *h)
{
	/* No other node could have received the messages of an endpoint that ends with this run. */
	bool shared = !h->own_endpoint || h->o->keep;
	uint64_t lost = !drain(h);
	struct sc_msg msg;

	while (sc_node_link_leftover(h->link, &msg)) {
		if (!hub_matches(h, &msg) || (h->verb->ignores && h->verb->ignores(&msg)))
			continue;
		if (h->wanted-- <= 0)
			lost += shared;
		else if (lost || !h->verb->prints_leftovers ||
			 hub_print(h, &msg, (enum sc_msg_form)h->o->format) < 0 || !drain(h))
			lost++;
	}
	return h->reader_left && !shared ? 0 : lost + sc_node_link_dropped(h->link);
}

static void report_lost(struct hub *h, uint64_t count)
{
	char fields[40];

	if (!count)
		return;
	h->partial = true;
	snprintf(fields, sizeof(fields), "\"lost\":%llu", (unsigned long long)count);
	sc_say_fields(SC_ERROR, fields,
		      "%llu %s received at endpoint '%s' but not printed or processed",
		      (unsigned long long)count, count == 1 ? "message was" : "messages were",
		      h->endpoint);
}

static void report_unpublished(struct hub *h)
{
	const struct sc_node *node = sc_node_link_node(h->link);
	uint64_t count = sc_node_waiting(node), first = sc_node_oldest_tag(node), next = 0;
	uint64_t rest = h->verb->publishes ? input_rest(h->input, &next) : 0;
	char fields[100], where[50] = "";

	/* The final error already covers the single message of a command line. */
	if (!h->input && !h->verb->stays && h->rc < 0)
		return;
	count += rest;
	if (!count)
		return;
	if (!first && rest)
		first = next;
	if (first)
		snprintf(where, sizeof(where), ", starting at line %llu",
			 (unsigned long long)first);
	h->partial = true;
	snprintf(fields, sizeof(fields), "\"unpublished\":%llu,\"first_line\":%llu",
		 (unsigned long long)count, (unsigned long long)first);
	sc_say_fields(SC_ERROR, fields, "%llu %s not acknowledged by the broker%s",
		      (unsigned long long)count, count == 1 ? "message was" : "messages were",
		      where);
}

int hub_finish(struct hub *h, struct sc_err *err)
{
	report_lost(h, print_leftovers(h));
	report_unpublished(h);
	if (h->signo) {
		if (h->rc < 0)
			sc_say_err(SC_ERROR, &h->err);
		return 128 + h->signo;
	}
	if (h->rc < 0) {
		*err = h->err;
		return h->rc;
	}
	if (!h->ready && !sc_node_answered(sc_node_link_node(h->link)) && !h->reader_left) {
		sc_err_set(err, SC_E_UNAVAILABLE, "cannot subscribe",
			   "no broker responded within %lld ms", (long long)h->o->timeout_ms);
		return sc_err_next(err, "check --url and that the broker is running");
	}
	return h->status ? h->status : h->partial;
}
