/*
 * log/report/outage_line.h: an outage among rows, as {"sc_outage":{...}}, in a pipe or a WebSocket.
 *
 * Errors    SC_E_NOMEM; SC_E_DATA for a malformed line.
 * Safety    any thread; no I/O.
 * Source    man/sc-read.7, under --outages.
 */
#ifndef SC_LOG_REPORT_OUTAGE_LINE_H
#define SC_LOG_REPORT_OUTAGE_LINE_H

#include "log/report/outages.h"

#define SC_OUTAGE_KEY "sc_outage"
#define SC_OUTAGE_START "{\"" SC_OUTAGE_KEY "\":"

/* Appends the line that a reader prints, with its LF. It omits how the log came to know the outage. */
int sc_outage_line_put(const struct sc_outage *outage, struct sc_bytes *out);
/* 1: LINE is one, in any spelling, and gives a copied outage that borrows its key. 0: it is none. */
int sc_outage_line_parse(struct sc_span line, struct sc_outage *ret_outage, struct sc_err *err);

/* The value in a line that sc wrote, which has no LF; empty for any other line. */
static inline struct sc_span sc_outage_line_value(struct sc_span line)
{
	const struct sc_span start = SC_SPAN(SC_OUTAGE_START);

	if (!sc_span_starts(line, start) || line.data[line.len - 1] != '}')
		return SC_SPAN("");
	return sc_span(line.data + start.len, line.len - start.len - 1);
}

#endif
