/*
 * history/prune.h: decide from column statistics which frames a --where program cannot match.
 *
 * Owns      its arrays until sc_prune_done; the selection's range and the program are borrowed.
 * Errors    SC_E_NOMEM, through the reader. Missing or unusable statistics skip nothing.
 * Safety    the reader's thread; the structure must not move after sc_prune_init.
 * Source    man/sc-format.5, "Segments".
 *
 * With a schema, a segment records the minimum, maximum and null count of every column, normally also
 * for each MiB of rows. Rows are skipped only if that proves that the program drops them without an
 * error.
 */
#ifndef SC_HISTORY_PRUNE_H
#define SC_HISTORY_PRUNE_H

#include "json/jq/jq.h"
#include "log/format/segment.h"
#include "log/range.h"

struct sc_prune {
	struct sc_segment_skip skip; /* for sc_history_skip */
	uint64_t segments, excluded; /* examined, and found to have no match */
	uint64_t unknown;            /* segments without statistics */
	/* private */
	const struct sc_jq *where;
	const struct sc_range *range;
	uint64_t first, last; /* of the current segment */
	bool no_match;
	struct sc_prune_group {
		uint64_t first, last;
	} *groups; /* its parts that have no match */
	size_t group_count, groups_cap;
	struct sc_schema *schema;
	struct sc_jq_column *columns;
	size_t columns_cap;
};

void sc_prune_init(struct sc_prune *prune, const struct sc_jq *where, const struct sc_range *range);
void sc_prune_done(struct sc_prune *prune);

#endif
