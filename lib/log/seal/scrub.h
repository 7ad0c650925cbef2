/*
 * log/seal/scrub.h: the pace at which one tier of a log is verified, and how far that has come.
 *
 * A pass reads the files that existed when it began, in offset order, and takes half of the period.
 * A file that is written during one pass is read in the next, and so within the period.
 *
 * Owns      nothing. The position is kept in a file; if that is lost or damaged, a new pass begins.
 * Units     sizes in bytes; times in us since 1970 UTC.
 * Safety    the thread of the log's handle, under the seal lock except for sc_scrub_verified_us.
 * Source    man/sc-seal.1, --scrub.
 *
 * scrub-local.state and scrub-archive.state hold struct sc_scrub_state as 8-byte numbers, and a hash.
 */
#ifndef SC_LOG_SEAL_SCRUB_H
#define SC_LOG_SEAL_SCRUB_H

#include "log/log.h"

struct sc_scrub {
	const struct sc_log *log;
	int tier;           /* SC_RETAIN_LOCAL or SC_RETAIN_ARCHIVE */
	int64_t period_us;  /* 0: everything is due */
	int64_t now_us;
	uint64_t next, bytes; /* the tier's end and size now */
	/* The caller sets the members above. */
	int64_t elapsed_us; /* since files were last read, if that is known; else 0 */
	bool advanced, passed;
	struct sc_scrub_state {
		uint64_t at, end;     /* the offsets that the pass has yet to read; end 0: none has begun */
		uint64_t bytes;       /* of the tier when it began */
		int64_t begun_us;
		int64_t previous_us;  /* when the last complete pass began */
		int64_t counted_us;   /* the credit includes the time up to this */
		int64_t credit;       /* bytes that are due; below 0 after a large file */
	} state;
};

void sc_scrub_begin(struct sc_scrub *scrub);
/* The offset of the next file to verify, or 0 if none is due. A round completes at most one pass. */
uint64_t sc_scrub_due(struct sc_scrub *scrub);
/* That file ends before NEXT. With UINT64_MAX, there is no further file. */
void sc_scrub_advance(struct sc_scrub *scrub, uint64_t next, uint64_t bytes);
void sc_scrub_end(const struct sc_scrub *scrub);
/* Every file of the tier was written or verified at this time or later. */
int64_t sc_scrub_verified_us(struct sc_log *log, int tier);

#endif
