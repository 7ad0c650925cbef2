/*
 * health/limits.h: the fixed limits that a log can reach by age or growth, and the warnings before them.
 *
 * Errors    none: a limit that cannot be measured is skipped, since other checks report the cause.
 * Safety    the thread of the log's handle.
 * Source    man/sc-log.5, "LIMITS".
 */
#ifndef SC_HEALTH_LIMITS_H
#define SC_HEALTH_LIMITS_H

#include "log/log.h"

struct sc_archive;

/* Calls WARN for each limit that is near. ARCHIVE is the log's if that is open, or NULL. */
void sc_health_warn_of_limits(struct sc_log *log, const struct sc_archive *archive,
			      void (*warn)(const struct sc_err *warning));

#endif
