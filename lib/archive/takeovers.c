/* archive/takeovers.c: see archive/takeovers.h. */
#include "archive/takeovers.h"

#include "archive/archive_internal.h"

struct sc_takeovers sc_takeovers_of(const struct sc_archive *archive)
{
	struct sc_takeovers takeovers = { .max = SC_ARCHIVE_BURNS_MAX };

	for (size_t i = 0; archive && i < archive->epoch.burn_count; i++)
		takeovers.count += archive->epoch.burns[i].next > archive->epoch.floor;
	return takeovers;
}
