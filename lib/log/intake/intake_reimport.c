/*
 * intake_reimport.c: recognizes a second run of a short import.
 *
 * The times of a longer one go back too far. Within that margin, an older time proves nothing, and
 * neither does one equal row, since two files may meet between equal lines. The evidence is that the
 * log ends with the rows with which the input begins.
 *
 * Only a file is examined. A pipe may lead from a reader with a cursor, which repeats rows after a
 * crash, and whose job must continue.
 */
#include <inttypes.h>

#include "log/intake/intake_internal.h"
#include "log/reader.h"

struct match {
	uint64_t offset; /* of the stored row that equals the batch's first */
	size_t rows;
	struct sc_span rest; /* the batch's text after those rows */
};

static bool extend(struct match *m, const struct sc_batch *b, const struct sc_line *stored)
{
	if (!sc_span_equal(stored->msg, sc_span(m->rest.data, b->lens[m->rows])))
		return false;
	if (!m->rows)
		m->offset = stored->offset;
	m->rest = sc_span_skip(m->rest, b->lens[m->rows++]);
	return true;
}

/* A match begins at FIRST_US, and lasts to the end of the log or of the batch. 0: there is none. */
static uint64_t find_match(struct sc_reader *reader, const struct sc_batch *b, int64_t first_us)
{
	const struct match none = { .rest = sc_bytes_span(&b->text) };
	struct match m = none;
	struct sc_run run;
	int rc;

	while ((rc = sc_reader_next(reader, 0, &run, NULL)) == 1) {
		while (run.lines.len) {
			struct sc_line stored = { .offset = 0 };

			sc_line_parse(sc_span_split(&run.lines, '\n'), true, &stored);
			if (m.rows && !extend(&m, b, &stored))
				m = none;
			if (!m.rows && run.appended_us > first_us)
				return 0;
			if (!m.rows)
				extend(&m, b, &stored);
			if (m.rows == b->count)
				return m.offset;
		}
	}
	return rc == 0 ? m.offset : 0;
}

/* Rows that cannot be read are no evidence, and must not stop an append. */
int sc_intake_check_reimport(struct sc_intake *in, const struct sc_batch *b, struct sc_err *err)
{
	struct sc_log *log = *in->log;
	struct sc_reader *reader;
	struct sc_log_state state;
	uint64_t offset;

	if (!in->from_file || !in->first_us || in->committed || b->count < 2)
		return 0;
	if (sc_log_state(log, &state, NULL) < 0 || in->first_us >= state.last_us ||
	    sc_log_offset_at(log, in->first_us, &offset, NULL) < 0 ||
	    sc_reader_open(log, offset, &reader, NULL) < 0)
		return 0;
	offset = find_match(reader, b, in->first_us);
	sc_reader_close(reader);
	if (!offset)
		return 0;
	sc_err_set(err, SC_E_DATA, "cannot append",
		   "the input begins with rows that the log already has, from offset %" PRIu64,
		   offset);
	return sc_err_next(err,
			   "import only the lines that are new, or begin again with a new log");
}
