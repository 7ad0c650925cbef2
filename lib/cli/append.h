/*
 * cli/append.h: whole lines in a regular file that other runs append to.
 *
 * Owns      nothing. Descriptors of other kinds are written to, and otherwise left alone.
 * Errors    as sc_write_all; NAME is for messages.
 * Safety    any thread.
 * Source    man/sc-read.7, "DELIVERY".
 */
#ifndef SC_CLI_APPEND_H
#define SC_CLI_APPEND_H

#include "base/bytes.h"
#include "base/err.h"

/* Whether FD is standard output and a file that has a name. sc_append_is_lost then checks it. */
bool sc_append_watch(int fd);
/* After a write: whether that file has been deleted since, which is reported once. */
bool sc_append_is_lost(int fd);

/* Calls sc_append_watch. If FD appends to a file whose last line is incomplete, ends that line and
 * warns. The line is kept, because nothing proves who wrote it. */
int sc_append_begin(int fd, const char *name, struct sc_err *err);
/* sc_write_all for whole lines, and then sc_append_is_lost or, after a failure, sc_append_undo. */
int sc_append_lines(int fd, struct sc_span lines, const char *name, struct sc_err *err);
/* A write failed after WRITTEN, which begins with a line. Removes its incomplete last line if the
 * file still ends with that, and returns the number of bytes removed. */
size_t sc_append_undo(int fd, struct sc_span written);
/* Creates PATH, a KIND of file, if necessary, and appends LINES durably. */
int sc_append_file(const char *path, const char *kind, struct sc_span lines, struct sc_err *err);

#endif
