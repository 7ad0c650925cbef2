/* history/verify.h: the range for sc_history_verify. */
#ifndef SC_HISTORY_VERIFY_H
#define SC_HISTORY_VERIFY_H

#include "history/history.h"

/* As sc_history_select, but the range includes lost rows at its start, where a replay would stop.
 * Whether the verification stops there depends on their acceptance. ERR must not be NULL. */
int sc_history_select_to_verify(struct sc_history *history, struct sc_selection rows,
				uint64_t *ret_from, uint64_t *ret_end, struct sc_err *err);

#endif
