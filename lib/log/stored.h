/*
 * log/stored.h: the one reader of a log's state files. It tells an absent file from a damaged one.
 *
 * Each NAME must be in log/layout.h, which says how the file is checked.
 *
 * Errors    SC_E_NOAUTH, SC_E_IO, SC_E_NOMEM. A bad sector and an oversized file are damage.
 * Safety    any thread and process, also beside the file's writer.
 * Source    man/sc-log.5, "FILES".
 */
#ifndef SC_LOG_STORED_H
#define SC_LOG_STORED_H

#include "base/bytes.h"
#include "base/err.h"

struct sc_log;

enum sc_stored { SC_STORED_ABSENT, SC_STORED_VALID, SC_STORED_DAMAGED };

/*
 * Returns an enum sc_stored, or an error. TEXT gets what could be read, even of a damaged file. LOG is the
 * path of a log. Only a file of numbers needs a KEY; one that was written with another counts as damaged.
 * Files of lines are left to their modules to check, because one damaged line does not spoil the others.
 */
int sc_stored_read(const char *log, const char *name, const char *key, struct sc_bytes *text,
		   struct sc_err *err);

#define SC_STORED_NUMBERS_MAX 7
/* The same for a file of numbers, which are zeros unless it is valid. */
int sc_stored_read_numbers(const struct sc_log *log, const char *name, const char *key, uint64_t *ret_numbers,
			   size_t count);
/* Needs no space if the file exists. A failure leaves the former numbers. */
void sc_stored_write_numbers(const struct sc_log *log, const char *name, const char *key,
			     const uint64_t *numbers, size_t count);

#endif
