/*
 * log/seal/repair.h: find damaged segments and journals, and replace them from another copy.
 *
 * Owns      nothing.
 * Units     offsets count rows from 1; sizes in bytes.
 * Errors    as log/seal/seal.h, and those of the source.
 * Safety    as log/seal/seal.h.
 * Source    lib/formats.md, "Lost rows".
 *
 * A repair writes segments from the intact local rows and those of the other copy, linked to the
 * hashes of the local neighbours.
 */
#ifndef SC_LOG_SEAL_REPAIR_H
#define SC_LOG_SEAL_REPAIR_H

#include "log/seal/seal.h"

/* The other copy of a log's rows. Each call may invalidate what an earlier one returned. */
struct sc_repair_source {
	void *arg;
	/*
	 * 1 and the next run from offset FROM on, with corrected times; 0 at its end. SC_E_DATA or
	 * SC_E_REFUSED, if possible with first and last: those rows are damaged or missing there too.
	 */
	int (*read)(void *arg, uint64_t from, struct sc_run *ret_run, struct sc_err *err);
	/*
	 * 1 and the index of its segment that ends with the row at LAST; 0 if there is none. It is
	 * called after every run, so 0 must be cheap.
	 */
	int (*segment_ending)(void *arg, uint64_t last, const struct sc_segment_info **ret_info,
			      struct sc_err *err);
};

/*
 * Reads the whole segment or journal that has, or should have, the first row at or above OFFSET.
 * Needs no lock. 1: it is intact; 0: there is no such row.
 * SC_E_DATA: it is damaged or missing. err->first and err->last are its first unreadable rows, or 0
 * if the damage affects no row, as in a journal's anchor; such a file needs a repair too.
 * With 1 and SC_E_DATA, *RET_NEXT is the offset after that file, always above OFFSET, and *RET_BYTES
 * its size. *RET_NEXT is UINT64_MAX if the log itself can no longer be opened.
 */
int sc_repair_verify(struct sc_log *log, uint64_t offset, uint64_t *ret_next, uint64_t *ret_bytes,
		     struct sc_err *err);
/*
 * Replaces that file, unless it is intact, with segments of its intact rows and those of SOURCE,
 * which may be NULL. For a journal, this also seals the ones before it.
 * 0: done, or stopped by options->progress. SC_E_DATA with first and last: rows that neither has.
 * 1: done, for a hole and the journal after it, so the repaired rows extend to the end of the segments.
 */
int sc_repair_file(struct sc_seal *seal, uint64_t offset, const struct sc_repair_source *source,
		   const struct sc_seal_options *options, struct sc_err *err);
/* Writes the oldest segment again without its trimmed rows. 1; 0: it has none. SC_E_DATA: it is damaged. */
int sc_repair_cut_trimmed(struct sc_seal *seal, const struct sc_seal_options *options, struct sc_err *err);

#endif
