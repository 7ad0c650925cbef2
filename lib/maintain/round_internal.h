/* maintain/round_internal.h: the steps of a round. */
#ifndef SC_MAINTAIN_ROUND_INTERNAL_H
#define SC_MAINTAIN_ROUND_INTERNAL_H

#include "maintain/round.h"

/* round.c */
bool sc_round_stopped(const struct sc_round *r);
void sc_round_note(struct sc_round *r, struct sc_round_step step);
/* The first error counts: returns FIRST, or else RC with NOW copied to ERR. */
int sc_round_keep_first(const struct sc_round *r, int first, int rc, struct sc_err *err, const struct sc_err *now);
/* The `progress` of long work, with the round as ARG. It ships meanwhile. */
bool sc_round_progress(void *arg, uint64_t done, uint64_t total);
/* Seals what is due. A damaged journal is repaired first. */
int sc_round_seal(struct sc_round *r, struct sc_err *err);
bool sc_round_accepts_loss(const struct sc_round *r);

/* round_archive.c */
/* Opens it at most once in a round; without a URL, the one that the log records. NULL if there is none. */
int sc_round_open_archive(struct sc_round *r, struct sc_archiver **ret_archive, struct sc_err *err);
/*
 * Records the damage found so far, also by ARCHIVE unless that is NULL, so that no failure or kill loses it.
 * False if that fails, which must not stop a repair. The end of the round writes it again, and reports errors.
 */
bool sc_round_record_damage(struct sc_round *r, const struct sc_archive *archive);
/* Uploads, expires, verifies the copies of the due rows, and ships. If it ONLY_VERIFIES, failures are warnings. */
int sc_round_sync_archive(struct sc_round *r, bool only_verifies, struct sc_err *err);
/* With watch, ships if that is due, or NOW. A failure is only reported. */
void sc_round_ship_meanwhile(struct sc_round *r, bool now);

/* round_use.c */
/* Whether the round's options, its limits for the archive or a repair cannot do without the archive. */
bool sc_round_wants_archive(const struct sc_round *r);
/* Calls sc_round_sync_archive if the round has a use for the archive. */
int sc_round_archive(struct sc_round *r, struct sc_err *err);

/* retain.c */
struct sc_round_segments {
	struct sc_sealed *items; /* the caller frees it */
	size_t count, cap;
};
/* The log's segments; in a dry run, as they would be by now. */
int sc_round_segments(struct sc_round *r, struct sc_round_segments *list, struct sc_err *err);
int sc_round_read_limits(struct sc_round *r, struct sc_err *err);
/* Sets due_first and due_next: the archive step needs to know what retention will remove after it. */
int sc_round_find_due(struct sc_round *r, struct sc_err *err);
int sc_round_retain(struct sc_round *r, struct sc_err *err);
/* Sealing has failed with FULL. True if a journal was deleted; otherwise FULL may get further advice. */
bool sc_round_make_room(struct sc_round *r, struct sc_err *full);

/* heal.c */
/* With --scrub 0, before the log is opened: recreates the files without which it does not open. */
void sc_heal_prepare(struct sc_round *r);
/* Repairs log.json, and the local files that are missing, suspect or due for scrubbing. */
int sc_heal_log(struct sc_round *r, struct sc_err *err);
/* Whether ERR names damaged local rows, which are then suspect. */
bool sc_heal_suspect(struct sc_round *r, const struct sc_err *err);
/* Verifies and repairs the suspect local files. 1 if one was repaired. */
int sc_heal_suspects(struct sc_round *r, struct sc_err *err);
/* Verifies the objects that are suspect or due for scrubbing. */
int sc_heal_scrub_archive(struct sc_round *r, struct sc_archive *archive,
			  const struct sc_archive_options *options, struct sc_err *err);
/* After the push: sets the archive's remaining damage. */
int sc_heal_settle_archive(struct sc_round *r, struct sc_archiver *archiver,
			   const struct sc_archive_options *options, struct sc_err *err);
/* After that, and before the archive's list forgets what is accepted: updates the record of losses. */
int sc_heal_record_losses(struct sc_round *r, struct sc_archive *archive, struct sc_err *err);
/* Records the damage that remains, and describes it in r->loss. */
int sc_heal_finish(struct sc_round *r, struct sc_err *err);

#endif
