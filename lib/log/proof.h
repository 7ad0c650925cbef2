/* log/proof.h: one sc_log_proof over rows from several tiers. ALL accumulates their lines. */
#ifndef SC_LOG_PROOF_H
#define SC_LOG_PROOF_H

#include <xxhash.h>

#include "log/log.h"

/* Verifies the rows in [FROM, END): their lines go into ALL, their counts are added to PROOF.
 * SC_E_REFUSED "evicted": FROM is below what the log holds. */
int sc_log_prove(const char *path, uint64_t from, uint64_t end, XXH3_state_t *all,
		 struct sc_log_proof *proof, struct sc_err *err);
/* sc_log_verify for a comparison of rows. It may read from the page cache, and keeps it. */
int sc_log_verify_cached(const char *path, uint64_t from, uint64_t to, struct sc_log_proof *ret_proof,
			 struct sc_err *err);
/* sc_file_uncache of the segments and journals with the rows in [FROM, END), before they are verified. */
void sc_log_uncache(struct sc_log *log, uint64_t from, uint64_t end);
/* The same for the one file that SPOT names. */
struct sc_spot;
void sc_log_uncache_spot(const struct sc_log *log, const struct sc_spot *spot);
void sc_log_proof_add(struct sc_log_proof *proof, XXH3_state_t *all, const struct sc_run *run);
void sc_log_proof_hash(const XXH3_state_t *all, struct sc_log_proof *proof);

#endif
