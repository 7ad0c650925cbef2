/*
 * capture/overlap.h: recognizes the rows that a resumed feed sends again.
 *
 * A row is recognized by its content, not by its order: cursors may be opaque, shared by several
 * rows, or restart in a new session, and a row that was never printed must not be dropped.
 *
 * Source    man/sc-capture.1, "Overlap".
 */
#ifndef SC_CAPTURE_OVERLAP_H
#define SC_CAPTURE_OVERLAP_H

#include "base/table.h"

struct sc_schema;

#define SC_OVERLAP_WINDOW 16384 /* recent rows that are recognized */

/* Zeroed, and after sc_overlap_begin, it has no rows. */
struct sc_overlap {
	const char *stamp; /* a member that comparisons ignore, or NULL */
	bool binary;       /* a stored row may spell a binary value differently */
	char overflow[128]; /* or have keys in this member; may be empty */
	bool boxes;        /* or be the value of SC_MESSAGE_COLUMN */
	bool partial;      /* there were rows before the first one that was added */
	uint64_t rows;     /* added */
	/* Private. */
	bool added;        /* a row, on this connection */
	bool may_rewind;
	bool has_seen;     /* a row, on this connection, even a known one */
	bool last_is_data; /* the newest row was not the first of its connection, as a greeting is */
	long double floor, lowest;          /* the latter is in the window at the start of the connection */
	uint64_t hashes[SC_OVERLAP_WINDOW]; /* two rings */
	long double positions[SC_OVERLAP_WINDOW];
	struct sc_table expected; /* the rows that this connection may still replay */
	struct sc_table_entry entries[SC_OVERLAP_WINDOW]; /* oldest first */
};

enum {
	SC_OVERLAP_KNOWN = 1,  /* drop the row */
	SC_OVERLAP_REWIND = 2, /* the feed started before the window; once for each connection */
	SC_OVERLAP_LAST = 4,   /* it is the newest row, is like no other, and precedes all new ones */
};

void sc_overlap_done(struct sc_overlap *overlap);
/* Notes how the log's copy of a row may differ from the feed's. SCHEMA may be NULL. */
void sc_overlap_set_schema(struct sc_overlap *overlap, const struct sc_schema *schema);
/* The value of SC_MESSAGE_COLUMN, if STORED has one; otherwise STORED. */
struct sc_span sc_overlap_unbox(const struct sc_overlap *overlap, struct sc_span stored);
uint64_t sc_overlap_fingerprint(const struct sc_overlap *overlap, struct sc_span row);
/* The order of CURSOR, which is JSON: a number or an RFC 3339 time, also in a string; otherwise NAN. */
long double sc_overlap_position(struct sc_span cursor);
/* A new connection: recent rows may come again. Its first rows are known if they are below FLOOR, or NAN. */
void sc_overlap_begin(struct sc_overlap *overlap, long double floor);
/* Adds ROW unless it is known. */
unsigned sc_overlap_add(struct sc_overlap *overlap, struct sc_span row, long double position);
/* The hash of the AGE-th newest row, from 0, which was added; and a row by such a hash. */
uint64_t sc_overlap_hash(const struct sc_overlap *overlap, uint64_t age);
void sc_overlap_add_hash(struct sc_overlap *overlap, uint64_t hash, long double position);

#endif
