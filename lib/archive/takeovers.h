/* archive/takeovers.h: how many changes of its owner an archive must remember, and how many it can. */
#ifndef SC_ARCHIVE_TAKEOVERS_H
#define SC_ARCHIVE_TAKEOVERS_H

#include <stddef.h>

struct sc_archive;
struct sc_takeovers {
	size_t count, max;
};

/* Counts those with rows before them that have not expired. ARCHIVE may be NULL. */
struct sc_takeovers sc_takeovers_of(const struct sc_archive *archive);

#endif
