/*
 * log/remote.h: how the leader of a replicated log stores a change before the log gets it.
 *
 * Owns      nothing; the arguments of a hook are borrowed for the call.
 * Errors    as log/log.h.
 * Safety    the hooks run in the thread of the log's handle.
 */
#ifndef SC_LOG_REMOTE_H
#define SC_LOG_REMOTE_H

#include "log/meta.h"

/* A commit that is formatted and not yet written. */
struct sc_pending {
	struct sc_log_point before; /* the end of the log */
	const struct sc_log_rows *rows;
	struct sc_span lines;
	struct sc_span facts;     /* its source, producer and notes, as extensions */
	uint64_t last;
	int64_t now_us;
	/* `store_rows` may call this once, and must not use `lines` or the log afterwards: another
	 * thread begins to write the commit, but does not complete it. */
	void (*release_lines)(void *arg);
	void *arg;
};

struct sc_log_remote {
	/* Around each append, outside the lock. FAILED: the log could not be written. `end` returns
	 * true if the store turns out not to have a commit in doubt, which is then repeated. */
	int (*begin)(void *arg, struct sc_err *err);
	bool (*end)(void *arg, bool failed);
	/* Under the lock. A failure with SC_CAUSE_IN_DOUBT may have been stored. */
	int (*store_rows)(void *arg, const struct sc_log *log, const struct sc_pending *commit,
			  struct sc_err *err);
	int (*store_settings)(void *arg, const struct sc_log *log, const struct sc_log_point *end,
			      struct sc_err *err);
	void *arg;
};

/* REMOTE is borrowed; NULL ends it. */
void sc_log_set_remote(struct sc_log *log, const struct sc_log_remote *remote);
/* Appends all sources, producers and notes to OUT as extensions, as they stand at *RET_END. */
int sc_log_facts(struct sc_log *log, struct sc_bytes *out, struct sc_log_point *ret_end, struct sc_err *err);

#endif
