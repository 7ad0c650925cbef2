/*
 * log/report/side.h: files of JSON lines in a log's directory that several processes append to, and that
 * one of them may replace or move away.
 *
 * Errors    SC_E_IO, SC_E_NOAUTH.
 * Safety    any thread and process.
 */
#ifndef SC_LOG_REPORT_SIDE_H
#define SC_LOG_REPORT_SIDE_H

#include "log/log.h"

#define SC_REFUSED_FILE "refused.jsonl"
#define SC_RECOVERING_FILE "refused.recovering.jsonl" /* its name while sc-capture recovers it */

/* Creates or opens NAME for appending, and locks it until *RET_FD is closed. Its last line is complete. */
int sc_side_open(const struct sc_log *log, const char *name, char ret_path[PATH_MAX], int *ret_fd,
		 struct sc_err *err);

/* A line of SC_REFUSED_FILE. The spans are JSON, and exactly one of the last two is not empty. */
struct sc_refused {
	int64_t time_us;
	struct sc_span reason;
	struct sc_span row;     /* that the log refused */
	struct sc_span message; /* that gave no row, as sc_wrap_message wrote it */
	bool is_text;           /* a large text message, although it is wrapped as binary */
};
bool sc_refused_parse(struct sc_span line, struct sc_refused *ret_record);

#endif
