/*
 * log/replica/entry.h: the records of a replicated log's database, as bytes.
 *
 * Owns      nothing; parsed records borrow their value, except where noted.
 * Errors    SC_E_DATA for a malformed value; any bytes are safe input. SC_E_NOMEM.
 * Safety    pure functions.
 * Source    lib/formats.md, "Records".
 */
#ifndef SC_LOG_REPLICA_ENTRY_H
#define SC_LOG_REPLICA_ENTRY_H

#include "log/remote.h"

#define SC_ENTRY_KEY_LEN 9
#define SC_ENTRY_MAX (512u << 20)
#define SC_BASE_KEY SC_SPAN("b")
#define SC_REVISION_KEY SC_SPAN("s")

/* The rows and line bytes appended before some point. They are equal on all replicas, and unlike
 * offsets they have no gaps. */
struct sc_position {
	uint64_t rows, bytes;
};

/* One commit. */
struct sc_entry {
	struct sc_position before;
	uint64_t revision; /* of the settings that it was written under */
	int64_t stored_us;
	struct sc_span facts; /* source, producer and note extensions */
	struct sc_span runs;  /* for sc_entry_next_run */
	/* Set by parsing. */
	struct sc_position after;
	uint64_t first, last;
	int64_t last_us;
};

struct sc_span sc_entry_key(uint64_t last_offset, char ret_key[SC_ENTRY_KEY_LEN]);
bool sc_entry_is_key(struct sc_span key);
/* Empties OUT and writes ENTRY up to its facts. At least one run must follow. */
int sc_entry_begin(struct sc_bytes *out, const struct sc_entry *entry);
int sc_entry_put_run(struct sc_bytes *out, const struct sc_run *run);
/* The whole entry of a leader's commit. */
int sc_entry_put_pending(struct sc_bytes *out, const struct sc_pending *commit, uint64_t revision);
int sc_entry_parse(struct sc_span value, struct sc_entry *ret_entry, struct sc_err *err);
/* Removes the first run from the front of *RUNS; false at the end. */
bool sc_entry_next_run(struct sc_span *runs, struct sc_run *ret_run);

/* Where the stored commits begin. */
struct sc_base {
	struct sc_position at;
	uint64_t next;   /* above the rows before it, and not above those after it */
	int64_t last_us; /* the same for times */
	/* All sources and producers as of this point or a later one. Applying the commits from here
	 * on leads to the current state either way. */
	struct sc_span facts;
};

int sc_base_put(struct sc_bytes *out, const struct sc_base *base);
int sc_base_parse(struct sc_span value, struct sc_base *ret_base, struct sc_err *err);

/* The log's settings after their latest change. */
struct sc_revision {
	uint64_t number;     /* from 1 */
	uint64_t rows, next; /* the end of the log at that change */
	struct sc_settings settings;
};

int sc_revision_put(struct sc_bytes *out, const struct sc_settings *settings,
		    const struct sc_log_point *end, struct sc_err *err);
/* Replaces *REVISION, which is zeroed or parsed, if VALUE is newer. Release its settings. */
int sc_revision_update(struct sc_revision *revision, struct sc_span value, struct sc_err *err);

#endif
