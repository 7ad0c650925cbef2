/* log/format/ranges.c: see log/format/ranges.h. */
#include "log/format/ranges.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/search.h"
#include "base/sys.h"

void sc_ranges_done(struct sc_ranges *set)
{
	free(set->items);
	*set = (struct sc_ranges){ .items = NULL };
}

static size_t index_of(const struct sc_ranges *set, uint64_t offset)
{
	return SC_SEARCH(i, set->count, set->items[i].next > offset);
}

int sc_ranges_add(struct sc_ranges *set, uint64_t first, uint64_t next, struct sc_err *err)
{
	size_t from = index_of(set, first - 1), to;

	if (first >= next)
		return 0;
	if (SC_ARRAY_RESERVE(set->items, set->cap, set->count + 1) < 0)
		return sc_err_nomem(err, "cannot record offsets");
	for (to = from; to < set->count && set->items[to].first <= next; to++) {
		first = MIN(first, set->items[to].first);
		next = MAX(next, set->items[to].next);
	}
	memmove(&set->items[from + 1], &set->items[to], (set->count - to) * sizeof(*set->items));
	set->items[from] = (struct sc_offsets){ first, next };
	set->count = set->count - (to - from) + 1;
	return 0;
}

int sc_ranges_add_all(struct sc_ranges *set, const struct sc_ranges *more, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < more->count; i++)
		rc = sc_ranges_add(set, more->items[i].first, more->items[i].next, err);
	return rc;
}

int sc_ranges_remove(struct sc_ranges *set, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_ranges above = { .items = NULL };
	int rc;

	if (!sc_ranges_overlap(set, first, next))
		return 0;
	rc = sc_ranges_add_all(&above, set, err);
	sc_ranges_clip(&above, next, UINT64_MAX);
	if (rc == 0) {
		sc_ranges_clip(set, 0, first);
		rc = sc_ranges_add_all(set, &above, err);
	}
	sc_ranges_done(&above);
	return rc;
}

int sc_ranges_remove_all(struct sc_ranges *set, const struct sc_ranges *less, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < less->count; i++)
		rc = sc_ranges_remove(set, less->items[i].first, less->items[i].next, err);
	return rc;
}

void sc_ranges_clip(struct sc_ranges *set, uint64_t first, uint64_t next)
{
	size_t kept = 0;

	for (size_t i = 0; i < set->count; i++) {
		set->items[kept] = (struct sc_offsets){ MAX(set->items[i].first, first),
							MIN(set->items[i].next, next) };
		kept += set->items[kept].first < set->items[kept].next;
	}
	set->count = kept;
}

const struct sc_offsets *sc_ranges_find(const struct sc_ranges *set, uint64_t offset)
{
	size_t i = index_of(set, offset);

	return i < set->count ? &set->items[i] : NULL;
}

bool sc_ranges_overlap(const struct sc_ranges *set, uint64_t first, uint64_t next)
{
	const struct sc_offsets *range = sc_ranges_find(set, first);

	return range && range->first < next;
}

uint64_t sc_ranges_reach(const struct sc_ranges *set, uint64_t offset)
{
	const struct sc_offsets *range = sc_ranges_find(set, offset);

	return range && range->first <= offset ? range->next : offset;
}

int sc_ranges_parse(struct sc_ranges *set, const struct sc_json *root, const char *name,
		    struct sc_err *err)
{
	struct sc_json list, range;
	struct sc_json_walk walk;
	uint64_t n[2];
	int rc = 0;

	if (!sc_json_get(root, name, &list))
		return 0;
	if (list.kind != SC_JSON_ARRAY)
		return SC_E_DATA;
	sc_json_walk_init(&walk, &list);
	while (rc == 0 && sc_json_walk_next(&walk, NULL, &range))
		rc = sc_meta_numbers(&range, n, 2) == 2 && n[0] && n[0] < n[1]
			     ? sc_ranges_add(set, n[0], n[1], err)
			     : SC_E_DATA;
	return rc;
}

void sc_ranges_put(const struct sc_ranges *set, struct sc_jsonw *w, const char *name)
{
	sc_jsonw_array(sc_jsonw_newline(w), name);
	for (size_t i = 0; i < set->count; i++)
		sc_meta_put_tuple(w, (uint64_t[]){ set->items[i].first, set->items[i].next }, 2);
	sc_jsonw_end(w);
}
