/*
 * log/seal/damage.h: what is known of damaged files in a log and in its archive.
 *
 * sc-seal keeps what it could not repair in damage.json. Any reader may add a hint, which the next
 * sc-seal verifies. Both are arrays by tier: SC_RETAIN_LOCAL and SC_RETAIN_ARCHIVE.
 *
 * Owns      its ranges, until sc_damage_done. Zero it before the first use.
 * Errors    SC_E_IO, SC_E_NOAUTH, SC_E_NOMEM.
 * Safety    the thread of the log's handle. Only the holder of the seal lock writes the record.
 * Source    lib/formats.md, "Damage".
 *
 * The hints are in damage.state: for each tier, two 8-byte numbers that bound the offsets in which
 * readers met damage, and then a hash.
 */
#ifndef SC_LOG_SEAL_DAMAGE_H
#define SC_LOG_SEAL_DAMAGE_H

#include "log/format/ranges.h"
#include "log/hole.h"

struct sc_damage {
	struct sc_ranges found[SC_RETAIN_TIERS];  /* offsets of files to verify, hints included */
	struct sc_ranges accepted;                /* by --accept-loss, in both tiers */
	struct sc_ranges rest[SC_RETAIN_TIERS];   /* other rows of those files, which have a copy */
	struct sc_offsets hints[SC_RETAIN_TIERS]; /* as they were read */
	uint64_t hash;                            /* of the record as it was read; 0: there was none */
};

/* A corrupt record makes every offset suspect. */
int sc_damage_read(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err);
/* Writes the record if it has changed, and clears the hints that were read. */
int sc_damage_write(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err);
/* Adds what DAMAGE has found to the record, and removes nothing from it. */
int sc_damage_add(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err);
void sc_damage_done(struct sc_damage *damage);
/* Whether all these rows were given up. */
bool sc_damage_is_accepted(const struct sc_damage *damage, uint64_t first, uint64_t next);
/* Whether damage to these offsets of TIER was accepted. Some of the rows may have another copy. */
bool sc_damage_tolerates(const struct sc_damage *damage, int tier, uint64_t first, uint64_t next);
/* These rows have an intact copy, so they are not given up. The files that lack others stay tolerated. */
int sc_damage_note_copy(struct sc_damage *damage, uint64_t first, uint64_t next, struct sc_err *err);
/* The same if that copy is their only file in TIER. Later damage there is reported. */
int sc_damage_note_intact(struct sc_damage *damage, int tier, uint64_t first, uint64_t next, struct sc_err *err);
/* Asks sc-seal to verify these offsets. Does nothing without write permission. */
void sc_damage_hint(const struct sc_log *log, int tier, uint64_t first, uint64_t next);
/* The same for the first rows of the journals that cannot be read, if any. */
void sc_damage_hint_unsealed(struct sc_log *log);
/* Whether a read failed because of the stored bytes: a checksum, or a bad sector. */
bool sc_damage_caused(const struct sc_err *err);
/*
 * 1 if damage is known, which RET_PROBLEM describes with its remedy; 0. With LOOK it also looks for
 * missing files, at the cost of a stat call for each.
 */
int sc_damage_check(struct sc_log *log, bool look, struct sc_err *ret_problem, struct sc_err *err);
/* The same, but only for holes (log/hole.h), and not for findings that may be out of date. */
int sc_damage_check_holes(struct sc_log *log, struct sc_err *ret_problem, struct sc_err *err);

#endif
