/*
 * <sc/log.h>: create, append to, read and follow a durable log of JSON rows. See libsc(3).
 *
 * Ownership  The caller closes each handle. Arguments are not used after a call returns.
 * Errors     A negative sc_error_code. ret_ parameters are written only on success.
 * Threads    One thread at a time for each handle. Any number of handles and processes may use one
 *            log. A child of fork(2) opens its own handles.
 */
#ifndef SC_SC_LOG_H
#define SC_SC_LOG_H

#include <stddef.h>
#include <stdint.h>

#include <sc/error.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sc_log_writer;
struct sc_log_reader;

/* SCHEMA is the text of a JSON Schema, or NULL to accept any JSON value. SC_ERROR_EXISTS if PATH is
 * a log already. */
int sc_log_writer_create(const char *path, const char *schema, struct sc_log_writer **ret_writer,
			 struct sc_error *error);
int sc_log_writer_open(const char *path, struct sc_log_writer **ret_writer, struct sc_error *error);
/* Validates one JSON value against the log's schema, and returns once it is on disk. RET_OFFSET may
 * be NULL. */
int sc_log_writer_append(struct sc_log_writer *writer, const char *json, size_t size,
			 uint64_t *ret_offset, struct sc_error *error);
/* Appends all COUNT rows or none, with one sync. SIZES may be NULL if the rows are C strings. Their
 * offsets are consecutive; RET_FIRST may be NULL. */
int sc_log_writer_append_batch(struct sc_log_writer *writer, const char *const *rows,
			       const size_t *sizes, size_t count, uint64_t *ret_first,
			       struct sc_error *error);
void sc_log_writer_close(struct sc_log_writer *writer); /* accepts NULL */

#define SC_LOG_START UINT64_C(0) /* the oldest row that the log holds */
#define SC_LOG_END UINT64_MAX    /* the next row to be appended */

/* Owned by the reader, and valid until it is read again or closed. Members may be added. */
struct sc_log_row {
	uint64_t offset;
	int64_t appended_us; /* microseconds since 1970 UTC */
	const char *json;    /* followed by a NUL */
	size_t size;
};

/* FROM is the first offset to read, SC_LOG_START or SC_LOG_END. */
int sc_log_reader_open(const char *path, uint64_t from, struct sc_log_reader **ret_reader,
		       struct sc_error *error);
/* Returns 1 and a row, or 0 if none arrived in TIMEOUT_MS (0: do not wait; -1: no limit). */
int sc_log_reader_next(struct sc_log_reader *reader, int timeout_ms,
		       const struct sc_log_row **ret_row, struct sc_error *error);
/* Returns a descriptor that the reader owns. Whenever it is readable, call sc_log_reader_next with
 * a timeout of 0 until that returns 0. */
int sc_log_reader_fd(struct sc_log_reader *reader, struct sc_error *error);
void sc_log_reader_close(struct sc_log_reader *reader); /* accepts NULL */

#ifdef __cplusplus
}
#endif

#endif
