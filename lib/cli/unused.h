/* cli/unused.h: warnings about options that have no effect without another one. */
#ifndef SC_CLI_UNUSED_H
#define SC_CLI_UNUSED_H

#include "cli/opt.h"

/*
 * Warns of each option in NAMES, separated by spaces, that does not have its default in GIVEN, which was
 * parsed with TABLE. They must be flags, numbers, sizes or durations. MISSING is what they need.
 */
void sc_unused_warn(const struct sc_opt *table, const void *given, const char *names,
		    const char *missing);

#endif
