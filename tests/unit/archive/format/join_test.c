/*
 * join_test: the rule for absent offsets. Goal: it never calls a row an offset gap, nor the reverse,
 * and two counts always decide. Method: every history of eight offsets, every pair of edges, floor and
 * start, with each subset of the other facts withheld.
 */
#include "archive/format/join.h"

#include "../../check.h"

#define OFFSETS 8

enum { LEFT_COUNT = 1, RIGHT_COUNT = 2, LEFT_CHAIN = 4, RIGHT_CHAIN = 8, GAPS = 16, SUBSETS = 32 };

struct history {
	uint64_t rows[OFFSETS + 2]; /* before each offset */
	struct sc_hash chains[OFFSETS + 2];
	struct sc_archive_burn gaps[OFFSETS];
	size_t gap_count;
};

/* Bit N - 1 of ASSIGNED is set if offset N has a row. */
static struct history history_of(unsigned assigned)
{
	struct history h = { .gap_count = 0 };

	for (uint64_t at = 1; at <= OFFSETS; at++) {
		const bool has_row = assigned >> (at - 1) & 1;

		h.rows[at + 1] = h.rows[at] + has_row;
		h.chains[at + 1].bytes[0] = (unsigned char)h.rows[at + 1];
		if (has_row)
			continue;
		if (h.gap_count && h.gaps[h.gap_count - 1].next == at)
			h.gaps[h.gap_count - 1].next++;
		else
			h.gaps[h.gap_count++] = (struct sc_archive_burn){ 1, at, at + 1, at };
	}
	return h;
}

static struct sc_edge edge_of(const struct history *h, uint64_t offset, bool counted, bool chained)
{
	return (struct sc_edge){ offset, counted ? h->rows[offset] : SC_UNCOUNTED,
				 chained ? &h->chains[offset] : NULL };
}

static bool is_right(const struct history *h, struct sc_join_facts facts, uint64_t first,
		     uint64_t next, unsigned known)
{
	const struct sc_edge left = edge_of(h, first, known & LEFT_COUNT, known & LEFT_CHAIN);
	const struct sc_edge right = edge_of(h, next, known & RIGHT_COUNT, known & RIGHT_CHAIN);
	const bool has_rows = h->rows[next] > h->rows[first];
	const bool is_counted = (known & LEFT_COUNT) && (known & RIGHT_COUNT);
	const bool is_proven_gap = !has_rows && (is_counted || (known & GAPS));
	const bool is_chained = !has_rows && left.chain && right.chain;
	const bool spans_start = first <= facts.start && facts.start < next;

	facts.gap_count = known & GAPS ? h->gap_count : 0;
	switch (sc_join_find(facts, left, right)) {
	case SC_JOIN_ADJACENT:
		return first == next;
	case SC_JOIN_OFFSET_GAP:
		return first < next && !has_rows;
	case SC_JOIN_BEFORE_START:
		return next <= facts.start && !is_proven_gap;
	case SC_JOIN_EXPIRED:
		return first < facts.floor && !is_proven_gap;
	case SC_JOIN_LOST:
		return has_rows && first >= facts.floor;
	default:
		return !is_counted && !is_proven_gap && !is_chained && !spans_start;
	}
}

static int count_wrong(const struct history *h, struct sc_join_facts facts)
{
	int wrong = 0;

	for (uint64_t first = 1; first <= OFFSETS + 1; first++)
		for (uint64_t next = first; next <= OFFSETS + 1; next++)
			for (unsigned known = 0; known < SUBSETS; known++)
				wrong += !is_right(h, facts, first, next, known);
	return wrong;
}

TEST(every_history_with_every_subset_of_its_facts)
{
	for (unsigned assigned = 0; assigned < 1U << OFFSETS; assigned++) {
		const struct history h = history_of(assigned);
		struct sc_join_facts facts = { .gaps = h.gaps };

		for (facts.start = 0; facts.start <= OFFSETS; facts.start++) {
			if (facts.start && h.rows[facts.start + 1] == h.rows[facts.start])
				continue;
			for (facts.floor = 1; facts.floor <= OFFSETS + 1; facts.floor++)
				CHECK_INT(count_wrong(&h, facts), 0);
		}
	}
}

TEST(a_partial_restore_has_estimated_counts_and_a_chain_that_omits_rows)
{
	const struct sc_archive_burn gap = { 2, 6, 100, 6 };
	const struct sc_join_facts facts = { .gaps = &gap, .gap_count = 1 };
	const struct sc_hash chain = { { 1 } };
	const struct sc_edge anchor = { 100, 5, &chain };

	CHECK_INT(sc_join_find(facts, SC_EDGE(6, 4), anchor), SC_JOIN_OFFSET_GAP);
	CHECK_INT(sc_join_find(facts, SC_EDGE(3, 9), anchor), SC_JOIN_UNKNOWN);
	CHECK_INT(sc_join_find(facts, (struct sc_edge){ 3, 2, &chain }, anchor), SC_JOIN_LOST);
	CHECK_INT(sc_join_find(facts, (struct sc_edge){ 3, SC_UNCOUNTED, &chain }, anchor),
		  SC_JOIN_LOST);
}
