/*
 * history/boundary.h: which of a log and its archive has an offset, and if neither does, whether
 * rows were lost there or never assigned.
 *
 * Units     offsets count rows from 1.
 * Safety    a pure function.
 * Source    man/sc-catchup.1, "A LOG AND ITS ARCHIVE".
 */
#ifndef SC_HISTORY_BOUNDARY_H
#define SC_HISTORY_BOUNDARY_H

#include "archive/format/join.h"
#include "log/log.h"

/* A log that provides nothing below OFFSET, after an unknown number of rows. */
#define SC_BOUNDARY_LOG_FROM(offset) \
	((struct sc_log_state){ \
		.floor = (offset), .first_offset = (offset), .rows_before = SC_UNCOUNTED })

/* An archive's offsets [first, next). */
struct sc_extent {
	uint64_t first, next;
	bool surveyed; /* listed after the log's state was read, and counted (sc_history_survey) */
	uint64_t rows_before, rows_after; /* appended below first and below next, or SC_UNCOUNTED */
};

enum sc_boundary_place {
	SC_BOUNDARY_LOG,     /* read the log, which reports its own missing files */
	SC_BOUNDARY_ARCHIVE, /* read the archive, which does the same */
	SC_BOUNDARY_GAP,     /* these offsets were never assigned */
	SC_BOUNDARY_EXPIRED, /* the archive begins after rows that may have had them */
	SC_BOUNDARY_LOST,    /* rows between the archive and the log may have had them */
	SC_BOUNDARY_SURVEY,  /* only a survey of the archive can tell */
};

struct sc_boundary {
	enum sc_boundary_place place;
	uint64_t next; /* the offset after those to which that applies */
};

/*
 * Of LOG, only floor, first_offset and rows_before are used. ARCHIVE may be NULL. At least ROWS rows
 * are known to precede OFFSET.
 */
struct sc_boundary sc_boundary_find(const struct sc_log_state *log, const struct sc_extent *archive,
				    uint64_t offset, uint64_t rows);
/* ERR names rows that an archive has lost. If the log has those from SEAM on, it advises them instead. */
void sc_boundary_advise(uint64_t seam, struct sc_err *err);

#endif
