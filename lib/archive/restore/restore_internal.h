/*
 * archive/restore/restore_internal.h: what the files that restore share.
 *
 * Owns      struct sc_restore: one restore in one thread.
 * Units     as in archive/restore/restore.h.
 * Errors    as in archive/restore/restore.h.
 * Safety    inside lib/archive only.
 * Source    lib/formats.md, "Restore".
 */
#ifndef SC_ARCHIVE_RESTORE_RESTORE_INTERNAL_H
#define SC_ARCHIVE_RESTORE_RESTORE_INTERNAL_H

#include "archive/owner/owner_internal.h"
#include "archive/owner/rebuild.h"
#include "archive/restore/restore.h"
#include "log/build/build.h"

struct sc_restore {
	const struct sc_restore_options *o;
	struct sc_build *build;
	struct sc_settings *settings; /* the build's */
	struct sc_archiver archiver;
	struct sc_archive *archive; /* the archiver's */
	struct sc_restore_report *report;
	bool stopped;
	size_t top;               /* the segments from this one on are damaged */
	uint64_t lost_rows;       /* after the last row that is restored, which is: */
	uint64_t last;
	struct sc_ranges rebuilt; /* damaged or missing segments for which pieces stand in */
	uint64_t unreadable;      /* the first offset of the segment at which --partial stopped; 0: none */
	uint64_t done, total;     /* bytes, for progress */
	int64_t pace_us;          /* time of the row */
	uint64_t pace_rows;       /* behind which so many come: how fast the log grew */
};

/* Whether PATH is a local log of another stream than STREAM_ID. */
bool sc_restore_finds_stranger(const char *path, const char *stream_id);
/* false: stop here. */
bool sc_restore_goes_on(struct sc_restore *r, uint64_t bytes);
/* SC_E_DATA: no object holds the rows from OFFSET up to NEXT. */
int sc_restore_hole(struct sc_restore *r, uint64_t offset, uint64_t next, struct sc_err *err);
/* restore_build.c: the shipped blocks that follow the build's end become journals again. */
int sc_restore_journals(struct sc_restore *r, struct sc_err *err);
/* restore_segments.c: downloads those from LEFT on, as far as each follows the one before it.
 * r->report->left is how many stay in the archive only. */
int sc_restore_segments(struct sc_restore *r, size_t left, struct sc_err *err);
/* restore_spares.c: reading ITEM has returned FAILURE. 0 if pieces stand in for it, or else that error. */
int sc_restore_rebuild(struct sc_restore *r, const struct sc_archive_item *item, int failure,
		       struct sc_rebuilt *ret_rebuilt, struct sc_err *err);
/* sc_archive_refresh, but a missing segment that can be rebuilt is listed as present. */
int sc_restore_list(struct sc_restore *r, struct sc_err *err);
/* restore_leftovers.c: names the rows of BACKED_UP that neither the restored log nor the archive has. */
void sc_restore_warn_of_leftovers(const char *path, const struct sc_restore_report *report,
				  const struct sc_restore_options *o, struct sc_offsets backed_up);
/*
 * Files of an earlier attempt, whose rows LIST adds, are about to be deleted. SC_E_DATA if the archive has
 * no intact copy; a partial restore names those rows instead.
 */
int sc_restore_release(struct sc_restore *r,
		       int (*list)(struct sc_build *b, struct sc_ranges *rows, struct sc_err *err),
		       struct sc_err *err);

#endif
