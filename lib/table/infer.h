/*
 * table/infer.h: derive columns for the rows that a log has stored without a schema.
 *
 * Owns      a handle borrows its columns, its settings and the texts of the tables.
 * Errors    those of history/history.h and json/schema_import.h; SC_E_TIMEOUT after a stop.
 * Safety    one thread.
 * Source    man/sc-table.5, "Inferred columns".
 *
 * A table stores the text of its inference: a JSON array with one version for each change, from
 * which the field ids follow. The last version accepts every row in the table's files, so only other
 * rows are read. A migration of the log starts again from the log's schemas, in a further version.
 */
#ifndef SC_TABLE_INFER_H
#define SC_TABLE_INFER_H

#include "json/schema_import.h"
#include "table/columns.h"

struct sc_inference;

/*
 * Continues the text of the archive's table or of the local one; either may be empty. If they have
 * diverged, the archive's is kept, since its files cost more to replace. SETTINGS may be NULL.
 */
int sc_inference_new(struct sc_columns *columns, struct sc_span archived, struct sc_span local,
		     const struct sc_store_settings *settings, struct sc_inference **ret_inference,
		     struct sc_err *err);
void sc_inference_free(struct sc_inference *inference);

/* The rows that changed the type of a field of a table. Start with zeroes. It holds no pointer. */
struct sc_inference_retypes {
	struct sc_inference_retype {
		uint64_t offset;
		struct sc_schema_retype field;
	} items[32];
	size_t count;
	bool incomplete;
};
/* Adds to RETYPES from now on. */
void sc_inference_watch(struct sc_inference *inference, struct sc_inference_retypes *retypes);
/* Whether queries of the field's earlier values may now give other results. */
static inline bool sc_inference_retype_is_disruptive(const struct sc_schema_retype *retype)
{
	return retype->to == SC_COL_JSON && !retype->first_value;
}

/* Whether it already accepts the rows of a table with this TEXT. */
bool sc_inference_includes(const struct sc_inference *inference, struct sc_span text);
/* Declares that the rows in [FROM, END) need not be read. */
int sc_inference_skip(struct sc_inference *inference, uint64_t from, uint64_t end, struct sc_err *err);
/*
 * Reads the rows in [FROM, END) that it has neither read nor skipped, or their stored shapes. FROM is
 * not 0. It may go on after an error.
 */
int sc_inference_read(struct sc_inference *inference, struct sc_history *history, uint64_t from, uint64_t end,
		      struct sc_err *err);

/* Applies sc_columns_infer to the columns. Read no rows afterwards. */
int sc_inference_finish(struct sc_inference *inference, const char *log_name, struct sc_err *err);
/* Then: the last version, with `numbers` and `strings` set in its columns. NULL if there is no column. */
const struct sc_schema *sc_inference_schema(const struct sc_inference *inference);

/* Adds the rows of RUN to INFER, which is for SC_USE_DERIVE. */
int sc_inference_add_run(struct sc_schema_infer *infer, struct sc_run run, struct sc_err *err);

#endif
