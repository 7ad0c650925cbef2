/* log/build/build_internal.h: what the files of this directory share. */
#ifndef SC_LOG_BUILD_BUILD_INTERNAL_H
#define SC_LOG_BUILD_BUILD_INTERNAL_H

#include "log/build/build.h"
#include "log/log_internal.h"

#define SC_BUILD_TEMPORARY SC_SEALED_DIR "/.restore.tmp"

struct sc_build {
	struct sc_log log; /* its path, settings and buffers */
	const char *tried;
	const char *model; /* a directory, or NULL */
	bool is_backup;    /* it will have no writers, so any file system will do */
	struct sc_floor floor;     /* offset 0: not known yet */
	struct sc_tier_names kept; /* the segments, from the newest */

	struct sc_state state; /* the end so far */
	bool chained;          /* state.hash is known */
	bool lost_end; /* rows after the last block are lost */
	int journal_fd;
	struct sc_kv *kv; /* a scratch index, for the sources and producers */
	struct sc_kv_txn *txn;
	struct sc_bytes facts; /* its content, once the journals are complete */
};

/* Starts from b->state and FACTS. */
int sc_build_begin_journals(struct sc_build *b, struct sc_span facts, struct sc_err *err);
/* Syncs the last journal, and adds an empty one that begins at NEXT, unless that is the last. */
/* FROM has lost its active journal. The next journal counts those rows as lost. */
int sc_build_lost_end(struct sc_build *b, struct sc_log *from, struct sc_err *err);
int sc_build_end_journals(struct sc_build *b, uint64_t next, struct sc_err *err);
void sc_build_close_journals(struct sc_build *b);

/* Writes at most BYTES_MAX of the file SOURCE to FD, which is PATH. */
int sc_build_copy_bytes(const char *source, uint64_t bytes_max, int fd, const char *path, struct sc_err *err);
/* Reads all rows. SC_E_DATA: some are lost that neither ACCEPTED nor log.json gives up. SC_E_NOLOG: try again. */
int sc_build_check_accepted(struct sc_log *log, const struct sc_ranges *accepted, struct sc_err *err);
/* The steps from sc_build_begin up to sc_build_finish, for FROM at STATE. SC_E_NOLOG: try again. */
int sc_build_verbatim(struct sc_build *b, struct sc_log *from, const struct sc_state *state, struct sc_err *err);

#endif
