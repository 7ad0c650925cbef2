/*
 * log/seal/jump.h: the time by which last copies expire, which does not follow a jump of the clock.
 *
 * The kernel's uptime tells a jump from a job that runs rarely. After a jump, the former clock is
 * continued by the uptime until the new one has stood for a day.
 *
 * Owns      nothing. The last reading is kept in clock.state.
 * Units     us since 1970 UTC.
 * Safety    the thread of the log's handle, under the seal lock except for sc_jump_withholds.
 * Source    man/sc-seal.1, "Clock jumps".
 *
 * clock.state holds struct sc_jump as 8-byte numbers, and a hash.
 */
#ifndef SC_LOG_SEAL_JUMP_H
#define SC_LOG_SEAL_JUMP_H

#include "log/log.h"

struct sc_jump {
	uint64_t boot, uptime_s;
	int64_t clock_us;   /* the wall clock */
	int64_t trusted_us; /* what it should show; the same unless it has jumped */
	int64_t since_us;   /* its reading when the jump was first seen; 0: there is none */
	uint64_t withholds; /* 1: rows are kept that are due by the wall clock; 2: and their wait has restarted */
};

/* The clocks now. Only the first three members are set. */
struct sc_jump sc_jump_clocks(void);
/* Completes NOW from the reading of the previous run. */
struct sc_jump sc_jump_follow(const struct sc_jump *previous, struct sc_jump now);
/* Both, with the log's last reading. LAST_RUN, or 0, stands in for a missing one. Unless DRY, saves it. */
struct sc_jump sc_jump_read(struct sc_log *log, int64_t last_run_us, bool dry);
/* Records whether the jump has kept rows. */
void sc_jump_save(const struct sc_log *log, struct sc_jump *jump, bool withholds);
/* The warning for a jump that keeps rows. */
void sc_jump_describe(const struct sc_log *log, const struct sc_jump *jump, struct sc_err *ret_warning);
/* Whether the last run kept rows because of a jump, and the day is not over. */
bool sc_jump_withholds(const struct sc_log *log, struct sc_err *ret_warning);

#endif
