/*
 * log/record.h: index.state, the record that each commit overwrites last.
 *
 * It is the frontier for readers (who need no transaction and no right to write for it), what a
 * follower waits on, and the proof that index.mdb can be trusted: it names the boot, the log and
 * the inode.
 *
 * Owns      the descriptor is the log's: log->state_fd.
 * Errors    as log/log.h.
 * Safety    reading: any time, beside a writer. Writing: under the index's lock.
 * Source    lib/formats.md, "The index".
 */
#ifndef SC_LOG_RECORD_H
#define SC_LOG_RECORD_H

#include "log/log_internal.h"

struct sc_record {
	char magic[8];
	char boot[40];
	char stream_id[40];
	uint64_t dev, ino; /* of index.mdb */
	struct sc_state state;
	uint64_t check; /* xxh3 of all before */
};

/* true: a whole record. */
bool sc_record_read(int fd, struct sc_record *ret_record);
/*
 * The same by its name, since a mount renews its cache only when a file is opened. The record must be
 * of this log, if log.json was read. *RET_WRITTEN, unless NULL, gets the time of any file of that name.
 */
bool sc_record_fetch(const struct sc_log *log, struct sc_record *ret_record, time_t *ret_written);
/* It names the index that the handle has open. */
bool sc_record_names_open_index(const struct sc_log *log, const struct sc_record *r);
/*
 * It names this boot, and index.mdb as this mount shows it. The numbers of the file alone prove
 * nothing, because two clients of one server can have the same.
 */
bool sc_record_is_of_this_mount(const struct sc_log *log, const struct sc_record *r);
/* It was written in this directory. One that was copied here does not name the inode of index.mdb. */
bool sc_record_is_original(const struct sc_log *log, const struct sc_record *r);
/* It names this log, and the boot id of this handle. */
bool sc_record_ours(const struct sc_log *log, const struct sc_record *r);
/*
 * It is of this log and of this boot, although it may name another: containers on one kernel can
 * have different ids, or none. At the handle's first look, only the id can show that. The handle
 * then accepts, replaces or distrusts what it found, so any other record was written while it was
 * open, and no reboot lies between.
 *
 * An old record can be put back, so one that ends before a record that the handle has seen needs the
 * right id too. Nobody writes another process's id.
 */
bool sc_record_is_current(const struct sc_log *log, const struct sc_record *r);
/* Open it and check whether it vouches for index.mdb: 1 yes, 0 no. log->state_fd may be open either
 * way. */
int sc_record_open(struct sc_log *log, struct sc_record *ret_record, struct sc_err *err);
/* Publish STATE for the index that is open. */
int sc_record_write(struct sc_log *log, const struct sc_state *state, struct sc_err *err);
/* A writer remembers that STATE was published, in case an older copy takes the log's place. */
void sc_record_remember(struct sc_log *log, const struct sc_state *state);
/* STATE ends before one that the handle remembers, so it would assign offsets again. */
bool sc_record_has_gone_back(const struct sc_log *log, const struct sc_state *state);

#endif
