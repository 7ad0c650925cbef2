/* history/outage_queue.c: see history/outage_queue.h. */
#include "history/outage_queue.h"

#include <stdlib.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/sys.h"

#define TIDY_ENTRIES 32768 /* more than a record has, so that loading one needs no clean-up */
#define TIE_BITS 10        /* of the id, which order simultaneous outages alike for all readers */

struct entry {
	struct sc_table_entry in_known;  /* first; its key is `id` */
	struct sc_table_entry in_places; /* of the last start or disconnect at an offset */
	struct sc_heap_item in_waiting;
	uint64_t id;
	bool was_taken;
	bool was_replay;      /* a revision was resumed or confirmed */
	bool has_new_verdict; /* one has changed that since it was taken */
	struct sc_outage outage;
	char key[];
};

void sc_outage_count(struct sc_outage_counts *counts, const struct sc_outage *o)
{
	if (sc_outage_is_gap(o))
		counts->gaps++;
	else if (o->resumed)
		counts->unconfirmed++;
	else
		counts->outages++;
}

/* It is the same for the revisions of an outage. */
static uint64_t id_of(const struct sc_outage *o)
{
	const uint64_t parts[] = { XXH3_64bits(o->kind, strlen(o->kind)),
				   XXH3_64bits(o->key.data, o->key.len), o->next_offset,
				   (uint64_t)o->began_us,
				   sc_outage_is_revisable(o) ? 0 : (uint64_t)o->ended_us };

	return XXH3_64bits(parts, sizeof(parts));
}

static bool replaces(const struct sc_outage *o, const struct sc_outage *former)
{
	return o->ended_us > former->ended_us ||
	       (o->ended_us == former->ended_us && o->last_offset > former->last_offset);
}

/* The parts of a MERGED outage may be among ours. */
static bool covers(const struct sc_outage *merged, const struct sc_outage *o)
{
	return merged && o->began_us >= merged->began_us && o->ended_us <= merged->ended_us &&
	       o->next_offset >= merged->next_offset && sc_outage_reach(o) <= merged->last_offset;
}

static bool is_replay(const struct sc_outage *o)
{
	return o->resumed || o->confirmed;
}

static bool is_skip(const struct sc_outage *o)
{
	return !strcmp(o->kind, "gap");
}

/* The consumer has got O, in this run or an earlier one, unless it is confirmed. */
static void note_passed(struct sc_outage_queue *q, const struct sc_outage *o, bool was_replay)
{
	if (!sc_outage_is_revisable(o))
		return;
	if (was_replay) {
		q->replay_us = MAX(q->replay_us, o->began_us);
	} else if (o->began_us >= q->known_us) {
		q->known_us = o->began_us;
		q->known_id = id_of(o);
	}
}

/*
 * Whether the consumer already knows of the hole that E describes. A replay that was confirmed got no line,
 * so its refutation is news. In doubt, the answer is no: a wrong yes hides missing messages.
 */
static bool is_continuation(const struct sc_outage_queue *q, const struct entry *e)
{
	const struct sc_outage *o = &e->outage;
	const bool spans_known = o->began_us <= q->known_us && q->known_us < o->ended_us;
	/* Former revisions may be merged or not sent. But only a gap across it refutes a replay. */
	const bool is_unrefuted_extension = o->connected_us &&
					    (!q->gap_us || q->gap_us > o->began_us);

	if (is_skip(o))
		return spans_known && o->began_us > q->replay_us;
	if (!sc_outage_is_revisable(o))
		return false;
	if (e->was_taken)
		return !e->has_new_verdict;
	if (o->next_offset >= q->start || e->was_replay || o->began_us <= q->replay_us)
		return false;
	return e->id == q->known_id || is_unrefuted_extension;
}

static struct sc_span place_of(const struct sc_outage *o)
{
	return sc_span((const char *)&o->next_offset, sizeof(o->next_offset));
}

static const struct sc_outage *deliver(struct sc_outage_queue *q, struct entry *e)
{
	const struct sc_table_entry *at = sc_table_find(&q->places, place_of(&e->outage));

	/* A gap may be listed just before its outage. No row comes between them. */
	if (at && is_skip(&e->outage)) {
		const struct entry *cause = (const struct entry *)((const char *)at -
								   offsetof(struct entry,
									    in_places));

		note_passed(q, &cause->outage, cause->was_replay);
	}
	e->outage.continued = is_continuation(q, e);
	if (!e->outage.continued)
		note_passed(q, &e->outage, e->was_replay);
	if (!e->was_taken)
		sc_outage_count(&q->taken, &e->outage);
	e->was_taken = true;
	e->has_new_verdict = false;
	return &e->outage;
}

/*
 * Forgets what the reader has passed, and what MERGED (or NULL) replaces. That bounds a follower's
 * memory as the record's size is bounded, even if a polled source has outages without rows.
 */
static void tidy(struct sc_outage_queue *q, const struct sc_outage *merged)
{
	struct entry *next = (struct entry *)sc_table_next(&q->known, NULL), *e;

	q->start = MAX(q->start, q->reached);
	while ((e = next)) {
		next = (struct entry *)sc_table_next(&q->known, &e->in_known);
		if (e->in_waiting.place ? !covers(merged, &e->outage)
					: sc_outage_reach(&e->outage) >= q->start)
			continue;
		sc_heap_remove(&q->waiting, &e->in_waiting);
		sc_table_remove(&q->known, &e->in_known);
		if (sc_table_find(&q->places, place_of(&e->outage)) == &e->in_places)
			sc_table_remove(&q->places, &e->in_places);
		free(e);
	}
	q->tidied = q->known.count;
}

static struct entry *create(struct sc_outage_queue *q, uint64_t id, const struct sc_outage *o)
{
	struct entry *e = sc_calloc(1, sizeof(*e) + o->key.len);

	if (!e)
		return NULL;
	if (q->known.count > (sc_outage_is_merged(o) ? 0 : q->tidied) + TIDY_ENTRIES)
		tidy(q, sc_outage_is_merged(o) ? o : NULL);
	e->id = id;
	e->outage.next_offset = o->next_offset;
	if (sc_outage_is_revisable(o)) {
		struct sc_table_entry *former = sc_table_find(&q->places, place_of(o));

		if (former)
			sc_table_remove(&q->places, former);
		sc_table_insert(&q->places, &e->in_places, place_of(&e->outage));
	}
	if (o->key.len)
		memcpy(e->key, o->key.data, o->key.len);
	sc_table_insert(&q->known, &e->in_known, sc_span((const char *)&e->id, sizeof(e->id)));
	return e;
}

static int add(struct sc_outage_queue *q, const struct sc_outage *o)
{
	const uint64_t id = id_of(o);
	struct entry *e = (struct entry *)sc_table_find(&q->known,
							sc_span((const char *)&id, sizeof(id)));
	const bool merges_taken = sc_outage_is_merged(o) && sc_outage_reach(o) <= q->reached;

	q->has_record = true;
	if (!o->ended_us || sc_outage_precedes_log(o) || merges_taken)
		return 0;
	if (sc_outage_reach(o) < q->start)
		note_passed(q, o, is_replay(o));
	else if (is_skip(o) && (!q->gap_us || o->began_us < q->gap_us))
		q->gap_us = o->began_us;
	if (e)
		e->was_replay |= is_replay(o);
	if (e ? !replaces(o, &e->outage) : sc_outage_reach(o) < q->start)
		return 0;
	e = e ? e : create(q, id, o);
	if (!e)
		return SC_E_NOMEM;
	e->was_replay |= is_replay(o);
	e->has_new_verdict |= o->resumed != e->outage.resumed ||
			      o->confirmed != e->outage.confirmed;
	e->outage = *o;
	e->outage.key.data = e->key;
	return sc_heap_put(&q->waiting, &e->in_waiting, o->next_offset,
			   (uint64_t)sc_outage_order_us(o) << TIE_BITS | id >> (64 - TIE_BITS));
}

int sc_outage_queue_add(struct sc_outage_queue *q, struct sc_span lines, struct sc_err *err)
{
	int damaged = 0;

	while (lines.len) {
		const struct sc_span line = sc_span_split(&lines, '\n');
		struct sc_outage o;

		if (!sc_outage_parse(line, &o))
			damaged += sc_outage_is_damaged(line);
		else if (strcmp(o.kind, SC_LOSS_KIND) != 0 && add(q, &o) < 0)
			return sc_err_nomem(err, "cannot keep an outage");
	}
	return damaged;
}

uint64_t sc_outage_queue_first_after(const struct sc_outage_queue *q, int64_t time_us)
{
	uint64_t first = UINT64_MAX;

	for (struct sc_table_entry *at = NULL; (at = sc_table_next(&q->known, at));) {
		const struct sc_outage *o = &((struct entry *)at)->outage;

		if (o->ended_us > time_us)
			first = MIN(first, o->next_offset);
	}
	return first;
}

/*
 * A revision of an outage before the start needs no row after it, because a recording may end with
 * one. A job that has no new row must not get it in every run, though.
 */
static uint64_t due_offset(const struct sc_outage_queue *q, const struct sc_outage *o)
{
	if (MAX(o->next_offset, o->last_offset) >= q->start)
		return MAX(o->next_offset, q->start);
	return MAX(o->revised_offset - 1, q->start - q->is_explicit);
}

const struct sc_outage *sc_outage_queue_take(struct sc_outage_queue *q, uint64_t offset,
					     int64_t until_us)
{
	if (!q->start)
		return NULL;
	q->reached = MAX(q->reached, offset);
	while (q->waiting.count && (until_us || sc_outage_queue_due(q) <= q->reached)) {
		struct sc_heap_item *first = sc_heap_first(&q->waiting);
		struct entry *e = (struct entry *)((char *)first -
						   offsetof(struct entry, in_waiting));
		const struct sc_outage *o = &e->outage;

		sc_heap_remove(&q->waiting, first);
		if (o->confirmed || sc_outage_reach(o) < q->start) {
			note_passed(q, o, e->was_replay);
			continue;
		}
		if (due_offset(q, o) <= q->reached || o->began_us < until_us)
			return deliver(q, e);
		if (!until_us) /* its place is still allocated */
			(void)sc_heap_put(&q->waiting, first, due_offset(q, o), first->minor);
	}
	return NULL;
}

void sc_outage_queue_done(struct sc_outage_queue *q)
{
	struct sc_table_entry *next = sc_table_next(&q->known, NULL), *entry;

	while ((entry = next)) {
		next = sc_table_next(&q->known, entry);
		free(entry);
	}
	sc_table_done(&q->known);
	sc_table_done(&q->places);
	sc_heap_done(&q->waiting);
}
