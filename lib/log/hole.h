/*
 * log/hole.h: rows that were appended and not trimmed, but cannot be read.
 *
 * Every file records how many rows precede it, which tells lost rows from unassigned offsets. An
 * error for such rows is SC_E_DATA with their offsets in `first` and `last`.
 *
 * Owns      nothing.
 * Units     offsets count rows from 1.
 * Errors    as log/log.h.
 * Safety    the thread of the log's handle.
 * Source    lib/formats.md, "Lost rows".
 *
 * A trim counts only the lost rows below the floor as discarded. After a loss beyond the last valid
 * anchor, a rebuild starts a journal whose anchor counts those rows, from index.state or else by their
 * offsets. Only reindex adds to `holes` in log.json; other rebuilds only remove from it.
 */
#ifndef SC_LOG_HOLE_H
#define SC_LOG_HOLE_H

#include "log/log.h"

/* See log/seal/damage.h. */
#define SC_DAMAGE_RECORD "damage.json"
#define SC_DAMAGE_RECORD_MAX (64U << 20)

/*
 * After a read at OFFSET failed with SC_E_DATA: the first offset after the rows that cannot be read
 * there (a missing or unreadable file, a damaged frame or block), or 0 if the cause is another.
 */
uint64_t sc_hole_end(struct sc_log *log, uint64_t offset);

/* ERR names rows whose loss was accepted. PREVIOUS is the last readable offset before them, or 0. */
void sc_hole_advise_around(uint64_t previous, struct sc_err *err);
/* Replaces the advice in ERR if it names rows whose loss sc-seal has accepted. Returns RC. */
int sc_hole_advise_accepted(const struct sc_log *log, int rc, struct sc_err *err);

struct sc_hole {
	uint64_t first, next;
	bool accepted; /* by reindex */
};
/*
 * Offsets with rows that no file of the right name and size has, ascending. It reads the anchors of
 * journals, but no rows unless a journal is short, is missing or was ended early. The caller frees the
 * array.
 */
int sc_hole_list(struct sc_log *log, struct sc_hole **ret_holes, size_t *ret_count, struct sc_err *err);

#endif
