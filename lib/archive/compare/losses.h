/*
 * archive/compare/losses.h: keeps the record of losses (log/report/losses.h) in step with a log and its archive.
 *
 * Errors    as archive/archive.h.
 * Safety    the thread of the log's handle. All but the first two functions need the seal lock.
 * Source    man/sc-recovery.7, "DAMAGE".
 */
#ifndef SC_ARCHIVE_COMPARE_LOSSES_H
#define SC_ARCHIVE_COMPARE_LOSSES_H

#include "archive/archive.h"
#include "log/report/losses.h"
#include "log/seal/damage.h"

/*
 * From local files: the record, and over it what the others show now. That includes damaged rows which
 * sc-seal may yet repair.
 */
int sc_archive_losses_list(struct sc_log *log, struct sc_losses *losses, struct sc_err *err);
/* The log has deleted [FIRST, NEXT): records those after its archive's end. If that fails, a survey does. */
void sc_archive_losses_note_dropped(struct sc_log *log, uint64_t first, uint64_t next);
/* Records what DAMAGE has after the repairs, and the local rows that are back. */
int sc_archive_losses_update(struct sc_log *log, const struct sc_damage *damage, struct sc_err *err);
/* For a replica: records the rows before the log's first that the owner has dropped or given up. */
int sc_archive_losses_learn(struct sc_archive *archive, struct sc_err *err);
/* Records the objects that are back. DAMAGE learns of those whose loss another host has accepted. */
int sc_archive_losses_revisit(struct sc_archive *archive, struct sc_damage *damage, struct sc_err *err);
/*
 * Records the rows that the archive's list names, and that neither an object nor the log has. COPIED has the
 * rows of the log's holes that had an intact object.
 */
int sc_archive_losses_record(struct sc_archive *archive, const struct sc_ranges *copied,
			     enum sc_loss_state state, struct sc_err *err);
/* Whether such rows precede the log's first. */
bool sc_archive_lacks_last_copy(const struct sc_archive *archive);
/* Records each hole that the archive's list does not name. It reads two objects for every offset gap. */
int sc_archive_losses_survey(struct sc_archive *archive, enum sc_loss_state state, struct sc_err *err);
/* 1 if an object was put back before the archive's first, where a routine listing does not look; 0. */
int sc_archive_has_older_object(struct sc_archive *archive, struct sc_err *err);

#endif
