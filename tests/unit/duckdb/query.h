/* Check the first value that a query returns, as text. */
#ifndef SC_TESTS_DUCKDB_QUERY_H
#define SC_TESTS_DUCKDB_QUERY_H

#include "../log/help.h"
#include "duckdb/db.h"

static inline void check_query(struct sc_db *db, const char *query, const char *want)
{
	struct sc_db_text sql = SC_DB_TEXT;
	duckdb_data_chunk chunk;
	duckdb_result result;
	struct sc_span got;

	sc_db_putf(&sql, "SELECT coalesce((%s)::VARCHAR, 'NULL')", query);
	CHECK_OK(sc_db_run_text(db, &sql, query, &result, &err), &err);
	chunk = sc_duckdb.fetch_chunk(result);
	got = sc_db_string(sc_duckdb.vector_get_data(sc_duckdb.data_chunk_get_vector(chunk, 0)), 0);
	if (!sc_span_is(got, want))
		FAIL("%s returns %.*s, not %s", query, (int)got.len, got.data, want);
	sc_duckdb.destroy_data_chunk(&chunk);
	sc_duckdb.destroy_result(&result);
}

#endif
