/*
 * history/fill_internal.h: the parts of --fill.
 *
 * A seam is the place of an outage among the first log's rows. Seams that are close form a group, and
 * the rows before, between and after them are its stretches. fill_seams.c finds the groups. For each,
 * fill_compare.c pairs the stretches with the other log, and fill_plan.c decides what to insert where.
 * fill.c yields those rows, fill_scan.c reads for all of them, and fill_report.c sums up what remains.
 *
 * Times are by the first log's clock, unless their name has "other".
 */
#ifndef SC_HISTORY_FILL_INTERNAL_H
#define SC_HISTORY_FILL_INTERNAL_H

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "history/fill.h"
#include "history/match/match.h"
#include "log/format/ranges.h"

#define SC_FILL_TRIED "cannot fill the outages"
#define SC_FILL_KEY_EXAMPLE "'select(.type != \"heartbeat\")'"
#define SC_FILL_NEVER (INT64_MAX / 4)

#define SC_FILL_LIST(type) \
	struct { \
		type *items; \
		size_t count, cap; \
	}
#define SC_FILL_PUSH(list, item, err) \
	(SC_ARRAY_RESERVE((list).items, (list).cap, (list).count + 1) < 0 \
		 ? sc_err_nomem(err, SC_FILL_TRIED) \
		 : ((list).items[(list).count++] = (item), 0))

struct sc_fill_seam {
	uint64_t offset, last_offset; /* of the row after it; they differ if outages were merged */
	int64_t began_us, ended_us;
	int64_t opened_us; /* by then, all channels of the next connection have begun */
	bool is_gap;       /* there is no new connection */
	bool is_resumed;   /* or for another reason, nothing may be missing */
};

struct sc_fill_group {
	size_t first, count; /* seams */
	int64_t began_us, opened_us;
};

struct sc_fill_stretch {
	int64_t last_us;           /* of its last row, or else of an earlier one */
	int64_t ahead_us, late_us; /* than the other log: usually, and at its end */
	uint64_t rows, anchors;
	/* With anchors: the other log's offsets and times, at its two ends. */
	uint64_t other_first, other_last;
	uint64_t other_least; /* of any anchor, because channels interleave differently */
	int64_t other_first_us, other_last_us;
	bool has_own_rows; /* that the other log lacks, although both were listening */
};

/* The other log's rows from `other_from` up to that of the next one, except the taken ones. */
struct sc_fill_insert {
	uint64_t offset; /* of the first log's row after them */
	uint64_t other_from;
	int64_t earliest_us, ahead_us;
};

struct sc_fill_log {
	struct sc_source source;
	bool is_reading;
	bool has_outages;          /* any record of them */
	bool is_copy;              /* that record may omit some */
	uint64_t first, next;      /* its offsets */
	struct sc_fill_seam start; /* before its first row; zero if that was not recorded */
	SC_FILL_LIST(struct sc_fill_seam) seams; /* by offset */
};

/* An outage of the first log, or a part of one. */
struct sc_fill_period {
	int64_t began_us, ended_us;
	enum sc_fill_state { SC_FILL_FILLED, SC_FILL_UNCONFIRMED, SC_FILL_MISSED } state;
	const char *reason;
	uint64_t offset, other_offset; /* of the row after it in each log; the latter may be 0 */
	bool is_gap;
};

struct sc_fill {
	const struct sc_replay *replay;
	struct sc_jq *key;
	struct sc_replay scan; /* of all rows, with their times */
	struct sc_fill_log own, other;
	int64_t since_us, until_us;
	SC_FILL_LIST(struct sc_fill_group) groups;
	size_t planned; /* groups */
	bool has_begun;
	/* Of the last of those. */
	SC_FILL_LIST(struct sc_fill_stretch) stretches;
	SC_FILL_LIST(struct sc_fill_insert) inserts; /* the last one only marks the end */
	struct sc_ranges taken; /* the other log's rows that have a twin, or may be stale */
	size_t inserted, first_period;
	bool is_inserting;
	/* Of the replay. */
	int64_t floor_us, printed_us; /* the last inserted row, and the last selected one */
	uint64_t rows;
	SC_FILL_LIST(struct sc_fill_period) periods;
	size_t passed_periods;    /* by sc_fill_next_outage */
	size_t printed_periods;   /* those before the last printed row */
	struct sc_err difference; /* the first; code 0: none */
	struct sc_err ignored;    /* likewise, a message of the feed that has no key */
	bool has_key, has_anchor, lacks_anchor;
};

int sc_fill_load_seams(struct sc_fill_log *log, struct sc_err *err);
/* Then: adds an open outage after the first log's last row, unless its capture accounts for that time. */
int sc_fill_add_open_seam(struct sc_fill *f, struct sc_err *err);
int sc_fill_group_seams(struct sc_fill *f, struct sc_err *err);

int sc_fill_offset_at(struct sc_fill_log *log, int64_t time_us, uint64_t *ret_offset,
		      struct sc_err *err);
int sc_fill_scan(struct sc_fill_log *log, uint64_t from, uint64_t end, struct sc_err *err);
/* 1 with the log's source at its next row, and a key of 0 if that has none; 0 at the end. */
int sc_fill_scan_next(struct sc_fill *f, struct sc_fill_log *log, uint64_t *ret_key,
		      struct sc_err *err);
void sc_fill_scan_done(struct sc_fill_log *log);
/* 1 with the log's source at the row with OFFSET, or 0 if there is none. */
int sc_fill_read_row(struct sc_fill *f, struct sc_fill_log *log, uint64_t offset,
		     struct sc_err *err);
/* Sets WARNING, whose REASON is followed by the other log's current row. */
void sc_fill_describe_row(const struct sc_fill *f, const char *tried, const char *reason,
			  struct sc_err *warning);

/* 1 with the other log's time for the first log's last row, at LAST_US, or 0 if no anchors show it. */
int sc_fill_align_end(struct sc_fill *f, int64_t last_us, int64_t *ret_other_us,
		      struct sc_err *err);
/* Sets the stretches and the taken rows, and adds the inserts inside merged outages. */
int sc_fill_compare(struct sc_fill *f, const struct sc_fill_group *group, struct sc_err *err);
/* Then completes the inserts, and adds the group's periods. */
int sc_fill_plan(struct sc_fill *f, const struct sc_fill_group *group, struct sc_err *err);

#endif
