/*
 * log/format/ranges.h: a set of offsets, as ascending ranges that do not touch.
 *
 * Owns      its array, until sc_ranges_done. A zeroed set is empty.
 */
#ifndef SC_LOG_FORMAT_RANGES_H
#define SC_LOG_FORMAT_RANGES_H

#include "log/format/meta.h"

struct sc_offsets {
	uint64_t first, next;
};
struct sc_ranges {
	struct sc_offsets *items;
	size_t count, cap;
};

void sc_ranges_done(struct sc_ranges *set);
int sc_ranges_add(struct sc_ranges *set, uint64_t first, uint64_t next, struct sc_err *err);
int sc_ranges_add_all(struct sc_ranges *set, const struct sc_ranges *more, struct sc_err *err);
int sc_ranges_remove(struct sc_ranges *set, uint64_t first, uint64_t next, struct sc_err *err);
int sc_ranges_remove_all(struct sc_ranges *set, const struct sc_ranges *less, struct sc_err *err);
/* Removes the offsets outside [FIRST, NEXT). */
void sc_ranges_clip(struct sc_ranges *set, uint64_t first, uint64_t next);
/* The first range that ends above OFFSET, or NULL. */
const struct sc_offsets *sc_ranges_find(const struct sc_ranges *set, uint64_t offset);
bool sc_ranges_overlap(const struct sc_ranges *set, uint64_t first, uint64_t next);
/* The first offset from OFFSET on that is not in the set. */
uint64_t sc_ranges_reach(const struct sc_ranges *set, uint64_t offset);
/* Adds the member NAME of ROOT, [[first,next],...], if it exists. SC_E_DATA, without ERR: malformed. */
int sc_ranges_parse(struct sc_ranges *set, const struct sc_json *root, const char *name, struct sc_err *err);
void sc_ranges_put(const struct sc_ranges *set, struct sc_jsonw *w, const char *name);

#endif
