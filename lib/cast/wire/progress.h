/*
 * cast/wire/progress.h: a consumer's report of the rows that it has finished.
 *
 * Safety    pure functions.
 * Source    man/sc-wire.7, "PROGRESS REPORTS".
 */
#ifndef SC_CAST_WIRE_PROGRESS_H
#define SC_CAST_WIRE_PROGRESS_H

#include "log/report/jobs.h"

#define SC_PROGRESS_HEADER "Sc-Progress" /* in a 101 response: the server accepts reports */
#define SC_CONSUMER_HEADER "Sc-Consumer" /* in a request: the consumer's name, percent-encoded */
#define SC_LAST_RUN_HEADER "Sc-Last-Run" /* in the response to that */
#define SC_PROGRESS_FIELDS_SIZE 128
#define SC_PROGRESS_KEY "sc_progress"    /* in a query: the connection is only for reports */
#define SC_PROGRESS_MS 1000              /* between two reports */

struct sc_progress_report {
	char name[SC_CONSUMER_NAME_MAX + 1]; /* empty: unnamed */
	char stream_id[128]; /* empty: the run failed before it had a position */
	uint64_t finished; /* every row up to this offset */
	uint64_t set_aside; /* rows, in this run */
	struct sc_consumer_run run;
};

int sc_progress_build(const struct sc_progress_report *report, struct sc_bytes *out);
bool sc_progress_parse(struct sc_span text, struct sc_progress_report *ret_report);
/* The header lines of a response that accepts reports. */
const char *sc_progress_fields(struct sc_last_run last, char text[SC_PROGRESS_FIELDS_SIZE]);
/* TEXT is the value of SC_LAST_RUN_HEADER. If it is invalid, the run does not exist. */
struct sc_last_run sc_progress_parse_last_run(struct sc_span text);

#endif
