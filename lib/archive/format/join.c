/* join.c: see archive/format/join.h. */
#include "archive/format/join.h"

#include <sys/param.h>

/* The first offset from OFFSET on that is in no recorded offset gap. */
static uint64_t pass_gaps(struct sc_join_facts facts, uint64_t offset)
{
	for (size_t i = 0; i < facts.gap_count; i++)
		if (facts.gaps[i].first <= offset && offset < facts.gaps[i].next)
			offset = facts.gaps[i].next;
	return offset;
}

bool sc_join_next_assigned(struct sc_join_facts facts, uint64_t end, struct sc_offsets *run)
{
	*run = (struct sc_offsets){ pass_gaps(facts, run->next), end };
	for (size_t i = 0; i < facts.gap_count; i++)
		if (run->first < facts.gaps[i].first && facts.gaps[i].first < facts.gaps[i].next)
			run->next = MIN(run->next, facts.gaps[i].first);
	return run->first < end;
}

/* A recorded offset gap follows a row, unless another one leads to it. */
static bool has_row_before_gap(struct sc_join_facts facts, uint64_t first, uint64_t next)
{
	if (pass_gaps(facts, first) > first)
		return false;
	for (size_t i = 0; i < facts.gap_count; i++)
		if (facts.gaps[i].first < next && facts.gaps[i].next == next)
			return first < facts.gaps[i].from;
	return false;
}

/*
 * The order matters after a partial restore. Its counts can be estimates, so a recorded gap overrides them.
 * Its chain passes over the rows that it omitted, so that comes last.
 */
enum sc_join sc_join_find(struct sc_join_facts facts, struct sc_edge left, struct sc_edge right)
{
	const bool is_counted = left.rows != SC_UNCOUNTED && right.rows != SC_UNCOUNTED;
	const bool has_same_count = is_counted ? left.rows == right.rows : right.rows == 0;
	const bool spans_start = left.offset <= facts.start && facts.start < right.offset;

	if (left.offset >= right.offset)
		return SC_JOIN_ADJACENT;
	if (has_same_count || pass_gaps(facts, left.offset) >= right.offset)
		return SC_JOIN_OFFSET_GAP;
	if (left.offset < facts.floor)
		return SC_JOIN_EXPIRED;
	if (is_counted)
		return left.rows < right.rows ? SC_JOIN_LOST : SC_JOIN_UNKNOWN;
	if (right.offset <= facts.start)
		return SC_JOIN_BEFORE_START;
	if (spans_start || has_row_before_gap(facts, left.offset, right.offset))
		return SC_JOIN_LOST;
	if (left.chain && right.chain && sc_hash_same(left.chain, right.chain))
		return SC_JOIN_OFFSET_GAP;
	return SC_JOIN_UNKNOWN;
}

bool sc_join_is_whole(struct sc_join_facts facts, struct sc_edge left, struct sc_edge right)
{
	const enum sc_join join = sc_join_find(facts, left, right);

	return join == SC_JOIN_ADJACENT || join == SC_JOIN_OFFSET_GAP;
}
