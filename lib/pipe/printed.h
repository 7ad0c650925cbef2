/*
 * pipe/printed.h: the standard output that the commands of --exec inherit, if it is a file.
 *
 * What a command prints may be its work on the rows, or mere notes on work that is elsewhere. If the file
 * is deleted, a job with a cursor must therefore lose no line and repeat no row: it opens the path again.
 *
 * Owns      nothing. It may replace FD and standard error.
 * Errors    SC_E_IO.
 * Safety    the loop's thread, which a check can block for a second after a deletion.
 * Source    man/sc-read.7, "DELIVERY".
 */
#ifndef SC_PIPE_PRINTED_H
#define SC_PIPE_PRINTED_H

#include <limits.h>
#include <sys/stat.h>

#include "base/err.h"

struct sc_printed {
	bool is_lost; /* lines of the last run are in no file, so no later row is finished */
	/* Private. */
	int fd;
	const char *name;
	char path[PATH_MAX];  /* empty if it is not to be opened again */
	off_t begun_bytes;    /* its size before the last run */
	off_t checked_bytes;  /* and at the last check */
	off_t begun_position; /* of FD before the last run */
	bool is_error_log; /* it also gets the errors, so its loss must not repeat finished rows */
	struct stat synced;
	bool has_synced;
	bool has_waited; /* in vain, for a file to replace the deleted one */
	struct sc_err failure;
};

/* NAME is for messages. */
void sc_printed_init(struct sc_printed *printed, int fd, const char *name, bool has_cursor);
/* Just before each run. */
void sc_printed_begin(struct sc_printed *printed);
/* After each run. If it sets is_lost, a restart begins at offset RESTART. */
void sc_printed_check(struct sc_printed *printed, uint64_t restart);
/* Before a cursor moves. It fails for good if the new file could not take the lines. */
int sc_printed_sync(struct sc_printed *printed, struct sc_err *err);

#endif
