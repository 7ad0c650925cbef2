/*
 * history/outage_queue.h: which outages are due before a reader's next row.
 *
 * Outages may be added early, late, in any order and repeatedly. Each is due once, before the first row
 * at or after its offset, and again if it is revised after that. One before the reader's start is due
 * only if it was revised at or after the start, since an earlier run may have seen a shorter one.
 * A line that adds no hole to those which the consumer knows of is taken with `continued`.
 *
 * Owns      its entries, until sc_outage_queue_done; a taken outage is borrowed until the next add.
 * Errors    SC_E_NOMEM.
 * Safety    one thread; no I/O.
 * Source    man/sc-read.7, under --outages.
 */
#ifndef SC_HISTORY_OUTAGE_QUEUE_H
#define SC_HISTORY_OUTAGE_QUEUE_H

#include "base/heap.h"
#include "base/table.h"
#include "log/report/outages.h"

struct sc_outage_counts {
	size_t gaps, outages, unconfirmed;
};

/* All zero is an empty one. */
struct sc_outage_queue {
	/* The reader sets these. */
	uint64_t start;   /* its first offset; until that is known, nothing is due */
	bool is_explicit; /* the user gave that offset, so a revision there does not wait for its row */
	/* It may read these. */
	bool has_record;               /* an outage was added, even one that is never due */
	struct sc_outage_counts taken; /* without revisions */
	/* Private. */
	struct sc_table known, places;
	struct sc_heap waiting;
	uint64_t reached;
	size_t tidied; /* how many were known after the last clean-up */
	/* The beginnings of the last outage that the consumer knows of, and of the last replay before it. */
	int64_t known_us, replay_us;
	uint64_t known_id;
	int64_t gap_us; /* the earliest beginning of a gap from the start on, or 0 */
};

void sc_outage_count(struct sc_outage_counts *counts, const struct sc_outage *outage);

/* Adds LINES of a record of outages. Returns how many of them are damaged. */
int sc_outage_queue_add(struct sc_outage_queue *queue, struct sc_span lines, struct sc_err *err);
/* The lowest offset of an outage that ended after TIME_US, or UINT64_MAX. */
uint64_t sc_outage_queue_first_after(const struct sc_outage_queue *queue, int64_t time_us);
/* No outage is due before a row below this offset. */
static inline uint64_t sc_outage_queue_due(const struct sc_outage_queue *queue)
{
	return queue->waiting.count ? sc_heap_first(&queue->waiting)->major : UINT64_MAX;
}
/*
 * The next outage that is due before the row at OFFSET, or NULL. Unless UNTIL_US is 0, the reader's range
 * has ended at that time, and later outages that began before it are due as well.
 */
const struct sc_outage *sc_outage_queue_take(struct sc_outage_queue *queue, uint64_t offset,
					     int64_t until_us);
void sc_outage_queue_done(struct sc_outage_queue *queue);

#endif
