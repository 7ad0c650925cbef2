/*
 * base/denial.h: advice for a user who may not read a path.
 *
 * Owns      nothing.
 * Errors    none: if no cause is found, there is no advice.
 * Safety    any thread.
 * Source    path_resolution(7).
 */
#ifndef SC_BASE_DENIAL_H
#define SC_BASE_DENIAL_H

#include "base/err.h"

/* If joining a group would open the closed part of PATH, advises that, and returns true. */
bool sc_denial_name_group(const char *path, struct sc_err *err);
/* The same, or else names that part. */
void sc_denial_advise(const char *path, struct sc_err *err);

#endif
