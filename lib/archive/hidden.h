/*
 * archive/hidden.h: the segments that a damaged one hides.
 *
 * Of two segments, a listing shows only the one whose offsets include the other's. A damaged segment stays
 * if some of its rows were given up, and so hides the smaller ones that have replaced the rest.
 *
 * Errors    those of archive/verify.h.
 * Safety    inside lib/archive only.
 * Source    man/sc-seal.1, "DAMAGE".
 */
#ifndef SC_ARCHIVE_HIDDEN_H
#define SC_ARCHIVE_HIDDEN_H

#include "archive/archive_internal.h"

/* Appends them to HIDDEN, which the caller frees in any case. They may overlap. A piece hides none. */
int sc_hidden_list(const struct sc_archive *archive, struct sc_archive_item damaged,
		   struct sc_archive_items *hidden, struct sc_err *err);
/* Reads them, notes the damaged ones in the handle, and adds the offsets of the others to INTACT, if given. */
int sc_hidden_verify(struct sc_archive *archive, struct sc_archive_item damaged,
		     struct sc_ranges *intact, struct sc_err *err);

#endif
