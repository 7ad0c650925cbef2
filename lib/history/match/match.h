/*
 * history/match/match.h: pairs the rows of one connection with another recording's. It has no I/O.
 *
 * A message that each side has exactly once is an anchor. Anchors align the two clocks, and show any lag.
 * The copies of a message that recurs are then paired one to one, by their aligned times.
 *
 * Owns      its arrays, until sc_match_done. Zeroed, it is empty.
 * Units     us.
 * Errors    SC_E_NOMEM.
 * Source    man/sc-catchup.1, "FILLING OUTAGES".
 */
#ifndef SC_HISTORY_MATCH_MATCH_H
#define SC_HISTORY_MATCH_MATCH_H

#include "base/table.h"

#define SC_MATCH_SKEW_US 250000   /* by which the channels of a connection usually differ */
#define SC_MATCH_APART_US 2000000 /* by which twins may differ, once the clocks are aligned */

struct sc_match_row {
	uint64_t key, offset;
	int64_t time_us;
	bool is_opening; /* it may be a snapshot of its connection, or a replay */
	/* Set by sc_match_pair. */
	bool is_stray;             /* it is unique, but no anchor */
	struct sc_match_row *twin; /* or NULL */
	struct sc_match_row *next; /* on its side, with its key */
	int64_t aligned_us;        /* by the other recording's clock */
};

struct sc_match_side {
	struct sc_match_row *rows; /* in the order of their offsets */
	size_t count, cap;
};

struct sc_match {
	bool is_resumed;                 /* the own rows may begin with a replay of any length */
	struct sc_match_side own, other; /* the latter has only rows with a key of the former */
	const int64_t *known_ahead_us;   /* from earlier rows, or NULL */
	/* Set by sc_match_pair. Without that or an anchor, no copies are paired. */
	struct sc_match_row **anchors; /* own rows, in order */
	size_t anchor_count, pairs;
	int64_t ahead_us; /* the own clock, at times without lag */
	/* Private. */
	struct sc_match_key *keys;
	size_t key_count;
	struct sc_table table;
};

/* The calls come in this order. The last three may be repeated, with a wider range of other rows. */
int sc_match_add_own(struct sc_match *m, struct sc_match_row row);
int sc_match_begin(struct sc_match *m);
/* A row that IS_FAR from the own ones can only have been replayed, so few of its copies are kept. */
int sc_match_add_other(struct sc_match *m, struct sc_match_row row, bool is_far);
void sc_match_pair(struct sc_match *m);
void sc_match_done(struct sc_match *m);

#endif
