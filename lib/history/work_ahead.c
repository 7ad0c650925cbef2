/*
 * work_ahead.c: see history/work_ahead.h.
 *
 * libjq is about ten times slower than the fast path, unless the values repeat. In a search of
 * segments it therefore runs on all cores, for programs that sc_jq_is_pure accepts and inputs of up
 * to SC_JQ_AHEAD_BYTES_MAX, unless ~/.jq exists. For journals and in sc-sub, it uses one core.
 * --filter gets one more core for each THREAD_STEP_US that a replay lasts, and 1 MiB for the
 * results of each frame.
 *
 * Because rows are tested ahead, a very slow one can delay earlier matches and the end of --count.
 */
#include "history/work_ahead.h"

#include <stdatomic.h>

#include "base/clock.h"
#include "base/pool.h"
#include "json/jq/stored.h"

#define FRAME_US 100000
#define BYTES_PER_CLOCK 1024
#define THREAD_STEP_US 100000

static atomic_int filtering_threads;

/*
 * Each thread compiles --filter for itself, and only one can compile at a time. All at once would
 * stall a short replay, so it gets one more thread for each step that it has lasted.
 */
static struct sc_jq_tester *borrow_filter(const struct sc_work_ahead *work, int64_t now_us)
{
	struct sc_jq_tester *tester = NULL;

	if (filtering_threads++ < (now_us - work->began_us) / THREAD_STEP_US)
		tester = sc_jq_tester_borrow(work->filter);
	if (!tester)
		filtering_threads--;
	return tester;
}

static void return_filter(struct sc_jq_tester *tester)
{
	if (!tester)
		return;
	sc_jq_tester_return(tester);
	filtering_threads--;
}

/* A slow program leaves the rest of a frame to the reader, which can print and stop between rows. */
static void mark_rows(const void *arg, const char *lines, struct sc_row_mark *marks, size_t count,
		      struct sc_bytes *notes)
{
	const struct sc_work_ahead *work = arg;
	const int64_t start_us = sc_mono_us();
	struct sc_jq_tester *where = work->where ? sc_jq_tester_borrow(work->where) : NULL;
	struct sc_jq_tester *filter = work->filter ? borrow_filter(work, start_us) : NULL;

	for (struct sc_row_mark *m = marks; (where || filter) && m < marks + count; m++) {
		const struct sc_span msg = sc_span(lines + m->at + m->head,
						   m->len - m->head - strlen("]\n"));

		if (where)
			m->verdict = (uint8_t)sc_jq_test(where, msg);
		if (filter && !notes->full && (!work->where || sc_jq_accepts(m->verdict))) {
			m->note_at = (uint32_t)notes->len;
			m->has_note = sc_jq_note(filter, msg, notes);
		}
		if (m->at / BYTES_PER_CLOCK != (m->at + m->len) / BYTES_PER_CLOCK &&
		    sc_mono_us() > start_us + FRAME_US)
			break;
	}
	return_filter(filter);
	sc_jq_tester_return(where);
}

/*
 * A note belongs to its source's current row, so each matching row must go to --filter at once.
 * --latest, --reverse and --fill print other rows, --unique drops many, and --speed has time to spare.
 */
static bool may_filter_ahead(const struct sc_replay *o)
{
	return o->filter && sc_jq_can_note(o->filter) && sc_pool_depth() && !o->latest &&
	       !o->reverse && !o->fill && !o->unique && o->rows->speed <= 0;
}

void sc_work_ahead_init(struct sc_work_ahead *work, const struct sc_replay *replay,
			struct sc_ahead *ahead)
{
	*work = (struct sc_work_ahead){ .where = replay->where,
					.filter = may_filter_ahead(replay) ? replay->filter : NULL,
					.began_us = sc_mono_us() };
	ahead->filter = work->where || work->filter ? mark_rows : NULL;
	ahead->arg = work;
}
