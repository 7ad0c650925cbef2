/*
 * log/reader.h: the rows of a log in order, across tiers, as runs of lines.
 *
 * Owns      a reader until sc_reader_close; a run is borrowed until the next call on the reader.
 * Units     offsets count rows from 1; times in us since 1970 UTC.
 * Errors    SC_E_REFUSED with fields why, offset, earliest or end_offset; SC_E_DATA for damage,
 *           with file, last good offset, and the first and last unreadable row; SC_E_IO.
 * Safety    a reader stays in its thread; it holds no transaction between calls.
 * Source    man/sc-format.5.
 */
#ifndef SC_LOG_READER_H
#define SC_LOG_READER_H

#include "base/err.h"
#include "log/log.h"

struct sc_reader;
struct sc_segment_skip;

/*
 * Begin at the first row at or after FROM (0 = earliest). SC_E_REFUSED: "evicted" when FROM is
 * below the first offset held, "ahead" when above the frontier.
 */
int sc_reader_open(struct sc_log *log, uint64_t from, struct sc_reader **ret_reader,
		struct sc_err *err);
/*
 * 1 and a run (at most `max_bytes`, or one longer line; 0 = as the file has it), or 0: everything
 * committed has been read. Never waits; call again after the log has grown. When retention passes
 * the reader: SC_E_REFUSED "evicted".
 */
int sc_reader_next(struct sc_reader *reader, size_t max_bytes, struct sc_run *ret_run,
		struct sc_err *err);
/* Read segments with sc_segment_next_or_skip from now on. SKIP is borrowed, and may be NULL. */
void sc_reader_skip(struct sc_reader *reader, const struct sc_segment_skip *skip);
/* Read segments with sc_segment_next_compressed from now on. `max_bytes` does not limit such runs. */
void sc_reader_allow_compressed(struct sc_reader *reader);
/* of the row that comes next, as far as known */
uint64_t sc_reader_offset(const struct sc_reader *reader);
void sc_reader_close(struct sc_reader *reader);

/* An open file with the rows [from, end), which stay readable after a seal or trim deletes it. */
struct sc_held_file {
	uint64_t from, end;
	uint64_t journal, pos, limit; /* journal 0: it is a segment */
	int fd;                       /* the caller closes it */
};
/* Opens the file of the first row at or after FROM. 1; 0 if there is none; as sc_reader_open. */
int sc_reader_hold(struct sc_log *log, uint64_t from, struct sc_held_file *ret_held, struct sc_err *err);
/* A reader that ends with that file, or NULL. It does not change LOG, so threads may share that. */
struct sc_reader *sc_reader_open_held(struct sc_log *log, const struct sc_held_file *held, uint64_t from);

/*
 * First offset whose append time is at or after WHEN; the frontier if there is none. SC_E_DATA if that
 * may be a lost row.
 */
int sc_log_offset_at(struct sc_log *log, int64_t when_us, uint64_t *ret_offset, struct sc_err *err);
/* How many rows, lost ones included, are at or above FROM; among lost rows with gaps, at most how many. */
int sc_log_count_from(struct sc_log *log, uint64_t from, uint64_t *ret_rows, struct sc_err *err);
/* The time of the last append, even if its rows are deleted; before any, of the log's creation.
 * If that is in the future, the journal's modification time is used where possible. */
int sc_log_idle_since(struct sc_log *log, int64_t *ret_us, struct sc_err *err);

#endif
