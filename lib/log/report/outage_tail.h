/*
 * log/report/outage_tail.h: the lines that a log's record of outages gains, for its followers.
 *
 * Owns      a descriptor of the file, until sc_outage_tail_done.
 * Errors    as base/file.h.
 * Safety    the thread of the log's handle, beside any writer.
 */
#ifndef SC_LOG_REPORT_OUTAGE_TAIL_H
#define SC_LOG_REPORT_OUTAGE_TAIL_H

#include <sys/stat.h>

#include "log/report/outages.h"

/* All zero is one that has read nothing. */
struct sc_outage_tail {
	bool is_open;
	int fd;           /* keeps the inode number from being reused */
	struct stat seen; /* at the last read */
	off_t position;   /* after the last complete line */
};

/*
 * LINES gets the complete lines since the last call, or all of them if the file was replaced. Without
 * news, that costs one stat. To have the outages before a row, call it after that row became visible.
 */
int sc_outage_tail_read(struct sc_outage_tail *tail, const struct sc_log *log, struct sc_bytes *lines,
			struct sc_err *err);
void sc_outage_tail_done(struct sc_outage_tail *tail);

#endif
