/*
 * log/seal/unsealed.h: the rule that decides when to warn that a log is not being sealed.
 *
 * At least 64 MiB are unsealed, and the log was never sealed, or the oldest of those rows is more
 * than an hour old, or they exceed 2 GiB. A periodic sc-seal on a busy log causes no warning.
 */
#ifndef SC_LOG_SEAL_UNSEALED_H
#define SC_LOG_SEAL_UNSEALED_H

#include "log/log.h"

uint64_t sc_unsealed_bytes(const struct sc_log_state *state); /* of lines */
/* True, with a warning for the user, if the rule applies to LOG in STATE at the time NOW_US. */
bool sc_unsealed_warning(struct sc_log *log, const struct sc_log_state *state, int64_t now_us,
			 struct sc_err *ret_warning);

#endif
