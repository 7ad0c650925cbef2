/*
 * history/prove_internal.h: hashing a part of the rows of a log and its archive.
 *
 * Errors    as history/history.h.
 * Safety    the thread of the history's handle.
 * Source    man/sc-catchup.1, "INTEGRITY".
 */
#ifndef SC_HISTORY_PROVE_INTERNAL_H
#define SC_HISTORY_PROVE_INTERNAL_H

#include <xxhash.h>

#include "history/history.h"

/* Adds the rows in [FROM, END) to ALL and PROOF, as sc_log_prove and sc_archive_prove do. */
int sc_history_prove(struct sc_history *history, uint64_t from, uint64_t end, XXH3_state_t *all,
		     struct sc_log_proof *proof, struct sc_err *err);

#endif
