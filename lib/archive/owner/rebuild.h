/*
 * archive/owner/rebuild.h: a damaged or missing segment, written again from the shipped pieces with its rows.
 *
 * Errors    as archive/archive.h. Damaged and missing pieces are no error.
 * Safety    inside lib/archive only, for a handle with a log.
 * Source    man/sc-recovery.7, "DAMAGE".
 */
#ifndef SC_ARCHIVE_OWNER_REBUILD_H
#define SC_ARCHIVE_OWNER_REBUILD_H

#include "archive/archive_internal.h"

/* A verified segment in an anonymous file. Zero it before the first use. */
struct sc_rebuilt {
	struct sc_segment *segment;
	int fd;
};

/* 1; 0: the intact pieces do not have all rows of ITEM, from the start of a journal. */
int sc_rebuilt_open(struct sc_archive *archive, const struct sc_archive_item *item,
		    struct sc_rebuilt *ret_rebuilt, struct sc_err *err);
void sc_rebuilt_close(struct sc_rebuilt *rebuilt);

#endif
