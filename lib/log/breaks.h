/*
 * log/breaks.h: places where intact blocks or files do not chain, although no row is missing.
 *
 * The rows on one side of a break are from another copy of the log. The hashes do not show which.
 *
 * Owns      nothing.
 * Errors    as log/log.h. A damaged or missing file is no error here, and no break.
 * Safety    inside lib/log only.
 * Source    man/sc-format.5.
 */
#ifndef SC_LOG_BREAKS_H
#define SC_LOG_BREAKS_H

#include "log/log_internal.h"

/* Whether a file that records ROWS and PREV before it may come after the block with HASH. */
bool sc_breaks_follows(const struct sc_log *log, uint64_t rows, const struct sc_hash *prev, const struct sc_hash *hash);
/* Adds the accepted breaks inside the journal at START and at its end to HOLES. Reindex accepts all. */
int sc_breaks_list_accepted(struct sc_log *log, const struct sc_place *start, const struct sc_bounds *bounds,
			    struct sc_pair_list *holes, struct sc_err *err);
/*
 * SC_E_DATA, with its offsets, if a journal from FIRST to below NEXT has a break, inside it or at
 * either end, that reindex has not accepted.
 */
int sc_breaks_check(struct sc_log *log, uint64_t first, uint64_t next, struct sc_err *err);
/* The same for a JOURNAL whose blocks chain up to HASH. It is read again only if an end does not fit. */
int sc_breaks_check_ends(struct sc_log *log, uint64_t journal, uint64_t next, const struct sc_hash *hash,
			 struct sc_err *err);
/* The same, without offsets, for a break between TIER and the next file. */
int sc_breaks_check_segment(struct sc_log *log, const struct sc_tier *tier, struct sc_err *err);

#endif
