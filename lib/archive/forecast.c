/* archive/forecast.c: see archive/forecast.h. */
#include "archive/forecast.h"

#include <stdlib.h>
#include <sys/param.h>

#include "store/prefetch.h"

#define GROWTH 4 /* ranges to read ahead for each one that was consumed */

struct plan {
	struct sc_prefetch_range ranges[SC_PREFETCH_RANGES_MAX];
	char keys[SC_PREFETCH_RANGES_MAX][SC_ARCHIVE_KEY];
	size_t count, count_max;
	uint64_t chunks_left; /* how many more of the ranges may be other than tails */
};

struct sc_forecast {
	struct sc_archive *archive;
	struct sc_prefetch *prefetch;
	uint64_t from, end;
	size_t tail_bytes; /* the first read of a segment */
	enum sc_forecast_order order;
	struct sc_archive_item item;
	char key[SC_ARCHIVE_KEY];
	uint64_t wanted_bytes; /* the reader stops before this position of ITEM */
	bool begun;            /* a chunk of ITEM was read */
	bool chose_version;
	uint64_t consumed; /* objects, and chunks after the first of each */
	bool filtered;
	uint64_t unskipped; /* chunks read since a frame was skipped */
};

struct sc_forecast *sc_forecast_new(struct sc_archive *archive, uint64_t from, uint64_t end)
{
	struct sc_prefetch *prefetch = sc_prefetch_new(archive->store);
	struct sc_forecast *f = prefetch ? sc_malloc(sizeof(*f)) : NULL;

	if (!f) {
		sc_prefetch_free(prefetch);
		return NULL;
	}
	*f = (struct sc_forecast){
		.archive = archive, .prefetch = prefetch, .from = from, .end = end
	};
	return f;
}

void sc_forecast_free(struct sc_forecast *f)
{
	if (f)
		sc_prefetch_free(f->prefetch);
	free(f);
}

/* The object that is read after ITEM, if it is known without a request. */
static const struct sc_archive_item *following(const struct sc_forecast *f,
					       const struct sc_archive_item *item)
{
	bool shipped = f->order == SC_FORECAST_SHIPPED;
	const struct sc_archive_item *items = shipped ? f->archive->ships.items : f->archive->items;
	size_t count = shipped ? f->archive->ships.count : f->archive->count;
	size_t i;

	if (f->order == SC_FORECAST_RESTORE) {
		i = sc_archive_at(items, count, item->first);
		return i > 0 && items[i - 1].last >= f->from ? &items[i - 1] : NULL;
	}
	i = sc_archive_at(items, count, item->last + 1);
	/* Below the window, the list is incomplete. */
	if (i == count || items[i].first >= f->end || item->last + 1 < f->archive->window)
		return NULL;
	return &items[i];
}

/* Where the tail begins, or the size of an object that is read without one. */
static uint64_t body_bytes(const struct sc_forecast *f, const struct sc_archive_item *item)
{
	return item->bytes -
	       (f->order == SC_FORECAST_SEGMENTS ? MIN(item->bytes, f->tail_bytes) : 0);
}

static void plan_range(const struct sc_forecast *f, struct plan *plan,
		       const struct sc_archive_item *item, uint64_t at, uint64_t end)
{
	if (at >= end || plan->count == plan->count_max)
		return;
	sc_archive_key(f->archive, item, plan->keys[plan->count]);
	plan->ranges[plan->count] = (struct sc_prefetch_range){ plan->keys[plan->count],
								item->bytes, at, end - at };
	plan->count++;
}

/* Chunks end at fixed positions, so that each plan finds the downloads of the one before. */
static void plan_chunks(const struct sc_forecast *f, struct plan *plan,
			const struct sc_archive_item *item, uint64_t at, uint64_t end)
{
	while (at < end && plan->chunks_left && plan->count < plan->count_max) {
		uint64_t next = MIN(roundup(at + 1, SC_FORECAST_CHUNK), end);

		plan_range(f, plan, item, at, next);
		plan->chunks_left--;
		at = next;
	}
}

static void plan_object(const struct sc_forecast *f, struct plan *plan,
			const struct sc_archive_item *item)
{
	uint64_t body = body_bytes(f, item);

	if (!f->filtered && item->bytes <= SC_FORECAST_CHUNK) {
		plan_range(f, plan, item, 0, item->bytes);
		return;
	}
	plan_range(f, plan, item, body, item->bytes);
	if (item->last < f->end) /* otherwise only its index shows how much is wanted */
		plan_chunks(f, plan, item, 0, body);
}

/* The reader is about to read the current object: its TAIL, or else at position AT. */
static void look_ahead(const struct sc_forecast *f, bool tail, uint64_t at)
{
	const struct sc_archive_item *item = &f->item;
	struct plan plan;

	plan.count = 0;
	plan.count_max = MIN(f->consumed * GROWTH, SC_PREFETCH_RANGES_MAX);
	/* A filter decides only when a frame is reached, so risk half of what it has just needed. */
	plan.chunks_left = f->filtered ? f->unskipped / 2 : UINT64_MAX;
	if (tail)
		plan_object(f, &plan, item);
	else
		plan_chunks(f, &plan, item, at, f->wanted_bytes);
	while (plan.count < plan.count_max) {
		item = following(f, item);
		if (!item || item->unseen || item->folded || !item->bytes)
			break;
		plan_object(f, &plan, item);
	}
	sc_prefetch_expect(f->prefetch, plan.ranges, plan.count);
}

void sc_forecast_enter(struct sc_forecast *f, enum sc_forecast_order order,
		       const struct sc_archive_item *item)
{
	if (!f)
		return;
	if (f->item.first && f->item.first != item->first)
		f->consumed++;
	/* Only segments have statistics to filter by. */
	f->filtered = f->filtered && order == SC_FORECAST_SEGMENTS;
	f->order = order;
	f->item = *item;
	f->wanted_bytes = body_bytes(f, item);
	f->begun = false;
	f->chose_version = false;
	sc_archive_key(f->archive, item, f->key);
}

void sc_forecast_opened(struct sc_forecast *f, const struct sc_segment *segment)
{
	const struct sc_segment_frame *last = f ? sc_segment_frame_of(segment, f->end - 1) : NULL;

	if (last)
		f->wanted_bytes = MIN(f->wanted_bytes, last->at + last->packed + last->table);
}

void sc_forecast_filter(struct sc_forecast *f, bool skipped)
{
	if (!f)
		return;
	f->filtered = true;
	if (skipped)
		f->unskipped = 0;
}

void sc_forecast_reset(struct sc_forecast *f)
{
	if (!f)
		return;
	f->consumed = 0;
	sc_prefetch_expect(f->prefetch, NULL, 0);
}

bool sc_forecast_chose_version(const struct sc_forecast *f)
{
	return f && f->chose_version;
}

static size_t copy(struct sc_forecast *f, uint64_t at, size_t len, char etag[SC_STORE_ETAG_SIZE],
		   void *ret_data)
{
	const struct sc_prefetch_range range = { f->key, f->item.bytes, at, len };
	bool is_first = !etag[0];
	size_t got = sc_prefetch_read(f->prefetch, &range, etag, ret_data);

	f->chose_version |= is_first && got > 0;
	return got;
}

size_t sc_forecast_tail(struct sc_forecast *f, size_t tail_bytes, char ret_etag[SC_STORE_ETAG_SIZE],
			void *ret_data)
{
	size_t len;

	if (!f)
		return 0;
	f->tail_bytes = tail_bytes;
	f->wanted_bytes = body_bytes(f, &f->item);
	len = MIN(f->item.bytes, tail_bytes);
	ret_etag[0] = 0;
	look_ahead(f, true, 0);
	return copy(f, f->item.bytes - len, len, ret_etag, ret_data) == len ? len : 0;
}

size_t sc_forecast_read(struct sc_forecast *f, uint64_t at, size_t len,
			char etag[SC_STORE_ETAG_SIZE], void *ret_data)
{
	if (!f)
		return 0;
	if (f->begun)
		f->consumed++;
	f->begun = true;
	look_ahead(f, false, at);
	f->unskipped++;
	return copy(f, at, len, etag, ret_data);
}
