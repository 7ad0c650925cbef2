/*
 * table/stats_internal.h: the statistics of a Parquet file, from all values that DuckDB reads back.
 *
 * Owns      a handle borrows its columns.
 * Errors    SC_E_NOMEM.
 */
#ifndef SC_TABLE_STATS_INTERNAL_H
#define SC_TABLE_STATS_INTERNAL_H

#include "duckdb/db.h"
#include "table/columns.h"

struct sc_file_stats;

struct sc_file_stats *sc_file_stats_new(const struct sc_columns *columns); /* NULL without memory */
void sc_file_stats_free(struct sc_file_stats *stats);
/* CHUNK has exactly the columns, with their types. */
int sc_file_stats_add(struct sc_file_stats *stats, duckdb_data_chunk chunk);
/* Sets rows, stats, all_null, min_us and max_us of FILE. The texts belong to STATS. Call it once. */
int sc_file_stats_finish(struct sc_file_stats *stats, struct sc_iceberg_file *file);

#endif
