/*
 * archive/owner/verify.h: finding the damaged objects of a log's archive.
 *
 * Damage is noted in the handle, and is no error. After sc_archive_relist, the owner counts a damaged
 * segment as lost, so that the next push replaces it if the log has its rows.
 *
 * Errors    those of archive/archive.h.
 * Safety    the thread of the handle, which was opened for a log.
 * Source    man/sc-recovery.7, "DAMAGE".
 */
#ifndef SC_ARCHIVE_OWNER_VERIFY_H
#define SC_ARCHIVE_OWNER_VERIFY_H

#include "archive/owner/owner.h"
#include "log/seal/damage.h"
#include "log/seal/repair.h"

/*
 * Reads the first object with a row from OFFSET to before END, unless it is offline. *RET_NEXT is the offset
 * after it, or UINT64_MAX if there is none. If it is intact, DAMAGE no longer accepts its loss.
 */
int sc_archive_verify_at(struct sc_archive *archive, uint64_t offset, uint64_t end, struct sc_damage *damage,
			 uint64_t *ret_next, uint64_t *ret_bytes, struct sc_err *err);
/* Forgets the damage that the handle has found, and makes the objects at these offsets suspect. */
int sc_archive_doubt(struct sc_archive *archive, const struct sc_ranges *offsets,
		     struct sc_err *err);
/* Reads the suspect objects, which include those that have failed a read or have the wrong size. */
int sc_archive_verify_suspects(struct sc_archive *archive, const struct sc_archive_options *options,
			       struct sc_err *err);
/* For the owner: compares the second copy of log.json with the first, and rewrites it. */
int sc_archive_verify_settings(struct sc_archiver *archiver, struct sc_err *err);
/* 1 if objects were found damaged or missing since the last listing, which this repeats; 0. */
int sc_archive_relist(struct sc_archive *archive, struct sc_err *err);
/* Whether archived rows are damaged or missing there, and the log has not sealed them yet. */
bool sc_archive_needs_seal(struct sc_archiver *archiver, bool ships);
/*
 * After a push: deletes the damaged objects whose rows others have, and reports each repair as a
 * step. Adds the offsets of the rest to those that DAMAGE has found, unless it accepts them.
 */
int sc_archive_settle_damage(struct sc_archiver *archiver, const struct sc_archive_options *options,
			     struct sc_damage *damage, struct sc_err *err);

/* The archive as the other copy for sc_repair_file. */
struct sc_archive_source {
	struct sc_repair_source source;
	struct sc_archive *archive;
	struct sc_archive_reader *reader;
	uint64_t next; /* of the reader */
	struct sc_archive_segment *segment;
};
void sc_archive_source_init(struct sc_archive_source *source, struct sc_archive *archive);
void sc_archive_source_done(struct sc_archive_source *source);

#endif
